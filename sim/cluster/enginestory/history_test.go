package enginestory_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

const ms = 1_000_000

// recorded returns a history as a client of a live cluster records it. The cluster has acknowledged
// record "c" and then lost it.
func recorded() *checker.History {
	op := func(seq uint64, kind checker.OpKind, outcome checker.Outcome) checker.Op {
		return checker.Op{
			Seq: seq, Client: 1, Kind: kind, Topic: "t", Call: 2*seq - 1, Return: 2 * seq, CallNs: int64(seq) * 10 * ms, ReturnNs: int64(seq)*10*ms + ms,
			Outcome: outcome, Node: 2, Attempts: 1,
		}
	}
	h := &checker.History{Meta: checker.Meta{Source: "live"}, Logs: []checker.Log{{Topic: "t", Records: []checker.LogRecord{{Offset: 0, Value: "a"}, {Offset: 1, Value: "b"}}}}}
	for i, values := range [][]string{{"a", "b"}, {"c"}, {"d"}, {"e"}, {"f"}} {
		o := op(uint64(i+1), checker.Produce, checker.OK)
		o.Values = values
		h.Ops = append(h.Ops, o)
	}
	h.Ops[1].Offset, h.Ops[1].Attempts = 2, 3
	h.Ops[2].Outcome, h.Ops[2].Code = checker.Failed, int(engine.NotEnoughReplicas)
	h.Ops[3].Outcome, h.Ops[3].Code, h.Ops[3].Node = checker.Unknown, int(engine.RequestTimedOut), 0
	h.Ops[4].Outcome, h.Ops[4].Return, h.Ops[4].ReturnNs = checker.Unknown, 0, 0
	list := op(6, checker.ListOffsets, checker.OK)
	list.Offset = 2
	read := op(7, checker.Fetch, checker.OK)
	read.HighWatermark, read.Linearizable, read.Fetched = 2, true, []checker.FetchedRecord{{Offset: 0, Value: "a"}, {Offset: 1, Value: "b"}}
	h.Ops = append(h.Ops, list, read)
	return h
}

func told(s *story.Story) string {
	var b strings.Builder
	for _, l := range s.Tell() {
		fmt.Fprintf(&b, "%d client %d nodes %v: %s\n", l.AtNs/ms, l.Client, l.Nodes, l.Text)
	}
	return b.String()
}

// TestFromHistory checks that the story of a live history has the request and the answer of each
// client's operation, and the violation that an oracle reports.
func TestFromHistory(t *testing.T) {
	h := recorded()
	found := checker.Check(h, checker.Options{}).Violations
	s := enginestory.FromHistory(h, found)
	want := `10 client 1 nodes []: sends node 2 a batch of 2 records, the first is "a"
11 client 1 nodes []: is told by node 2: stored at offset 0
20 client 1 nodes []: sends node 2 the record "c"
21 client 1 nodes []: is told by node 2: stored at offset 2 (after 3 attempts)
30 client 1 nodes []: sends node 2 the record "d"
31 client 1 nodes []: is refused by node 2: NOT_ENOUGH_REPLICAS
40 client 1 nodes []: sends the record "e"
41 client 1 nodes []: gets no answer: REQUEST_TIMED_OUT, and it is unknown whether it took effect
50 client 1 nodes []: sends node 2 the record "f" and gets no answer
60 client 1 nodes []: asks node 2 where t/0 ends
61 client 1 nodes []: is told by node 2: the log ends at offset 2
70 client 1 nodes []: reads t/0 from offset 0 at node 2, linearizably
71 client 1 nodes []: gets records from node 2, high watermark 2
`
	if got := told(s); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if !slices.Equal(s.Nodes, []uint64{2}) || s.Clients != 2 || s.EndNs != 71*ms {
		t.Errorf("nodes %v, %d clients, end %d", s.Nodes, s.Clients, s.EndNs)
	}
	lost := slices.IndexFunc(s.Violations, func(v checker.Violation) bool { return v.Oracle == checker.LostWrite })
	if lost < 0 {
		t.Fatalf("violations: %v", s.Violations)
	}
	var text strings.Builder
	x := story.Explanation{Story: s, Violation: s.Violations[lost], Lines: 20}
	if err := x.Write(&text); err != nil {
		t.Fatal(err)
	}
	if got := text.String(); !strings.Contains(got, "stored at offset 2") || strings.Contains(got, `"d"`) || strings.Contains(got, "Replicas") {
		t.Errorf("explanation:\n%s", got)
	}
}

// TestFromHistoryWithEvents checks that a history with events of nodes shows the state of the
// replicas.
func TestFromHistoryWithEvents(t *testing.T) {
	h := recorded()
	h.Groups = []checker.Group{{ID: 4, Topic: "t", Members: []checker.Member{{Replica: 7, Node: 3}}}}
	h.Events = []checker.Event{
		{Seq: 1, AtNs: ms, Kind: checker.EventRecovered, Group: 4, Node: 3, Replica: 7, Term: 1},
		{Seq: 2, AtNs: 2 * ms, Kind: checker.EventRole, Group: 4, Node: 3, Replica: 7, Term: 2, Role: checker.Leader},
	}
	s := enginestory.FromHistory(h, nil)
	if got := told(s); !strings.HasPrefix(got, "1 client -1 nodes [3]: recovers term 1") || !strings.Contains(got, "becomes the leader of term 2") {
		t.Errorf("got\n%s", got)
	}
	if states := s.StatesAt(len(s.Events) - 1); len(states) != 1 || states[0].Term != 2 || states[0].Role != checker.Leader {
		t.Errorf("states %+v", states)
	}
}

// TestFromHistoryOfAnotherRecorder checks histories whose times are missing or wrong. The story
// must order their events by the logical timestamps. It must also give new numbers to clients whose
// numbers are negative or very large.
func TestFromHistoryOfAnotherRecorder(t *testing.T) {
	h := recorded()
	want := told(enginestory.FromHistory(h, nil))
	for _, spoil := range []func(o *checker.Op){
		func(o *checker.Op) { o.CallNs, o.ReturnNs = 0, 0 },
		func(o *checker.Op) { o.CallNs = -o.CallNs },
		func(o *checker.Op) { o.CallNs, o.ReturnNs = o.ReturnNs, o.CallNs },
	} {
		h := recorded()
		for i := range h.Ops {
			spoil(&h.Ops[i])
		}
		s := enginestory.FromHistory(h, checker.Check(h, checker.Options{}).Violations)
		if got := told(s); withoutTimes(got) != withoutTimes(want) {
			t.Errorf("got\n%s\nwant, at any times,\n%s", got, want)
		}
		if s.Events[0].AtNs != ms || s.Violations[0].AtNs == 0 || s.Violations[0].AtNs > s.EndNs {
			t.Errorf("begins at %d, ends at %d, violations %+v", s.Events[0].AtNs, s.EndNs, s.Violations)
		}
	}
	h.Ops[0].Client, h.Ops[1].Client = -5, math.MaxInt
	s := enginestory.FromHistory(h, nil)
	if s.Clients != 3 || s.Ops[0].Client != 0 || s.Ops[2].Client != 1 || s.Ops[1].Client != 2 {
		t.Errorf("%d clients: %d, %d, %d", s.Clients, s.Ops[0].Client, s.Ops[2].Client, s.Ops[1].Client)
	}
	if h.Ops[0].Client != -5 {
		t.Error("the history was changed")
	}
	if s := enginestory.FromHistory(&checker.History{}, nil); len(s.Events) != 0 || s.EndNs != 0 {
		t.Errorf("an empty history: %+v", s)
	}
}

func withoutTimes(text string) string {
	var out []string
	for line := range strings.Lines(text) {
		_, rest, _ := strings.Cut(line, " ")
		out = append(out, rest)
	}
	return strings.Join(out, "")
}
