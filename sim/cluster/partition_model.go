package cluster

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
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
		Unless:  "a node has continued alone after the loss of a majority",
	})
	_ = checker.Declare(checker.Oracle{
		Name: OracleLogAnswers, About: "fetched batches are those of the log, and searches by timestamp or leader epoch find the right offset",
		Meaning: "A node gave a client a wrong batch, or a wrong offset for a timestamp or a leader epoch.",
		Unless:  "a node has continued alone after the loss of a majority",
	})
)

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

// compareLog is called when a replica has applied an entry. It compares the state of the replica with the
// model, which gets the entry if no other replica has applied it before.
func (p *process) compareLog(e *env.Event) {
	g := p.c.groups[e.Group-1]
	if g.model.ended || p.node == nil {
		return
	}
	log, ok := p.node.Machine(e.Group).(*wal.Log)
	if !ok {
		return
	}
	if g.model.Partition == nil {
		g.model.Partition = logmodel.New(logmodel.Settings(log.Settings()))
	}
	m := g.model.Partition
	if e.Index > m.Index() {
		var command []byte
		if len(e.Data) > 0 && e.Data[0] == 0 { // the first byte of commands for the log
			command = e.Data[1:]
		}
		p.c.ruleLog(OracleLogState, g, p.host.id, fmt.Sprintf("entry %d", e.Index), m.Apply(e.Index, e.Term, command))
		p.executed(g, e.Index, command)
		if !strings.HasPrefix(g.part.Topic, clients.AdminTopics) { // an administrator may change the settings of its topics
			p.c.ruleLog(checker.Compaction, g, p.host.id, fmt.Sprintf("entry %d", e.Index), m.WrongPlan(e.Index, p.c.tombstonesStay(), p.c.compactionLag()))
		}
	}
	if want, known := m.At(e.Index); known {
		p.c.ruleLog(OracleLogState, g, p.host.id, fmt.Sprintf("after entry %d", e.Index), differs(&want, m.Start(), log, e.Offset))
		p.judgeOldest(g, log, &want)
	}
}

// compareUnreplicated is called for each event of an unreplicated log. It tells the model what the log has done.
func (m *member) compareUnreplicated(c *Cluster, e *env.Event) {
	g := m.group
	if g.model.single == nil {
		if g.model.ended {
			return
		}
		// Topics have no settings for their producers, and the nodes have checked the size of a batch already.
		set := logmodel.Settings(c.engineConfig(m.host.id).Log)
		set.MaxBatchBytes = math.MaxInt64
		g.model.single = logmodel.NewUnreplicated(set)
		g.model.Partition = g.model.single.Partition
	}
	switch first, end := e.Offsets(); e.Kind {
	case env.EventWritten:
		c.ruleLog(OracleLogState, g, m.host.id, fmt.Sprintf("a batch was appended at offset %d", first), g.model.single.Append(e.Data, first))
	case env.EventRecovered:
		c.ruleLog(OracleLogState, g, m.host.id, fmt.Sprintf("the offsets %d to %d were recovered", first, end), g.model.single.Recover(first, end, e.Length))
	case env.EventTimeTold:
		c.ruleLog(OracleLogState, g, m.host.id, "the log has got the time", g.model.single.Tell(e.Data))
	case env.EventPersisted:
		g.model.single.Durable(end)
	case env.EventTrim:
		g.model.single.Trim(e.Offset)
	default: // other events change nothing here
	}
}

// KeepsProducers implements clients.Cluster. Old timestamps do no harm once a log has the leader's time. An
// unreplicated log may lose that time again, before it has appended a batch.
func (s clientView) KeepsProducers(id env.GroupID) bool {
	g := s.c.groups[id-1]
	told := g.unreplicated == nil && g.model.Partition != nil && g.model.Told()
	return !s.c.schedule.ForgetsProducers() || told && !s.c.schedule.Engine.ForgetsProducers()
}

// ruleLog counts a check of a group's log, and reports a violation unless `wrong` is empty.
func (c *Cluster) ruleLog(oracle string, g *group, node env.NodeID, what, wrong string) {
	c.found.Count(oracle, 1)
	if wrong != "" {
		c.found.Violate(oracle, fmt.Sprintf("group %d on node %d: %s: %s", g.id, node, what, wrong))
	}
}

// differs compares the state of a replica with the model. No replica may begin after the offset `most`.
func differs(want *logmodel.Mark, most int64, log *wal.Log, end int64) string {
	var producers []logmodel.Producer
	for _, s := range log.Producers() {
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
func (c *Cluster) judgeAcked(g *group, e *env.Event) {
	if g.model.Partition == nil || g.unreplicated != nil {
		return
	}
	want, known := g.model.At(e.Index)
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
	n     watchedNode
	g     *group // nil if there is no model
	asked logmodel.Moment
}

// asks is called when a client asks about a partition.
func (n watchedNode) asks(topic string, partition int32) question {
	q := question{n: n}
	if n.c.hosts[n.id-1].givenUp {
		return q
	}
	for _, g := range slices.Backward(n.c.groups) {
		if g.part.Topic != topic || g.part.Partition != partition {
			continue
		}
		if g.model.single != nil && !g.deleted && g.members[0].host.id == n.id {
			q.g, q.asked = g, g.model.single.Now()
		} else if log, ok := n.Node.Machine(g.id).(*wal.Log); ok && g.model.Partition != nil && !g.deleted {
			q.g, q.asked = g, g.model.Now()
			// A replica that lags behind, or still writes its files, has records that the others have removed.
			_, compacted := g.model.Compacted()
			q.asked.Late = log.Compacting() || log.AppliedIndex() < compacted
		}
		break
	}
	return q
}

// judge reports a violation if the function `wrong` finds something wrong in an answer. The function
// `answer` describes the answer.
func (q *question) judge(code engine.Code, answer func() string, wrong func(*logmodel.Partition) string) {
	if q.g == nil || q.g.model.Partition == nil || q.g.deleted || code != engine.None {
		return
	}
	if problem := wrong(q.g.model.Partition); problem != "" {
		q.n.c.ruleLog(OracleLogAnswers, q.g, q.n.id, answer(), problem)
		return
	}
	q.n.c.found.Count(OracleLogAnswers, 1)
}

// wrongLimits compares the offsets at which a log begins and ends, according to an answer, with what the node
// has at this moment.
func (q *question) wrongLimits(start, end int64) string {
	first, next := start, end
	if log, ok := q.n.Node.Machine(q.g.id).(*wal.Log); ok {
		first, next = log.StartOffset(), log.EndOffset()
	} else if single := q.g.model.single; single != nil {
		first, next = single.Limits(start)
	}
	if first != start || next != end {
		return fmt.Sprintf("it says that the log has the offsets %d to %d, but they are %d to %d", start, end, first, next)
	}
	return ""
}

// judgeRefusal checks that the log has refused a batch of an idempotent producer if the node says so.
func (n watchedNode) judgeRefusal(r *engine.ProduceRequest, code engine.Code) {
	if code != engine.OutOfOrderSequenceNumber && (code != engine.InvalidProducerEpoch || r.TransactionalID != "") { // the coordinator may fence, too
		return
	}
	h, err := record.ParseHeader(r.Batch)
	if q := n.asks(r.Topic, r.Partition); err == nil && q.g != nil {
		wrong := ""
		refused := q.g.model.Refuses(h.ProducerID, h.ProducerEpoch, h.BaseSequence, int(h.Count), int(code))
		if single := q.g.model.single; single != nil {
			refused = single.Refusal(r.Batch) == int(code)
		}
		if !refused {
			wrong = "the log has not refused the batch for this reason"
		}
		n.c.ruleLog(OracleLogState, q.g, n.id, fmt.Sprintf("producer %d got the answer %v for sequence %d in epoch %d", h.ProducerID, code, h.BaseSequence, h.ProducerEpoch), wrong)
	}
}

// EpochEnd passes the request to the node, and reports the answer to the oracle.
func (n watchedNode) EpochEnd(r engine.EpochEndRequest, done func(engine.EpochEndResponse)) {
	q := n.asks(r.Topic, r.Partition)
	n.Node.EpochEnd(r, func(a engine.EpochEndResponse) {
		q.judge(a.Err, func() string {
			return fmt.Sprintf("the answer for epoch %d is epoch %d up to offset %d", r.Epoch, a.Epoch, a.EndOffset)
		}, func(m *logmodel.Partition) string { return m.WrongEpochEnd(q.asked, r.Epoch, a.Epoch, a.EndOffset) })
		done(a)
	})
}

// OracleProducerIDs is the oracle for the ids that idempotent producers get from the cluster. If two producers
// had the same id, a partition would take the records of one for repeated records of the other.
const OracleProducerIDs = "producer-ids"

var _ = checker.Declare(checker.Oracle{
	Name: OracleProducerIDs, About: "the cluster gives no producer id out twice",
	Meaning: "Two producers got the same id, so records of one of them may get lost.",
})

// NewProducerID passes the request to the node, and checks that the id is new.
func (n watchedNode) NewProducerID(timeout time.Duration, done func(id int64, code engine.Code)) {
	n.Node.NewProducerID(timeout, func(id int64, code engine.Code) {
		if code == engine.None {
			wrong := ""
			if other, known := n.c.producerIDs[id]; known {
				wrong = fmt.Sprintf("nodes %d and %d have both given out the producer id %d", other, n.id, id)
			}
			n.c.found.Rule(OracleProducerIDs, wrong)
			n.c.producerIDs[id] = n.id
		}
		done(id, code)
	})
}

// compareFiles is called when a replica has replaced segments by compacted ones. The first replica that has
// all new files shows whether they contain what they must.
func (p *process) compareFiles(g *group) {
	log, ok := p.node.Machine(g.id).(*wal.Log)
	if !ok || g.model.Partition == nil || !p.loop.Alive() || log.Compacting() || p.host.damage.affects(g.id) {
		return
	}
	end, index := g.model.Compacted()
	if index == g.model.compared || log.AppliedIndex() < index {
		return
	}
	var all []byte
	segments := log.Segments()
	for _, s := range segments {
		if s.Base >= end {
			break
		}
		b, whole := p.host.disk.ReadRaw(s.Name)
		if !whole || int64(len(b)) < s.Bytes {
			return
		}
		all = append(all, b[:s.Bytes]...)
	}
	if len(all) == 0 {
		return // a deletion has removed the new segments already
	}
	g.model.compared = index
	p.c.ruleLog(checker.Compaction, g, p.host.id, fmt.Sprintf("the compaction up to offset %d at %v", end, time.Duration(p.c.k.Now())), g.model.Leaves(segments[0].Base, all))
}
