package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// This file has the procedures of docs/kafka/recovery.md for nodes and their disks.

// present stands for the time at which a data directory has left the cluster, if it has not.
const present sim.Time = math.MaxInt64

// backup is a copy of the data directory of a stopped node.
type backup struct {
	of       *site
	files    *diskmodel.Backup
	copiedNs sim.Time
}

// tool runs a command on the machine of a stopped node. The function `begin` starts it, and returns what interrupts
// it. If the machine loses power after the time `interrupted`, or a fault ends the process, `ended` is false.
func (x *exercise) tool(
	s *site, interrupted time.Duration, begin func(env.Env, engine.Config, func(error)) (abort func()),
) (ended bool, err error) {
	s.machine.Crash()
	p := s.boot()
	ports := p.ports()
	cfg := x.config(s)
	ports.Tracer = (*offline)(p)
	p.loop.Do(func() {
		p.abort = begin(ports, cfg, func(result error) {
			p.abort = nil
			err = result
			ended = true
		})
	})
	if !x.world.Until(interrupted, func() bool { return ended || !p.Alive() }) {
		s.machine.PowerLoss("any")
	}
	if p.Alive() {
		s.machine.Crash()
	}
	return ended, err
}

// emptied is called when a machine has got an empty disk.
func (x *exercise) emptied(s *site) {
	s.Blank = true
	s.wiped = true
	s.hasMetadata = false
	s.struck = false
	s.written = nil
	s.tail = tail{}
	x.ledger.Renewed(s.Host)
}

// erase turns a machine off, and gives it an empty disk. That is no fault, so it excuses nothing.
func (x *exercise) erase(s *site) {
	s.machine.PowerLoss("all")
	s.machine.Device().Lose()
	s.machine.Device().Replace()
	x.emptied(s)
}

// loseMachine destroys a machine for good.
func (x *exercise) loseMachine(s *site) {
	x.world.LoseDisk(s.machine, nil, "machine lost")
	s.member = false
}

// format formats the empty disk of a node, and starts the node. If that is interrupted, the disk stays blank.
func (x *exercise) format(s *site, mode engine.FormatMode) {
	if len(s.Disk().Files()) > 0 {
		x.erase(s)
	}
	ended, err := x.tool(s, bootBudget, func(e env.Env, cfg engine.Config, done func(error)) func() {
		tasks := new(env.Tasks)
		tasks.Go("format", func(t *env.Task) { done(engine.Format(t, e, cfg, mode)) })
		return tasks.Stop
	})
	if err != nil {
		x.judge.Events.NotFormatted(s.Host, err)
	} else if ended {
		s.Blank = false
		s.newcomer = false
		s.machine.StartUnlessDown()
	}
}

// mostStops is how often a node with a damaged journal may fail to start before the operator replaces its disk.
const mostStops = 3

// tendNodes makes the machines agree with the metadata: it starts announced nodes, takes removed ones away, removes
// lost ones, and formats empty disks.
func (x *exercise) tendNodes() {
	for _, s := range x.sites {
		n, known := x.state.Node(s.ID)
		switch gone := n.State == metadata.Gone; {
		case known && !gone && !s.used:
			s.used = true
			s.member = true
			s.newcomer = true
			s.Blank = true
			s.machine.Join()
		case known && !s.member && x.static():
			x.rejoin(s)
		case known && !gone && !s.member:
			x.giveUp(s)
		case gone && s.member && s.forced && len(x.members()) > 1:
			x.loseMachine(s)
		case gone && s.member && len(x.members()) > 1:
			x.tell("takes node %d away", s.ID)
			x.probes.Reach(probes.NodeRemoved)
			x.erase(s)
			s.member = false
		case s.member && s.stops >= mostStops && s.Damage.Node:
			s.stops = 0
			x.world.LoseDisk(s.machine, nil, "disk given up")
		}
		if s.member && s.Blank {
			x.tell("formats the disk of node %d", s.ID)
			x.format(s, map[bool]engine.FormatMode{true: engine.FormatJoin, false: engine.FormatReplace}[s.newcomer])
		}
	}
}

// giveUp removes a lost node. A cluster keeps its last active node, so if all others are draining, the operator takes
// one drain back, and tries again later.
func (x *exercise) giveUp(s *site) {
	result := x.removeLost(s)
	x.probes.ReachIf(result == executed, probes.LostNodeRemoved)
	if c := x.leader(view.MetadataGroup); c != nil && result == refused && len(x.activeMembers()) == 0 {
		x.administer(metadata.UndrainNode{Node: c.ID})
	}
}

// removeLost removes a node by force unless it answers.
func (x *exercise) removeLost(s *site) outcome {
	controller := x.leader(view.MetadataGroup)
	if controller == nil {
		return refused
	}
	r, answered := ask(x, controller, func(n *engine.Node, done func(engine.AdminResponse)) {
		n.RemoveLost(s.ID, operatorPatience, done)
	})
	x.tell("has tried to remove node %d as lost: %v %s", s.ID, r.Err, r.Text)
	return outcomeOf(r.Err, !answered)
}

// stopNodes ends the processes of nodes in the given way, and keeps them from starting.
func (x *exercise) stopNodes(how string, sites ...*site) {
	f := &Fault{Kind: how}
	for _, s := range sites {
		s.off = true
		x.world.Inflict(f, x.machinesOf([]*view.Host{s.Host}))
		x.world.Lift(f, x.machinesOf([]*view.Host{s.Host}))
	}
	runs := func(s *site) bool { return s.process != nil }
	x.await(bootBudget, func() bool { return !slices.ContainsFunc(sites, runs) })
}

func startNodes(sites ...*site) {
	for _, s := range sites {
		s.off = false
		s.machine.StartUnlessDown()
	}
}

// restartAll restarts all nodes at once. They get new addresses, as at each start.
func (x *exercise) restartAll() {
	how := oneOf(x.draw, Stop, Stop, Crash, PowerLoss)
	x.tell("restarts all nodes: %s", how)
	all := x.members()
	x.stopNodes(how, all...)
	startNodes(all...)
}

// copyDirectory stops a node and copies its data directory. The copy would not show where it is damaged, so it is one
// that never was.
func (x *exercise) copyDirectory() {
	s := oneOf(x.draw, x.members()...)
	if !s.Serves() || s.forced || !x.registered(s) || (x.static() && s.wiped) {
		return
	}
	x.stopNodes(oneOf(x.draw, Stop, Crash), s)
	if !s.Damage.Any() {
		x.tell("copies the data directory of node %d", s.ID)
		x.backup = &backup{s, s.machine.Device().Backup(), x.Now()}
	}
	startNodes(s)
}

// registered reports whether a node knows that it belongs to the cluster.
func (x *exercise) registered(s *site) bool {
	own := s.process.node.Cluster()
	if own == nil {
		return x.static()
	}
	n, _ := own.Node(s.ID)
	return n.State == metadata.Active
}

// loseMajority acts as if most nodes were lost for good, or all of them if there is a copy of a directory.
func (x *exercise) loseMajority() {
	if x.backup == nil || x.draw.Chance(1, 3) {
		x.recoverCluster(some(x.draw, x.members(), 1+x.draw.Pick(2)))
		return
	}
	b := x.backup
	for range 1 + x.draw.Pick(2) {
		x.tell("restores the copy of node %d", b.of.ID)
		x.stopAll()
		x.erase(b.of)
		b.of.machine.Device().Restore(b.files)
		b.of.Blank = false
		x.continueAlone(b.of, b.copiedNs)
	}
	x.regrow()
}

func (x *exercise) stopAll() {
	x.offline = true
	x.stopNodes(oneOf(x.draw, Stop, Crash, PowerLoss), x.members()...)
}

// recoverCluster continues with the best of the given nodes, and may then find that it has chosen the wrong one. It
// reports whether any of them has the metadata.
func (x *exercise) recoverCluster(left []*site) bool {
	before := x.members()
	x.stopAll()
	usable := x.usable(left)
	if len(usable) == 0 {
		x.offline = false
		startNodes(before...)
		return false
	}
	leftNs := x.Now()
	x.continueAlone(usable[0], present)
	others := slices.DeleteFunc(before, func(s *site) bool { return s == usable[0] || s.Blank })
	if len(others) > 0 && x.draw.Chance(1, 4) {
		x.returns(oneOf(x.draw, others...))
	}
	if x.draw.Chance(1, 2) {
		x.regrow()
	}
	if second := x.usable(some(x.draw, others, x.draw.Pick(2))); len(second) > 0 {
		x.tell("has chosen the wrong node")
		x.stopAll()
		x.continueAlone(second[0], leftNs)
		x.regrow()
	}
	return true
}

var errOnlyLooks = errors.New("the operator only looks")

// usable runs the recovery on stopped nodes without accepting any loss. It returns those that have the metadata of
// the cluster, beginning with the one that has the most records.
func (x *exercise) usable(sites []*site) (usable []*site) {
	records := map[*site]int64{}
	for _, s := range sites {
		if s.Blank || s.forced {
			continue
		}
		err := x.takeOver(s, bootBudget, func(r engine.Remains) error {
			if n, _ := cmp.Or(r.Cluster, x.state).Node(s.ID); n.Disk != 0 && n.State != metadata.Gone {
				usable = append(usable, s)
			}
			for _, c := range r.Copies {
				records[s] += max(c.End+c.Unsure, 0)
			}
			return errOnlyLooks
		})
		if errors.Is(err, errOnlyLooks) {
			continue
		}
		x.tell("cannot recover node %d: %v", s.ID, err)
		// A new node or a new disk may not have got the metadata yet. The nodes of a static cluster never do.
		fresh := (x.joined(s) || s.wiped) && !s.hasMetadata
		mayLack := fresh || s.struck || (x.static() && s.Damage.Any())
		if !mayLack || !errors.Is(err, engine.ErrNoCopy) {
			x.judge.Events.Refuses(s.Host, fmt.Sprintf("node %d cannot be recovered", s.ID), err)
		}
	}
	slices.SortStableFunc(usable, func(a, b *site) int { return int(records[b] - records[a]) })
	return usable
}

func (x *exercise) joined(s *site) bool { return int(s.ID) > x.Schedule.Nodes }

// takeOver runs engine.TakeOver until it ends. The first attempt is interrupted after the given time.
func (x *exercise) takeOver(s *site, interrupted time.Duration, confirm func(engine.Remains) error) error {
	for ; ; interrupted = bootBudget {
		ended, err := x.tool(s, interrupted, func(e env.Env, cfg engine.Config, done func(error)) func() {
			return engine.TakeOver(e, cfg, confirm, func(_ engine.Remains, err error) { done(err) })
		})
		if ended {
			return err
		}
		if x.Now() > x.Schedule.DurationNs+10*sim.Time(patience) {
			return errors.New("the recovery does not end")
		}
		x.probes.Reach(probes.TakeOverInterrupted)
	}
}

// continueAlone recovers the cluster from the directory of one node, gives all others up, and starts that node.
func (x *exercise) continueAlone(s *site, leftNs sim.Time) {
	x.tell("recovers the cluster from node %d", s.ID)
	for _, o := range x.sites {
		o.GivenUp = o.used && o != s
		o.member = o == s
		o.off = o.used
	}
	s.forced = false
	s.ForcedOut = false
	whole := false
	for range oneOf(x.draw, 1, 1, 2) {
		interrupted := oneOf(x.draw, bootBudget, 0, replica.TakeOverPause) + x.draw.Duration(0, 2*interruptedWithin)
		err := x.takeOver(s, interrupted, func(r engine.Remains) error {
			x.tell("accepts the loss of all but %s", kept(&r))
			if !whole { // otherwise a repetition must lose nothing more
				whole = len(r.Broken()) == 0
				x.ledger.TakesOver(s.Host, &r, leftNs)
			}
			if r.Cluster != nil {
				x.revertDemands(r.Cluster)
			}
			return nil
		})
		if err != nil {
			x.found.Violate(checker.Convergence, fmt.Sprintf("the recovery of node %d has failed: %v", s.ID, err))
		}
	}
	x.probes.Reach(probes.TakenOver)
	x.ledger.TookOver(s.Host)
	x.offline = false
	startNodes(s)
	if old := x.state; !x.static() {
		x.state = nil
		x.await(patience, func() bool { return x.state != nil || s.Blank || s.stops >= mostStops })
		x.state = cmp.Or(x.state, old)
	}
	x.ledNs = x.Now()
	x.sleep(x.draw.Duration(0, 2*time.Second))
}

// kept describes the copies with which a recovery continues.
func kept(r *engine.Remains) string {
	var all []string
	for i := range r.Copies {
		if c := &r.Copies[i]; c.Usable {
			all = append(all, fmt.Sprintf("%s (%d to %d, %d unsure; %s)",
				c.Name(), c.Start, c.End, c.Unsure, cmp.Or(c.Problem, "whole")))
		}
	}
	return strings.Join(all, ", ")
}

// returns starts a node that was given up, for a while.
func (x *exercise) returns(s *site) {
	x.tell("starts node %d, which was given up", s.ID)
	s.stops = 0
	startNodes(s)
	x.probes.ReachIf(x.await(2*time.Second, func() bool { return s.stops > 0 }), probes.LostNodeRefused)
	x.stopNodes(Crash, s)
}

// regrow adds nodes to a recovered cluster, and gives each partition replicas on them.
func (x *exercise) regrow() {
	if x.static() {
		x.tendNodes()
		return
	}
	for range 1 + x.draw.Pick(3) {
		x.addNode()
	}
	x.await(2*time.Second, func() bool { return judge.ActiveNodes(x.state) >= len(x.members()) })
	for _, p := range x.partitions() {
		x.administer(metadata.Reassign{Moves: []metadata.Move{{Group: p.Group, Nodes: x.nodes(3)}}})
	}
}
