package perfetto_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/perfetto"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// aRun returns the story of a run in which messages are lost and leaders change.
var aRun = sync.OnceValues(func() (*story.Story, error) {
	s := cluster.Defaults(7)
	s.DurationNs = int64(12 * time.Second)
	s.Workload.ProducesPerMinute = 1200
	second := int64(time.Second)
	s.Faults = []cluster.Fault{
		{AtNs: 2 * second, ForNs: 3 * second, Kind: cluster.Partition, Role: schedule.RoleLeader, Clients: true},
		{AtNs: 4 * second, ForNs: second, Kind: cluster.SlowDisk, Nodes: []uint64{2}, LatencyNs: second / 20},
		{AtNs: 7 * second, ForNs: second, Kind: cluster.PowerLoss, Role: schedule.RoleLeader},
	}
	r := story.Recorder{Frame: enginestory.DescribeFrame, Narrator: enginestory.Narrator{}}
	result, err := cluster.Options{}.Run(s, r.Observe(runs.Options{}))
	if err != nil {
		return nil, err
	}
	return r.Story(result), nil
})

func TestRun(t *testing.T) {
	s, err := aRun()
	if err != nil {
		t.Fatal(err)
	}
	b := write(t, s)
	if !bytes.Equal(b, write(t, s)) {
		t.Error("the same story gave two different files")
	}
	tr := parse(t, b)
	for _, fault := range tr.faults() {
		t.Error(fault)
	}

	arrived, lost := 0, 0
	for i := range s.Messages {
		if s.Messages[i].ArriveNs != 0 {
			arrived++
		} else {
			lost++
		}
	}
	count := map[string]int{}
	for i := range tr.TraceEvents {
		e := &tr.TraceEvents[i]
		count[e.Ph]++
		count[e.Cat]++
	}
	if lost == 0 || count["lost"] != lost || count["s"] != arrived {
		t.Errorf("%d messages arrived and %d were lost, but the file has %d arrows and %d lost messages", arrived, lost, count["s"], count["lost"])
	}
	if count["disk"] != len(s.DiskOps) {
		t.Errorf("%d disk operations, not %d", count["disk"], len(s.DiskOps))
	}

	group := fmt.Sprintf("log/0 (group %d)", s.Groups[0].ID)
	leaders := 0
	for _, n := range s.Nodes {
		node := fmt.Sprintf("node %d", n)
		for _, thread := range []string{"process", group, "messages", "disk"} {
			if len(tr.in(node, thread, "X", "i")) == 0 {
				t.Errorf("%s has nothing in the thread %q", node, thread)
			}
		}
		for _, e := range tr.in(node, group, "X") {
			if strings.HasPrefix(e.Name, "leader in term ") {
				leaders++
			}
		}
		for _, c := range [][2]string{{"disk queue", "operations"}, {"incoming", "messages"}, {"pending", "requests"}, {group + ": missing", "entries"}} {
			samples := tr.counter(node, c[0], c[1])
			if len(samples) < 2 || slices.ContainsFunc(samples, func(s [2]int64) bool { return s[1] < 0 }) {
				t.Errorf("%s: counter %q: %v", node, c[0], samples)
			} else if last := samples[len(samples)-1]; last[1] != 0 && c[0] != "incoming" {
				t.Errorf("%s: counter %q ends at %d", node, c[0], last[1])
			}
		}
	}
	if leaders < 3 {
		t.Errorf("%d terms of leadership", leaders)
	}
}

// small returns a story of two nodes and a client. A follower misses entries, requests overlap, and
// the topic's name contains HTML.
func small() *story.Story {
	const us, replica = 1000, 100
	node := func(at int64, e checker.Event) story.Event {
		e.AtNs, e.Group, e.Replica = at*us, 5, replica+e.Node
		return story.Event{AtNs: at * us, Kind: story.OfNode, Engine: e}
	}
	topic := `</script><b>"é` + "\x00"
	ask := func(sent, answered int64) *runs.Attempt {
		return &runs.Attempt{Node: 1, SentNs: sent * us, AnsweredNs: answered * us, Kind: checker.ListOffsets, Topic: topic, Answer: 4}
	}
	first, second, unanswered, repeated := ask(20, 40), ask(30, 35), ask(50, 0), ask(60, 61)
	event := func(kind story.EventKind, at int64, a *runs.Attempt) story.Event {
		return story.Event{AtNs: at * us, Kind: kind, Attempt: a}
	}
	return &story.Story{
		Narrator: enginestory.Narrator{},
		Seed:     1 << 63, Scenario: "small", Nodes: []uint64{1, 2}, Clients: 1, EndNs: 100 * us, LoadedNs: 10 * us,
		Groups: []checker.Group{{ID: 5, Topic: topic, Members: []checker.Member{{Replica: 101, Node: 1}, {Replica: 102, Node: 2}}}},
		Events: []story.Event{
			node(1, checker.Event{Kind: checker.EventRecovered, Node: 1, First: 1}),
			node(1, checker.Event{Kind: checker.EventRecovered, Node: 2, First: 1}),
			node(5, checker.Event{Kind: checker.EventRole, Node: 1, Role: checker.Leader, Term: 3}),
			node(6, checker.Event{Kind: checker.EventEntry, Node: 1, Index: 1, Term: 3}),
			node(6, checker.Event{Kind: checker.EventEntry, Node: 1, Index: 2, Term: 3}),
			node(9, checker.Event{Kind: checker.EventEntry, Node: 2, Index: 1, Term: 3}),
			event(story.Requested, 20, first),
			event(story.Requested, 30, second),
			event(story.Answered, 35, second),
			event(story.Answered, 40, first),
			event(story.Requested, 50, unanswered),
			event(story.Requested, 60, repeated),
			event(story.Answered, 61, repeated),
			{AtNs: 70 * us, Kind: story.OfNode, Engine: checker.Event{Kind: checker.EventCrashed, AtNs: 70 * us, Node: 1}},
		},
		Messages: []story.Message{
			{SentNs: 20 * us, ArriveNs: 25 * us, From: netmodel.ClientBase, To: 1},
			{SentNs: 32 * us, ArriveNs: 33 * us, From: netmodel.ClientBase, To: 1},
			{SentNs: 34 * us, ArriveNs: 35 * us, From: 1, To: netmodel.ClientBase},
			{SentNs: 39 * us, ArriveNs: 40 * us, From: 1, To: netmodel.ClientBase},
			{SentNs: 50 * us, From: netmodel.ClientBase, To: 1, Fate: netmodel.Lost},
			{SentNs: 60 * us, From: 1, To: 2, Fate: netmodel.CutOff, Text: "heartbeat"},
		},
		DiskOps: []story.DiskOp{
			{RequestedNs: 2 * us, BegunNs: 2 * us, AtNs: 4 * us, Node: 2, Kind: diskmodel.StepWrite, File: "a", Off: 7, Bytes: 9},
			{RequestedNs: 2 * us, BegunNs: 4 * us, AtNs: 8 * us, Node: 2, Kind: diskmodel.StepSync, File: "a", Error: "broken"},
			{RequestedNs: 3 * us, BegunNs: 3 * us, AtNs: 9 * us, Node: 2, Kind: diskmodel.StepRemove, File: "b"},
		},
		Violations: []checker.Violation{{Oracle: checker.LostWrite, Message: topic}},
	}
}

// TestSmall writes the trace file of a small recorded run, and checks every part of the file.
func TestSmall(t *testing.T) {
	s := small()
	tr := parse(t, write(t, s))
	for _, fault := range tr.faults() {
		t.Error(fault)
	}
	topic := s.Groups[0].Topic
	group := topic + "/0 (group 5)"
	asks := "asks node 1 where " + topic + "/0 ends and "
	for _, c := range []struct {
		process, thread string
		want            []string
	}{
		{"cluster", "violations", []string{"100-100 " + checker.LostWrite + ": " + topic}},
		{"cluster", "phases", []string{"0-10 start", "10-100 load and faults"}},
		{"node 1", group, []string{"1-5 follower in term 0", "5-70 leader in term 3"}},
		{"node 2", "disk", []string{"2-4 write a: 9 bytes at 7", "4-8 sync a: 0 bytes fails: broken"}},
		{"node 2", "disk (2)", []string{"3-9 remove b"}},
		{"node 1", "messages", []string{
			"25-25 from client 0: request", "33-33 from client 0: request", "34-34 to client 0: answer", "39-39 to client 0: answer",
			"60-60 lost (cut off) to node 2: heartbeat",
		}},
		{"clients", "client 0", []string{
			"20-40 " + asks + "is told by node 1: the log ends at offset 4",
			"50-60 " + asks + "gets no answer",
			"60-61 " + asks + "is told by node 1: the log ends at offset 4",
			"39-39 from node 1: answer",
		}},
		{"clients", "client 0 (2)", []string{"30-35 " + asks + "is told by node 1: the log ends at offset 4", "34-34 from node 1: answer"}},
	} {
		var got []string
		for _, e := range tr.in(c.process, c.thread, "X") {
			got = append(got, fmt.Sprintf("%d-%d %s", e.At, e.end(), e.Name))
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s, %s:\n%q\nwant\n%q", c.process, c.thread, got, c.want)
		}
	}
	for _, c := range []struct {
		process, name, unit string
		want                [][2]int64
	}{
		{"node 1", "pending", "requests", [][2]int64{{20, 1}, {30, 2}, {35, 1}, {40, 0}, {50, 1}, {61, 0}}},
		{"node 2", "disk queue", "operations", [][2]int64{{2, 2}, {3, 3}, {4, 2}, {8, 1}, {9, 0}}},
		{"node 1", "incoming", "messages", [][2]int64{{20, 1}, {25, 0}, {32, 1}, {33, 0}}},
		{"node 2", group + ": missing", "entries", [][2]int64{{5, 0}, {6, 2}, {9, 1}}},
	} {
		if got := tr.counter(c.process, c.name, c.unit); !slices.Equal(got, c.want) {
			t.Errorf("%s, %s: %v, want %v", c.process, c.name, got, c.want)
		}
	}
	events := tr.in("node 1", group, "i")
	if i := slices.IndexFunc(events, func(e *element) bool { return e.At == 6 }); i < 0 || events[i].Name != "stores entry 1 of term 3, and 1 more" {
		t.Errorf("the new entries of node 1 are not one event")
	}
	if tr.OtherData["seed"] != "9223372036854775808" || tr.OtherData["scenario"] != "small" {
		t.Errorf("the file is about %v", tr.OtherData)
	}
}

// TestArrows checks that each arrow ends in the right request although two requests overlap.
func TestArrows(t *testing.T) {
	tr := parse(t, write(t, small()))
	var got []string
	threads := tr.names("thread_name")
	ends := map[uint64]string{}
	for i := range tr.TraceEvents {
		switch e := &tr.TraceEvents[i]; e.Ph {
		case "s":
			ends[e.ID] = fmt.Sprintf("%d %s", e.At, threads[e.thread()])
		case "f":
			got = append(got, fmt.Sprintf("%s -> %d %s", ends[e.ID], e.At, threads[e.thread()]))
		}
	}
	want := []string{
		"20 client 0 -> 25 messages", "30 client 0 (2) -> 33 messages",
		"34 messages -> 34 client 0 (2)", "39 messages -> 39 client 0",
	}
	if !slices.Equal(got, want) {
		t.Errorf("arrows %q, want %q", got, want)
	}
}

// TestEmptyStory checks that a story without events gives a valid file.
func TestEmptyStory(t *testing.T) {
	tr := parse(t, write(t, &story.Story{}))
	for _, fault := range tr.faults() {
		t.Error(fault)
	}
}

type fullDisk struct{ room int }

var errFull = errors.New("full")

func (f *fullDisk) Write(p []byte) (int, error) {
	if len(p) > f.room {
		return 0, errFull
	}
	f.room -= len(p)
	return len(p), nil
}

func TestWriteErrors(t *testing.T) {
	s, err := aRun()
	if err != nil {
		t.Fatal(err)
	}
	for _, room := range []int{0, 100_000} {
		if err := perfetto.Write(&fullDisk{room}, s); !errors.Is(err, errFull) {
			t.Errorf("with room for %d bytes: %v", room, err)
		}
	}
}
