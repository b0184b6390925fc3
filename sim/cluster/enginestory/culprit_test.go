package enginestory_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// TestTheEventThatShowsAViolation checks violations that an oracle found in the answers to clients.
// Such a violation names no event, but its explanation must end with the event that caused it.
func TestTheEventThatShowsAViolation(t *testing.T) {
	event := func(at int64, kind checker.EventKind, node, term, index uint64) checker.Event {
		return checker.Event{Seq: uint64(at), AtNs: at, Kind: kind, Group: 7, Node: node, Replica: node, Term: term, Index: index}
	}
	acked, decided := event(20, checker.EventProduceAcked, 1, 1, 5), event(40, checker.EventRetention, 2, 0, 0)
	acked.Offset, decided.Offset, decided.Text = 3, 4, "time"
	h := &checker.History{
		Groups: []checker.Group{{ID: 7, Topic: "log", Members: []checker.Member{{Replica: 1, Node: 1}, {Replica: 2, Node: 2}}}},
		Events: []checker.Event{event(10, checker.EventEntry, 1, 1, 5), acked, event(30, checker.EventEntry, 2, 2, 5), decided},
		Ops: []checker.Op{{
			Seq: 9, Kind: checker.Produce, Topic: "log", Node: 1, Values: []string{"a"}, Offset: 3, Outcome: checker.OK, Call: 1, Return: 2, CallNs: 5, ReturnNs: 25,
		}},
	}
	for want, v := range map[string]checker.Violation{
		"stores entry 5 of term 2": checker.Violation{Oracle: checker.LostWrite, AtNs: 25, Seq: 9}.WithOps(9),
		"decides to delete the records below offset 4 because of their age": checker.Violation{Oracle: checker.Retention, AtNs: 40, Seq: 9}.WithOps(9),
	} {
		lines, _ := enginestory.FromHistory(h, []checker.Violation{v}).Slice(&v, 0)
		if last := lines[len(lines)-1]; !last.Violates || last.Text != want {
			t.Errorf("%s: the last line is %+v, want %q", v.Oracle, last, want)
		}
	}
	h.Events[2].Kind = checker.EventTakenOver
	v := checker.Violation{Oracle: checker.LostWrite, AtNs: 25, Seq: 9}.WithOps(9)
	lines, _ := enginestory.FromHistory(h, nil).Slice(&v, 0)
	if last := lines[len(lines)-1]; !last.Violates || last.Text != "continues the partition alone" {
		t.Errorf("after a takeover, the last line is %+v", last)
	}
}

// TestAViolationOfANode checks a violation that names its node only in its message. The explanation
// must show the events and the replicas of this node.
func TestAViolationOfANode(t *testing.T) {
	var events []checker.Event
	for node := uint64(1); node <= 2; node++ {
		events = append(events, checker.Event{AtNs: 10, Kind: checker.EventRecovered, Group: 7, Node: node, Replica: node, Term: 1, First: 1, Last: 3},
			checker.Event{AtNs: 20, Kind: checker.EventStopped, Node: node, Text: "no reason"})
	}
	v := checker.Violation{Oracle: "crash", Message: "node 2 stopped itself", AtNs: 20}
	s := enginestory.FromHistory(&checker.History{Groups: []checker.Group{{ID: 7, Topic: "log"}}, Events: events}, []checker.Violation{v})
	var text strings.Builder
	if err := (&story.Explanation{Story: s, Violation: v, Others: 1, Lines: 20}).Write(&text); err != nil {
		t.Fatal(err)
	}
	got := text.String()
	for _, want := range []string{"and 1 further violation,", ".  X  node 2 stops itself: no reason", "log/0      2     follower"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	if strings.Contains(got, "node 1 stops") || strings.Contains(got, "log/0      1 ") {
		t.Errorf("another node appears in\n%s", got)
	}
}
