package sweep

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Recorded is a trace file that OpenTrace has checked.
type Recorded struct {
	Schedule schedule.Schedule
	Build    string // digest of the binary that recorded the trace
	Events   uint64
	Hash     Hash
	path     string
	piped    *bytes.Buffer // the whole trace, if it came from a pipe, which cannot be read again
}

// OpenTrace reads a trace file to its end, so that a truncated or damaged one is found
// before anything is run.
func OpenTrace(path string) (*Recorded, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	t := &Recorded{path: path}
	var from io.Reader = f
	if !isRegular(path) {
		t.piped = new(bytes.Buffer)
		from = io.TeeReader(f, t.piped)
	}
	r, err := sim.NewTraceReader(from)
	if err != nil {
		return nil, err
	}
	if t.Build, t.Schedule, err = parseHeader(r.Header()); err != nil {
		return nil, fmt.Errorf("header of the trace: %w", err)
	}
	for {
		if _, err = r.Next(); err != nil {
			break
		}
		t.Events++
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	t.Hash = Hash(r.Hash())
	return t, nil
}

// IsTrace reports whether a file begins like a trace file. The rest of the file may be damaged, and
// the file may be of another version. It leaves a pipe unread, and reports false for it.
func IsTrace(path string) bool {
	if !isRegular(path) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	var begin [8]byte
	_, err = io.ReadFull(f, begin[:])
	return err == nil && sim.IsTrace(begin[:])
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// header is the data at the beginning of a trace file, before the events.
type header struct {
	Build    string          `json:"build"`
	Schedule json.RawMessage `json:"schedule"`
}

func (r *Registry) newHeader(s schedule.Schedule) ([]byte, error) {
	build, err := r.Build()
	if err != nil {
		return nil, fmt.Errorf("cannot identify this build: %w", err)
	}
	return json.Marshal(header{build, s.JSON()})
}

func parseHeader(b []byte) (string, schedule.Schedule, error) {
	var h header
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(&h); err != nil {
		return "", schedule.Schedule{}, err
	}
	s, err := schedule.Parse(h.Schedule)
	return h.Build, s, err
}

func (t *Recorded) open() (io.ReadCloser, error) {
	if t.piped != nil {
		return io.NopCloser(bytes.NewReader(t.piped.Bytes())), nil
	}
	return os.Open(t.path)
}

// Divergence is the first event in which a replay differs from its recording.
type Divergence struct {
	Seq      uint64      // number of the event, from 1
	Before   []sim.Event // the last equal events before the divergence
	Recorded *sim.Event  // nil if the recording had ended
	Replayed *sim.Event  // nil if the replay had ended

	said map[netmodel.Addr]string // the last line that each program has logged in the replay
}

// differs describes a divergence that Replay has just returned.
func (r *Registry) differs(d *Divergence) string {
	if r.Difference != nil {
		return r.Difference(d)
	}
	return fmt.Sprintf("the first event that differs is %d, recorded: %s, replayed: %s", d.Seq, eventText(d.Recorded), eventText(d.Replayed))
}

// Replay repeats the run of a trace and compares every event. It returns the outcome of the run, or the
// first divergence.
//
// If the replay panics or hangs, its outcome says so, and there is no divergence.
//
// After a divergence, the run is ended in the middle of an event. The coroutines of the simulated nodes
// (see env.Task) then stay forever, and no other simulation may run in this process.
func (r *Registry) Replay(t *Recorded) (*Outcome, *Divergence, error) {
	file, err := t.open()
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = file.Close() }()
	reader, err := sim.NewTraceReader(file)
	if err != nil {
		return nil, nil, err
	}
	c := &comparison{reader: reader, diverged: make(chan *Divergence), said: map[netmodel.Addr]string{}}
	ended := make(chan ending, 1)
	go func() {
		options := r.Options
		options.Sink = c.compare
		options.Observer.Logged = func(at netmodel.Addr, line []byte) { c.said[at] = string(line) }
		result, out, err := r.guarded(t.Schedule, options)
		ended <- ending{result, out, err}
	}()
	select {
	case d := <-c.diverged:
		return nil, d, nil
	case e := <-ended:
		if e.err != nil || e.result == nil {
			return e.out, nil, e.err
		}
		return e.out, c.rest(), nil
	}
}

// comparison compares the recorded events with those of the replay.
type comparison struct {
	reader   *sim.TraceReader
	before   []sim.Event
	seq      uint64
	diverged chan *Divergence
	said     map[netmodel.Addr]string
}

// shownBefore is the number of equal events in Divergence.Before.
const shownBefore = 5

func (c *comparison) compare(now sim.Event) {
	c.seq++
	then, err := c.reader.Next()
	if err == nil && then == now {
		if len(c.before) == shownBefore {
			c.before = append(c.before[:0], c.before[1:]...)
		}
		c.before = append(c.before, now)
		return
	}
	d := &Divergence{Seq: c.seq, Before: c.before, Replayed: &now, said: c.said}
	if err == nil {
		d.Recorded = &then
	}
	c.diverged <- d
	runtime.Goexit() // ends the run, see Replay
}

// rest is called after the replay has ended. If the recording has more events, it returns a
// divergence.
func (c *comparison) rest() *Divergence {
	then, err := c.reader.Next()
	if err != nil {
		return nil
	}
	return &Divergence{Seq: c.seq + 1, Before: c.before, Recorded: &then, said: c.said}
}
