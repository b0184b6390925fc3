// Server keeps keys and values in bbolt, and offers them over HTTP:
//
//	PUT /keys/KEY  stores the body, and answers when it is durable
//	GET /keys/KEY  returns the value, which is empty if there is none
//
// It knows nothing of the simulator.
package main

import (
	"bytes"
	"errors"
	"flag"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("keys")

func main() {
	listen := flag.String("listen", "localhost:8080", "`address` to serve at")
	path := flag.String("db", "keys.db", "database `file`, in a directory that exists")
	flag.Parse()

	db, err := open(*path)
	if err != nil {
		log.Fatal(err)
	}
	s := &store{db: db}
	http.HandleFunc("PUT /keys/{key}", s.put)
	http.HandleFunc("GET /keys/{key}", s.get)
	log.Printf("serving %s at %s", *path, *listen)
	log.Fatal(http.ListenAndServe(*listen, nil))
}

// open opens or creates the database. It also syncs the file and its name, because the last process may have crashed
// before it did so, and nobody may read what a power loss can still take.
func open(path string) (*bolt.DB, error) {
	_, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = create(path)
	}
	if err != nil {
		return nil, err
	}
	for _, name := range []string{path, filepath.Dir(path)} {
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return nil, err
		}
	}
	return bolt.Open(path, 0o600, nil)
}

// create makes the database under another name first. As its README warns, bbolt cannot open a file whose
// initialization was interrupted by a power loss.
func create(path string) error {
	unfinished := path + ".new"
	if err := os.RemoveAll(unfinished); err != nil {
		return err
	}
	db, err := bolt.Open(unfinished, 0o600, nil)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucket(bucket)
		return err
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return err
	}
	return os.Rename(unfinished, path)
}

type store struct {
	db *bolt.DB

	// committing keeps readers out during a write. bbolt shows them a transaction before its last sync has ended, so
	// they could return a value that a power loss then takes.
	committing sync.RWMutex
}

func (s *store) put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.committing.Lock()
	defer s.committing.Unlock()
	err = s.db.Update(func(tx *bolt.Tx) error {
		return tx.Bucket(bucket).Put([]byte(r.PathValue("key")), value)
	})
	if err != nil {
		log.Printf("put %s: %v", r.PathValue("key"), err)
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (s *store) get(w http.ResponseWriter, r *http.Request) {
	var value []byte
	s.committing.RLock()
	err := s.db.View(func(tx *bolt.Tx) error {
		value = bytes.Clone(tx.Bucket(bucket).Get([]byte(r.PathValue("key"))))
		return nil
	})
	s.committing.RUnlock()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = w.Write(value) // this only fails if the client has gone
}
