package simtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// Compatible is the name under which a run reports that two versions of a program cannot work in one cluster.
const Compatible = "compatible"

// Upgrade lets a run change to the next version of its program, whose first state is that of newState. Call it once,
// in the function that prepares the run. Its own function prepare adds the programs and checks of the next version.
//
// While faults strike, some nodes are updated one after the other, and rolled back. Then all are updated. The run
// fails if one version cannot read what the other one saves, or if they do different things with a command before
// all nodes are updated. The run ends with the next version, so only that one may have checks of Run.Finally.
func Upgrade[S lockstep.State[C, R], C, R any, S2 lockstep.State[C2, R2], C2, R2 any](run *Run[S, C, R], newState func() S2, prepare func(next *Run[S2, C2, R2])) {
	l := run.load
	next := &Run[S2, C2, R2]{Rand: run.Rand, Version: run.Version}
	next.load = newLoad(l.t, l.asserted, l.w, nil, next)
	prepare(next)
	kind, err := replicated.NewKind(newState, next.Version)
	if err != nil || l.next != nil || next.load.next != nil {
		l.fail(Program, fmt.Sprint("simtest.Upgrade can be called once in a run, with a type that can be replicated; its error is: ", err))
		return
	}
	next.load.kind, l.next = kind, next.load
	run.Duration = max(run.Duration, next.Duration)
	change := replicated.Change[S, C, R, S2, C2, R2]{Old: l.kind, New: kind}
	l.compare = func(s S, command C) {
		if err := change.Apply(s, command); err != nil {
			l.compare = nil // each later command would fail, too
			l.fail(Compatible, fmt.Sprintf("with the command %+v, %v", command, err))
		}
	}
	if err := change.First(); err != nil {
		l.compare = nil
		l.fail(Compatible, fmt.Sprintf("the first states must be equal, but %v", err))
	}
}

// version is a load for one version of a program, whatever its types.
type version interface {
	install(known *replicated.Schemas) *release
	Judge() []checker.Violation
	End()
}

// release is a version of a program on one node.
type release struct {
	cluster.Release
	programs []func(context.Context, replicated.Host)
	upgrade  func(*engine.Node, env.GroupID)
}

// install returns the release for a node that remembers `known` of the other nodes.
func (l *load[S, C, R]) install(known *replicated.Schemas) *release {
	kind := l.kind.WithVersion(l.run.Version)
	kind.Before, kind.After = l.before, l.after
	kind.Peers = replicated.NewPeers(kind.Schema(), *known, func(s replicated.Schemas) { *known = s })
	return &release{
		Release:  cluster.Release{NewMachine: kind.NewMachine, StateVersion: uint64(l.run.Version), Program: kind.Schema()},
		programs: l.attached(kind),
		upgrade:  func(n *engine.Node, g env.GroupID) { kind.Peers.Review(n); kind.Upgrade(n, g) },
	}
}

// attached returns the programs of the run for a node with the given Kind.
func (l *load[S, C, R]) attached(kind *replicated.Kind[S, C, R]) (all []func(context.Context, replicated.Host)) {
	for _, f := range l.run.programs {
		all = append(all, func(ctx context.Context, h replicated.Host) { f(ctx, lockstep.Attach(kind, h)) })
	}
	return all
}

// programsOf returns the programs for the process that runs on a node.
func (l *load[S, C, R]) programsOf(node env.NodeID) []func(context.Context, replicated.Host) {
	if l.releases == nil {
		return l.attached(l.kind)
	}
	if r := l.releases[l.w.Installed(node)]; r != nil {
		return r.programs
	}
	return nil // the process is about to be replaced
}

// The times of an upgrade: before its first step, between two steps, and after the last one.
const (
	beforeUpgrade = 2 * time.Second
	upgradeStep   = time.Second
	afterUpgrade  = 6 * time.Second
)

// planReleases restarts the nodes with Run.Version, and plans the upgrade, if the run has either of them.
func (l *load[S, C, R]) planReleases() {
	if l.next == nil && l.run.Version == 0 {
		return
	}
	l.releases = map[*cluster.Release]*release{}
	draw := rand.New(l.w.Scheduler().Rand("simtest upgrade", 0))
	known := map[env.NodeID]*replicated.Schemas{}
	install := func(node env.NodeID, v version) {
		r := v.install(known[node])
		l.releases[&r.Release] = r
		l.w.Install(node, &r.Release, time.Duration(1+draw.IntN(300))*time.Millisecond)
	}
	for _, node := range l.w.AllNodes() {
		known[node] = new(replicated.Schemas)
		install(node, l)
	}
	l.upgradeRules()
	if l.next == nil {
		return
	}
	if len(l.run.finally) > 0 {
		l.fail(Program, "the run ends with the next version of the program, so call Finally in the function that you pass to simtest.Upgrade")
	}
	at, unsafe := beforeUpgrade, false
	// If the versions are known to disagree, the upgrade would only add failures that follow from that.
	l.w.Scheduler().After(at-tick, func() { unsafe = l.compare == nil })
	roll := func(nodes []env.NodeID, v version) {
		draw.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
		for _, node := range nodes {
			l.w.Scheduler().After(at, func() {
				if !unsafe {
					install(node, v)
				}
			})
			at += upgradeStep
		}
	}
	// A rollback is only possible while some node has never been updated. If that one is removed, there is no way back.
	if some := l.w.Nodes(); len(some) > 1 && !l.w.RemovesNodes() {
		stays := draw.IntN(len(some))
		some = slices.Delete(some, stays, stays+1)[:1+draw.IntN(len(some)-1)]
		roll(some, l.next)
		roll(some, l)
	}
	roll(l.w.AllNodes(), l.next)
	l.run.Duration = max(l.run.Duration, at+afterUpgrade)
}

// upgradeRules does on each node, twice a second, what package lockstep does on a live one.
func (l *load[S, C, R]) upgradeRules() {
	if l.closing {
		return
	}
	l.w.Scheduler().After(upgradeStep/2, l.upgradeRules)
	for _, node := range l.w.Nodes() {
		if r := l.releases[l.w.Installed(node)]; r != nil {
			l.w.Invoke(node, func(n *engine.Node) {
				for _, part := range l.w.Topology().Partitions {
					r.upgrade(n, part.Group)
				}
			})
		}
	}
}
