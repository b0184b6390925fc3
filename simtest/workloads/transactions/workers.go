package transactions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// client is the workload on one machine.
type client struct {
	*Workload
	cluster
	source

	database expect.Database // unless only durability is promised
	set      expect.Queue    // if only durability is promised

	maintains bool // in this run, maintenance is frequent
	lastError atomic.Value
	refused   sync.Map // the operations that a server does not offer
	tables    []*table // of the life cycle

	acknowledged, readOthers func(bool)
}

// worker runs one transaction after the other.
type worker struct {
	*client
	stale bool     // it only reads, from standbys
	conn  *session // nil after an error
	table *table   // the one whose life cycle it runs, or nil
}

// Run runs the workload until the faults are over, and then makes the final checks.
func (w *Workload) Run(driver Driver) {
	host, _ := os.Hostname() // it does not fail in a simulation
	c := &client{
		Workload:     w,
		cluster:      cluster{Driver: driver, addresses: w.Servers},
		source:       source{load: expect.NewLoad(w.pause, w.timeout), host: host, seen: map[string]bool{}},
		maintains:    expect.OneIn(2),
		acknowledged: expect.Sometimes("a write is acknowledged"),
	}
	step, count := (*worker).add, w.workers
	if w.Promise == Durable {
		kept := expect.AtLeastOnce
		if w.window > 0 {
			kept = expect.DurableAfter(w.window)
		}
		c.set = expect.NewQueue("the writes of "+host, kept, expect.AtMostOnce)
	} else {
		level := w.Promise
		if level == Linearizable {
			level = expect.StrictSerializable
		}
		c.database = expect.NewDatabase("db", level)
		c.readOthers = expect.Sometimes("a transaction reads what another one has written")
		step = (*worker).transact
		if c.hasStandbys() {
			count++
		}
	}
	workers := make([]worker, count)
	for i := range workers {
		workers[i] = worker{client: c, stale: i == w.workers}
	}
	// Changes of tables make a server sync, which can hide a loss. So some runs have none.
	if w.lifeCycle == "always" || (w.lifeCycle == "sometimes" && expect.OneIn(2)) {
		workers = append(workers, worker{client: c})
	}
	c.load.Workers(len(workers), func(i int) {
		if i < count {
			step(&workers[i])
		} else {
			workers[i].live()
		}
	})
	for i := range workers {
		workers[i].disconnect()
	}
	c.finish()
}

func (c *client) hasStandbys() bool { return len(c.Servers) > 1 || c.Discover != nil }

// transact draws a transaction and runs it. A repetition is a new transaction with new values.
func (w *worker) transact() {
	most := 5
	if w.Promise == Linearizable {
		most = 1
	}
	steps := w.transaction(most, w.stale)
	if w.Batches { // writes are recorded before the batch is sent and reads afterwards, so that must be their order
		slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.Kind, b.Kind) })
	}
	writes := slices.ContainsFunc(steps, Step.Writes)
	w.repeat(writes, func(ctx context.Context) error {
		t := &transaction{steps: w.withValues(steps...), between: w.pace(len(steps))}
		if w.stale {
			t.record = w.database.BeginStale()
		} else {
			t.record = w.database.Begin(w.conn.name)
		}
		err := w.conn.run(ctx, t)
		if err == nil && !writes && t.hasFound() {
			w.readOthers(true)
		}
		return err
	})
	if w.stale && expect.OneIn(50) {
		w.disconnect() // to try another standby
	}
}

// add appends one value to a list that only this machine uses. A repetition has the same value.
func (w *worker) add() {
	steps := w.withValues(Step{Kind: Append, Key: fmt.Sprint(w.host, "-", w.keyNumber()/10)})
	w.repeat(true, func(ctx context.Context) error {
		t := &transaction{steps: steps, between: w.pace(1)}
		op := w.set.Add(member(steps[0].Key, unpadded(steps[0].Value)), "")
		err := w.conn.run(ctx, t)
		if err != nil && !t.uncertain {
			op.Failed()
		} else {
			op.Done(err)
		}
		return err
	})
}

// member returns the item of the set that stands for a value in a list.
func member(key, value string) string { return value + " in " + key }

// pace returns what a transaction does between its steps. Half of them take their time, so that they overlap with
// others although the network is fast.
func (w *worker) pace(steps int) func(next int) {
	slow, stallAt := !w.Batches && expect.OneIn(2), 1+rand.N(steps)
	return func(next int) {
		if slow && next > 0 {
			time.Sleep(rand.N(w.pause/4 + 1))
		}
		if next == stallAt {
			w.load.Stall()
		}
	}
}

// repeat makes a request, for which w.conn is connected.
func (w *worker) repeat(writes bool, request func(context.Context) error) {
	err := w.load.Repeat(func(ctx context.Context) (err error) {
		if w.conn == nil {
			if w.conn, err = w.find(ctx, w.stale); err != nil {
				w.logOnce(err)
				time.Sleep(rand.N(500 * time.Millisecond))
				return err
			}
		}
		return w.check(request(ctx))
	})
	if err == nil {
		w.lastError.Store("")
	}
	if err == nil && writes {
		w.acknowledged(true)
		if w.maintains && expect.OneIn(30) {
			w.maintain()
		} else {
			w.load.FollowUp(w.maintain)
		}
	}
}

func (w *worker) maintain() {
	w.skipIfRefused("maintenance", w.check(w.load.Try(w.conn.Maintain)))
}

// check gives up the connection after an error that leaves its state in doubt.
func (w *worker) check(err error) error {
	if err != nil && !errors.Is(err, ErrAborted) {
		w.logOnce(err)
		w.disconnect()
	}
	return err
}

// logOnce logs an error on one line, unless it is the same as the last one and nothing has succeeded since.
func (c *client) logOnce(err error) {
	if text := strings.Join(strings.Fields(err.Error()), " "); c.lastError.Swap(text) != text {
		log.Print(text)
	}
}

func (w *worker) disconnect() {
	if w.conn != nil {
		w.conn.Close()
		w.conn = nil
	}
}
