package enginestory_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// storyOf runs the first seed of a scenario and returns its story and its result.
func storyOf(t *testing.T, scenario string) (*story.Story, *cluster.Result) {
	t.Helper()
	all := scenarios.All()
	i := slices.IndexFunc(all, func(s scenarios.Scenario) bool { return s.Name == scenario })
	if i < 0 {
		t.Fatalf("there is no scenario %q", scenario)
	}
	r := story.Recorder{Frame: enginestory.DescribeFrame, Narrator: enginestory.Narrator{}}
	result, err := runs.RunScenario(all[i], cluster.Options{}.Run, all[i].Schedule(1), r.Observe(runs.Options{}))
	if err != nil {
		t.Fatal(err)
	}
	return r.Story(result), result
}

// TestRecordingChangesNothing checks that a run has the same hash whether or not its story is
// recorded.
func TestRecordingChangesNothing(t *testing.T) {
	_, recorded := storyOf(t, "bench-r1")
	alone, err := cluster.Run(scenarios.All()[2].Schedule(1), cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if alone.Scenario != "bench-r1" || recorded.Hash != alone.Hash {
		t.Errorf("hash %x with a recorder, %x of %s without", recorded.Hash, alone.Hash, alone.Scenario)
	}
}

// TestFinalStates checks the states at the end of a run that passed. Each group must have one
// leader, and all its replicas must have the same log.
func TestFinalStates(t *testing.T) {
	s, _ := storyOf(t, "leader-election")
	last := len(s.Events) - 1
	for last >= 0 && (s.Events[last].Kind != story.OfNode || s.Events[last].Engine.Kind == checker.EventCrashed) {
		last-- // skip the events in which processes end, because these come after the run
	}
	leaders := map[uint64]*story.Replica{}
	all := s.StatesAt(last)
	for i := range all {
		if r := &all[i]; r.Role == checker.Leader {
			if leaders[r.Group] != nil {
				t.Errorf("group %d has two leaders", r.Group)
			}
			leaders[r.Group] = r
		}
	}
	for i := range all {
		r, leader := &all[i], leaders[all[i].Group]
		if leader == nil {
			t.Fatalf("group %d has no leader", r.Group)
		}
		if !r.Up || r.Leader != leader.Node || r.Last != leader.Last || r.Applied != leader.Applied || r.Durable != r.Last {
			t.Errorf("%+v differs from its leader %+v", r, leader)
		}
	}
}

// TestCausesOfAnAnswer checks that a client's request, a sync and another node's acknowledgement are
// among the causes of each acknowledgement, and that no event is its own cause.
func TestCausesOfAnAnswer(t *testing.T) {
	s, _ := storyOf(t, "bench-r1")
	checked := 0
	for i := range s.Events {
		for _, c := range s.Events[i].Causes {
			if int(c) >= i {
				t.Fatalf("event %d comes from event %d", i, c)
			}
		}
		e := &s.Events[i]
		if e.Kind != story.Answered || e.Attempt.Kind != checker.Produce || e.Attempt.Code != 0 || e.Attempt.Error != "" {
			continue
		}
		checked++
		asked, stored, synced, acked := false, false, false, false
		for _, c := range history(s, i) {
			from := &s.Events[c]
			asked = asked || from.Kind == story.Requested && from.Attempt == e.Attempt
			stored = stored || from.Kind == story.OfNode && from.Engine.Kind == checker.EventEntry &&
				slices.ContainsFunc(from.Causes, func(c int32) bool { return s.Events[c].Attempt == e.Attempt })
			synced = synced || from.Kind == story.OfNode && from.Engine.Kind == checker.EventPersisted
			acked = acked || from.Kind == story.OfNode && from.Engine.Kind == checker.EventAckSent && from.Engine.Node != e.Attempt.Node
		}
		if !asked || !stored || !synced || !acked {
			t.Fatalf("the answer at %d has a request: %t, its entry: %t, a sync: %t, an acknowledgement: %t", e.AtNs, asked, stored, synced, acked)
		}
	}
	if checked < 100 {
		t.Errorf("only %d produces were acknowledged", checked)
	}
}

// history returns the direct and indirect causes of an event.
func history(s *story.Story, event int) []int32 {
	seen := map[int32]bool{}
	next := slices.Clone(s.Events[event].Causes)
	for len(next) > 0 {
		i := next[len(next)-1]
		next = next[:len(next)-1]
		if !seen[i] {
			seen[i] = true
			next = append(next, s.Events[i].Causes...)
		}
	}
	var out []int32
	for i := range seen {
		out = append(out, i)
	}
	return out
}

// TestExplainAStaleRead checks the explanation of a stale read under an outdated lease. It must
// contain the important events and not exceed the requested number of lines.
func TestExplainAStaleRead(t *testing.T) {
	s, _ := storyOf(t, "suspended-leader-leases")
	if len(s.Expected) == 0 {
		t.Fatal("the scenario must lead to a stale read")
	}
	lines, omitted := s.Slice(&s.Expected[0], 20)
	if len(lines) != 20 || omitted == 0 {
		t.Errorf("%d lines, %d omitted", len(lines), omitted)
	}
	var text strings.Builder
	x := story.Explanation{Story: s, Violation: s.Expected[0], Lines: 20}
	if err := x.Write(&text); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"A client was given an outdated answer. (linearizability)", "pause of node 1 (leader)", "becomes the leader of term 2",
		"node 1 answers a read under its lease", " leads in term 2, and has", "Replicas of log/0",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is missing in\n%s", want, text.String())
		}
	}
}
