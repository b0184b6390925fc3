package judge

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// million converts parts per million, and nanoseconds to milliseconds.
const million = 1_000_000

// Judge has all oracles of a run. Each embeds the Judge, so that it can read the cluster and ask the others.
type Judge struct {
	*view.Cluster

	Answers      *Answers
	Backpressure *Backpressure
	Clocks       *Clocks
	Coordinators *Coordinators
	Deadlines    *Deadlines
	Departures   *Departures
	Differences  *Differences
	Events       *Events
	Files        *Files
	InSync       *InSync
	Jobs         *Jobs
	Joins        *Joins
	Kafka        *Kafka
	Leaders      *Leaders
	Limits       *Limits
	Logs         *Logs
	Messages     *Messages
	Outages      *Outages
	Passed       *Passed
	Placement    *Placement
	Promises     *Promises
	Published    *Published
	Quiescence   *Quiescence
	Readiness    *Readiness
	Recovery     *Recovery
	Rehearsals   *Rehearsals
	Reserve      *Reserve
	Retention    *Retention
	Saved        *Saved
	Searches     *Searches
	Service      *Service
	Settings     *Settings
	Starts       *Starts
	Voters       *Voters

	found   *runs.Findings
	probes  *probes.Prober
	monitor *checker.Monitor
	onEvent func(checker.Event)
	seq     uint64
	set     []uint64 // reused for Event.Set
	frames  wire.Viewer
	jobsNs  sim.Time // when the background jobs were last judged
	overdue overdueTask
}

// New returns the oracles for a cluster whose first groups are known. They report to `found`, and count rare situations
// in p. The function onEvent gets each event that the oracles of package checker get. It may be nil.
func New(cluster *view.Cluster, found *runs.Findings, p *probes.Prober, onEvent func(checker.Event)) *Judge {
	c := &Judge{Cluster: cluster, found: found, probes: p, onEvent: onEvent}
	c.Answers, c.Clocks, c.Coordinators, c.Deadlines = newAnswers(c), newClocks(c), newCoordinators(c), &Deadlines{Judge: c}
	c.Differences, c.Events, c.InSync, c.Jobs = &Differences{Judge: c}, &Events{Judge: c}, &InSync{Judge: c}, &Jobs{Judge: c}
	c.Kafka, c.Leaders, c.Limits, c.Logs = &Kafka{Judge: c}, &Leaders{c}, &Limits{Judge: c}, &Logs{Judge: c}
	c.Outages, c.Passed, c.Placement, c.Quiescence = &Outages{Judge: c}, &Passed{Judge: c}, &Placement{c}, &Quiescence{Judge: c}
	c.Readiness = &Readiness{Judge: c}
	c.Recovery = &Recovery{Judge: c}
	c.Reserve = &Reserve{Judge: c}
	c.Retention = &Retention{c}
	c.Saved, c.Searches, c.Voters = &Saved{Judge: c}, newSearches(c), newVoters(c)
	c.Files, c.Messages, c.Published, c.Rehearsals = &Files{Judge: c}, &Messages{Judge: c}, &Published{Judge: c}, newRehearsals(c)
	c.Backpressure = &Backpressure{Judge: c}
	c.Departures = &Departures{Judge: c}
	c.Joins = &Joins{Judge: c}
	c.Promises = &Promises{Judge: c}
	c.Service = &Service{Judge: c}
	c.Settings = &Settings{Judge: c}
	c.Starts = &Starts{Judge: c, served: map[*view.Host]*view.Process{}}
	c.monitor = checker.NewMonitor(checker.Config{Groups: c.CheckedGroups()}, func(node uint64, file string, off, n int64) bool {
		return c.Hosts[node-1].Disk().Durable(file, off, n)
	})
	return c
}

// AddGroup is called when a group was added to the cluster, before its first event.
func (c *Judge) AddGroup(g *view.Group) {
	known := c.Checked(g)
	c.monitor.AddGroup(known)
	c.probes.AddGroup(known)
}

// Event is called for each event of a process, before the view shows what the event has changed. m is the process's
// replica of the event's group, or nil.
func (c *Judge) Event(p *view.Process, m *view.Member, e *env.Event) {
	c.Events.judgeEvent(p, e)
	switch e.Kind {
	case env.EventApply:
		c.Events.observeState(p, m, e)
		c.Logs.compareLog(p, e)
		c.Coordinators.applied(p, e)
	case env.EventDamaged:
		c.Events.judgeDamageReport(p.Host, e)
	case env.EventPanicked:
		c.Events.JudgePanic(p.Host, e)
	case env.EventFull:
		c.Answers.JudgeFull(p.Host)
	case env.EventScrubbed:
		c.Events.foundNoDamage(p.Host, e.Group)
	default: // package checker gets the other events first
	}
	c.Feed(c.converted(p, m, e))
	if e.Group != 0 {
		c.groupEvent(p, e)
	}
	switch {
	case m == nil:
	case m.Group.Unreplicated != nil:
		c.Logs.compareUnreplicated(m, e)
	case e.Kind == env.EventMembers:
		c.Voters.judgeVoters(m, e)
	case e.Kind == env.EventLeaseRead:
		c.Leaders.judgeLeaseRead(m, e)
		c.Messages.leaseUsed(p, m)
	case e.Kind == env.EventVoteSent:
		c.Messages.noteAnswer(m, e)
	case e.Kind == env.EventAckSent:
		c.Messages.noteAnswer(m, e)
		c.Joins.Acknowledges(m.Group, e)
	case e.Kind == env.EventEntry:
		c.Joins.appends(m, e)
	case e.Kind == env.EventCompacted:
		c.Jobs.noteCompacted(m)
	case e.Kind == env.EventSnapshotFailed:
		c.Deadlines.noteOutrun(m, e)
		c.Deadlines.noteRefusal(m, e)
	default:
		c.Jobs.noteStart(m, e)
	}
}

func (c *Judge) groupEvent(p *view.Process, e *env.Event) {
	switch e.Kind {
	case env.EventCheckpoint:
		c.Logs.judgeSegments(p, c.Groups[e.Group-1])
		c.Files.judgeReliance(p, e)
	case env.EventRecovered, env.EventSnapshot:
		c.Files.judgeReliance(p, e)
	case env.EventPersisted:
		c.Rehearsals.persisted(p, e)
	case env.EventLostReported:
		c.Rehearsals.asksForReplacement(p, e)
	case env.EventApply:
		if c.Schedule.Managed && e.Group == view.MetadataGroup {
			c.Published.judgePublished(p, false)
			c.Readiness.metadataApplied(p)
		}
	case env.EventRetention:
		c.Retention.expires(p, c.Groups[e.Group-1], e)
		c.Recovery.expires(c.Groups[e.Group-1], e)
		c.Jobs.noteDone(p, c.Groups[e.Group-1], retentionJob)
	case env.EventTrim:
		c.Logs.trimmed(c.Groups[e.Group-1], e)
	case env.EventCompacted:
		c.Logs.compacted(p, c.Groups[e.Group-1], e)
		c.Jobs.noteDone(p, c.Groups[e.Group-1], compactionJob)
	case env.EventProduceAcked:
		c.Logs.judgeAcked(c.Groups[e.Group-1], e)
	case env.EventSnapshotStaged:
		c.Events.judgeStaged(p, e.Group)
	case env.EventSnapshotFailed:
		c.Events.judgeInstall(p, e)
	default: // no oracle here needs the other events
	}
}

// converted returns an event in the format of package checker.
func (c *Judge) converted(p *view.Process, m *view.Member, e *env.Event) checker.Event {
	out := checker.Event{
		Node: uint64(p.Host.ID),
		Kind: checker.EventKind(e.Kind), Role: checker.Role(e.Role), Sum: e.Sum,
		Group: uint64(e.Group), Replica: uint64(e.Replica), Peer: uint64(e.Peer), Vote: uint64(e.Vote),
		Term: e.Term, Index: e.Index, First: e.First, Last: e.Last,
		Offset: e.Offset, Length: e.Length, File: e.File, Text: e.Text, Stack: e.Stack,
	}
	if e.Kind == env.EventProduceAcked && c.Schedule.Managed && m != nil && p.Node != nil {
		out.First = c.Settings.minISRFor(p, m, e) // see checker.Event.MinISR
	}
	if len(e.Set) > 0 {
		c.set = c.set[:0]
		for _, n := range e.Set {
			c.set = append(c.set, uint64(n))
		}
		out.Set = c.set
	}
	out.Voters, out.Outgoing, out.Learners = replicaIDs(e.Voters), replicaIDs(e.Outgoing), replicaIDs(e.Learners)
	return out
}

// replicaIDs converts replica ids to numbers. It allocates memory, but events with such lists are
// rare.
func replicaIDs(ids []env.ReplicaID) (out []uint64) {
	for _, id := range ids {
		out = append(out, uint64(id))
	}
	return out
}

// Feed gives an event its number and its time. It passes the event to the oracles and to the prober,
// which counts rare situations.
func (c *Judge) Feed(e checker.Event) {
	c.seq++
	e.Seq, e.AtNs = c.seq, c.Now()
	c.monitor.Observe(e)
	if !c.Ended() {
		c.probes.Observe(&e)
	}
	if c.onEvent != nil {
		c.onEvent(e)
	}
}

// Elected is called when a leader has committed an entry of its own term, and the view shows it as the leader.
// `before` is the replica that led until then, or nil.
func (c *Judge) Elected(g *view.Group, before *view.Replica) {
	if g.Leader != before {
		c.Jobs.forget(g) // their times are those of another clock
	}
	c.Searches.elected(g)
	c.Outages.ReassessGroup(g)
}

// TakenOver is called when a replica continues alone, with a history of its own. Its log begins at `start`.
func (c *Judge) TakenOver(h *view.Host, g *view.Group, id env.ReplicaID, start int64) {
	c.model(g).end()
	c.Feed(checker.Event{Kind: checker.EventTakenOver, Node: uint64(h.ID), Group: uint64(g.ID), Replica: uint64(id), Offset: start})
}

// Produced is called when a client knows the result of a produce, whose batch had the given size.
func (c *Judge) Produced(op *checker.Op, g *view.Group, bytes int) {
	c.Retention.judgeTimestamp(op)
	c.Searches.judgeSearch(op, g)
	c.Limits.judgeBatch(op, g, bytes)
	c.Backpressure.judgeQuiet(op, g)
}

// SampleEvery is the interval at which Sample must be called.
const SampleEvery = 150 * time.Millisecond

// Sample makes the periodic checks, such as those of in-sync sets, of leaders and of quiescent groups.
func (c *Judge) Sample() {
	for _, h := range c.Hosts {
		c.Events.checkPartitions(h)
	}
	c.Clocks.sample()
	c.Voters.lookAtReach()
	jobs := c.Now()-c.jobsNs >= jobsEvery
	if jobs {
		c.jobsNs = c.Now()
	}
	c.Coordinators.watchCoordinators()
	for _, g := range c.Groups {
		if jobs {
			c.Jobs.judgeJobs(g)
		}
		c.InSync.judgeISR(g)
		c.Outages.lookAtDelays(g)
		c.Leaders.judgeLeadership(g)
		c.Quiescence.judgeQuiescence(g)
		c.Voters.judgeDropped(g)
		c.Differences.judgeDifferences(g)
		c.Saved.judgeSaved(g)
	}
	for _, h := range c.Hosts {
		c.Readiness.judgeReadiness(h)
		c.Files.judgeFailedSync(h)
		c.Starts.judgeStart(h)
		c.Published.judgePublished(h.Process, jobs)
	}
	c.Backpressure.sample()
	c.Service.sample()
	c.Reserve.judgeReserve()
	c.Deadlines.Look()
}

// Finish returns the verdicts of package checker on the events, on the consumers, which may be nil, and on the clients'
// operations. It also returns how many checks each oracle made on the operations. If the cluster did not recover from
// the faults, the replicas may disagree about the logs. The history is nil then, and the operations are not judged.
func (c *Judge) Finish(h *checker.History, consumers *clients.Consumers, porcupine bool) (report checker.Report, checked map[string]uint64) {
	report = c.monitor.Finish()
	if consumers != nil {
		report = checker.Merge(report, checker.CheckConsumers(consumers.History()))
	}
	if c.excusesAll(logsUnread, h == nil) {
		return report, nil
	}
	if err := h.Validate(); err != nil {
		c.found.Violate(checker.InconsistentOffsets, "clients received impossible answers: "+err.Error())
		return report, nil
	}
	// Porcupine is only a second check of linearizability. It is skipped if there is a
	// violation already, because its search could then take extremely long.
	sound := len(report.Violations) == 0 && !c.found.Failed()
	after := checker.Check(h, checker.Options{Porcupine: sound && porcupine})
	checked = map[string]uint64{}
	for _, v := range after.Verdicts {
		checked[v.Oracle] = v.Checked
	}
	return checker.Merge(report, after), checked
}
