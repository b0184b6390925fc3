package clients_test

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// load runs producers and consumers of several clients on one topic, which they use from its start.
type load struct {
	t         *testing.T
	cluster   *cluster
	servers   string
	topic     string
	history   *history
	producers []*program
	consumers []*program
	end       func()         // tells the producers that there are no more records
	feeders   sync.WaitGroup // waits for the goroutines that send records to the producers
	ended     chan struct{}
}

func newLoad(t *testing.T, c *cluster, topic string) *load {
	l := &load{t: t, cluster: c, servers: c.servers(), topic: topic, history: newHistory(), ended: make(chan struct{})}
	l.end = sync.OnceFunc(func() { close(l.ended) })
	t.Cleanup(func() { l.end(); l.feeders.Wait() })
	return l
}

// consumer starts a program that has to read all records of the topic.
func (l *load) consumer(c *client, task string, args ...string) {
	l.t.Helper()
	id := l.history.newClient()
	l.consumers = append(l.consumers, start(l.t, c, func(e event) error {
		return l.history.consumed(id, l.topic, &e)
	}, append([]string{task, l.servers}, args...)...))
}

// producer starts a program that writes to the topic.
func (l *load) producer(c *client, task string, args ...string) {
	l.t.Helper()
	id := l.history.newClient()
	p := start(l.t, c, func(e event) error {
		return l.history.answered(id, &e)
	}, append([]string{task, l.servers, l.topic}, args...)...)
	l.producers = append(l.producers, p)
	l.feeders.Go(func() { l.feed(p, id) })
}

// spreader starts a producer that takes the partitions in turn, whichever clients were chosen.
func (l *load) spreader() {
	l.t.Helper()
	writer := filepath.Join(l.t.TempDir(), "writer")
	execute(l.t, "go", "build", "-o", writer, "./franz-go")
	l.producer(&client{name: "writer", run: []string{writer}}, "spread")
}

// Each producer gets this many records at once, and then none during the pause. It gets only
// one while more than maxUnanswered have no answer.
const (
	atOnce        = 10
	pause         = 200 * time.Millisecond
	maxUnanswered = 5 * atOnce
)

// feed sends records to a producer until the load ends.
func (l *load) feed(p *program, producer int) {
	defer p.in.Close()
	for n := 0; ; {
		select {
		case <-l.ended:
			return
		case <-p.ended:
			return
		case <-time.After(pause):
		}
		count := atOnce
		if int64(n)-p.events.Load() > maxUnanswered {
			count = 1 // not 0, because confluent-kafka reports answers when it gets the next record
		}
		var lines strings.Builder
		for range count {
			value := fmt.Sprintf("%s %d", p.name, n)
			n++
			l.history.sends(producer, l.topic, value)
			fmt.Fprintln(&lines, value)
		}
		_, _ = io.WriteString(p.in, lines.String()) // fails only if the program has ended
	}
}

// progresses waits until each producer has received this many more acknowledgements, and each consumer
// has read as many more records.
func (l *load) progresses(records int64) {
	l.t.Helper()
	for _, all := range [][]*program{l.producers, l.consumers} {
		goals := make([]int64, len(all))
		for i, p := range all {
			goals[i] = p.events.Load() + records
		}
		for i, p := range all {
			p.reaches(goals[i])
		}
	}
	if l.t.Failed() {
		l.t.FailNow()
	}
}

// finish ends the load. It waits until all records are acknowledged, and checks that each consumer
// reads all of them once. It returns the number of records.
func (l *load) finish() (records int64) {
	l.t.Helper()
	l.end()
	l.feeders.Wait()
	for _, p := range l.producers {
		p.finish()
		records += p.events.Load()
	}
	for _, p := range l.consumers {
		p.reaches(records)
	}
	all := l.history.complete(l.cluster.logs(l.topic))
	for _, p := range l.consumers {
		p.kill()
		if n := p.events.Load(); n != records {
			p.fail(fmt.Sprintf("has read %d records, and %d were acknowledged", n, records))
		}
	}
	judge(l.t, &all)
	return records
}

// reaches waits until a program has printed this many events in all.
func (p *program) reaches(events int64) {
	p.t.Helper()
	running := true
	if !livetest.Eventually(func() bool {
		running = p.running()
		return p.events.Load() >= events || !running || p.t.Failed()
	}) || !running && p.events.Load() < events {
		p.fail(fmt.Sprintf("has %d records instead of %d", p.events.Load(), events))
	}
}
