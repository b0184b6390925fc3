package cluster

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/control"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/oracles"
)

// oracleCrash is the oracle for nodes that panic, stop themselves or stop using a replica without a
// fault that explains it.
var oracleCrash = checker.Declare(checker.Oracle{
	Name: "crash", About: "neither the simulator nor a node panics, and no node stops itself or fences a group",
	Meaning: "A node stopped although nothing was wrong with its machine.",
	Unless:  "the disk of the node is damaged or has returned an error",
})

// The names of oracles in package oracles.
const (
	OracleCompleteEvents = oracles.CompleteEvents
	OracleHang           = oracles.Hang
	OracleHonestDamage   = oracles.HonestDamage
)

// newMonitor returns the oracles that check the events during the run.
func (c *Cluster) newMonitor() *checker.Monitor {
	cfg := checker.Config{Groups: c.checkedGroups()}
	return checker.NewMonitor(cfg, func(node uint64, file string, off, n int64) bool {
		return c.hosts[node-1].disk.Durable(file, off, n)
	})
}

func (c *Cluster) checkedGroups() []checker.Group {
	var groups []checker.Group
	for _, g := range c.groups {
		if !g.deleted {
			groups = append(groups, c.checked(g))
		}
	}
	return groups
}

// checked describes the initial state of a group for the oracles.
func (c *Cluster) checked(g *group) checker.Group {
	p := &g.part
	out := checker.Group{ID: uint64(g.id), Topic: p.Topic, Partition: p.Partition, MinISR: p.MinISR, Unreplicated: p.Unreplicated}
	if c.schedule.Managed {
		out.MinISR = 0 // min ISR can change, so the event of each acknowledgement carries the present value
	}
	if g.isMetadata {
		for _, r := range c.topology.Metadata[control.Seats(c.schedule.Nodes):] {
			out.Learners = append(out.Learners, uint64(r.ID))
		}
	}
	for _, r := range g.members {
		out.Members = append(out.Members, checker.Member{Replica: uint64(cmp.Or(r.first, r.id)), Node: uint64(r.host.id)})
	}
	return out
}

// history returns all operations of the clients and the final content of the
// logs.
func (c *Cluster) history() *checker.History {
	h := &checker.History{
		Meta:   checker.Meta{Source: "simulation", Seed: c.schedule.Seed, Scenario: c.schedule.Scenario, Complete: true},
		Groups: c.checkedGroups(),
		Logs:   c.logs,
	}
	if c.load != nil {
		h.Ops = c.judgedOps()
	}
	return h
}

// judge combines the verdicts of the oracles on the events, their verdicts on the clients'
// operations, and the violations that the run itself has found. If the cluster did not recover from
// the faults, the replicas may disagree about the logs, so the clients' operations are not judged.
func (c *Cluster) judge(h *checker.History) checker.Report {
	report := c.monitor.Finish()
	if c.consumers != nil {
		report = checker.Merge(report, checker.CheckConsumers(c.consumers.History()))
	}
	if c.readable {
		if err := h.Validate(); err != nil {
			c.found.Violate(checker.InconsistentOffsets, "clients received impossible answers: "+err.Error())
		} else {
			// Porcupine is only a second check of linearizability. It is skipped if there is a
			// violation already, because its search could then take extremely long.
			sound := len(report.Violations) == 0 && !c.found.Failed()
			after := checker.Check(h, checker.Options{Porcupine: sound && !c.options.WithoutPorcupine})
			c.historyChecked = map[string]uint64{}
			for _, v := range after.Verdicts {
				c.historyChecked[v.Oracle] = v.Checked
			}
			report = checker.Merge(report, after)
		}
	}
	c.found.Count(checker.Convergence, 1)
	c.found.Count(oracleCrash, c.count.restarts+uint64(len(c.hosts)))
	return c.found.AddTo(report)
}

// judgeEvent passes an event to the oracle complete-events.
func (p *process) judgeEvent(e *env.Event) {
	if e.Kind == env.EventRepaired && p.c.options.NewMachine != nil {
		return // a custom state machine repairs its files itself, and need not report the damage first
	}
	if problem, judged := p.reported.Judge(p.host.id, e); judged {
		p.c.found.Rule(OracleCompleteEvents, problem)
	}
}

// observeState is called for each Apply event, before the oracles get the event. If the entry has changed
// the state that all replicas share, the oracle group-state gets this state.
func (p *process) observeState(e *env.Event) {
	if p.node == nil {
		return
	}
	m, r := p.member(e.Group), p.node.Replica(e.Group)
	if m != nil && r != nil && r.Self() == e.Replica && m.shown.Read(r) {
		p.c.monitor.ObserveState(uint64(e.Group), uint64(p.host.id), uint64(e.Replica), m.shown.Describe())
	}
}

// inspect is called after every sim.InspectEvery events. It ends the run if it is in a livelock.
func (c *Cluster) inspect() {
	replicas := int64(0)
	for _, g := range c.groups {
		replicas += int64(len(g.members))
	}
	if problem := c.livelock.Inspect(c.k.Now(), replicas); problem != "" {
		c.found.Rule(OracleHang, problem)
		c.hangs = true
		panic(OracleHang)
	}
}

// leaveLivelock must be deferred. It recovers from the panic of inspect, but from no other panic.
func (c *Cluster) leaveLivelock() {
	if c.hangs {
		_ = recover()
	}
}

func (c *Cluster) faultBegins() { c.underFaults.Begin(c.k.Now(), c.succeeded()) }
func (c *Cluster) faultEnds()   { c.underFaults.End(c.k.Now(), c.succeeded()) }

// lastingFaultsEnd is called when the nodes are healed, which ends all faults that are still in force.
func (c *Cluster) lastingFaultsEnd() { c.underFaults.EndAll(c.k.Now(), c.succeeded()) }

func (c *Cluster) succeeded() int {
	if c.load == nil {
		return 0 // tests of single faults run no clients
	}
	return c.countOps(c.load.Operations()).OK
}

// unproven returns what the run does not prove, or "". It looks only at the time before the nodes were
// healed. Faults that ended at once, such as a crash with an immediate restart, leave nothing to prove
// about the time while they lasted.
func (c *Cluster) unproven() string {
	u := &c.underFaults
	if u.SpentNs == 0 || c.healedNs == 0 || u.OK > 0 {
		return ""
	}
	return fmt.Sprintf("no operation succeeded while faults lasted, which was %v in all", Rounded(u.SpentNs))
}

// tombstoneLimits returns which tombstones compaction may have removed from a log, and which it must
// have removed.
func (c *Cluster) tombstoneLimits(g *group) *checker.TombstoneLimits {
	if len(g.compactionEnds) == 0 || c.schedule.Engine.DeleteRetentionNs == 0 {
		return nil
	}
	c.lookAtClocks()
	return g.compactionEnds.Tombstones(c.schedule.Engine.DeleteRetentionNs, c.clocks.aheadNs+c.clocks.behindNs+c.slackNs(), c.lateNs())
}

// judgeDamageReport is called when a node reports that a file is damaged.
func (c *Cluster) judgeDamageReport(h *host, e *env.Event) {
	damaged := h.damage.affects(e.Group) || h.foreign
	c.found.Rule(OracleHonestDamage, oracles.FalseAlarm(h.id, e, h.disk.Stats(), damaged, h.refused()))
}

// unusedFile looks for files that replicas on the healed nodes do not need any more. It returns a description
// of the first such file, or "".
func (c *Cluster) unusedFile() string {
	if c.options.NewMachine != nil {
		return "" // only a user's own state machine knows which files it needs
	}
	for _, h := range c.core {
		if problem := oracles.UnusedFile(h.id, h.disk.Files(), h.process.node.Machine); problem != "" {
			return problem
		}
	}
	return ""
}

// unrecoverable returns a proof that no correct system could recover, or "" if there is none.
func (c *Cluster) unrecoverable() string {
	var lost []string
	for _, g := range c.groups {
		if g.unreplicated != nil || g.deleted {
			continue // an unreplicated partition may lose its only copy
		}
		if proof := g.copies().Unrecoverable(); proof != "" {
			lost = append(lost, proof)
		}
	}
	return strings.Join(lost, ". ")
}

// copies returns the members of a group with their disks, for proofs that data is lost.
func (g *group) copies() *oracles.Group {
	all := &oracles.Group{ID: g.id}
	for _, r := range g.members {
		h := r.host
		one := oracles.Copy{
			Node: h.id, Disk: h.disk, Segments: r.openSegments(),
			Blank: h.blank, Reformatted: h.reformatted, Damaged: r.damaged(), Fenced: r.fenced(),
		}
		if h.serves() {
			s := h.status(g.id)
			one.Status = &s
		}
		all.Copies = append(all.Copies, one)
	}
	return all
}

// openSegments returns the segments of a replica's log, or nil if the log is not open.
func (r *replica) openSegments() []wal.SegmentInfo {
	if p := r.host.process; p != nil && p.node != nil {
		if own, ok := p.node.Machine(r.group.id).(*wal.Log); ok {
			return own.Segments()
		}
	}
	return nil
}

// judgeStaged is called when a node reports that all files of a snapshot are synced. It reports a
// violation if a power loss at this moment would damage one of them. Soon after the report, the
// replica acknowledges all entries of the snapshot, so damage could destroy acknowledged records.
func (p *process) judgeStaged(id env.GroupID) {
	disk, folder := p.host.disk, strconv.FormatUint(uint64(id), 10)
	for _, name := range disk.Files() {
		if path.Base(path.Dir(name)) != folder || !strings.HasPrefix(path.Base(name), ship.FilePrefix) {
			continue
		}
		p.c.found.Count(checker.SnapshotSafety, 1)
		if !disk.Durable(name, 0, disk.Size(name)) {
			p.c.found.Violate(checker.SnapshotSafety, fmt.Sprintf("node %d reports that a snapshot of group %d is synced, but %s is not durable", p.host.id, id, name))
		}
	}
}

// journalDir is the directory with all files of a node's journal, including spare ones.
const journalDir = "journal"

// measureJournal reports the size of the journal to the oracles whenever one of
// its files was created, renamed or extended.
func (h *host) measureJournal(s diskmodel.Step) {
	if !strings.HasPrefix(s.Name, journalDir+"/") || s.Err != nil {
		return
	}
	grew := s.Kind == diskmodel.StepOpen && s.Made || s.Kind == diskmodel.StepRename || s.Kind == diskmodel.StepTruncate ||
		s.Kind == diskmodel.StepWrite && h.disk.Size(s.Name) == s.Off+int64(s.Bytes)
	if !grew {
		return
	}
	cfg := &h.c.journals
	h.c.monitor.ObserveJournal(checker.JournalSize{
		AtNs: h.c.k.Now(), Node: uint64(h.id), Bytes: h.disk.SizeOf(journalDir), Bound: cfg.MaxBytes + int64(cfg.Spares)*cfg.FileBytes,
	})
}

// misinformed checks what the healed nodes tell clients about the nodes and the partitions. It
// describes the first error, or returns "". In a managed cluster, every node must know the leaders
// of all partitions. In a static cluster, a node only knows the leaders of the partitions that it
// hosts.
func (c *Cluster) misinformed() string {
	for _, h := range c.core {
		m := h.process.node.Metadata(nil)
		for _, n := range m.Nodes {
			if at := c.hosts[n.ID-1]; c.schedule.Managed && slices.Contains(c.core, at) && n.Address != at.address() {
				return fmt.Sprintf("node %d tells clients that the address of node %d is %q, but it is %q", h.id, n.ID, n.Address, at.address())
			}
		}
		for i := range m.Partitions {
			s := &m.Partitions[i]
			if s.State == "" && !c.schedule.Managed {
				continue
			}
			if problem := c.wrongStatus(s); problem != "" {
				return fmt.Sprintf("node %d tells clients that %s", h.id, problem)
			}
		}
	}
	return ""
}

// wrongStatus compares what a node tells clients about a partition with the status of the leader. It
// returns the first difference, or "".
func (c *Cluster) wrongStatus(s *engine.PartitionStatus) string {
	g := c.groups[s.Group-1]
	leader := g.leaderHost()
	if leader == nil || !leader.serves() {
		// There is no leader to compare with, for example if the disk of an unreplicated partition is
		// damaged.
		return ""
	}
	at := leader.status(g.id)
	switch {
	case s.Err != engine.None || s.Leader != leader.id || s.LeaderEpoch != at.LeaderEpoch:
		return fmt.Sprintf("partition %d of %s is led by node %d in epoch %d (%v), but node %d leads it in epoch %d",
			s.Partition, s.Topic, s.Leader, s.LeaderEpoch, s.Err, leader.id, at.LeaderEpoch)
	case !slices.Equal(s.ISR, at.ISR):
		return fmt.Sprintf("the in-sync set of partition %d of %s is %v, but it is %v", s.Partition, s.Topic, s.ISR, at.ISR)
	}
	return ""
}
