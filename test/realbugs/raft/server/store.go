package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// store implements raft.LogStore and raft.StableStore. It keeps everything in memory, and each change in a journal.
// A record there is a line with a checksum of four bytes and then a change, as JSON.
type store struct {
	entries
	raft.StableStore
	monotonic bool

	mu      sync.Mutex
	journal *os.File
	size    int64 // of the complete records
}

// change has the arguments of one method that changes the store.
type change struct {
	Logs       []*raft.Log `json:",omitempty"`
	Range      *[2]uint64  `json:",omitempty"`
	Key, Value []byte      `json:",omitempty"`
	Number     *uint64     `json:",omitempty"`
}

// openStore reads the journal in dir, and cuts off a last record that is incomplete.
func openStore(dir string, monotonic bool) (*store, error) {
	journal, err := os.OpenFile(filepath.Join(dir, "journal"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	rest, err := io.ReadAll(journal)
	if err != nil {
		return nil, err
	}
	s := &store{StableStore: raft.NewInmemStore(), monotonic: monotonic, journal: journal}
	for len(rest) > crc32.Size {
		encoded, after, complete := bytes.Cut(rest[crc32.Size:], []byte("\n"))
		var c change
		if !complete || crc32.ChecksumIEEE(encoded) != binary.BigEndian.Uint32(rest) || json.Unmarshal(encoded, &c) != nil {
			break
		}
		if err := s.apply(c); err != nil {
			return nil, err
		}
		s.size, rest = s.size+int64(len(rest)-len(after)), after
	}
	return s, errors.Join(journal.Truncate(s.size), journal.Sync())
}

// commit makes a change durable, and then applies it. The next record overwrites what a failed write or sync has left.
func (s *store) commit(c change) error {
	encoded, err := json.Marshal(c)
	if err != nil {
		return err
	}
	record := append(append(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(encoded)), encoded...), '\n')
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.journal.WriteAt(record, s.size); err != nil {
		return err
	}
	if err := s.journal.Sync(); err != nil {
		return err
	}
	s.size += int64(len(record))
	return s.apply(c)
}

func (s *store) apply(c change) error {
	switch {
	case c.Range != nil:
		s.remove(c.Range[0], c.Range[1])
	case c.Number != nil:
		return s.StableStore.SetUint64(c.Key, *c.Number)
	case c.Key != nil:
		return s.StableStore.Set(c.Key, c.Value)
	default:
		s.put(c.Logs)
	}
	return nil
}

// StoreLog appends an entry.
func (s *store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs appends entries.
func (s *store) StoreLogs(added []*raft.Log) error { return s.commit(change{Logs: added}) }

// DeleteRange deletes the entries from first to last.
func (s *store) DeleteRange(first, last uint64) error {
	return s.commit(change{Range: &[2]uint64{first, last}})
}

// Set stores a value.
func (s *store) Set(key, value []byte) error { return s.commit(change{Key: key, Value: value}) }

// SetUint64 stores a number.
func (s *store) SetUint64(key []byte, n uint64) error { return s.commit(change{Key: key, Number: &n}) }

// IsMonotonic asks the library to leave no gaps in the log.
func (s *store) IsMonotonic() bool { return s.monotonic }
