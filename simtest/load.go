package simtest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// The names under which failures are reported.
const (
	Invariant     = harness.Invariant // a check of Run.Always or Run.Finally
	Program       = harness.Program   // Run.Errorf, or a method of testing.T in a program
	Deterministic = "deterministic"   // Apply gives different results for the same command
	Fresh         = "fresh"           // a request did not see a command that was acknowledged before
)

// tick is how precise the timers of programs are. Requests and answers do not wait for a tick.
const tick = 5 * time.Millisecond

// load runs the programs on the machines of the nodes. It implements cluster.Workload.
type load[S lockstep.State[C, R], C, R any] struct {
	t        *testing.T
	asserted *harness.Assertions
	w        cluster.World
	kind     *replicated.Kind[S, C, R]
	run      *Run[S, C, R]
	cleanups func() []func() // takes what the run has passed to t.Cleanup; nil for the next version

	next     version                       // nil unless the run has an upgrade
	compare  func(S, C)                    // compares the next version with this one; may be nil
	releases map[*cluster.Release]*release // nil if the nodes keep the program with which they were formatted

	programs []*program // those that run now
	crashed  []*program
	started  int
	closing  bool
	last     int // final reads without an answer
	counts   runs.OpCounts
	reported map[string]bool
	over     bool // the run has ended, so what programs do does not count any more

	// turns counts how often programs were let run. A goroutine that a timer wakes runs only while the simulation
	// waits, but the race detector sees that order only if the goroutine loads this counter.
	turns atomic.Uint64

	acknowledged map[env.GroupID]uint64 // highest log index of an answered request
	applied      int
	copied       *S // a copy of the state, to which the command is applied again
	copiedFor    C
}

func newLoad[S lockstep.State[C, R], C, R any](t *testing.T, asserted *harness.Assertions, w cluster.World, kind *replicated.Kind[S, C, R], run *Run[S, C, R]) *load[S, C, R] {
	return &load[S, C, R]{t: t, asserted: asserted, w: w, kind: kind, run: run, reported: map[string]bool{}, acknowledged: map[env.GroupID]uint64{}}
}

// fail reports a failure. The same one is reported only once, because an invariant that does not hold usually
// fails again after each command.
func (l *load[S, C, R]) fail(oracle, message string) {
	if key := oracle + message; !l.over && !l.reported[key] && len(l.reported) < harness.MostFailures {
		l.reported[key] = true
		l.w.Violate(oracle, message, l.wrongClocks())
	}
}

// judge calls a check of the test, and reports its failure.
func (l *load[S, C, R]) judge(oracle string, check func() error) {
	if err := l.asserted.Check(check); err != nil {
		l.fail(oracle, err.Error())
	}
}

// collect reports the failure that `who` has reported to the testing.T, if any.
func (l *load[S, C, R]) collect(who func() string) {
	if text, failed := l.asserted.Take(); failed {
		l.fail(Program, who()+": "+text)
	}
}

// Lasts implements cluster.Lasting.
func (l *load[S, C, R]) Lasts() time.Duration { return l.run.Duration }

// Start begins the load.
func (l *load[S, C, R]) Start() {
	l.planReleases()
	l.tick()
}

// tick starts and ends programs with the processes of their nodes, and lets the others run.
func (l *load[S, C, R]) tick() {
	if l.closing && len(l.programs) == 0 {
		return
	}
	l.w.Scheduler().After(tick, l.tick)
	living := l.programs[:0]
	for _, p := range l.programs {
		boot, paused := l.w.Boot(p.node)
		switch {
		case boot != p.boot && !paused:
			p.releaseAll()
			l.crashed = append(l.crashed, p)
			continue
		case !p.ended.Load():
			p.advance(nil)
			if p.asked > 0 && !p.ended.Load() && p.clock-p.asked > sim.Time(harness.EndTime) {
				l.fail(Program, fmt.Sprintf("a program on node %d is still running %v after its context has ended", p.node, harness.EndTime))
				l.crashed = append(l.crashed, p)
				continue
			}
		}
		if !l.closing || !p.ended.Load() {
			living = append(living, p)
		}
	}
	l.programs = living
	if l.closing {
		return
	}
	for _, node := range l.w.Nodes() {
		boot, paused := l.w.Boot(node)
		if boot == 0 || paused || l.has(node, boot) {
			continue
		}
		for _, f := range l.programsOf(node) {
			now := l.w.Scheduler().Now()
			p := &program{w: l.w, number: l.started, node: node, boot: boot, clock: now, seen: now}
			p.turns = &l.turns
			p.ran = func() { l.collect(func() string { return fmt.Sprint("a program on node ", node) }) }
			l.started++
			l.programs = append(l.programs, p)
			p.start(l.t, func(ctx context.Context) { f(ctx, host[S, C, R]{p, l}) })
			p.advance(nil)
		}
	}
}

func (l *load[S, C, R]) has(node env.NodeID, boot uint64) bool {
	for _, p := range l.programs {
		if p.node == node && p.boot == boot {
			return true
		}
	}
	return false
}

// Close ends the programs, and then reads each state on each node that must work. It is called again when
// all nodes must work.
func (l *load[S, C, R]) Close() {
	if !l.closing {
		l.closing = true
		for _, p := range l.programs {
			p.askToEnd()
		}
	}
	for _, part := range l.w.Topology().Partitions {
		for _, node := range l.w.Nodes() {
			if l.w.Healed(node) {
				l.last++
				l.readAtLast(node, part.Group)
			}
		}
	}
}

// readAtLast reads a state until the node answers, or has left the cluster.
func (l *load[S, C, R]) readAtLast(node env.NodeID, g env.GroupID) {
	if !slices.Contains(l.w.Nodes(), node) {
		l.last--
		return
	}
	// Even a healed node may end its process, for example on an old copy of its disk. The read then has no answer.
	ended := false
	end := func(ok bool) {
		switch {
		case ended:
		case ok:
			l.last--
		default:
			l.w.Scheduler().After(50*time.Millisecond, func() { l.readAtLast(node, g) })
		}
		ended = true
	}
	l.w.Scheduler().After(2*time.Second, func() { end(false) })
	if !l.w.Invoke(node, func(n *engine.Node) {
		n.ReadIndex(g, time.Second, func(r engine.ProposeResponse) { end(r.Err == engine.None) })
	}) {
		end(false)
	}
}

// Pending returns the number of programs and final reads that have not ended.
func (l *load[S, C, R]) Pending() int {
	pending := l.last
	for _, p := range l.programs {
		if l.w.Healed(p.node) {
			pending++
		}
	}
	return pending
}

// Stuck describes what has not ended.
func (l *load[S, C, R]) Stuck() string {
	if len(l.programs) > 0 {
		return fmt.Sprintf("the program on node %d, which does not end although its context has ended", l.programs[0].node)
	}
	return "a read"
}

// Operations returns nil, because the requests are not operations on a log.
func (l *load[S, C, R]) Operations() []checker.Op { return nil }

// Counts implements cluster.Counter.
func (l *load[S, C, R]) Counts() runs.OpCounts { return l.counts }

// Judge implements cluster.Judge. It makes the final checks on each copy of the state.
func (l *load[S, C, R]) Judge() []checker.Violation {
	if l.next != nil {
		return l.next.Judge()
	}
	l.collect(func() string { return "the state" })
	for _, part := range l.w.Topology().Partitions {
		for _, m := range l.w.Machines(part.Group) {
			own, ok := m.(*replicated.Machine[S, C, R])
			if !ok {
				continue // the schedule has ended the run before the end of its upgrade
			}
			s := own.User()
			l.check(s)
			for _, f := range l.run.finally {
				l.judge(Invariant, func() error { return f(s) })
			}
		}
	}
	return nil
}

// End ends the goroutines of all programs, and then calls the cleanups of the run.
func (l *load[S, C, R]) End() {
	if l.over = true; l.next != nil {
		l.next.End()
	}
	for _, p := range append(l.programs, l.crashed...) {
		p.end()
	}
	if l.cleanups == nil {
		return
	}
	if functions := l.cleanups(); len(functions) > 0 {
		l.asserted.Take() // what programs report while they are ended does not count
		for _, err := range l.asserted.CleanUp(functions) {
			l.w.Violate(Program, err.Error(), l.wrongClocks())
		}
	}
}

func (l *load[S, C, R]) check(s S) {
	for _, f := range l.run.always {
		l.judge(Invariant, func() error { return f(s) })
	}
}

// host counts the requests of a program and checks that their answers are fresh.
type host[S lockstep.State[C, R], C, R any] struct {
	*program
	l *load[S, C, R]
}

// Ask implements replicated.Host.
func (h host[S, C, R]) Ask(ctx context.Context, r replicated.Request) (replicated.Answer, error) {
	serve := r.Serve
	r.Serve = func(n *engine.Node, done func(replicated.Answer)) {
		known := maps.Clone(h.l.acknowledged) // it changes while the request is served
		serve(n, func(a replicated.Answer) {
			switch {
			case a.Code != engine.None:
				h.l.counts.Add(map[bool]checker.Outcome{true: checker.Unknown, false: checker.Failed}[a.Unknown])
			case a.Stale:
				h.l.counts.Add(checker.OK)
			case a.Index < known[a.Group]:
				h.l.fail(Fresh, fmt.Sprintf("node %d has answered a request from the state at index %d, although a command with index %d was acknowledged before it", h.node, a.Index, known[a.Group]))
			default:
				h.l.counts.Add(checker.OK)
				h.l.acknowledged[a.Group] = max(h.l.acknowledged[a.Group], a.Index)
			}
			done(a)
		})
	}
	return h.program.Ask(ctx, r)
}

// repeatEvery is how many commands are applied for each one that is applied again to a copy of the state.
const repeatEvery = 7

// before is called before a command is applied.
func (l *load[S, C, R]) before(s S, command C) {
	if l.compare != nil {
		l.compare(s, command)
	}
	if l.applied++; l.applied%repeatEvery == 0 {
		copied, err := l.kind.Copy(s)
		if err != nil {
			return
		}
		l.copied, l.copiedFor = &copied, command
	}
}

// after is called after a command was applied.
func (l *load[S, C, R]) after(s S, command C, r R, err error) {
	if l.copied != nil {
		again := *l.copied
		l.copied = nil
		r2, err2 := again.Apply(l.copiedFor)
		first, second := l.kind.Encode(s, r, err), l.kind.Encode(again, r2, err2)
		if !bytes.Equal(first, second) {
			what := "the new states differ"
			if a, b := describe(r, err), describe(r2, err2); a != b {
				what = fmt.Sprintf("the results are %s and %s", a, b)
			}
			l.fail(Deterministic, fmt.Sprintf("Apply was called twice for the command %+v, on equal states, and %s. The usual causes are a clock (time.Now), random numbers, the order in which a map is read, a variable outside of the state, or a field that is left out (see lockstep.State)", command, what))
		}
	}
	l.collect(func() string { return "Apply" })
	l.check(s)
}

func describe[R any](r R, err error) string {
	if err != nil {
		return fmt.Sprintf("the error %q", err)
	}
	return cmp.Or(fmt.Sprintf("%+v", r), "nothing")
}
