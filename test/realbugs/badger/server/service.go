package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/dgraph-io/badger/v4"
	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/badger/api"
)

// load only serves to keep transactions and iterators open for a while, which no client can do through this interface.
var load = expect.NewLoad(0, 0)

// Service has the methods that clients call.
type Service struct {
	options badger.Options

	// using is held exclusively while the store is closed.
	using sync.RWMutex
	db    *badger.DB

	// maintaining lets one kind of maintenance run at a time.
	maintaining sync.Mutex
}

// Transact runs a transaction, which is read-only if it has no writes.
func (s *Service) Transact(t api.Transaction, answer *api.Answer) error {
	return s.transact(len(t.Writes) > 0, answer, func(txn *badger.Txn) error {
		for _, key := range t.Reads {
			value, err := get(txn, key)
			if err != nil {
				return err
			}
			answer.Pairs = append(answer.Pairs, api.Pair{Key: key, Value: value})
		}
		load.Stall()
		if t.TTL == 0 {
			return write(txn, t.Writes)
		}
		for _, p := range t.Writes {
			if err := txn.SetEntry(badger.NewEntry([]byte(p.Key), []byte(p.Value)).WithTTL(t.TTL)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Transfer reads and writes two accounts in one transaction.
func (s *Service) Transfer(t api.Transfer, answer *api.Answer) error {
	return s.transact(true, answer, func(txn *badger.Txn) error {
		add := func(account string, amount int) error {
			value, err := get(txn, account)
			if err != nil {
				return err
			}
			number, _, _ := strings.Cut(value, " ")
			balance, _ := strconv.Atoi(number) // a missing account has 0
			return txn.Set([]byte(account), fmt.Append(nil, balance+amount, " ", t.Padding))
		}
		load.Stall()
		return errors.Join(add(t.From, -t.Amount), add(t.To, t.Amount))
	})
}

// Scan returns what an iterator finds.
func (s *Service) Scan(scan api.Scan, answer *api.Answer) error {
	return s.transact(false, answer, func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{
			Prefix: []byte(scan.Prefix), Reverse: scan.Reverse, PrefetchValues: scan.Prefetch > 0, PrefetchSize: scan.Prefetch,
		})
		defer it.Close()
		load.Stall()
		first := scan.Prefix
		if scan.Reverse {
			first += "\xff"
		}
		for it.Seek([]byte(first)); it.Valid(); it.Next() {
			value, err := it.Item().ValueCopy(nil)
			if err != nil {
				return err
			}
			answer.Pairs = append(answer.Pairs, api.Pair{Key: string(it.Item().Key()), Value: string(value)})
		}
		return nil
	})
}

func (s *Service) transact(update bool, answer *api.Answer, body func(*badger.Txn) error) error {
	s.using.RLock()
	defer s.using.RUnlock()
	if !update {
		return s.db.View(body)
	}
	err := s.db.Update(body)
	if errors.Is(err, badger.ErrConflict) || errors.Is(err, badger.ErrTxnTooBig) || errors.Is(err, badger.ErrBlockedWrites) {
		answer.Refused = err.Error()
		return nil
	}
	return err
}

// Batch writes with a WriteBatch, which is not atomic.
func (s *Service) Batch(writes []api.Pair, _ *api.Answer) error {
	s.using.RLock()
	defer s.using.RUnlock()
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	if err := write(batch, writes); err != nil {
		return err
	}
	return batch.Flush()
}

// Count takes some numbers from a sequence, and gives the rest of its lease back. The numbers are the answer's values.
func (s *Service) Count(n int, answer *api.Answer) error {
	s.using.RLock()
	defer s.using.RUnlock()
	sequence, err := s.db.GetSequence([]byte("sequence"), 3)
	if err != nil {
		return err
	}
	for range n {
		number, err := sequence.Next()
		if err != nil {
			return err
		}
		answer.Pairs = append(answer.Pairs, api.Pair{Value: fmt.Sprint(number)})
	}
	return sequence.Release()
}

// CollectGarbage rewrites a value log of which at least this percentage can be discarded.
func (s *Service) CollectGarbage(percent int, _ *api.Answer) error {
	return s.maintain(func() error { return s.db.RunValueLogGC(float64(percent) / 100) })
}

// Flatten compacts all tables into one level.
func (s *Service) Flatten(workers int, _ *api.Answer) error {
	return s.maintain(func() error { return s.db.Flatten(workers) })
}

// Verify checks the checksums of all tables.
func (s *Service) Verify(_ bool, _ *api.Answer) error {
	return s.maintain(func() error { return s.db.VerifyChecksum() })
}

// DropPrefix deletes all keys with a prefix.
func (s *Service) DropPrefix(prefix string, _ *api.Answer) error {
	return s.maintain(func() error { return s.db.DropPrefix([]byte(prefix)) })
}

func (s *Service) maintain(work func() error) error {
	s.using.RLock()
	defer s.using.RUnlock()
	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	return work()
}

// Reopen closes the store and opens it again.
func (s *Service) Reopen(_ bool, _ *api.Answer) error {
	s.using.Lock()
	defer s.using.Unlock()
	err := s.db.Close()
	s.db = open(s.options)
	return err
}

func get(txn *badger.Txn, key string) (string, error) {
	item, err := txn.Get([]byte(key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	value, err := item.ValueCopy(nil)
	return string(value), err
}

// writer is a transaction or a batch.
type writer interface {
	Set(key, value []byte) error
	Delete(key []byte) error
}

func write(w writer, pairs []api.Pair) (err error) {
	for _, p := range pairs {
		if p.Value == "" {
			err = w.Delete([]byte(p.Key))
		} else {
			err = w.Set([]byte(p.Key), []byte(p.Value))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
