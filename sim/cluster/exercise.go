package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// exercise is a run with Schedule.Operator, whose operator tries anything. The machines, their faults and the
// configuration of the nodes are those of other runs. But no atlas limits the damage, the tracker follows no groups,
// and judge.Ledger takes the place of the oracles that need them.
//
// The operator does one thing after the other. Its methods run the simulation while they wait, so no event may call
// them.
type exercise struct {
	*Cluster
	ledger *judge.Ledger
	sites  []*site
	state  *metadata.State // the newest metadata of the cluster's nodes; nil until one has any
	draw   *sim.Rand       // for the present step of the operator

	focus   string   // the topic that most commands are about
	topics  int      // how many names of topics were used
	backup  *backup  // the newest copy of a data directory, or nil
	offline bool     // the operator has stopped the clients and some nodes, and no damage strikes
	saved   bool     // the operator has read all records at the end, and may now give up damaged ones
	ledNs   sim.Time // when the operator has last seen a controller, or a node that is down
	groups  int      // how many names of consumer groups and transactional ids were used
	open    *transaction
	demands map[string]demands // by topic
	ops     runs.OpCounts
	lost    int // acknowledged records that are lost without an excuse
	excused int // those whose copies were destroyed
}

// site is a machine, as the operator knows it.
type site struct {
	*host
	used   bool // it has been a node
	member bool // it is a node of the cluster now, and not lost
	off    bool // the operator keeps its node from starting
	forced bool // the operator has asked to remove it by force
	wiped  bool // its disk was replaced, so it may have no copy of anything
	stops  int  // how often its node has stopped itself since it last served

	hasMetadata bool // its present disk has durably had a replica of the metadata
	struck      bool // a fault has damaged the journal or the metadata on that disk
}

func runExercise(s Schedule, o Options) *Result {
	c := withHosts(world.New(s, o.Observation()), o)
	c.probes = probes.New(len(c.hosts), c.clients(), nil)
	c.judge = judge.New(c.known, c.found, c.probes, o.OnEvent)
	x := &exercise{Cluster: c, ledger: judge.NewLedger(c.judge), demands: map[string]demands{}}
	for _, h := range c.hosts {
		x.sites = append(x.sites, &site{host: h, used: !h.Absent(), member: !h.Absent()})
	}
	if x.static() {
		x.layOut()
	} else {
		for i, h := range c.hosts[:s.Nodes] {
			c.topology.Metadata = append(c.topology.Metadata, engine.ReplicaInfo{Node: h.ID, ID: env.ReplicaID(i + 1)})
		}
	}
	x.enter()
	defer c.world.Enter()()
	c.world.Run()

	r := c.world.Result(c.world.Report(checker.Report{}))
	r.Unrecoverable = c.proof
	r.Probes = c.probed(nil)
	r.Metrics = runs.Metrics{DataLoss: x.lost, ExcusedLoss: x.excused}
	r.Concerned = []string{
		judge.OracleRecordsKept, judge.OracleLeaderEpochs, judge.OracleProducerIDs, judge.OracleStaysAborted,
		judge.OracleMinISRKept,
	}
	return r
}

// enter makes the exercise the guest of its world.
func (x *exercise) enter() {
	w := x.world
	w.Guest = x
	w.Load.Boot = x.boot
	w.Load.Begin = x.tryAnything
	w.Load.Recover = x.finish
	w.Load.Counts = func() runs.OpCounts { return x.ops }
	w.Load.Names = func() timeline.Names { return timeline.Names{} }
	x.watchCalls(&w.Watch)
	w.Watch.Damaged = func(m *world.Machine, file, what string, mark *timeline.Mark) {
		s := x.sites[m.ID-1]
		mark.Group = uint64(s.damaged(file, what))
		s.struck = s.struck || (file != "" && env.GroupID(mark.Group) <= view.MetadataGroup)
		x.followAll()
		x.ledger.Struck(s.Host, file)
	}
	w.Watch.DiskLost = func(m *world.Machine, _ *Fault) { x.emptied(x.sites[m.ID-1]) }
	w.Rules.Clients = x.clients()
	w.Rules.MaxMarks = maxMarks
	w.Rules.Atlas = anyDamage{x.atlas, x}
	w.Rules.Targets = x.anyMembers
	w.Rules.Prepare = func(m *world.Machine) bool {
		s := x.sites[m.ID-1]
		return s.off || s.Blank
	}
	x.define(LoseNode, kind{begin: func(_ *Fault, targets []*host) {
		for _, h := range targets {
			if w.Rules.Atlas.Allows(h.machine, "") {
				x.loseMachine(x.sites[h.ID-1])
			}
		}
	}})
}

// othersServe reports whether some other node serves with the metadata, and is going to stay.
func (x *exercise) othersServe(s *site) bool {
	return slices.ContainsFunc(x.members(), func(o *site) bool {
		return o != s && !o.forced && o.Serves() && x.registered(o)
	})
}

// anyDamage allows all damage that nodes can detect. It only spares the journal and the metadata of the last node that
// has them, because nothing would be left to judge.
type anyDamage struct {
	*atlas
	x *exercise
}

func (a anyDamage) Allows(m *world.Machine, file string) bool {
	s := a.x.sites[m.ID-1]
	_, group := schedule.AreaOf(file)
	if a.x.state == nil || a.x.offline {
		return false
	}
	return s.member && !s.Blank && (group > view.MetadataGroup || a.x.othersServe(s))
}

// anyMembers returns the targets of a fault with a role. The nodes change, so any role stands for random ones.
func (x *exercise) anyMembers(f *Fault) (targets []*world.Machine) {
	all := x.members()
	draw := sim.NewRand(x.Schedule.Seed, "targets", uint64(f.AtNs))
	for _, s := range some(draw, all, max(f.Count, 1)) {
		targets = append(targets, s.machine)
	}
	return targets
}

// some returns up to n elements of a list, in a random order.
func some[T any](draw *sim.Rand, list []T, n int) []T {
	list = slices.Clone(list)
	draw.Shuffle(len(list), func(i, k int) { list[i], list[k] = list[k], list[i] })
	return list[:min(n, len(list))]
}

func oneOf[T any](draw *sim.Rand, from ...T) T { return from[draw.Pick(len(from))] }

func (x *exercise) members() []*site {
	return slices.DeleteFunc(slices.Clone(x.sites), func(s *site) bool { return !s.member })
}

// config returns the configuration of a node. Its list of nodes has all present ones, as the manual asks.
func (x *exercise) config(s *site) engine.Config {
	cfg := x.engineConfig(s.ID)
	for _, o := range x.members() {
		if int(o.ID) > x.Schedule.Nodes && o != s {
			cfg.Topology.Nodes = append(cfg.Topology.Nodes, engine.NodeInfo{ID: o.ID})
		}
	}
	return cfg
}

// Start implements world.Guest.
func (x *exercise) Start(of *world.Process) {
	s := x.sites[of.Machine.ID-1]
	p := s.adopt(of)
	ports := p.ports()
	cfg := x.config(s)
	ports.Tracer = exerciseTracer{x, p}
	p.loop.Do(func() {
		p.node = engine.Start(ports, cfg, engine.Events{
			Ready: func() {
				s.stops = 0
				of.Serve()
			},
			Failed: func(err error) {
				s.stops++
				x.judge.Events.Failed(s.Host, err)
				of.Fail(err)
			},
		})
		p.Node = view.NodeOf(p.node)
	})
}

// Stop implements world.Guest.
func (x *exercise) Stop(of *world.Process) {
	p := x.host(of.Machine.ID).process
	p.loop.Do(func() {
		p.node.Stop(func(err error) {
			if err != nil {
				x.judge.Events.Refuses(p.Host, fmt.Sprintf("node %d cannot stop cleanly", p.Host.ID), err)
			}
			of.Exit(nil)
		})
	})
}

// Kill implements world.Guest.
func (x *exercise) Kill(of *world.Process) {
	s := x.sites[of.Machine.ID-1]
	x.follow(s)
	p := s.process
	s.killed = p
	s.process = nil
	s.Process = nil
	if p.node != nil {
		p.node.Kill()
	} else if p.abort != nil {
		p.abort()
	}
}

// exerciseTracer is the env.Tracer of a node in an exercise.
type exerciseTracer struct {
	x *exercise
	p *process
}

func (t exerciseTracer) Trace(e env.Event) {
	x := t.x
	s := t.x.sites[t.p.host.ID-1]
	(*offline)(t.p).Trace(e)
	if !s.member {
		return
	}
	x.ledger.Event(t.p.Process, &e)
	switch {
	case e.Kind == env.EventApply && e.Group == view.MetadataGroup:
		x.follow(s)
	case e.Kind == env.EventCheckpoint, e.Kind == env.EventSnapshot, e.Kind == env.EventAckSent:
		s.hasMetadata = s.hasMetadata || (e.Group == view.MetadataGroup && e.Index > 0)
	case e.Kind == env.EventBooted:
		t.p.Announced = e.Incarnation()
	case e.Kind == env.EventFenced:
		x.world.Mark(timeline.Mark{Kind: timeline.MarkFenced, Node: uint64(s.ID), Group: uint64(e.Group), Text: e.Text})
	}
}

// follow takes the metadata of a node if it is the newest. A node that was removed by force is lost from then on.
func (x *exercise) follow(s *site) {
	if !s.member || !s.RunsNode() {
		return
	}
	state := s.process.node.Cluster()
	if state == nil || (x.state != nil && state.Version() <= x.state.Version()) {
		return
	}
	x.state = state
	for _, o := range x.members() {
		if n, _ := state.Node(o.ID); n.State == metadata.Gone && o.forced && !o.ForcedOut {
			o.ForcedOut = true
			x.ledger.Struck(o.Host, "")
		}
	}
	x.ledger.Follow(state)
}

func (x *exercise) followAll() {
	for _, s := range x.sites {
		x.follow(s)
	}
}

// leader returns the node that leads a group in the highest term, or nil.
func (x *exercise) leader(g env.GroupID) (leader *site) {
	var term uint64
	for _, s := range x.sites {
		if !s.member || !s.Serves() {
			continue
		}
		r := s.process.node.Replica(g)
		if r == nil && s.Status(g).State == engine.StateServing { // the partition is unreplicated
			return s
		}
		if s.process.node.Leads(g) && r.Term() > term {
			leader = s
			term = r.Term()
		}
	}
	return leader
}

// sleep runs the simulation for a while.
func (x *exercise) sleep(d time.Duration) {
	x.k.Run(x.Now() + sim.Time(d))
	x.followAll()
}

// await runs the simulation until a condition holds, but no longer than the limit. It reports whether it holds.
func (x *exercise) await(limit time.Duration, condition func() bool) bool {
	for end := x.Now() + sim.Time(limit); !condition(); x.sleep(world.LookEvery) {
		if x.Now() >= end {
			return false
		}
	}
	return true
}

// tell adds something that the operator does to the timeline.
func (x *exercise) tell(format string, args ...any) {
	x.world.Mark(timeline.Mark{Kind: timeline.MarkLogged, Text: "the operator " + fmt.Sprintf(format, args...)})
}

// ask sends a request of the operator to a node, and waits for the answer. It reports whether one has come.
func ask[T any](x *exercise, s *site, request func(n *engine.Node, done func(T))) (T, bool) {
	var answer T
	over := false
	answered := false
	x.call(x.operatorClient(), s.ID, clients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
		request(n, func(a T) {
			reply(clients.OverheadBytes, func() {
				answer = a
				answered = true
			})
		})
	}, func(error) { over = true })
	x.world.Until(2*operatorPatience, func() bool { return over || answered })
	x.followAll()
	return answer, answered
}

// boot formats and starts the first nodes, and reports whether they have formed a cluster.
func (x *exercise) boot() bool {
	for _, s := range x.members() {
		s.Blank = true
		x.format(s, engine.FormatFirst)
	}
	formed := x.await(bootBudget, func() bool {
		if x.static() {
			return !slices.ContainsFunc(x.members(), func(s *site) bool { return !s.Serves() })
		}
		return x.state != nil && judge.ActiveNodes(x.state) == x.Schedule.Nodes
	})
	if !formed {
		x.found.Violate(checker.Convergence, fmt.Sprintf("not all nodes have registered within %v", bootBudget))
	}
	return formed
}

// over reports whether there is no point in going on.
func (x *exercise) over() bool { return x.proof != "" || x.found.Failed() }

// tryAnything is the phase with faults.
func (x *exercise) tryAnything() {
	x.keepWriting(x.k.Rand("writer", 0))
	steps := x.steps(sim.NewRand(x.Schedule.Seed, "habits", 0))
	for i := uint64(0); x.Now() < x.Schedule.DurationNs && !x.over(); i++ {
		x.draw = sim.NewRand(x.Schedule.Seed, "operator", i)
		if x.state == nil || len(x.logs()) > 0 {
			oneOf(x.draw, steps...)()
		} else {
			x.createTopic()
		}
		x.sleep(x.draw.Duration(0, oneOf(x.draw, 5*time.Millisecond, 100*time.Millisecond, 600*time.Millisecond)))
	}
}
