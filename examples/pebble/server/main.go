// Server keeps keys and values in Pebble, and offers them over HTTP:
//
//	POST /keys           stores all pairs of a JSON object or none, and answers when they are durable
//	GET  /keys?prefix=P  returns the pairs whose keys begin with P, as a JSON object
//
// It knows nothing of the simulator.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"maps"
	"net/http"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

func main() {
	listen := flag.String("listen", "localhost:8080", "`address` to serve at")
	dir := flag.String("dir", "data", "`directory` of the database")
	memTable := flag.Uint64("memtable", 4<<20, "size of a memtable in `bytes`")
	flag.Parse()

	db, err := pebble.Open(*dir, &pebble.Options{MemTableSize: *memTable})
	if err != nil {
		log.Fatal(err)
	}
	s := store{db}
	http.HandleFunc("POST /keys", s.write)
	http.HandleFunc("GET /keys", s.scan)
	log.Printf("serving %s at %s", *dir, *listen)
	log.Fatal(http.ListenAndServe(*listen, nil))
}

type store struct{ db *pebble.DB }

func (s store) write(w http.ResponseWriter, r *http.Request) {
	var pairs map[string]string
	if err := json.NewDecoder(r.Body).Decode(&pairs); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if err := s.commit(pairs); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (s store) commit(pairs map[string]string) error {
	batch := s.db.NewBatch()
	defer func() { _ = batch.Close() }() // it only gives the batch's memory back
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		if err := batch.Set([]byte(key), []byte(pairs[key]), nil); err != nil {
			return err
		}
	}
	return batch.Commit(pebble.Sync)
}

func (s store) scan(w http.ResponseWriter, r *http.Request) {
	prefix := r.FormValue("prefix")
	// The keys are UTF-8, which has no byte 0xff.
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: []byte(prefix + "\xff")})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	pairs := map[string]string{}
	for it.First(); it.Valid(); it.Next() {
		pairs[string(it.Key())] = string(it.Value())
	}
	if err := it.Close(); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = json.NewEncoder(w).Encode(pairs) // this only fails if the client has gone
}
