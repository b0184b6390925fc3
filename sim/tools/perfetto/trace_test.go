package perfetto_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/perfetto"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// trace is a decoded trace file.
type trace struct {
	TraceEvents []element
	OtherData   map[string]string
}

type element struct {
	Ph, Name, Cat, S, Bp string
	At                   int64 `json:"ts"`
	Dur                  *int64
	Pid, Tid, ID         uint64
	Args                 map[string]any
}

type threadID struct{ pid, tid uint64 }

func (e *element) thread() threadID { return threadID{e.Pid, e.Tid} }

func (e *element) end() int64 {
	if e.Dur == nil {
		return e.At
	}
	return e.At + *e.Dur
}

func write(t *testing.T, s *story.Story) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := perfetto.Write(&b, s); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func parse(t *testing.T, b []byte) *trace {
	t.Helper()
	var tr trace
	if err := json.Unmarshal(b, &tr); err != nil {
		t.Fatal(err)
	}
	return &tr
}

// names returns the names of all threads or processes. The parameter `kind` is the name of the
// events that set these names, such as "thread_name".
func (tr *trace) names(kind string) map[threadID]string {
	names := map[threadID]string{}
	for i := range tr.TraceEvents {
		e := &tr.TraceEvents[i]
		if e.Ph != "M" || e.Name != kind {
			continue
		}
		id := e.thread()
		if kind == "process_name" {
			id.tid = 0
		}
		names[id], _ = e.Args["name"].(string)
	}
	return names
}

// in returns the events in a thread that have one of the phases.
func (tr *trace) in(process, thread string, phases ...string) (found []*element) {
	processes, threads := tr.names("process_name"), tr.names("thread_name")
	for i := range tr.TraceEvents {
		e := &tr.TraceEvents[i]
		if slices.Contains(phases, e.Ph) && processes[threadID{pid: e.Pid}] == process && threads[e.thread()] == thread {
			found = append(found, e)
		}
	}
	return found
}

// counter returns the times and values of a counter.
func (tr *trace) counter(process, name, unit string) (samples [][2]int64) {
	processes := tr.names("process_name")
	for i := range tr.TraceEvents {
		e := &tr.TraceEvents[i]
		if value, ok := e.Args[unit].(float64); ok && e.Ph == "C" && e.Name == name && processes[threadID{pid: e.Pid}] == process {
			samples = append(samples, [2]int64{e.At, int64(value)})
		}
	}
	return samples
}

// faults returns what is wrong with the file: each part that breaks a rule of the format.
func (tr *trace) faults() (found []string) {
	add := func(e *element, what string) {
		b, _ := json.Marshal(e)
		found = append(found, what+": "+string(b))
	}
	processes, threads := tr.names("process_name"), tr.names("thread_name")
	numbers := map[uint64]bool{}
	for p := range processes {
		numbers[p.pid] = true
	}
	for t := range threads {
		if numbers[t.tid] {
			found = append(found, "two threads or processes have the same number: "+threads[t])
		}
		numbers[t.tid] = true
	}
	slices := map[threadID][]*element{}
	for i := range tr.TraceEvents {
		e := &tr.TraceEvents[i]
		if processes[threadID{pid: e.Pid}] == "" {
			add(e, "its process has no name")
		}
		if e.Ph != "M" && e.Ph != "C" && threads[e.thread()] == "" {
			add(e, "its thread has no name")
		}
		switch {
		case e.Name == "", e.At < 0, e.Dur != nil && *e.Dur < 0, (e.Ph == "X") != (e.Dur != nil), !strings.Contains("XiCMsf", e.Ph):
			add(e, "it is not valid")
		case e.Ph == "X":
			slices[e.thread()] = append(slices[e.thread()], e)
		}
	}
	for _, all := range slices {
		for _, e := range overlapping(all) {
			add(e, "it overlaps with another slice")
		}
	}
	for _, e := range tr.loose(slices) {
		add(e, "an arrow does not lead from one slice to another")
	}
	return found
}

// overlapping returns the slices of a thread that neither nest nor follow each other. It sorts
// `all`.
func overlapping(all []*element) (found []*element) {
	slices.SortStableFunc(all, func(a, b *element) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(b.end(), a.end())) })
	var open []*element
	for _, e := range all {
		for len(open) > 0 && open[len(open)-1].end() <= e.At {
			open = open[:len(open)-1]
		}
		if len(open) > 0 && open[len(open)-1].end() < e.end() {
			found = append(found, e)
		}
		open = append(open, e)
	}
	return found
}

// loose returns each start or end of an arrow that has no counterpart, or that lies outside every
// slice (a bar in the timeline).
func (tr *trace) loose(slices map[threadID][]*element) (found []*element) {
	begun, ended := map[uint64]*element{}, map[uint64]bool{}
	for i := range tr.TraceEvents {
		e := &tr.TraceEvents[i]
		if e.Ph != "s" && e.Ph != "f" {
			continue
		}
		from := begun[e.ID]
		switch {
		case !encloses(slices[e.thread()], e.At), e.Ph == "s" && from != nil, e.Ph == "f" && (from == nil || ended[e.ID] || e.At < from.At || e.Bp != "e"):
			found = append(found, e)
		case e.Ph == "s":
			begun[e.ID] = e
		default:
			ended[e.ID] = true
		}
	}
	for id, e := range begun {
		if !ended[id] {
			found = append(found, e)
		}
	}
	return found
}

// encloses reports whether the given time lies in a slice (a bar in the timeline) of a thread. The
// parameter `sorted` has the slices of the thread, sorted by their start.
func encloses(sorted []*element, at int64) bool {
	i, _ := slices.BinarySearchFunc(sorted, at+1, func(e *element, at int64) int { return cmp.Compare(e.At, at) })
	for i--; i >= 0; i-- {
		if sorted[i].end() >= at {
			return true
		}
	}
	return false
}
