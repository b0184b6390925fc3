package sweep

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	html "github.com/lockstep-log/lockstep/sim/tools/page"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Recording names the files for the trace and the history of a run. A file with an empty
// path is not written.
type Recording struct {
	Trace   string
	History string
}

// Run runs a schedule in this process. It returns an error if the schedule is not valid or a file
// cannot be written. A panic in the run is not an error: the outcome then has a violation of the
// oracle checker.Crash. If the run hangs, the outcome has a violation of the oracle checker.Hang. This process can
// then do no further runs.
func (r *Registry) Run(s schedule.Schedule, rec Recording) (*Outcome, error) {
	_, out, err := r.recorded(s, rec, r.Options)
	return out, err
}

// Watch is like Run, and also returns a description of everything that happened in the run. The
// description is nil if the simulator panicked or the run hangs.
func (r *Registry) Watch(s schedule.Schedule, rec Recording) (*story.Story, *Outcome, error) {
	recorder := story.Recorder{Frame: r.Frame, Narrator: r.Narrator}
	result, out, err := r.recorded(s, rec, recorder.Observe(r.Options))
	if result == nil || err != nil {
		return nil, out, err
	}
	var told *story.Story
	if out.ran != nil {
		told = out.story(&recorder)
	} else {
		told = recorder.Story(result)
	}
	out.open(&s, told)
	return told, out, nil
}

// recorded runs a schedule and writes the files that `rec` names. The result is nil if the
// simulator panicked or the run hangs.
func (r *Registry) recorded(s schedule.Schedule, rec Recording, options runs.Options) (*runs.Result, *Outcome, error) {
	var trace *traceFile
	if rec.Trace != "" {
		var err error
		if trace, err = r.createTrace(rec.Trace, s); err != nil {
			return nil, nil, err
		}
		defer trace.discard()
		if watch := options.Sink; watch != nil {
			options.Sink = func(e sim.Event) { trace.write(e); watch(e) }
		} else {
			options.Sink = trace.write
		}
	}
	options.KeepHistory = options.KeepHistory || rec.History != ""
	result, outcome, err := r.guarded(s, options)
	if err != nil {
		return nil, nil, err
	}
	outcome.Programs = !r.Partitions
	if outcome.Programs {
		outcome.ran = result
		if r.StartsProcesses() && !r.uncompared && !outcome.Passed && len(s.Faults) > 0 {
			outcome.withoutFaults = sync.OnceValue(func() *Outcome { return r.withoutFaults(s) })
		}
	}
	if result == nil {
		return nil, outcome, nil // the run did not end, so there is nothing to record
	}
	if trace != nil {
		if err := trace.commit(result.Hash); err != nil {
			return nil, nil, err
		}
	}
	if rec.History != "" {
		if err := writeHistory(rec.History, result.History); err != nil {
			return nil, nil, err
		}
	}
	return result, outcome, nil
}

// run runs a schedule, and then the check that belongs to its scenario. If the registry does not
// contain the scenario, for example because the schedule was written by hand, the check is omitted.
func (r *Registry) run(s schedule.Schedule, options runs.Options) (*runs.Result, error) {
	scenario, err := r.Lookup(s.Scenario)
	if err != nil || s.Scenario == "" {
		scenario = runs.Scenario{}
	}
	result, err := runs.RunScenario(scenario, r.Guest, s, options)
	if err == nil && !r.Partitions && len(result.Names.Machines) == 0 {
		// A story without names is one of the engine's nodes.
		for i := range s.Nodes {
			result.Names.Machines = append(result.Names.Machines, netmodel.Addr(i+1).String())
		}
	}
	return result, err
}

// Record runs a schedule and saves everything about the run in the folder dir: schedule.json,
// trace.bin, history.jsonl, report.txt, and page.html, which shows the run. If the simulator panicked
// or the run hangs, there are only schedule.json and report.txt.
func (r *Registry) Record(s schedule.Schedule, dir string) (*Outcome, error) {
	_, out, err := r.record(s, dir)
	return out, err
}

func (r *Registry) record(s schedule.Schedule, dir string) (*story.Story, *Outcome, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, nil, err
	}
	path := func(name string) string { return filepath.Join(dir, name) }
	if err := WriteBytes(path(ScheduleName), s.JSON()); err != nil {
		return nil, nil, err
	}
	told, out, err := r.Watch(s, Recording{Trace: path(TraceName), History: path(historyName)})
	if err != nil {
		return nil, nil, err
	}
	if told != nil {
		p := &html.Page{Title: fmt.Sprintf("%s, seed %d", s.Scenario, s.Seed), Story: told}
		if out.Programs && len(told.Violations) > 0 {
			p.Text = explanation(told)
		}
		if err := WriteFile(path(pageName), func(w io.Writer) error { return html.Write(w, p) }); err != nil {
			return nil, nil, err
		}
	}
	return told, out, WriteText(path("report.txt"), s, out)
}

// ScheduleName is the name of the schedule's file in the folder of a failed run.
const ScheduleName = "schedule.json"

// TraceName is the name of the trace's file in that folder. Only a recorded run has one.
const TraceName = "trace.bin"

// The other files that only a recorded run has.
const (
	historyName = "history.jsonl"
	pageName    = "page.html"
)

// traceFile writes the trace of a run to a file. After an error it ignores further events, and the
// method `commit` returns the error.
type traceFile struct {
	file   *AtomicFile
	writer *sim.TraceWriter
	err    error
}

func (r *Registry) createTrace(path string, s schedule.Schedule) (*traceFile, error) {
	f, err := CreateAtomic(path)
	if err != nil {
		return nil, err
	}
	head, err := r.newHeader(s)
	if err != nil {
		f.Discard()
		return nil, err
	}
	w, err := sim.NewTraceWriter(f, head)
	if err != nil {
		f.Discard()
		return nil, err
	}
	return &traceFile{file: f, writer: w}, nil
}

func (t *traceFile) write(e sim.Event) {
	if t.err == nil {
		t.err = t.writer.Write(e)
	}
}

func (t *traceFile) commit(hash uint64) error {
	if t.err == nil {
		t.err = t.writer.Close(hash)
	}
	if t.err != nil {
		return t.err
	}
	err := t.file.Commit()
	t.file = nil
	return err
}

func (t *traceFile) discard() {
	if t.file != nil {
		t.file.Discard()
	}
}

// writeHistory writes an empty history for a guest that keeps none.
func writeHistory(path string, h *checker.History) error {
	return WriteFile(path, func(w io.Writer) error { return checker.WriteHistory(w, cmp.Or(h, &checker.History{})) })
}
