package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxUncertainTopics limits the topics that failed requests may leave behind.
const maxUncertainTopics = 20

// lifeCycle creates, fills, changes and deletes one topic after the other. Only this machine uses them, and no name is
// used twice, so a request that arrives long after its timeout cannot undo a later one.
type lifeCycle struct {
	admin
	topic     *topic // nil between two topics
	deleted   []string
	uncertain int
}

func testLifeCycle() {
	l := &lifeCycle{admin: admin{client: newClient(kgo.RequestRetries(0)), refused: map[string]bool{}}}
	load.Workers(1, func(int) { l.step() })
	if config.window > 0 { // The creation or deletion of a topic may be lost, too.
		return
	}
	if l.topic != nil {
		expect.Eventually("each partition can be written, and read to its end", l.check)
	}
	if len(l.deleted) > 0 {
		expect.Eventually("a deleted topic stays away", func(ctx context.Context) error { return l.lacks(ctx, l.deleted) })
	}
}

func (l *lifeCycle) step() {
	t := l.topic
	if t == nil {
		l.create()
		return
	}
	r := newRecord(newName(), 0, load.Size(100, maxPadding))
	r.Topic = t.name
	r.Partition = int32(rand.N(len(t.entries)))
	if !l.try("Produce", func(ctx context.Context) error {
		return produce(ctx, t.client, []*kgo.Record{r}, func(*kgo.Record, error) {})
	}) {
		return
	}
	t.note(r, true)
	switch rand.N(12) {
	case 0:
		l.configure(t.name, "segment.ms", expect.OneOf("1000", "60000"))
	case 1:
		if len(t.entries) < config.partitions && l.grow(t.name, len(t.entries)+1) {
			t.entries = append(t.entries, map[int64]entry{})
			t.client.ForceMetadataRefresh()
		}
	case 2:
		l.send(kmsg.NewPtrElectLeadersRequest(), "") // the preferred leaders of all topics
	case 3:
		if r.Offset > 0 && l.try("Fetch", l.check) {
			maps.DeleteFunc(t.entries[r.Partition], func(offset int64, _ entry) bool { return offset < r.Offset })
			l.deleteRecords(t.name, r.Partition, r.Offset)
		}
	case 4:
		l.drop()
	}
}

func (l *lifeCycle) create() {
	if l.uncertain >= maxUncertainTopics || load.Try(l.client.Ping) != nil {
		return
	}
	name := fmt.Sprint("scratch-", host, "-", lastNumber.Add(1))
	if !l.try("CreateTopics", func(ctx context.Context) error { return createTopic(ctx, l.client, name, 1) }) {
		l.uncertain++
		return
	}
	log.Print("created the topic ", name)
	l.topic = &topic{name: name, client: newClient(kgo.DisableIdempotentWrite()), entries: []map[int64]entry{{}}}
}

// check reads the topic, which must have each acknowledged record that was not deleted.
func (l *lifeCycle) check(ctx context.Context) error {
	logs, err := l.topic.readAll(ctx)
	for p, records := range logs {
		l.topic.compare(p, records)
	}
	return err
}

func (l *lifeCycle) drop() {
	if l.refused["DeleteTopics"] || !l.try("Fetch", l.check) {
		return
	}
	l.topic.client.Close()
	if l.deleteTopic(l.topic.name) {
		log.Print("deleted the topic ", l.topic.name)
		l.deleted = append(l.deleted, l.topic.name)
	} else {
		l.uncertain++
	}
	l.topic = nil
}
