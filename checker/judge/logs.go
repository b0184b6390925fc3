package judge

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// OracleLogState is the oracle for the state of logs. Package logmodel computes from the committed commands
// what every replica must have after each of them.
const OracleLogState = "log-state"

// OracleLogAnswers is the oracle for what nodes tell clients about a log: the offsets for a timestamp, for
// the largest timestamp and for a leader epoch, and the batches of a fetch.
const OracleLogAnswers = "log-answers"

var (
	_ = checker.Declare(checker.Oracle{
		Name: OracleLogState, About: "after each entry, every replica has the offsets, timestamps and idempotent producers that the committed entries give",
		Meaning: "A replica stored a batch, refused one, or forgot a producer where a simple model of the log says something else.",
	})
	_ = checker.Declare(checker.Oracle{
		Name: OracleLogAnswers, About: "fetched batches are those of the log, and searches by timestamp or leader epoch find the right offset",
		Meaning: "A node gave a client a wrong batch, or a wrong offset for a timestamp or a leader epoch.",
	})
)

var (
	adminTopic = excuse.Declare(excuse.Excuse{
		Name: "settings-by-administrator", Oracles: []string{OracleLogState, checker.Compaction},
		When: "the topic belongs to the administrator, who may give it any size of segments and any times for compaction", Until: excuse.EndOfRun,
	})
	partitionDeleted = excuse.Declare(excuse.Excuse{
		Name: "partition-deleted", Oracles: []string{OracleLogState, OracleLogAnswers},
		When: "a node still answers for a partition that was deleted", Until: "it learns of the deletion",
	})
	producersForgotten = excuse.Declare(excuse.Excuse{
		Name: "producers-forgotten", Oracles: []string{checker.ProducerOrder, checker.Duplicate},
		When: "limits or old timestamps may make the log forget an idempotent producer", Until: "the log has the leader's time; with limits, until the end of the run",
		EngineLimit: true,
	})
)

// Logs compares each log with its model, which package logmodel has.
type Logs struct {
	*Judge
	groups perGroup[logHistory]
}

// logHistory is what has happened to the log of a group.
type logHistory struct {
	model          model
	expired        []checker.Expiry
	trims          []int64     // the offsets below which records were deleted
	start          int64       // the highest start offset of the present log
	losses         []diskLoss  // of an unreplicated log, oldest first
	compactionEnds Compactions // all compactions, earliest first
}

func (c *Judge) model(g *view.Group) *model { return &c.Logs.groups.of(g).model }

// model is the model of a group's log. It ends if a node continues alone, because that node may lack
// committed entries.
type model struct {
	*logmodel.Partition
	single   *logmodel.Unreplicated // the same model, if the partition has a single copy
	ended    bool
	compared uint64 // index of the last compaction whose files were compared with the model
	oldest   map[env.NodeID]shownOldest
}

func (m *model) end() { m.Partition, m.single, m.ended = nil, nil, true }

// Committed returns the highest index that a replica has applied. It returns false if the group has no model.
func (c *Logs) Committed(g *view.Group) (index uint64, known bool) {
	if m := c.model(g); m.Partition != nil {
		return m.Index(), true
	}
	return 0, false
}

// Lost is called when an unreplicated log was lost with its disk.
func (c *Logs) Lost(g *view.Group) {
	*c.model(g) = model{ended: c.model(g).ended}
	l := c.groups.of(g)
	l.losses = append(l.losses, diskLoss{atNs: c.Now(), start: l.start})
	l.start = 0
}

// compareLog is called when a replica has applied an entry. It compares the state of the replica with the
// model, which gets the entry if no other replica has applied it before.
func (c *Logs) compareLog(p *view.Process, e *env.Event) {
	g := c.Groups[e.Group-1]
	if p.Node == nil {
		return
	}
	log, ok := p.Node.Log(e.Group)
	if !ok {
		return
	}
	if c.found.Excuses(OracleLogState, continuedAlone, c.model(g).ended) {
		c.found.Excuses(oracleTransactionAge, continuedAlone, g.Part.Topic == clients.TransactionTopic)
		return
	}
	if c.model(g).Partition == nil {
		c.model(g).Partition = logmodel.New(logmodel.Settings(log.Settings()))
		c.model(g).Excuses = &c.found.Tally
		if !c.Schedule.Managed {
			c.ruleLog(OracleLogState, g, p.Host.ID, "its first settings", notAsConfigured(log.Settings(), c.Config(p.Host.ID).Log, g))
		}
	}
	m := c.model(g).Partition
	index := strconv.FormatUint(e.Index, 10)
	if e.Index > m.Index() {
		var command []byte
		if len(e.Data) > 0 && e.Data[0] == 0 { // the first byte of commands for the log
			command = e.Data[1:]
		}
		c.ruleLog(OracleLogState, g, p.Host.ID, "entry "+index, m.Apply(e.Index, e.Term, command))
		c.Passed.executed(p, g, e.Index, command)
		if m.PlannedAt(e.Index) && !c.found.Excuses(checker.Compaction, adminTopic, strings.HasPrefix(g.Part.Topic, clients.AdminTopics)) {
			c.ruleLog(checker.Compaction, g, p.Host.ID, "entry "+index, m.WrongPlan(e.Index, c.Jobs.tombstonesStay(), c.Jobs.compactionLag()))
		}
	}
	if want, known := m.At(e.Index); known {
		c.ruleLog(OracleLogState, g, p.Host.ID, "after entry "+index, differs(&want, m.Start(), log, e.Offset))
		c.judgeOldest(p, g, log, &want)
	}
}

// compareUnreplicated is called for each event of an unreplicated log. It tells the model what the log has done.
func (c *Logs) compareUnreplicated(m *view.Member, e *env.Event) {
	g := m.Group
	if c.model(g).single == nil {
		if c.found.Excuses(OracleLogState, continuedAlone, c.model(g).ended) {
			return
		}
		// Topics have no settings for their producers, and the nodes have checked the size of a batch already.
		set := logmodel.Settings(c.Config(m.Host.ID).Log)
		set.MaxBatchBytes = math.MaxInt64
		c.model(g).single = logmodel.NewUnreplicated(set)
		c.model(g).Partition = c.model(g).single.Partition
		c.model(g).Excuses = &c.found.Tally
	}
	switch first, end := e.Offsets(); e.Kind {
	case env.EventWritten:
		c.ruleLog(OracleLogState, g, m.Host.ID, fmt.Sprintf("a batch was appended at offset %d", first), c.model(g).single.Append(e.Data, first))
	case env.EventRecovered:
		c.ruleLog(OracleLogState, g, m.Host.ID, fmt.Sprintf("the offsets %d to %d were recovered", first, end), c.model(g).single.Recover(first, end, e.Length))
	case env.EventTimeTold:
		c.ruleLog(OracleLogState, g, m.Host.ID, "the log has got the time", c.model(g).single.Tell(e.Data))
	case env.EventPersisted:
		c.model(g).single.Durable(end)
	case env.EventTrim:
		c.model(g).single.Trim(e.Offset)
	default: // other events change nothing here
	}
}

func (c *Logs) trimmed(g *view.Group, e *env.Event) {
	l := c.groups.of(g)
	l.start = max(l.start, e.Offset)
	if !slices.Contains(l.trims, e.Offset) {
		l.trims = append(l.trims, e.Offset)
	}
}

// compacted is called when a replica has applied the command that ends a compaction. Until each node knows that all
// others run this release, compaction may keep tombstones longer.
func (c *Logs) compacted(p *view.Process, g *view.Group, e *env.Event) {
	if l, log := c.groups.of(g), p.LogOf(g); e.Index > g.Compactions && log != nil && log.CleanTo() > 0 {
		l.compactionEnds = append(l.compactionEnds, CompactionEnd{Offset: e.Offset, At: c.Now()})
	}
}

// KeepsProducers reports whether a group remembers an idempotent producer that writes now until the run ends. Old
// timestamps do no harm once a log has the leader's time. An unreplicated log may lose that time again, before it has
// appended a batch.
func (c *Logs) KeepsProducers(g *view.Group) bool {
	told := g.Unreplicated == nil && c.model(g).Partition != nil && c.model(g).Told()
	return !c.excusesAll(producersForgotten, c.Schedule.ForgetsProducers() && (!told || c.Schedule.Engine.ForgetsProducers()))
}

// ruleLog counts a check of a group's log, and reports a violation unless `wrong` is empty.
func (c *Judge) ruleLog(oracle string, g *view.Group, node env.NodeID, what, wrong string) {
	c.found.Count(oracle, 1)
	if wrong != "" {
		c.found.Violate(oracle, fmt.Sprintf("group %d on node %d: %s: %s", g.ID, node, what, wrong))
	}
}

// notAsConfigured compares the first settings of a log in a static cluster with the configuration of its node. The model and
// other oracles follow the log's settings.
func notAsConfigured(got, want wal.Settings, g *view.Group) string {
	want.RetentionBytes = g.Part.RetentionBytes
	want.RetentionMs = g.Part.RetentionMs
	want.MaxBatchBytes = got.MaxBatchBytes // a log takes every batch, because only its leader has a limit
	if got != want {
		return fmt.Sprintf("they are %+v, but %+v was configured", got, want)
	}
	return ""
}

// differs compares the state of a replica with the model. No replica may begin after the offset `most`.
func differs(want *logmodel.Mark, most int64, log view.Log, end int64) string {
	all := log.Producers()
	producers := make([]logmodel.Producer, 0, len(all))
	for _, s := range all {
		producers = append(producers, logmodel.Producer{
			ID: s.ProducerID, Epoch: s.Epoch, Last: s.LastSequence, Offset: s.LastOffset, TimeMs: s.LastTimeMs, Batches: s.Batches,
		})
	}
	switch {
	// On a full disk, a replica may delete records before it has applied the command that deletes them.
	case end != want.End || log.StartOffset() < want.Start || log.StartOffset() > max(want.Start, most):
		return fmt.Sprintf("the log has the offsets %d to %d instead of %d to %d", log.StartOffset(), end, want.Start, want.End)
	case log.StableOffset() != max(want.Stable, log.StartOffset()):
		return fmt.Sprintf("the last stable offset is %d instead of %d", log.StableOffset(), want.Stable)
	case log.NewestMs() != want.TimeMs:
		return fmt.Sprintf("the largest timestamp is %d instead of %d", log.NewestMs(), want.TimeMs)
	case logmodel.Digest(producers) != want.Producers:
		return fmt.Sprintf("the idempotent producers are not those of the log's batches: %+v", producers)
	}
	return ""
}

// judgeAcked checks the offset with which a leader answers a proposal, and that a batch which the log had
// already does not count as new records.
func (c *Logs) judgeAcked(g *view.Group, e *env.Event) {
	if g.Unreplicated != nil || c.found.Excuses(OracleLogState, continuedAlone, c.model(g).ended) || c.model(g).Partition == nil {
		return
	}
	want, known := c.model(g).At(e.Index)
	if !known {
		return
	}
	wrong := ""
	if want.Offset != e.Offset || want.Repeated && e.Records() != 0 {
		wrong = fmt.Sprintf("offset %d and %d new records, but the log says offset %d, repeated: %v", e.Offset, e.Records(), want.Offset, want.Repeated)
	}
	c.ruleLog(OracleLogState, g, 0, fmt.Sprintf("the answer to entry %d has", e.Index), wrong)
}

// question is a request of a client about a log. It remembers what the log was when the request arrived.
type question struct {
	c     *Judge
	p     *view.Process
	g     *view.Group // nil if there is no model
	asked logmodel.Moment
	about *view.Group // the newest group of the partition, or nil
}

// asks is called when a client asks about a partition.
func (c *Logs) asks(p *view.Process, topic string, partition int32) question {
	q := question{c: c.Judge, p: p}
	for _, g := range slices.Backward(c.Groups) {
		if g.Part.Topic != topic || g.Part.Partition != partition {
			continue
		}
		q.about = g
		if c.model(g).single != nil && !g.Deleted && g.Members[0].Host.ID == p.Host.ID {
			q.g, q.asked = g, c.model(g).single.Now()
		} else if log, ok := p.Node.Log(g.ID); ok && c.model(g).Partition != nil && !g.Deleted {
			q.g, q.asked = g, c.model(g).Now()
			// A replica that lags behind, or still writes its files, has records that the others have removed.
			_, compacted := c.model(g).Compacted()
			q.asked.Late = log.Compacting() || log.AppliedIndex() < compacted
		}
		break
	}
	return q
}

// judge reports a violation if the function `wrong` finds something wrong in an answer. The function
// `answer` describes the answer.
func (q *question) judge(code engine.Code, answer func() string, wrong func(*logmodel.Partition) string) {
	c, p := q.c, q.p
	if code != engine.None || !q.answerable(OracleLogAnswers) {
		return
	}
	if problem := wrong(c.model(q.g).Partition); problem != "" {
		c.ruleLog(OracleLogAnswers, q.g, p.Host.ID, answer(), problem)
		return
	}
	c.found.Count(OracleLogAnswers, 1)
}

// answerable reports whether the model knows the answer. If it would without an excuse, the oracle skips a check.
func (q *question) answerable(oracle string) bool {
	f, g := q.c.found, q.about
	return g != nil && !f.Excuses(oracle, givenUp, q.p.Host.GivenUp) && !f.Excuses(oracle, partitionDeleted, g.Deleted) &&
		!f.Excuses(oracle, continuedAlone, q.c.model(g).ended) && q.g != nil && q.c.model(g).Partition != nil
}

// wrongLimits compares the offsets at which a log begins and ends, according to an answer, with what the node
// has at this moment.
func (q *question) wrongLimits(start, end int64) string {
	c, p, first, next := q.c, q.p, start, end
	if log, ok := p.Node.Log(q.g.ID); ok {
		first, next = log.StartOffset(), log.EndOffset()
	} else if single := c.model(q.g).single; single != nil {
		first, next = single.Limits(start)
	}
	if first != start || next != end {
		return fmt.Sprintf("it says that the log has the offsets %d to %d, but they are %d to %d", start, end, first, next)
	}
	return ""
}

// judgeRefusal checks that the log has refused a batch of an idempotent producer if the node says so.
func (c *Logs) judgeRefusal(p *view.Process, r *engine.ProduceRequest, code engine.Code) {
	if code != engine.OutOfOrderSequenceNumber && (code != engine.InvalidProducerEpoch || r.TransactionalID != "") { // the coordinator may fence, too
		return
	}
	h, err := record.ParseHeader(r.Batch)
	if q := c.asks(p, r.Topic, r.Partition); err == nil && q.answerable(OracleLogState) {
		wrong := ""
		refused := c.model(q.g).Refuses(h.ProducerID, h.ProducerEpoch, h.BaseSequence, int(h.Count), int(code))
		if single := c.model(q.g).single; single != nil {
			refused = single.Refusal(r.Batch) == int(code)
		}
		if !refused {
			wrong = "the log has not refused the batch for this reason"
		}
		c.ruleLog(OracleLogState, q.g, p.Host.ID, fmt.Sprintf("producer %d got the answer %v for sequence %d in epoch %d", h.ProducerID, code, h.BaseSequence, h.ProducerEpoch), wrong)
	}
}

// CompareFiles is called when a replica has replaced segments by compacted ones. The first replica that has
// all new files shows whether they contain what they must.
func (c *Logs) CompareFiles(p *view.Process, g *view.Group) {
	log, ok := p.Node.Log(g.ID)
	if !ok || !p.Alive() || log.Compacting() || c.found.Excuses(checker.Compaction, continuedAlone, c.model(g).ended) || c.model(g).Partition == nil {
		return
	}
	end, index := c.model(g).Compacted()
	if index == c.model(g).compared || log.AppliedIndex() < index || c.found.Excuses(checker.Compaction, dataDamaged, p.Host.Damage.Lasts(g.ID)) {
		return
	}
	var all []byte
	segments := log.Segments()
	for _, s := range segments {
		if s.Base >= end {
			break
		}
		b, whole := p.Host.Disk().ReadRaw(s.Name)
		if !whole || int64(len(b)) < s.Bytes {
			return
		}
		all = append(all, b[:s.Bytes]...)
	}
	if len(all) == 0 {
		return // a deletion has removed the new segments already
	}
	c.model(g).compared = index
	c.ruleLog(checker.Compaction, g, p.Host.ID, fmt.Sprintf("the compaction up to offset %d at %v", end, time.Duration(c.Now())), c.model(g).Leaves(segments[0].Base, all))
}
