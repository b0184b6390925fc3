package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// patience is how long the cluster of an exercise may take to recover. It is no deadline, but tells stuck from slow.
var patience = time.Duration(judge.OperatedTime.Limit(0))

// book returns the book of a partition, or nil if its topic has been deleted meanwhile.
func (x *exercise) book(p *metadata.Partition) *judge.Book {
	t := x.state.TopicByID(p.Topic)
	if t == nil {
		return nil
	}
	return x.ledger.Book(t.Name, p.Number)
}

// keepWriting writes records, commits offsets and asks for producer ids, until the faults end.
func (x *exercise) keepWriting(draw *sim.Rand) {
	rate := x.Schedule.Workload.ProducesPerMinute
	if x.Healed() || rate == 0 {
		return
	}
	x.k.After(draw.Duration(0, 2*time.Minute/time.Duration(rate)), func() { x.keepWriting(draw) })
	if x.followAll(); x.state == nil || x.offline {
		return
	}
	if logs := x.logs(); len(logs) > 0 {
		x.write(oneOf(draw, logs...), nil, func(engine.Code) {})
	}
	if p := oneOf(draw, append(x.partitions(), nil)...); p != nil && x.storesGroups(p) && draw.Chance(1, 2) {
		x.commit(p, func(engine.Code) {})
	}
	if s := oneOf(draw, x.members()...); draw.Chance(1, 4) {
		x.call(0, s.ID, clients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
			judged := x.judge.Answers.ProducerID(s.Process)
			n.NewProducerID(operatorPatience, func(id int64, code engine.Code) {
				reply(clients.OverheadBytes, func() { judged(id, code) })
			})
		}, func(error) {})
	}
}

// write sends a record to the leader of a partition, if it has one. It calls then() if an answer comes. The
// transaction may be nil.
func (x *exercise) write(p *metadata.Partition, t *transaction, then func(engine.Code)) {
	leader := x.leader(p.Group)
	b := x.book(p)
	if leader == nil || b == nil {
		return
	}
	sent, batch := x.ledger.Send(b, x.world.TrueClock().Wall()/million)
	request := engine.ProduceRequest{Topic: b.Topic, Partition: b.Partition, Batch: batch, LeaderEpoch: -1}
	if t != nil {
		t.enlist(sent, &request)
	}
	x.ops.Unknown++
	x.call(0, leader.ID, clients.OverheadBytes+len(batch), func(n *engine.Node, reply func(int, func())) {
		n.Produce(request, func(a engine.ProduceResponse) {
			if a.Err == engine.None { // the promise is made, whether or not the answer arrives
				x.ledger.Acknowledged(sent, leader.ID, &a)
				x.ops.Unknown--
				x.ops.OK++
			} else if !a.Unknown {
				x.ops.Unknown--
				x.ops.Failed++
			}
			reply(clients.OverheadBytes, func() { then(a.Err) })
		})
	}, func(error) {})
}

// probe writes to a partition of any kind, and waits for the answer. The transaction may be nil.
func (x *exercise) probe(p *metadata.Partition, t *transaction) engine.Code {
	var answer *engine.Code
	then := func(code engine.Code) { answer = &code }
	if x.storesGroups(p) {
		x.commit(p, then)
	} else {
		x.write(p, t, then)
	}
	x.world.Until(operatorPatience, func() bool { return answer != nil })
	return *cmp.Or(answer, new(engine.RequestTimedOut))
}

// finish heals all machines. With the operator's help the cluster must recover, also after all nodes have restarted.
// Then each record must be there. At last, the partitions that still lack replicas must get them.
func (x *exercise) finish() {
	x.world.Heal(x.world.Present())
	x.draw = sim.NewRand(x.Schedule.Seed, "finish", 0)
	if x.over() || !x.mend("after the faults") {
		return
	}
	x.restartAll()
	if !x.mend("after a restart of all nodes") {
		return
	}
	x.world.Mark(timeline.Mark{Kind: timeline.MarkConverged})
	x.judgeRecords()
	x.saved = true
	lacking := func(p *metadata.Partition) bool { return x.incomplete(p) != "" }
	if !x.over() && slices.ContainsFunc(x.partitions(), lacking) && x.mend("after its records were saved") {
		x.judgeRecords()
	}
	if !x.over() {
		x.checkMinISR()
	}
}

// judgeRecords reads all partitions, and has the ledger judge what they have.
func (x *exercise) judgeRecords() {
	read := map[*judge.Book]judge.Reading{}
	x.await(patience, func() bool {
		whole := true
		for _, p := range x.partitions() {
			if b := x.book(p); b != nil && b.Lacks(read[b]) != "" {
				read[b] = x.read(p, b)
				whole = whole && b.Lacks(read[b]) == ""
			}
		}
		if !whole { // the reads may have found damage
			x.tend()
			x.abortHanging()
			x.sleep(time.Second)
		}
		return whole || x.proof != ""
	})
	if x.proof == "" {
		x.lost, x.excused = x.ledger.Close(read)
	}
}

// mend lets the operator tend the cluster until it works, and reports whether it does.
func (x *exercise) mend(when string) bool {
	problem := ""
	x.await(patience, func() bool {
		x.tend()
		if problem = x.unhealthy(); problem != "" {
			x.sleep(200 * time.Millisecond)
		}
		return problem == "" || x.proof != ""
	})
	if x.proof == "" && problem != "" {
		x.found.Rule(checker.Convergence, fmt.Sprintf("the cluster does not recover %s: %s", when, problem))
	}
	return x.proof == "" && problem == ""
}

// unhealthy returns the first thing in the cluster that does not work, or "".
func (x *exercise) unhealthy() string {
	for _, s := range x.members() {
		if !s.Serves() {
			return fmt.Sprintf("node %d does not serve%s", s.ID, s.Because())
		}
	}
	if !x.static() && x.leader(view.MetadataGroup) == nil {
		return "there is no controller"
	}
	for n := range x.state.Nodes() {
		if s := x.sites[n.ID-1]; s.member == (n.State == metadata.Gone) || n.State == metadata.Joining {
			return fmt.Sprintf("node %d is %v", n.ID, n.State)
		} else if s.member && !x.static() && s.process.node.Cluster() == nil {
			return fmt.Sprintf("node %d does not have the metadata", n.ID)
		}
	}
	for _, check := range []func(*metadata.Partition) string{x.incomplete, x.refuses} {
		for _, p := range x.partitions() {
			if b := x.book(p); b != nil {
				if problem := check(p); problem != "" {
					return fmt.Sprintf("%v %s", b, problem)
				}
			}
		}
	}
	return ""
}

// shortOfCopies reports whether a partition may lack replicas. Its log cannot be copied if faults have destroyed some
// record, and such moves may keep others from starting. That lasts until the operator has saved the records and deletes
// the damaged ones. For good, a partition may only lack a removed node that no other can replace, or what a static
// cluster cannot copy, if its minISR refuses the deletion.
func (x *exercise) shortOfCopies(p *metadata.Partition) bool {
	removed := slices.ContainsFunc(p.Targets, func(id env.NodeID) bool { return !x.sites[id-1].member })
	if !x.saved {
		return removed || x.book(p).Destroyed
	}
	if leader := x.leader(p.Group); x.static() && leader != nil {
		s := leader.Status(p.Group)
		return x.book(p).Destroyed && len(s.ISR) < s.MinISR
	}
	return removed && len(x.activeNodes(len(p.Targets))) < len(p.Targets)
}

// incomplete says what a partition lacks, or returns "".
func (x *exercise) incomplete(p *metadata.Partition) string {
	leader := x.leader(p.Group)
	if leader == nil {
		return "has no leader" + x.describeReplicas(p)
	}
	inSync := leader.Status(p.Group).ISR
	if (p.Moving() || len(inSync) < len(p.Targets)) && !x.shortOfCopies(p) {
		return fmt.Sprintf("has only the nodes %v in sync", inSync) + x.describeReplicas(p)
	}
	return ""
}

// describeReplicas continues the description of a problem.
func (x *exercise) describeReplicas(p *metadata.Partition) (why string) {
	if x.survives(p) {
		why = ", although the replica that is left must go on by itself"
	}
	why += fmt.Sprintf("; its target nodes are %v", p.Targets)
	for _, s := range x.members() {
		if status := s.Status(p.Group); status.State != "" {
			why += fmt.Sprintf("; node %d: %s %s%s", s.ID, status.State, status.Fenced, status.MoveWaits)
		}
	}
	for _, r := range x.plan().Partitions {
		if r.Group == p.Group {
			why += fmt.Sprintf("; the status advises %+v", r)
		}
	}
	return why
}

// refuses writes to a partition, and says why that fails, or returns "". If the partition cannot have as many replicas
// as its topic demands, the operator lowers the demand, which a static cluster does not allow.
func (x *exercise) refuses(p *metadata.Partition) string {
	b := x.book(p)
	short := x.shortOfCopies(p)
	code := x.probe(p, nil)
	if code == engine.None || (code == engine.NotEnoughReplicas && short && x.static()) {
		return ""
	}
	if (code == engine.NotEnoughReplicas || b.Topic == engine.GroupTopic) && short {
		x.lowerMinISR(b.Topic)
	}
	return fmt.Sprintf("takes no records: %v", code)
}

// read reads the committed records of a partition from its leader. It goes on after an offset that cannot be read.
func (x *exercise) read(p *metadata.Partition, b *judge.Book) judge.Reading {
	read := judge.Reading{}
	leader := x.leader(p.Group)
	if leader == nil {
		return read
	}
	if x.storesGroups(p) {
		return x.readOffsets(leader, b)
	}
	s := leader.Status(p.Group)
	for next := s.LogStart; next < s.HighWatermark; {
		request := engine.FetchRequest{
			Topic: b.Topic, Partition: b.Partition, Offset: next, MaxBytes: readBackBytes,
			LeaderEpoch: -1, Linearizable: true, ReadCommitted: b.Transactional,
		}
		r, answered := ask(x, leader, func(n *engine.Node, done func(engine.FetchResponse)) { n.Fetch(request, done) })
		if !answered || (r.Err != engine.None && r.Err != engine.KafkaStorageError) {
			break
		}
		if err := addCommitted(read, next, &r); err != nil {
			x.found.Violate(judge.OracleRecordsKept, fmt.Sprintf("%v serves damaged records: %v", b, err))
			break
		}
		next = max(next+1, record.End(r.Batches))
	}
	return read
}

// addCommitted adds the records of a response, from an offset on, except for markers and those that were aborted.
func addCommitted(read judge.Reading, from int64, r *engine.FetchResponse) error {
	for batch, err := range record.Batches(r.Batches) {
		if err != nil {
			return err
		}
		h, err := record.ParseHeader(batch)
		if err != nil {
			return err
		}
		aborted := slices.ContainsFunc(r.Aborted, func(a wal.Aborted) bool { return a.ProducerID == h.ProducerID })
		if h.Control() || aborted {
			continue // each producer has only one transaction
		}
		for rec, err := range record.RecordsFrom(from, batch) {
			if err != nil {
				return err
			}
			read.Add(rec.Offset, rec.Value)
		}
	}
	return nil
}
