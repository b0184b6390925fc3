package main

import (
	"cmp"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// entries is a log in memory, which may have gaps. raft.InmemStore loses track of the ends of such a log.
type entries struct {
	mu     sync.Mutex
	sorted []raft.Log
}

// FirstIndex returns 0 if the log is empty.
func (e *entries) FirstIndex() (uint64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.sorted) == 0 {
		return 0, nil
	}
	return e.sorted[0].Index, nil
}

// LastIndex returns 0 if the log is empty.
func (e *entries) LastIndex() (uint64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.sorted) == 0 {
		return 0, nil
	}
	return e.sorted[len(e.sorted)-1].Index, nil
}

// GetLog copies an entry.
func (e *entries) GetLog(index uint64, entry *raft.Log) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	i, found := e.find(index)
	if !found {
		return raft.ErrLogNotFound
	}
	*entry = e.sorted[i]
	return nil
}

func (e *entries) put(added []*raft.Log) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, entry := range added {
		if i, found := e.find(entry.Index); found {
			e.sorted[i] = *entry
		} else {
			e.sorted = slices.Insert(e.sorted, i, *entry)
		}
	}
}

func (e *entries) remove(first, last uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sorted = slices.DeleteFunc(e.sorted, func(entry raft.Log) bool { return first <= entry.Index && entry.Index <= last })
}

func (e *entries) find(index uint64) (int, bool) {
	return slices.BinarySearchFunc(e.sorted, index, func(entry raft.Log, index uint64) int { return cmp.Compare(entry.Index, index) })
}
