package enginestory_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

const second = int64(time.Second)

// splitVotes returns the story of a group whose leader, node 1, is cut off after its first commit. The two other nodes
// then campaign at the same time in each of some terms, and each answer waits for a sync of 40 ms.
func splitVotes(terms uint64) *story.Story {
	s := &story.Story{Narrator: enginestory.Narrator{}}
	add := func(atNs int64, node uint64, e checker.Event) {
		e.AtNs = atNs
		e.Group = 1
		e.Node = node
		e.Replica = node
		s.Events = append(s.Events, story.Event{AtNs: atNs, Engine: e})
	}
	send := func(atNs int64, from, to uint64, v story.Vote) {
		m := story.Message{SentNs: atNs, ArriveNs: atNs + ms, From: netmodel.Addr(from), To: netmodel.Addr(to)}
		m.Votes = []story.Vote{v}
		if to == 1 {
			m.Fate = netmodel.CutOff
			m.ArriveNs = 0
		}
		s.Messages = append(s.Messages, m)
	}
	for node, role := range []checker.Role{checker.Leader, checker.Follower, checker.Follower} {
		add(ms, uint64(node+1), checker.Event{Kind: checker.EventRole, Role: role, Term: 1, Peer: 1})
		add(2*ms, uint64(node+1), checker.Event{Kind: checker.EventEntry, Index: 1, Term: 1})
		add(3*ms, uint64(node+1), checker.Event{Kind: checker.EventCommit, Index: 1})
	}
	cut := &runs.Strike{Kind: schedule.Partition, Text: "partition of node 1", Nodes: []uint64{1}, AtNs: second}
	s.Events = append(s.Events, story.Event{AtNs: second, Kind: story.FaultBegan, Fault: cut})
	for term := uint64(2); term < 2+terms; term++ {
		at := int64(term) * second
		for _, node := range []uint64{2, 3} {
			add(at, node, checker.Event{Kind: checker.EventRole, Role: checker.Candidate, Term: term})
			send(at, node, 1, story.Vote{Group: 1, Term: term})
			send(at, node, 5-node, story.Vote{Group: 1, Term: term})
			s.DiskOps = append(s.DiskOps,
				story.DiskOp{RequestedNs: at, AtNs: at + 41*ms, Node: node, Kind: diskmodel.StepSync, File: "journal"})
		}
		for _, node := range []uint64{2, 3} {
			send(at+41*ms, node, 5-node, story.Vote{Group: 1, Term: term, Answer: true, Refused: true})
		}
		s.EndNs = at + second/2
	}
	story.Order(s)
	return s
}

// waited returns a violation of an oracle that no code knows.
func waited(atNs int64) checker.Violation {
	return checker.Violation{Oracle: "made-up", Message: "group 1 has committed nothing for 3s", AtNs: atNs}
}

func explain(s *story.Story, v checker.Violation, lines int) string {
	var b strings.Builder
	(&story.Explanation{Story: s, Violation: v, Lines: lines}).WriteStory(&b)
	return b.String()
}

func expect(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}

func TestAnOutageWithSplitVotes(t *testing.T) {
	s := splitVotes(5)
	text := explain(s, waited(s.EndNs), 20)
	expect(t, text, "partition of node 1", "The outage of group 1, from 2.000000s on",
		"Votes were split in 5 terms from 2 to 6, between nodes 2, 3.", "20 requests in 10 rounds: 10 refused, 10 lost",
		"Answers waited mostly for a sync of the journal, up to 40ms each.")
	for term := 2; term <= 6; term++ {
		expect(t, text, fmt.Sprintf("node 3 asks for votes in term %d: node 1 is not reached (cut off);", term))
	}
	expect(t, text, "node 2 refuses, as it has voted for itself (40ms for a sync of the journal)")
	if strings.Contains(text, "commit index") || strings.Contains(text, "stores entry") {
		t.Errorf("the commit before the outage is shown:\n%s", text)
	}
}

func TestAPauseCountsBeforeTheSyncThatItOverlaps(t *testing.T) {
	s := splitVotes(2)
	pause := &runs.Strike{Kind: schedule.Pause, Nodes: []uint64{2}, AtNs: 2 * second, EndNs: 2*second + 31*ms}
	s.Events = append(s.Events, story.Event{AtNs: pause.AtNs, Kind: story.FaultBegan, Fault: pause})
	s.Nodes = nil
	story.Order(s)
	expect(t, explain(s, waited(s.EndNs), 20), "(30ms for a pause, 10ms for a sync of the journal)")
}

func TestALeaderThatHearsNobody(t *testing.T) {
	s := splitVotes(0)
	for _, node := range s.Nodes {
		e := checker.Event{Kind: checker.EventEntry, Group: 1, Node: node, Index: 2, Term: 1}
		s.Events = append(s.Events, story.Event{AtNs: 2 * second, Engine: e})
	}
	s.Messages = []story.Message{{SentNs: ms, ArriveNs: 2 * ms, From: 2, To: 1}}
	expect(t, explain(s, waited(5*second), 20), "Node 1 leads in term 1, but has not committed entry 2:",
		"none of its messages has reached the leader since 0.002000s")
}

func TestALongOutageIsToldBriefly(t *testing.T) {
	s := splitVotes(100)
	text := explain(s, waited(s.EndNs), 20)
	expect(t, text, "split in 100 terms", "(--all shows 178 more rounds)", "in term 2:", "in term 101:")
	if n := strings.Count(text, "\n"); n > 80 {
		t.Errorf("%d lines:\n%s", n, text)
	}
	if n := strings.Count(explain(s, waited(s.EndNs), 0), "node 1 is not reached"); n != 200 {
		t.Errorf("--all shows %d of 200 rounds", n)
	}
}

func TestWhichViolationsAreAboutAnOutage(t *testing.T) {
	s := splitVotes(5)
	for _, c := range []struct {
		message string
		atNs    int64
		outage  bool
	}{
		{"the cluster is stuck after 5m0s", s.EndNs, true},
		{"group 1 has other records on node 2", s.EndNs, false},
		{"group 2 has committed nothing for 3s", s.EndNs, false},
		{"group 1 has not been compacted for 3s", second, false},
		{"group 1 has not been compacted for 3s", 2*second + 100*ms, false},
	} {
		text := explain(s, checker.Violation{Oracle: "made-up", Message: c.message, AtNs: c.atNs}, 20)
		if strings.Contains(text, "The outage of group 1") != c.outage {
			t.Errorf("%+v:\n%s", c, text)
		}
	}
}

// TestOutagesOfRealRuns explains times in which the faults leave no way to commit, whatever the rules of elections are.
func TestOutagesOfRealRuns(t *testing.T) {
	const begin = `"atNs":2000000000,"forNs":6000000000`
	for name, c := range map[string]struct {
		faults string
		want   []string
	}{
		"one-way cuts": {
			`{` + begin + `,"kind":"one-way","nodes":[1]},{` + begin + `,"kind":"one-way","nodes":[2]}`,
			[]string{"No election began", "asks for pre-votes in term 2", "(cut off)"},
		},
		"paused followers": {
			`{` + begin + `,"kind":"pause","nodes":[2,3]}`,
			[]string{"asks for pre-votes", "pause of nodes 2 3"},
		},
		"slow links": {
			`{` + begin + `,"kind":"degrade","nodes":[1,2,3],"latencyNs":2000000000}`,
			[]string{"Answers waited mostly for the link"},
		},
		"stalled disks": {
			`{` + begin + `,"kind":"stall-disk","nodes":[1,2,3]}`,
			[]string{"of the journal"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			plan := smallCluster(t, c.faults)
			r := story.Recorder{Frame: enginestory.DescribeFrame, Narrator: enginestory.Narrator{}}
			result, err := cluster.Options{}.Run(plan, r.Observe(runs.Options{}))
			if err != nil {
				t.Fatal(err)
			}
			text := explain(r.Story(result), waited(result.LoadedNs+7*second), 20)
			expect(t, text, append(c.want, "The outage of ")...)
		})
	}
}

// smallCluster returns the schedule of a small cluster with a light load and the given faults.
func smallCluster(t *testing.T, faults string) schedule.Schedule {
	t.Helper()
	s, err := schedule.Parse([]byte(`{"version":1,"seed":1,"nodes":3,"partitions":1,"replication":3,"minISR":2,
		"durationNs":9000000000,"healNs":30000000000,"network":{"baseNs":200000},"disk":{"writeNs":20000,"syncNs":200000},
		"workload":{"clients":1,"producesPerMinute":300,"valueBytes":100,"maxRecords":1,"fetchBytes":16384,
		"attemptTimeoutNs":1000000000,"deadlineNs":10000000000},"faults":[` + faults + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	return s
}
