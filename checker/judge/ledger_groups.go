package judge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// This file has what the Ledger knows about consumer groups and transactions.

// Commit is the only offset that a consumer group commits. Its metadata has the number of its record.
type Commit struct {
	Group  string
	Offset groups.Offset

	record *Record
	about  *Book
}

// Commits returns a new offset for a partition of the topic t. The book is that of the partition that stores the group.
func (c *Ledger) Commits(b *Book, group string, t *metadata.Topic) *Commit {
	r := c.newRecord(b)
	r.commit = &Commit{Group: group, record: r, about: c.Book(t.Name, 0), Offset: groups.Offset{
		Topic: t.Name, TopicID: uint64(t.ID), Offset: int64(r.number), LeaderEpoch: -1,
		Metadata: fmt.Sprintf("%s%0*d", valueMark, numberDigits, r.number),
	}}
	if r.commit.about.doomed {
		r.excuse = lossAnnounced
	}
	return r.commit
}

// Acknowledged is called when a coordinator has acknowledged the offset.
func (o *Commit) Acknowledged() { o.record.offset = o.Offset.Offset }

// Deletes is called before an operator asks to delete the offset or its group.
func (o *Commit) Deletes() {
	o.record.book.forfeit(lossAnnounced, func(r *Record) bool { return r == o.record })
}

// Offsets returns all that were sent to a partition that stores groups.
func (b *Book) Offsets() (all []*Commit) {
	for _, r := range b.records {
		all = append(all, r.commit)
	}
	return all
}

// forfeitOffsetsOf lets the offsets be lost that groups have committed for a partition, because it may cease to exist.
func (c *Ledger) forfeitOffsetsOf(gone *Book) {
	for _, b := range c.books {
		b.forfeit(lossAnnounced, func(r *Record) bool { return r.commit != nil && r.commit.about == gone })
	}
}

// Transaction is the only transaction of a producer.
type Transaction struct {
	producer  int64
	records   []*Record
	mayCommit bool // the producer has asked to commit it
	committed bool // that was acknowledged
	unsettled bool // a command may have cost it a marker, or the state of its coordinator
}

// Begins returns the transaction of a new producer.
func (c *Ledger) Begins(producer int64) *Transaction {
	t := &Transaction{producer: producer}
	t.unsettled = slices.ContainsFunc(c.books, func(b *Book) bool { return b.storesGroups() && b.doomed })
	c.transactions = append(c.transactions, t)
	return t
}

// Add is called before a record is sent in the transaction.
func (t *Transaction) Add(r *Record) {
	r.transaction = t
	r.book.Transactional = true
	t.records = append(t.records, r)
	if t.unsettled {
		t.unsettle(nil)
	}
}

// Commits is called before the producer asks to commit the transaction.
func (t *Transaction) Commits() { t.mayCommit = true }

// Committed is called when the coordinator has acknowledged that.
func (t *Transaction) Committed() { t.committed = true }

// unsettle lets the transaction hang until an operator aborts it, even if it was committed. That cannot cost the
// records that are settled.
func (t *Transaction) unsettle(settled map[*Record]bool) {
	t.unsettled = true
	for _, own := range t.records {
		own.book.forfeit(lossAnnounced, func(r *Record) bool { return r == own && !settled[r] })
	}
}

// unsettle is called when a command has announced that a partition may lose its newest entries.
func (c *Ledger) unsettle(b *Book, settled map[*Record]bool) {
	for _, t := range c.transactions {
		if b.storesGroups() || slices.ContainsFunc(t.records, func(r *Record) bool { return r.book == b }) {
			t.unsettle(settled)
		}
	}
}

// settledOn returns the records of committed transactions that one of the hosts has together with their marker.
func (c *Ledger) settledOn(hosts ...*view.Host) map[*Record]bool {
	settled := map[*Record]bool{}
	if len(c.transactions) == 0 {
		return settled
	}
	for _, h := range hosts {
		held := c.held(h)
		for _, name := range h.Disk().Files() {
			area, group := schedule.AreaOf(name)
			if area != schedule.AreaSegment || c.on(h).installs(group, name) {
				continue
			}
			ended := markersIn(h, name)
			for _, t := range c.transactions {
				for _, r := range t.records {
					settled[r] = settled[r] || (t.committed && ended[t.producer] && r.book.group == group && held[r])
				}
			}
		}
	}
	return settled
}

// markersIn returns the producers that have a durable marker in a segment, before any damage.
func markersIn(h *view.Host, name string) map[int64]bool {
	ended := map[int64]bool{}
	raw, _ := h.Disk().ReadRaw(name)
	var end int64
	for batch, err := range record.Batches(raw) {
		end += int64(len(batch))
		damaged := func(d diskmodel.Damage) bool { return d.Name == name && d.Off < end }
		if err != nil || slices.ContainsFunc(h.Disk().Damaged(), damaged) || !h.Disk().Durable(name, 0, end) {
			break
		}
		if header, err := record.ParseHeader(batch); err == nil && header.Control() {
			ended[header.ProducerID] = true
		}
	}
	return ended
}

// Aborts is called before an operator aborts the transaction of a producer without its coordinator.
func (c *Ledger) Aborts(producer int64) {
	for _, t := range c.transactions {
		if t.producer == producer {
			t.unsettle(c.settledOn(c.Hosts...))
		}
	}
}

// MayHang reports whether the transaction of a producer may need an operator to end.
func (c *Ledger) MayHang(producer int64) bool {
	return slices.ContainsFunc(c.transactions, func(t *Transaction) bool {
		return t.producer == producer && t.unsettled
	})
}

// judgeAborted judges a record whose producer has never asked to commit it. Nothing excuses that it can be read.
func (c *Ledger) judgeAborted(r *Record, read Reading) {
	problem := ""
	if slices.Contains(slices.Sorted(maps.Values(read)), r.number) {
		problem = fmt.Sprintf("%v, counts as committed, although its producer has never asked for that", r)
	}
	c.found.Rule(OracleStaysAborted, problem)
}
