package simtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
)

// program is one process of a user's program. Its goroutines are in a bubble of testing/synctest, whose clock
// only moves while the simulation waits for the program. So only one program runs at a time, and never
// together with a node.
//
// The goroutine of the bubble's first function takes commands from a channel that was made outside. While it
// waits there, the clock of the bubble stands still.
type program struct {
	w      cluster.World
	number int // of the program among all that have run
	node   env.NodeID
	boot   uint64 // the process of the node to which the program belongs

	ran   func()         // is called whenever the program has run
	turns *atomic.Uint64 // see load.turns

	commands chan command
	idle     chan struct{} // the goroutines of the program wait again
	ended    atomic.Bool   // the user's function has returned
	crashed  atomic.Bool   // what the program does has no effect any more

	// These fields belong to the simulation.
	clock  sim.Time // what the clock of the program shows
	seen   sim.Time // time of the simulation when the program last ran, or could not
	waited bool     // the machine was paused since the program last ran
	asked  sim.Time // what the clock showed when the context ended, or 0
	turn   uint64
	late   *time.Timer
	held   []func() // answers that arrived while the machine was paused
	cancel context.CancelFunc
	loans  []*loan // states that the program reads

	mu    sync.Mutex
	posts []post // requests that the simulation has not taken yet
}

// command lets the program run until all of its goroutines wait. The function do, which may be nil, runs in
// the bubble first.
type command struct {
	until sim.Time
	skip  bool // the program does not run in the time until then
	do    func()
}

// post is a request of the program. Several goroutines may send requests at the same moment. They are taken
// in the order of their texts, because the order in which they arrive is chance.
type post struct {
	text string
	f    func()
}

// start starts the program in a bubble of its own. It first runs when advance is called.
func (p *program) start(t *testing.T, f func(context.Context)) {
	p.commands, p.idle = make(chan command), make(chan struct{})
	go p.bubble(t, func(*testing.T) {
		began := time.Now()
		ctx, cancel := context.WithCancel(context.Background())
		p.cancel = cancel
		running := false
		for c := range p.commands {
			if c.skip {
				skip(time.Duration(c.until) - time.Since(began))
			}
			time.Sleep(time.Duration(c.until) - time.Since(began)) //nolint:forbidigo // this is how the time of a bubble passes
			if c.do != nil {
				c.do()
			}
			if !running {
				running = true
				go func() {
					defer p.ended.Store(true)
					f(ctx)
				}()
			}
			synctest.Wait()
			p.idle <- struct{}{}
		}
	})
}

// skipWarning is printed once in a process.
var skipWarning sync.Once

// skip lets the time of a pause pass without the program. If this release of Go does not allow that, tests must still
// work. The program then goes through that time when the pause ends, as if its clock were catching up.
func skip(d time.Duration) {
	if err := bubble.Skip(d); err != nil {
		skipWarning.Do(func() {
			fmt.Fprintf(os.Stderr, "simtest: warning: after a pause, programs see the times at which their timers were due, because %v\n", err)
		})
	}
}

// bubble runs f in a bubble. Test panics if goroutines of the program still wait when f has returned. They may
// wait forever, for example for a channel, and then remain in memory. A crash does not end them either.
func (p *program) bubble(t *testing.T, f func(*testing.T)) {
	defer func() {
		if v := recover(); v != nil && !p.crashed.Load() {
			panic(v)
		}
	}()
	synctest.Test(t, f)
}

// patience is how long a program may compute, in real time, until it waits for something again.
const patience = 10 * time.Second

// usualTurn is the part of patience that is not measured exactly, because that would cost more than most turns.
const usualTurn = time.Second

// advance lets the program run up to the present time, and then takes its requests. On a paused machine it
// only keeps the function do for later.
func (p *program) advance(do func()) {
	now := p.w.Scheduler().Now()
	boot, paused := p.w.Boot(p.node)
	if paused || boot != p.boot {
		if do != nil {
			p.held = append(p.held, do)
		}
		p.seen, p.waited = now, true
		return
	}
	p.clock, p.seen = p.clock+now-p.seen, now
	if p.w.MachineClocks() {
		p.clock = sim.Time(p.w.MachineTime(p.node))
	}
	held := append(p.held, do)
	p.held = nil
	p.run(func() {
		for _, f := range held {
			if f != nil {
				f()
			}
		}
	})
	p.take()
}

// run passes a command to the program, and waits until all of its goroutines wait again.
func (p *program) run(do func()) {
	p.turn++
	if p.late == nil {
		p.late = time.NewTimer(usualTurn)
	} else {
		p.late.Reset(usualTurn)
	}
	p.w.Program(p.node, sim.Mix(p.boot, p.turn), func() {
		p.turns.Add(1)
		p.commands <- command{p.clock, p.waited && p.w.MachineClocks(), do}
		select {
		case <-p.idle:
		case <-p.late.C:
			if _, ok := processes.Await(p.idle, patience-usualTurn); !ok {
				panic(standstill())
			}
		}
	})
	p.waited = false
	p.ran()
}

// askToEnd ends the context of the program.
func (p *program) askToEnd() {
	p.advance(func() {
		p.asked = p.clock
		p.cancel()
	})
}

// take passes the requests of the program to the simulation.
func (p *program) take() {
	p.mu.Lock()
	posts := p.posts
	p.posts = nil
	p.mu.Unlock()
	slices.SortStableFunc(posts, func(a, b post) int { return strings.Compare(a.text, b.text) })
	for _, one := range posts {
		one.f()
	}
}

var errDown = errors.New("simtest: the node does not serve")

type answer struct {
	replicated.Answer
	err error
}

// Ask implements replicated.Host. The program calls it.
func (p *program) Ask(ctx context.Context, r replicated.Request) (replicated.Answer, error) {
	if p.crashed.Load() {
		runtime.Goexit()
	}
	answers, text, l := make(chan answer, 1), r.Text(), new(loan)
	p.post(post{text, func() { p.serve(r, text, answers, l) }})
	select {
	case a := <-answers:
		return a.Answer, a.err
	case <-ctx.Done():
		p.post(post{f: func() { l.abandoned = true; p.release(l) }})
		return replicated.Answer{Unknown: true}, ctx.Err()
	}
}

func (p *program) post(one post) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.posts = append(p.posts, one)
}

// loan is the state in an answer. Its commands wait until the program has read it. A loan belongs to the simulation.
type loan struct {
	release   func() // nil before the answer, and once it was called
	abandoned bool   // the program does not wait for the answer any more
}

// lend returns the function by which the program releases the state of an answer.
func (p *program) lend(l *loan, release func()) func() {
	l.release, p.loans = release, append(p.loans, l)
	if l.abandoned {
		p.release(l)
	}
	return func() { p.post(post{f: func() { p.release(l) }}) }
}

func (p *program) release(l *loan) {
	if release := l.release; release != nil {
		l.release, p.loans = nil, slices.DeleteFunc(p.loans, func(other *loan) bool { return other == l })
		release()
	}
}

// releaseAll is called when the program has crashed. Its node may still stop cleanly, and then saves its states.
func (p *program) releaseAll() {
	for len(p.loans) > 0 {
		p.release(p.loans[0])
	}
}

// serve passes a request to the node. It is called by the simulation.
func (p *program) serve(r replicated.Request, text string, answers chan<- answer, l *loan) {
	attempt := p.w.Observe(p.number, p.node, text)
	deliver := func(a answer) {
		// The node is in the middle of a turn, and the program must not run within it.
		p.w.Scheduler().After(0, func() { p.advance(func() { answers <- a }) })
	}
	served := p.w.Invoke(p.node, func(n *engine.Node) {
		r.Serve(n, func(a replicated.Answer) {
			text, changed := a.Code.String(), false
			if a.Code == engine.None && attempt != nil {
				text, changed = r.Result(a)
			}
			attempt.Answers(p.w, text, changed)
			if a.Release != nil {
				a.Release = p.lend(l, a.Release)
			}
			deliver(answer{Answer: a})
		})
	})
	if !served {
		deliver(answer{err: errDown})
	}
}

// Groups implements replicated.Host.
func (p *program) Groups(context.Context) (groups []env.GroupID, err error) {
	p.turns.Load() // see load.turns
	for _, one := range p.w.Topology().Partitions {
		groups = append(groups, one.Group)
	}
	return groups, nil
}

// end lets a program that has crashed come to its end, so that its goroutines do not remain in memory.
// Nothing that the program does has an effect any more. A program that ignores the end of its context remains.
func (p *program) end() {
	p.crashed.Store(true)
	p.waited = false
	for range 100 {
		ended := p.ended.Load()
		p.clock += sim.Time(time.Minute)
		p.run(p.cancel)
		if ended { // the other goroutines of the program had time to end as well
			close(p.commands)
			return
		}
	}
}

// standstill returns the message for a program that neither ends nor waits for something.
func standstill() string {
	b := make([]byte, 1<<20)
	var user []string
	for block := range bytes.SplitSeq(b[:runtime.Stack(b, true)], []byte("\n\n")) {
		head, _, _ := bytes.Cut(block, []byte("\n"))
		if bytes.Contains(head, []byte("synctest bubble")) && !bytes.Contains(head, []byte("durable")) && !bytes.Contains(block, []byte("(*program).start.func1(")) {
			user = append(user, string(block))
		}
	}
	return fmt.Sprintf("a program has neither ended nor waited for %v of real time. It may compute without end, or hold a mutex for which another goroutine waits, while it sleeps or waits itself:\n\n%s", patience, strings.Join(user, "\n\n"))
}
