package sweep

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Budget limits a run. If the run exceeds it, its worker is killed.
type Budget struct {
	// Wall is the maximum real time of the run. With 0, it may take any time, as long as its simulated time passes.
	Wall        time.Duration
	MemoryBytes int64 // maximum resident memory of the worker
}

// DefaultBudget is enough for a slow and busy machine. Usually a run takes well below a
// second and 300 MB.
func DefaultBudget() Budget { return Budget{MemoryBytes: 2 << 30} }

// limitWall lowers Wall.
func (b *Budget) limitWall(wall time.Duration) {
	if b.Wall == 0 || wall < b.Wall {
		b.Wall = wall
	}
}

// longestStall is for how long a worker without Budget.Wall may compute or be blocked while no simulated time passes. The
// checks after a run need some of that. A worker notices most hangs much earlier by itself, and can say where they are.
const longestStall = 2 * time.Minute

// recycleBytes returns the peak memory above which a worker is replaced after a run. Otherwise a later
// run could be killed because of memory that earlier runs used.
func (b Budget) recycleBytes() int64 { return b.MemoryBytes / 2 }

// process is a worker process, seen from the process that started it.
type process struct {
	cmd     *exec.Cmd
	in      io.WriteCloser
	encode  *json.Encoder
	replies chan reply // closed when the worker's stdout ends
	stderr  tail
	budget  Budget
	peak    int64 // largest memory of the worker so far, in bytes
	spent   bool  // the worker has ended after a run (reply.Alone), and another one makes the next run

	patience  time.Duration // see longestStall
	heartbeat func()        // passes the worker's heartbeats on; may be nil
}

// ErrWorker means that a worker process cannot be started, which is not the fault of a run.
// Functions that start workers return errors that wrap it.
var ErrWorker = errors.New("cannot start a worker process")

// startProcess starts a worker and waits for its first message.
func startProcess(cmd *exec.Cmd, budget Budget) (*process, error) {
	p := &process{budget: budget, patience: longestStall}
	if err := p.start(cmd); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *process) start(cmd *exec.Cmd) error {
	p.cmd, p.stderr, p.spent = cmd, tail{}, false
	cmd.Stderr = &p.stderr
	var err error
	if p.in, err = cmd.StdinPipe(); err != nil {
		return fmt.Errorf("%w: %w", ErrWorker, err)
	}
	p.encode = json.NewEncoder(p.in)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrWorker, err)
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w: %w", ErrWorker, err)
	}
	decode := json.NewDecoder(out)
	var hello greeting
	if err := decode.Decode(&hello); err != nil || hello.Worker != workerVersion {
		endProcess(cmd)
		return fmt.Errorf("%w: %s did not answer as a worker: %s", ErrWorker, cmd.Path, p.causeOfDeath())
	}
	replies := make(chan reply)
	p.replies = replies
	go func() {
		defer close(replies)
		for {
			var r reply
			if err := decode.Decode(&r); err != nil {
				if !errors.Is(err, io.EOF) {
					// Kill the process, because it might keep running after invalid output.
					_ = cmd.Process.Kill()
				}
				return
			}
			replies <- r
		}
	}()
	return nil
}

// renew starts another worker if the last one has asked for that.
func (p *process) renew() error {
	if !p.spent {
		return nil
	}
	cmd := exec.Command(p.cmd.Path, p.cmd.Args[1:]...)
	cmd.Env, cmd.Dir = p.cmd.Env, p.cmd.Dir
	return p.start(cmd)
}

// ask makes the worker run a request. The result `alive` is false if the worker process has ended.
// This happens if it crashes, if the run hangs or exceeds its budget, or if ctx ends. If ctx has
// ended, err is the error of ctx.
func (p *process) ask(ctx context.Context, req request) (out *Outcome, alive bool, err error) {
	if err := p.renew(); err != nil {
		return nil, false, err
	}
	req.Heartbeats = p.budget.Wall == 0
	if err := p.encode.Encode(req); err != nil {
		return p.dead(req.Job), false, nil
	}
	stall := processes.Stall{PID: p.cmd.Process.Pid, Every: p.patience / (4 * looks)}
	var late, look <-chan time.Time
	if req.Heartbeats {
		look = time.Tick(stall.Every)
	} else {
		late = time.After(p.budget.Wall)
	}
	used := time.NewTicker(200 * time.Millisecond)
	defer used.Stop()
	for {
		select {
		case r, ok := <-p.replies:
			if !ok {
				return p.dead(req.Job), false, nil
			}
			if r.Heartbeat {
				stall.Reset()
				if p.heartbeat != nil {
					p.heartbeat()
				}
				continue
			}
			p.peak = max(p.peak, r.PeakBytes)
			if r.Error != "" || r.Outcome == nil {
				return nil, true, fmt.Errorf("worker: %s", r.Error)
			}
			r.Outcome.samples, r.Outcome.shown, r.Outcome.stories = r.Samples, r.Shown, r.Stories
			if r.Last || r.Alone {
				p.retire()
				p.spent = r.Alone
			}
			return r.Outcome, !r.Last, nil
		case <-used.C:
			_, memory := processes.Of(p.cmd.Process.Pid)
			if memory > p.budget.MemoryBytes {
				p.kill()
				return died(req.Job, checker.Memory, fmt.Sprintf("the worker used more than its budget of %d MiB", p.budget.MemoryBytes>>20)), false, nil
			}
		case <-look:
			if stall.Look() >= p.patience {
				p.kill()
				return died(req.Job, checker.Hang, fmt.Sprintf("the run stands still: no simulated time has passed for %v of real time", p.patience)), false, nil
			}
		case <-late:
			p.kill()
			return died(req.Job, checker.Hang, fmt.Sprintf("no result after %v", p.budget.Wall)), false, nil
		case <-ctx.Done():
			p.kill()
			return nil, false, ctx.Err()
		}
	}
}

// workerDied begins the message of a run that has ended its worker.
const workerDied = "the worker died: "

// dead returns the outcome of the run in which the worker died.
func (p *process) dead(job Job) *Outcome {
	p.retire()
	out := died(job, checker.Crash, workerDied+p.causeOfDeath())
	out.Timeline = []timeline.Note{{Text: "the worker's output on stderr:\n" + p.stderr.String()}}
	return out
}

// causeOfDeath returns why the worker ended: the message of its panic, or else the exit
// status.
func (p *process) causeOfDeath() string {
	status := p.cmd.ProcessState.String()
	for line := range strings.Lines(p.stderr.String()) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			return line
		}
	}
	return status
}

// retire ends a worker that is idle, or waits for one that has died. It ignores the exit status,
// because the method "dead" reports it if the worker has died.
func (p *process) retire() {
	_ = p.in.Close()
	for range p.replies {
	}
	_ = p.cmd.Wait()
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // an error means that the process has already ended
	p.retire()
}

// endProcess ends a process that did not answer as a worker.
func endProcess(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

// tail keeps the end of what is written to it. It also keeps the beginning, because a panic first
// writes its message and then the stacks, which may be long.
type tail struct{ first, last []byte }

const tailBytes = 16 << 10

func (t *tail) Write(b []byte) (int, error) {
	n := len(b)
	if room := tailBytes - len(t.first); room > 0 {
		take := min(room, len(b))
		t.first = append(t.first, b[:take]...)
		b = b[take:]
	}
	t.last = append(t.last, b...)
	if over := len(t.last) - tailBytes; over > 0 {
		t.last = append(t.last[:0], t.last[over:]...)
	}
	return n, nil
}

func (t *tail) String() string { return string(t.first) + string(t.last) }
