package sweep

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// These are the messages between a sweep and its workers. They are JSON values on the
// worker's stdin and stdout. The worker first sends a greeting and then answers each request
// with one reply. It ends when its stdin is closed.
type (
	greeting struct {
		Worker int `json:"worker"` // version of the protocol between a sweep and its workers
	}
	request struct {
		Job
		// Schedule is the schedule to run. If it is nil, the scenario makes a schedule from the
		// seed.
		Schedule *schedule.Schedule `json:"schedule,omitempty"`
		LiftNs   int64              `json:"liftNs,omitempty"` // see runs.Options
		Nearby   bool               `json:"nearby,omitempty"` // see runs.Options
		// Dir is the folder in which the run is recorded, or "".
		Dir string `json:"dir,omitempty"`
		// Watch asks for Outcome.Openings. Dir implies it.
		Watch bool `json:"watch,omitempty"`
		// Tell asks for the story of each violation.
		Tell bool `json:"tell,omitempty"`
		// Strict makes it an error, and no failed run, if the guest refuses the schedule.
		Strict bool `json:"strict,omitempty"`
		// Replay is a trace file whose run is repeated and compared, or "".
		Replay string `json:"replay,omitempty"`
		// Heartbeats asks for a heartbeat about once a second, as long as simulated time passes.
		Heartbeats bool `json:"heartbeats,omitempty"`
	}
	reply struct {
		Outcome *Outcome   `json:"outcome,omitempty"`
		Error   string     `json:"error,omitempty"`
		Samples samples    `json:"samples"`
		Shown   *known.Run `json:"shown,omitempty"` // see Outcome.shown
		Stories []string   `json:"stories,omitempty"`
		// PeakBytes is the largest resident memory of the worker so far.
		PeakBytes int64 `json:"peakBytes"`
		// Last means that the run hangs, so the worker ends after this reply.
		Last bool `json:"last,omitempty"`
		// Alone means that the worker ends after this reply, and that another one takes its place. Either a process
		// can make only one run, or the runs have leaked much memory.
		Alone bool `json:"alone,omitempty"`
		// Heartbeat means that the run goes on, and that its reply is still to come.
		Heartbeat bool `json:"heartbeat,omitempty"`
	}
)

const workerVersion = 1

// heartbeatLine is encoded in advance, because the caches of package json are shared with simulated goroutines.
var heartbeatLine = []byte(`{"heartbeat":true}` + "\n")

// Worker reads requests from its input, makes the requested runs and writes the replies. It returns
// when the input ends or a run hangs.
func (r *Registry) Worker(in io.Reader, out io.Writer) error {
	// A sweep starts a worker for each core, so each worker uses only one core.
	runtime.GOMAXPROCS(1)
	CollectRarely()
	if list, err := inheritedKnown(); err != nil {
		return err
	} else if list != nil {
		r.Known = list
	}
	encode := json.NewEncoder(out)
	if err := encode.Encode(greeting{workerVersion}); err != nil {
		return err
	}
	for decode := json.NewDecoder(in); ; {
		var req request
		if err := decode.Decode(&req); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("worker: unreadable request: %w", err)
		}
		r.heartbeat = nil
		if req.Heartbeats {
			r.heartbeat = func() { _, _ = out.Write(heartbeatLine) } // the reply meets the same error
		}
		a := r.answer(req)
		a.Last = blocked.Load()
		a.Alone = !a.Last && (r.Alone || CollectBetweenRuns())
		if err := encode.Encode(a); err != nil || a.Last || a.Alone {
			return err
		}
	}
}

func (r *Registry) answer(req request) reply {
	var s schedule.Schedule
	var err error
	if req.Schedule != nil {
		s = *req.Schedule
	} else if s, err = r.Schedule(req.Job); err != nil {
		return reply{Error: err.Error()}
	}
	if req.LiftNs != 0 || req.Nearby {
		r = new(*r)
		r.Options.LiftNs = cmp.Or(req.LiftNs, r.Options.LiftNs)
		r.Options.Nearby = req.Nearby
	}
	var out *Outcome
	var told *story.Story
	if req.Replay != "" {
		out, err = r.replayed(req.Job, req.Replay)
	} else if req.Dir != "" {
		told, out, err = r.record(s, req.Dir)
	} else if req.Tell {
		quick := *r
		quick.uncompared = true
		told, out, err = quick.Watch(s, Recording{})
	} else if req.Watch {
		_, out, err = r.Watch(s, Recording{})
	} else if out, err = r.Run(s, Recording{}); err != nil && !req.Strict {
		// The scenario has made an invalid schedule. This counts as a failure of the seed.
		out, err = died(req.Job, checker.Crash, err.Error()), nil
	}
	if err != nil {
		return reply{Error: err.Error()}
	}
	// The timeline is only needed for the report in Dir, which is already written.
	out.Timeline = nil
	if req.Tell {
		out.stories = tell(told, out)
	}
	return reply{Outcome: out, Samples: out.samples, Shown: out.shown, Stories: out.stories, PeakBytes: processes.PeakMemory()}
}
