package clients_test

import (
	"fmt"
	"io"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// pipeline is a group of programs that turn the records of one topic into those of another, with
// transactions. It feeds the first topic and checks the second.
type pipeline struct {
	t        *testing.T
	cluster  *cluster
	client   *client
	task     string
	from, to string
	members  [2]*program
	starts   int
	events   chan event

	committed, uncommitted *output
	stopFeeding            func()

	mu    sync.Mutex
	lines int
	want  keyed // the right output for the lines so far
}

// newPipeline creates the topics, and starts the first member. The function `expect` adds the output
// for a record to `want`.
func newPipeline(c *cluster, of *client, task string, expect func(want keyed, key, value string)) *pipeline {
	c.t.Helper()
	name := of.name + "-" + task
	p := &pipeline{t: c.t, cluster: c, client: of, task: task, from: name + "-in", to: name + "-out", events: make(chan event, 100), want: keyed{}}
	for _, topic := range []string{p.from, p.to} {
		c.adapter("topic", "create", topic, "--partitions", "4", "--timeout", "2m")
	}
	p.committed, p.uncommitted = c.output(p.to, kgo.ReadCommitted()), c.output(p.to, kgo.ReadUncommitted())
	producer, stop := c.client(kgo.DefaultProduceTopic(p.from)), make(chan struct{})
	var feeder sync.WaitGroup
	feeder.Go(func() { p.feed(producer, expect, stop) })
	p.stopFeeding = sync.OnceFunc(func() { close(stop); feeder.Wait() })
	c.t.Cleanup(p.stopFeeding)
	p.restart(0)
	return p
}

// feed writes lines of three words, with enough keys for all partitions.
func (p *pipeline) feed(producer *kgo.Client, expect func(want keyed, key, value string), stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-time.After(pause):
		}
		var records []*kgo.Record
		p.mu.Lock()
		for i := range atOnce {
			key, value := fmt.Sprint("key", i), fmt.Sprintf("a%d b%d c%d", p.lines%7, p.lines%31, p.lines%101)
			p.lines++
			expect(p.want, key, value)
			records = append(records, kgo.KeyStringRecord(key, value))
		}
		p.mu.Unlock()
		if err := producer.ProduceSync(p.t.Context(), records...).FirstErr(); err != nil && p.t.Context().Err() == nil {
			p.t.Errorf("%s: %v", p.from, err)
		}
	}
}

func (p *pipeline) wanted() keyed {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.want)
}

// restart kills a member if it runs, and starts a new process with its name.
func (p *pipeline) restart(member int) {
	p.t.Helper()
	if old := p.members[member]; old != nil {
		p.check()
		old.kill()
	}
	p.starts++
	numbered := *p.client // so that each process has its own log
	numbered.name += fmt.Sprint(" ", p.starts)
	p.members[member] = start(p.t, &numbered, func(e event) error {
		p.events <- e
		return nil
	}, p.task, p.cluster.servers(), p.from, p.to, fmt.Sprint(p.to, "-", member))
}

// check ends the test if the committed output is wrong so far, or if a member has ended by itself.
func (p *pipeline) check() {
	p.t.Helper()
	if _, err := compare(p.committed.read(), p.wanted()); err != nil {
		p.t.Errorf("%s: %v", p.to, err)
	}
	for _, m := range p.members {
		if m != nil && !m.running() {
			m.fail("has ended with " + m.cmd.ProcessState.String())
		}
	}
	if p.t.Failed() {
		p.t.FailNow()
	}
}

func (p *pipeline) await(what string, condition func() bool) {
	p.t.Helper()
	if !livetest.Eventually(func() bool { p.check(); return condition() }) {
		p.t.Fatalf("%s: waited in vain until %s; %d of %d records are committed; see %slogs",
			p.to, what, p.committed.read().records(), p.wanted().records(), built)
	}
}

// progresses waits until the output is committed for all lines so far, and for some that are written
// after the call.
func (p *pipeline) progresses() {
	p.t.Helper()
	before := p.wanted().records()
	p.await("more lines are written", func() bool { return p.wanted().records() > before })
	goal := p.wanted()
	p.await("the members go on", func() bool { return p.committed.read().covers(goal) })
}

// order sends a line to the members, and returns the event with which the first one obeys.
func (p *pipeline) order(line string) event {
	p.t.Helper()
	for len(p.events) > 0 {
		<-p.events
	}
	for _, m := range p.members {
		if m != nil {
			_, _ = io.WriteString(m.in, line+"\n") // fails only if the program has ended
		}
	}
	p.await("a member obeys the order "+line, func() bool { return len(p.events) > 0 })
	return <-p.events
}

// killInTransaction kills the only member when the log has a record of its open transaction. Then it
// starts both members.
func (p *pipeline) killInTransaction() {
	p.t.Helper()
	stalled := p.order("stall")
	p.await("the open transaction has a record", func() bool { return p.uncommitted.has(stalled.Value) })
	p.restart(0)
	p.restart(1)
}

// finish ends the input, and checks that readers of committed records get exactly the right output: one
// that has read all the time, and one that begins now. A reader of all records must get a wrong output.
// Otherwise the test would also pass without transactions.
func (p *pipeline) finish() {
	p.t.Helper()
	p.stopFeeding()
	want, late := p.wanted(), p.cluster.output(p.to, kgo.ReadCommitted())
	p.await("the output is complete", func() bool { return p.committed.read().covers(want) })
	admin := kadm.NewClient(p.cluster.client())
	p.await("all transactions have ended and were read", func() bool {
		ends, err := admin.ListEndOffsets(p.t.Context(), p.to)
		reached := err == nil && ends.Error() == nil
		ends.Each(func(end kadm.ListedOffset) {
			for _, o := range []*output{p.committed, p.uncommitted, late} {
				reached = reached && o.reached(end.Partition, end.Offset)
			}
		})
		return reached
	})
	for _, o := range []*output{p.committed, late} {
		if whole, err := compare(o.read(), want); !whole {
			p.t.Errorf("%s: %d records instead of %d: %v", p.to, o.read().records(), want.records(), err)
		}
	}
	all := p.uncommitted.read()
	if _, err := compare(all, want); err == nil {
		p.t.Errorf("%s has no aborted records, although a member was killed in a transaction", p.to)
	}
	p.t.Logf("%s: %d records are committed and %d aborted; %d processes were killed",
		p.to, want.records(), all.records()-want.records(), p.starts-len(p.members))
}
