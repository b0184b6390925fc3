package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// searches limits how many searches by timestamp run on a node at the same time, because each
// search may need memory for a decompressed batch. A search must hold one of the locks while it
// runs.
type searches struct {
	locks   [4]env.Lock
	waiting int // number of searches that run or wait for their lock
}

// search finds the first record whose timestamp is at least the given one. If the parameter
// `timestamp` is MaxTimestamp, search finds the record with the largest timestamp.
func (p *partition) search(timestamp int64, committed bool, deadline time.Duration, answer func(Code, record.Timed)) {
	n := p.node
	if n.searches.waiting >= n.cfg.MaxWaiters {
		answer(ThrottlingQuotaExceeded, record.NoRecord)
		return
	}
	n.searches.waiting++
	p.task("search", func(t *env.Task) {
		defer func() { n.searches.waiting-- }()
		lock := &n.searches.locks[p.spec.Group%env.GroupID(len(n.searches.locks))]
		lock.Acquire(t)
		defer lock.Release()
		// If this search had to wait for the lock, it now runs inside the previous search's call of
		// Release. Let that call return first. Otherwise the stack would grow with each search.
		t.Await(n.env.Clock.Post)
		if err := p.checkLeader(); err != nil {
			answer(readCodeOf(err), record.NoRecord)
			return
		}
		var found record.Timed
		var err error
		if end := p.readEnd(committed); timestamp == MaxTimestamp {
			found, err = p.log.Newest(t, end, deadline)
		} else {
			found, err = p.log.FirstSince(t, timestamp, end, deadline)
		}
		switch {
		case errors.Is(err, wal.ErrDeadline):
			answer(RequestTimedOut, record.NoRecord)
		case err != nil:
			answer(KafkaStorageError, record.NoRecord)
		default:
			answer(None, found)
		}
	})
}
