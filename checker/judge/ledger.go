package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var operated = runs.Subject{
	Runs: "runs whose operator tries anything", In: func(s *schedule.Schedule) bool { return s.Operator },
}

// The oracles of the Ledger.
var (
	OracleRecordsKept = runs.Declare(operated, checker.Oracle{
		Name:    "records-kept",
		About:   "whatever an operator has done, each acknowledged record and committed offset can be read in the end",
		Meaning: "A command, or the advice of the status, has lost a record without saying so beforehand.",
	})
	OracleLeaderEpochs = runs.Declare(operated, checker.Oracle{
		Name:    "leader-epochs",
		About:   "the leader epoch of a partition never goes back or repeats, even after several recoveries",
		Meaning: "Clients ignore the new leader, or do not notice that the log has changed under them.",
	})
	OracleStaysAborted = runs.Declare(operated, checker.Oracle{
		Name:    "stays-aborted",
		About:   "whatever an operator has done, no record counts as committed unless its producer has asked for that",
		Meaning: "Consumers of committed records get a record of a transaction that was aborted or abandoned.",
	})
	OracleMinISRKept = runs.Declare(operated, checker.Oracle{
		Name:    "min-isr-kept",
		About:   "in the end, min.insync.replicas has the value that the operator has set last, and is in force",
		Meaning: "After a recovery, records are acknowledged with fewer copies than their topic demands.",
	})
)

var (
	copiesDestroyed = excuse.Declare(excuse.Excuse{
		Name: "copies-destroyed", Oracles: []string{OracleRecordsKept},
		When:  "a fault has struck the last whole copy of the record, or the last on the nodes to which it was moving",
		Until: excuse.EndOfRun,
	})
	// OperatedTime limits each wait of the operator for the cluster.
	OperatedTime = excuse.Declare(excuse.Excuse{
		Name: "operated-time", Oracles: []string{checker.Convergence, OracleRecordsKept},
		When: "an operator who tries anything has only just begun to mend the cluster, or to read it", For: time.Minute,
	})
	lossAnnounced = excuse.Declare(excuse.Excuse{
		Name: "loss-announced", Oracles: []string{OracleRecordsKept},
		When:  "an operator has asked to delete the record, or a recovery has said beforehand that it loses the record",
		Until: excuse.EndOfRun,
	})
)

// Ledger judges a run with Schedule.Operator. Recoveries fork the history of such a cluster, and even reuse the ids of
// groups, so the oracles that follow raft do not apply. The Ledger knows only what clients were told, what the disks
// have, and what commands have announced. For each record it decides whether it may be lost at the moment of the fault
// or the command, and never afterwards.
type Ledger struct {
	*Judge
	books   []*Book
	records []*Record // the index is the number of the record
	disks   map[*view.Host]*replicasOn
	owners  map[groupReplica]*view.Host
	voters  votersOfMetadata

	transactions []*Transaction
	// Forked says that an operator has restored a snapshot which some nodes could not recognize, so replicas may
	// differ.
	Forked    bool
	contested bool // the nodes that know better are still away
}

// NewLedger returns a ledger without records.
func NewLedger(j *Judge) *Ledger {
	return &Ledger{
		Judge: j, disks: map[*view.Host]*replicasOn{}, owners: map[groupReplica]*view.Host{},
		voters: firstVoters(j.Schedule.Nodes),
	}
}

// Book has what the Ledger knows about a partition. The names of topics must not be used twice. In a partition of
// engine.GroupTopic, each record is the offset that a consumer group has committed.
type Book struct {
	Topic     string
	Partition int32
	// Destroyed says that a fault has destroyed all copies of some batch, so that the log cannot be copied.
	Destroyed bool
	// Survives says that the partition has lost one of two replicas, and that the other one must go on by itself.
	Survives bool
	// Transactional says that the partition may have records of transactions.
	Transactional bool

	group     env.GroupID    // 0 if the cluster does not have the partition now
	places    [][]env.NodeID // each set of nodes that has been its target since it last stood still
	voted     []env.NodeID   // the nodes that have been voters since then
	returned  bool           // its target has been the first of the places again since then
	atRisk    []risk         // what is lost if a move relies on a damaged copy that has no vote yet
	changedNs sim.Time       // when its target or its members last changed
	doomed    bool           // an operator has asked to delete its topic
	records   []*Record

	// Records that were sent between these times went to a journal whose damage was found only later.
	rottedNs, fencedNs sim.Time

	epoch  int32      // the highest that an acknowledgement has had
	leader env.NodeID // who has led in that epoch; 0 if a recovery has ended the epoch
}

func (b *Book) String() string { return fmt.Sprintf("%s/%d", b.Topic, b.Partition) }

func (b *Book) storesGroups() bool { return b.Topic == engine.GroupTopic }

// Record is a record that a client has sent once, in a batch of its own.
type Record struct {
	book   *Book
	number int
	sentNs sim.Time
	epoch  int32          // that of the book when the record was sent
	offset int64          // -1 until it is acknowledged
	excuse *excuse.Excuse // nil if the record must not be lost

	contested   bool         // it was sent to one side of a fork, which an operator may give up
	transaction *Transaction // nil if it belongs to none
	commit      *Commit      // nil in a log
}

// due reports whether the record was promised to its readers.
func (r *Record) due() bool {
	return r.offset >= 0 && (r.transaction == nil || r.transaction.committed)
}

func (r *Record) String() string {
	if r.commit != nil {
		return fmt.Sprintf("the offset of group %s, in %v", r.commit.Group, r.book)
	}
	return fmt.Sprintf("record %d, at offset %d of %v", r.number, r.offset, r.book)
}

// Book returns the book of a partition.
func (c *Ledger) Book(topic string, partition int32) *Book {
	b := &Book{Topic: topic, Partition: partition}
	for _, o := range c.books {
		if o.Topic == topic && o.Partition == partition {
			return o
		}
		b.doomed = b.doomed || (o.Topic == topic && o.doomed)
	}
	c.books = append(c.books, b)
	return b
}

// Send returns a new record of a partition, and its batch.
func (c *Ledger) Send(b *Book, nowMs int64) (*Record, []byte) {
	r := c.newRecord(b)
	return r, batchOf(r.number, c.Schedule.Workload.ValueBytes, nowMs)
}

func (c *Ledger) newRecord(b *Book) *Record {
	r := &Record{book: b, number: len(c.records), sentNs: c.Now(), epoch: b.epoch, offset: -1, contested: c.contested}
	if b.doomed {
		r.excuse = lossAnnounced
	}
	c.records = append(c.records, r)
	b.records = append(b.records, r)
	return r
}

// Acknowledged is called when a node has acknowledged a record.
func (c *Ledger) Acknowledged(r *Record, node env.NodeID, a *engine.ProduceResponse) {
	b := r.book
	problem := ""
	r.offset = a.BaseOffset
	switch {
	case a.LeaderEpoch < r.epoch:
		problem = fmt.Sprintf("node %d leads %v in epoch %d, which follows epoch %d", node, b, a.LeaderEpoch, r.epoch)
	case a.LeaderEpoch > b.epoch:
		b.epoch = a.LeaderEpoch
		b.leader = node
	case a.LeaderEpoch == b.epoch && node != b.leader:
		problem = fmt.Sprintf("node %d leads %v in epoch %d, which has had a leader before", node, b, b.epoch)
	}
	if r.epoch > 0 {
		c.found.Rule(OracleLeaderEpochs, problem)
	}
}

// forfeit lets the records of a book be lost for which the condition holds.
func (b *Book) forfeit(why *excuse.Excuse, condition func(*Record) bool) {
	for _, r := range b.records {
		if r.excuse == nil && condition(r) {
			r.excuse = why
		}
	}
}

// DeletesTopic is called before an operator asks to delete a topic. The command may take effect much later.
func (c *Ledger) DeletesTopic(topic string) {
	c.Book(topic, 0)
	settled := c.settledOn(c.Hosts...)
	for _, b := range c.books {
		if b.Topic == topic {
			b.doomed = true
			b.forfeit(lossAnnounced, func(*Record) bool { return true })
			c.forfeitOffsetsOf(b)
			c.unsettle(b, settled)
		}
	}
}

// DeletesRecords is called before an operator asks to delete the records before an offset.
func (c *Ledger) DeletesRecords(b *Book, before int64) {
	b.forfeit(lossAnnounced, func(r *Record) bool { return r.offset < before })
}

// TakesOver is called when engine.TakeOver has said what a node has, and the operator accepts that. The directory of
// the node may have left the cluster earlier, at the time `leftNs`.
func (c *Ledger) TakesOver(h *view.Host, remains *engine.Remains, leftNs sim.Time) {
	held := c.held(h)
	settled := c.settledOn(h)
	for _, b := range c.books {
		i := slices.IndexFunc(remains.Copies, func(o engine.LastCopy) bool {
			return o.Usable && o.Topic == b.Topic && o.Partition == b.Partition
		})
		unreplicated := slices.Contains(remains.Unreplicated, b.String())
		c.continues(b, held, settled)
		b.forfeit(lossAnnounced, func(r *Record) bool {
			switch {
			case r.offset < 0 || r.sentNs >= leftNs:
				return true
			case i < 0:
				return !unreplicated
			case b.storesGroups():
				return !held[r]
			}
			// The entries that are not known to be committed may be those of a deposed leader.
			o := &remains.Copies[i]
			return r.offset >= o.End+o.Unsure || (!held[r] && (!o.Whole || r.offset >= o.End))
		})
		b.Survives = false
		b.Destroyed = i >= 0 && len(damagedSegments(h, remains.Copies[i].Group)) > 0
		b.leader = 0
		if remains.Cluster == nil { // in a static cluster, all partitions stay where they are
			continue
		}
		b.places = [][]env.NodeID{{h.ID}}
		if t := remains.Cluster.Topic(b.Topic); t == nil || t.Group(b.Partition) == 0 {
			b.group = 0 // a partition with this number will be a new one
			c.forfeitOffsetsOf(b)
			if t == nil {
				b.epoch = 0
			}
		}
	}
}

// Recovers is called before an operator follows the advice to continue a partition with the copy on a node, which loses
// the records from the offset `end` on. Advice must not lose a record that an earlier command has lost already, nor any
// if some node has them all. The result is that of Chooses.
func (c *Ledger) Recovers(b *Book, h *view.Host, end int64) (refused func()) {
	anywhere := map[*Record]bool{}
	whole := false
	for _, o := range c.Hosts {
		held := c.held(o)
		all := true
		for _, r := range b.records {
			anywhere[r] = anywhere[r] || held[r]
			all = all && (held[r] || r.excuse != nil || !r.due())
		}
		whole = whole || all
	}
	b.forfeit(lossAnnounced, func(r *Record) bool {
		behindDamage := r.sentNs >= b.rottedNs && r.sentNs < b.fencedNs
		return r.offset < 0 || (r.offset >= end && (anywhere[r] || behindDamage) && !whole)
	})
	return c.Chooses(b, h)
}

// Chooses is called before an operator lets a partition continue with the replica on a node, and gives up the others.
// If the command is refused, the operator must say so, because the other copies then count again.
func (c *Ledger) Chooses(b *Book, h *view.Host) (refused func()) {
	settled := c.settledOn(c.Hosts...)
	own := c.settledOn(h)
	for _, r := range b.records {
		settled[r] = own[r]
	}
	c.continues(b, c.held(h), settled)
	b.Destroyed = b.Destroyed || len(damagedSegments(h, b.group)) > 0 // the copies that could repair them are given up
	before := make([]sim.Time, len(c.Hosts))
	for i, o := range c.Hosts {
		before[i] = c.on(o).givenUpNs[b.group]
		if o != h {
			c.on(o).givenUpNs[b.group] = c.Now()
		}
	}
	return func() {
		for i, at := range before {
			c.on(c.Hosts[i]).givenUpNs[b.group] = at
		}
	}
}

// continues is called when a partition goes on with a single copy, which has the given records.
func (c *Ledger) continues(b *Book, held, settled map[*Record]bool) {
	b.forfeit(lossAnnounced, func(r *Record) bool { return r.contested && !held[r] })
	c.unsettle(b, settled)
}

// Forks is called before an operator restores a snapshot among nodes that have been away since it was taken, at the
// time `takenNs`. The manual says that this can overwrite what they have missed. Only the node `ahead` knows better.
func (c *Ledger) Forks(takenNs sim.Time, ahead *view.Host) {
	c.Forked = true
	c.contested = true
	c.hurtVoter(ahead, false)
	for _, b := range c.books {
		b.forfeit(lossAnnounced, func(r *Record) bool { return r.sentNs >= takenNs })
		b.epoch = 0
		c.unsettle(b, nil)
	}
}

// Rejoins is called when the two sides of a fork have met.
func (c *Ledger) Rejoins() { c.contested = false }

// Reading has what a client has read of a partition: the number of the record at each offset.
type Reading map[int64]int

// Add adds a record that was read.
func (r Reading) Add(offset int64, value []byte) { r[offset] = numberOf(value) }

// Lacks describes a record of a partition that must not be lost and was not read, or returns "".
func (b *Book) Lacks(read Reading) string {
	for _, r := range b.records {
		if r.due() && r.excuse == nil && !r.in(read) {
			return r.String()
		}
	}
	return ""
}

func (r *Record) in(read Reading) bool {
	number, there := read[r.offset]
	return there && number == r.number
}

// Close judges all records by what was read at the end. It returns how many are lost without and with an excuse.
func (c *Ledger) Close(read map[*Book]Reading) (lost, excused int) {
	for _, r := range c.records {
		switch {
		case r.transaction != nil && !r.transaction.mayCommit:
			c.judgeAborted(r, read[r.book])
		case !r.due():
		case r.excuse != nil:
			c.found.Excuses(OracleRecordsKept, r.excuse, true)
			if r.excuse == copiesDestroyed && !r.in(read[r.book]) {
				excused++
			}
		case r.in(read[r.book]):
			c.found.Count(OracleRecordsKept, 1)
		default:
			lost++
			c.found.Rule(OracleRecordsKept, fmt.Sprintf(
				"%v, cannot be read, although no fault has destroyed it and no command has announced its loss", r))
		}
	}
	return lost, excused
}
