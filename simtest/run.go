package simtest

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// Run is one simulated run. The function that is passed to Replicated prepares it.
type Run[S lockstep.State[C, R], C, R any] struct {
	// Rand has random numbers that depend only on the seed.
	Rand *rand.Rand
	// Duration is how long the programs run, in simulated time, before their contexts end. Set it if they wait
	// for something that takes longer than a few seconds. Default: 10 s or more, depending on the seed.
	Duration time.Duration
	// Version is lockstep.Config.Version. In the run of Upgrade, it is at first that of the version before.
	Version int

	programs []func(context.Context, *lockstep.Node[S, C, R])
	always   []func(S) error
	finally  []func(S) error
	load     *load[S, C, R]
}

// sharedSource is a source of random numbers that the programs of all nodes use. They never run at the same time, but
// the race detector does not know that.
type sharedSource struct {
	mu   sync.Mutex
	from rand.Source
}

func (s *sharedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.from.Uint64()
}

// Program adds a program that runs on the machine of each node. It should end when its context ends. If it
// returns earlier, it does not run again until the machine has crashed.
func (r *Run[S, C, R]) Program(f func(ctx context.Context, node *lockstep.Node[S, C, R])) {
	r.programs = append(r.programs, f)
}

// Always adds an invariant. It is checked on every copy of the state after every command.
func (r *Run[S, C, R]) Always(check func(state S) error) { r.always = append(r.always, check) }

// Finally adds a check for the end of the run, when all faults are over and all programs have ended.
func (r *Run[S, C, R]) Finally(check func(state S) error) { r.finally = append(r.finally, check) }

// Now returns the true time. The clocks of the programs are those of their machines, which drift, and are behind
// it after a suspension.
func (r *Run[S, C, R]) Now() time.Time {
	r.load.turns.Load() // see load.turns
	return began.Add(time.Duration(r.load.w.Scheduler().Now()))
}

// began is the time at which the clock of each bubble of testing/synctest begins.
var began = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Errorf reports a failure, and the run goes on. In programs and checks, the methods of testing.T do the
// same.
func (r *Run[S, C, R]) Errorf(format string, args ...any) {
	r.load.turns.Load() // see load.turns
	r.load.fail(Program, fmt.Sprintf(format, args...))
}

// Replicated simulates a cluster that replicates the state of newState. For each seed, it calls prepare, which
// adds programs and checks to the run.
func Replicated[S lockstep.State[C, R], C, R any](t *testing.T, newState func() S, prepare func(*Run[S, C, R])) {
	t.Helper()
	c, chosen := harness.NewCall(t)
	if !chosen {
		return
	}
	kind, err := replicated.NewKind(newState, 0)
	if err != nil {
		t.Fatal(err)
	}
	var current *load[S, C, R]
	kind.Before = func(s S, c C) { current.before(s, c) }
	kind.After = func(s S, c C, r R, err error) { current.after(s, c, r, err) }
	startSignals()
	asserted, stop := harness.Watch(t)
	defer stop()
	cleanups := harness.CleanupsOf(t)
	r := explore.Registry{Scenarios: replicatedScenarios(), Options: cluster.Options{
		NewMachine: kind.NewMachine,
		NewWorkload: func(w cluster.World) cluster.Workload {
			run := &Run[S, C, R]{Rand: rand.New(&sharedSource{from: w.Scheduler().Rand("simtest", 0)})}
			if !w.MachineClocks() {
				warnOfOwnClocks()
			}
			asserted.Begin()
			current = newLoad(t, asserted, w, kind, run)
			run.load = current
			before := cleanups.Count()
			current.cleanups = func() []func() { return cleanups.TakeAfter(before) }
			current.judge(Program, func() error {
				prepare(run)
				return nil
			})
			return current
		},
	}}
	c.Simulate(&harness.Tool{
		Registry: r.Tools(),
		Command: func(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
			return cli.Run(ctx, r, args, in, out, errs)
		},
	})
}

// startSignals starts the goroutines of package signal. If a program started them, they would belong to its bubble, and
// the first use from elsewhere would end the whole process.
func startSignals() {
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt)
	signal.Stop(c)
}
