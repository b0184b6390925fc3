package sweep

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// defaultStandstill is how long a run may go without any event if Registry.Standstill is 0. An
// event usually takes microseconds.
const defaultStandstill = 10 * time.Second

// looks is the least number of checks for new events during Registry.Standstill.
const looks = 10

// blocked is set when a run hangs. Such a run cannot be stopped from outside, so its goroutine
// remains, and no other simulation may run in this process.
var blocked atomic.Bool

// simulatedNs is the time of the last event of the present run in this process, or 0. No run reads it.
var simulatedNs atomic.Int64

// Simulated says how far the present run of this process has come, for a status line. It is empty before its time has
// begun to pass.
func Simulated() string {
	if ns := simulatedNs.Load(); ns > 0 {
		return "the run is at " + instant(ns) + " of simulated time"
	}
	return ""
}

// used is set when a run has begun.
var used atomic.Bool

// elsewhere makes a run in another process.
func (r *Registry) elsewhere(run request) (*Outcome, error) {
	pool := Pool{Command: SelfCommand, Budget: DefaultBudget()}
	p, err := pool.start()
	if err != nil {
		return nil, err
	}
	p.heartbeat = r.heartbeat
	out, alive, err := p.ask(context.Background(), run)
	if alive {
		p.retire()
	}
	return out, err
}

// advanced tells the process that waits for this worker that simulated time has passed.
func (r *Registry) advanced() {
	if r.heartbeat != nil {
		r.heartbeat()
	}
}

var errBlocked = errors.New("an earlier run in this process hangs, so that no other run is possible")

// progress is what another goroutine can find out about a run.
type progress struct {
	recorded atomic.Uint64 // number of events
	last     sim.Event     // may only be read while `recorded` does not change
}

// watch returns a sink that records the progress and then calls the function `next`, which may be
// nil.
func (p *progress) watch(next func(sim.Event)) func(sim.Event) {
	return func(e sim.Event) {
		p.last = e
		simulatedNs.Store(e.At)
		// A goroutine that reads this value of `recorded` also sees the new value of `last`.
		p.recorded.Store(e.Seq)
		if next != nil {
			next(e)
		}
	}
}

// ending has the results of the method `guarded` for a run that has ended.
type ending struct {
	result *runs.Result
	out    *Outcome
	err    error
}

// guarded runs a schedule. If the run panics or hangs, `result` is nil and `out` is a failure.
func (r *Registry) guarded(s schedule.Schedule, options runs.Options) (result *runs.Result, out *Outcome, err error) {
	if blocked.Load() {
		return nil, nil, errBlocked
	}
	if r.Alone && used.Swap(true) {
		out, err := r.elsewhere(request{Job: Job{s.Scenario, s.Seed}, Schedule: &s, LiftNs: options.LiftNs, Watch: options.Observer.Lost != nil})
		return nil, out, err
	}
	defer simulatedNs.Store(0)
	var p progress
	options.Sink = p.watch(options.Sink)
	ended := make(chan ending, 1)
	go r.simulate(s, options, ended)
	limit := r.Standstill
	if limit <= 0 {
		limit = defaultStandstill
	}
	stall := processes.Stall{PID: os.Getpid(), Every: min(max(limit/looks, 1), time.Second)}
	look := time.NewTicker(stall.Every)
	defer look.Stop()
	var recorded uint64
	var reached int64
	for {
		select {
		case e := <-ended:
			return e.result, e.out, e.err
		case <-look.C:
		}
		if now := simulatedNs.Load(); now != reached {
			reached = now
			r.advanced()
		}
		if now := p.recorded.Load(); now != recorded {
			recorded = now
			stall.Reset()
			continue
		}
		if stall.Look() < limit {
			continue
		}
		stall.Reset()
		if where := stack.InEvent(goroutines(), simulation); where != "" && p.recorded.Load() == recorded {
			blocked.Store(true)
			out := hung(Job{s.Scenario, s.Seed}, limit, &p.last, where)
			programsRunHere := !r.Partitions && !r.OwnProcesses
			if busy := stack.Busy(goroutines()); programsRunHere && busy != "" {
				v := &out.Violations[0]
				v.Message, v.Details = fmt.Sprintf("a program has neither exited nor waited for something for %v of real time", limit), "It is in this code:\n"+busy
			}
			r.judgeUnended(&s, out)
			return nil, out, nil
		}
	}
}

// simulation is the name of the function `simulate` in a stack.
const simulation = "github.com/lockstep-log/lockstep/sim/tools/sweep.(*Registry).simulate"

// simulate makes a run on a goroutine of its own.
func (r *Registry) simulate(s schedule.Schedule, options runs.Options, ended chan<- ending) {
	job := Job{s.Scenario, s.Seed}
	e := ending{out: died(job, checker.Crash, "the run ended its goroutine, for example with t.FailNow")}
	defer func() {
		if v := recover(); v != nil {
			e = ending{out: died(job, checker.Crash, fmt.Sprintf("panic: %v", v))}
			e.out.Violations[0].Details = stack.Of(stack.Recovered(v))
			r.judgeUnended(&s, e.out)
		}
		ended <- e
	}()
	began := time.Now()
	result, err := r.run(s, options)
	if err != nil {
		e = ending{err: err}
		return
	}
	result.WallNs = time.Since(began).Nanoseconds()
	e = ending{result: result, out: r.judged(&s, result)}
}

// hung returns the outcome of a run that does not continue after the event `last`.
func hung(job Job, limit time.Duration, last *sim.Event, where string) *Outcome {
	out := died(job, checker.Hang, fmt.Sprintf("the run stands still: nothing has happened for %v of real time", limit))
	v := &out.Violations[0]
	v.AtNs, v.Details = last.At, "It is in this code:\n"+where
	if last.Seq != 0 {
		v.Details = "The last event is " + Describe(*last) + "\n" + v.Details
	}
	return out
}

// goroutines returns the stacks of all goroutines.
func goroutines() string {
	for b := make([]byte, 1<<20); ; b = make([]byte, 2*len(b)) {
		if n := runtime.Stack(b, true); n < len(b) {
			return string(b[:n])
		}
	}
}
