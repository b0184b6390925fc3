package engine

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview/viewtest"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// guideFixture is the guide of node 1 in a cluster with one partition.
type guideFixture struct {
	*Guide
	*viewtest.Node
	t *testing.T

	partition       PartitionStatus
	state           readiness.State
	openedAt        time.Duration
	leaderlessSince time.Duration
	killed          bool
}

func (f *guideFixture) State() readiness.State     { return f.state }
func (f *guideFixture) PortOpenFor() time.Duration { return f.Now - f.openedAt }

// newGuideFixture returns a cluster whose nodes know each other. The first of the replicas leads.
func newGuideFixture(t *testing.T, nodes env.NodeID, replicas ...env.NodeID) *guideFixture {
	t.Helper()
	f := &guideFixture{Node: viewtest.New(nodes), t: t, state: readiness.Serving}
	f.partition = PartitionStatus{Group: 7, Leader: replicas[0], Replicas: replicas}
	if slices.Contains(replicas, 1) {
		f.partition.State = StateServing
		f.Replicas = []nodeview.Replica{{Group: 7, LeaderOfTerm: replicas[0]}}
	}
	cfg := &Config{KafkaAddress: "node1:9092", Tick: viewtest.Tick, ElectionTicks: 10, MaxWaiters: 2}
	f.Guide = newGuide(cfg, f.View, guideEnv{
		readiness:       f,
		killed:          func() bool { return f.killed },
		lookUp:          func(string, int32) *Partition { return &Partition{Group: 7} },
		status:          func(*Partition) PartitionStatus { return f.partition },
		statuses:        func() []PartitionStatus { return []PartitionStatus{f.partition} },
		leaderlessSince: func(env.GroupID) time.Duration { return f.leaderlessSince },
		reported:        func(env.GroupID) (lead, bool) { return lead{}, false },
	})
	f.OnTick = func() {
		f.reviewSplit(f.Now)
		f.reviewWaits()
	}
	f.Run(3 * time.Second)
	return f
}

// wantNamed compares the nodes that a client gets which asks once a second, from two to five seconds from now.
func (f *guideFixture) wantNamed(name func(*PartitionStatus) env.NodeID, want ...env.NodeID) {
	f.t.Helper()
	var got []env.NodeID
	f.Run(time.Second)
	for range 4 {
		f.Run(time.Second)
		got = append(got, name(&f.partition))
	}
	if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
		f.t.Errorf("at %v clients get the nodes %v, want %v", f.Now, got, want)
	}
}

// wantListed compares the nodes that have an address for clients.
func (f *guideFixture) wantListed(want ...env.NodeID) {
	f.t.Helper()
	got := slices.DeleteFunc(f.View.Nodes(), func(node env.NodeID) bool {
		address, _ := f.ListenerAddress("", node)
		return address == ""
	})
	if !slices.Equal(got, want) {
		f.t.Errorf("at %v the nodes %v have an address, want %v", f.Now, got, want)
	}
}

func TestGuideNamesNoLeaderOnlyIfItWouldHearOfOne(t *testing.T) {
	f := newGuideFixture(t, 3, 2, 1, 3)
	f.wantNamed(f.LeaderForClients, 2)
	f.partition.Leader = 0
	f.wantNamed(f.LeaderForClients, 0)
	f.partition.State = StateRepairing
	f.wantNamed(f.LeaderForClients, 2, 3)
}

func TestGuideThatIsCutOffKeepsTheLastLeaderOnlyInASmallGroup(t *testing.T) {
	small := newGuideFixture(t, 5, 2, 1, 3)
	large := newGuideFixture(t, 5, 2, 1, 3, 4, 5)
	for _, f := range []*guideFixture{small, large} {
		f.Cut(1, 2, 3, 4, 5)
		f.partition.Leader = 0
	}
	small.wantNamed(small.LeaderForClients, 2)
	large.wantNamed(large.LeaderForClients, 2, 3, 4, 5)
}

func TestGuideTriesEachCoordinatorWhoseReportItWouldMiss(t *testing.T) {
	f := newGuideFixture(t, 4, 2, 3, 4)
	f.wantNamed(f.coordinatorOrGuess, 2)
	f.Cut(1, 3)
	f.wantNamed(f.coordinatorOrGuess, 2, 3)
	f.wantNamed(f.LeaderForClients, 2)
	f.wantListed(1, 2, 3, 4) // the others pass on the address
}

func TestGuideKeepsTheSmallerSideOfASplitOnlyIfAPartitionNeedsIt(t *testing.T) {
	f := newGuideFixture(t, 5, 1, 4, 5)
	f.Cut(4, 1, 2, 3)
	f.Cut(5, 1, 2, 3)
	f.partition.Leader = 0
	f.Run(peers.OfflineAfter)
	f.wantNamed(f.LeaderForClients, 4, 5)
	f.wantListed(1, 2, 3, 4, 5)
	f.partition.Replicas = []env.NodeID{1, 2, 5}
	f.wantNamed(f.LeaderForClients, 0)
	f.wantListed(1, 2, 3)
}

func TestGuideLeavesOutAClosedPortUnlessItsOwnHasJustOpened(t *testing.T) {
	f := newGuideFixture(t, 3, 1)
	f.Announces = func(from env.NodeID, s *peers.Status) {
		if from == 3 {
			s.Note.Service.Flags |= announce.PortClosed
		}
	}
	f.Run(time.Second)
	f.wantListed(1, 2)
	f.openedAt = f.Now
	f.wantListed(1, 2, 3)
}

func TestGuideKnowsWhichNodesLackAListener(t *testing.T) {
	f := newGuideFixture(t, 3, 1)
	f.Announces = func(from env.NodeID, s *peers.Status) {
		if from == 2 {
			s.Note.Listeners = []announce.Listener{{Name: "outside", Address: "example:1"}}
		}
	}
	f.Run(time.Second)
	address, _ := f.ListenerAddress("outside", 2)
	if without := f.WithoutListener("outside"); address != "example:1" || !slices.Equal(without, []env.NodeID{3}) {
		t.Errorf("node 2 has the address %q, and the nodes %v have none", address, without)
	}
}

func TestGuideHoldsAnAnswerUntilTheElectionEnds(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*guideFixture)
		want   []env.NodeID
	}{
		"it goes on":        {func(*guideFixture) {}, nil},
		"it takes too long": {func(f *guideFixture) { f.Run(time.Second) }, []env.NodeID{0}},
		"the node ends":     {func(f *guideFixture) { f.state = readiness.Ended }, []env.NodeID{0}},
		"the node is killed": {func(f *guideFixture) {
			f.killed = true
			f.Run(time.Second)
		}, nil},
		"node 3 wins": {func(f *guideFixture) {
			f.leaderlessSince = 0
			f.partition.Leader = 3
		}, []env.NodeID{3}},
	} {
		f := newGuideFixture(t, 3, 2, 1, 3)
		f.partition.Leader = 0
		f.leaderlessSince = f.Now
		var got []env.NodeID
		f.AwaitLeader("t", 0, func(leader env.NodeID, _ int32) { got = append(got, leader) })
		c.change(f)
		if f.Run(viewtest.Tick); !slices.Equal(got, c.want) {
			t.Errorf("%s: the answers are %v, want %v", name, got, c.want)
		}
	}
}

func TestGuideHoldsFewAnswersAndNoneForAnOldElection(t *testing.T) {
	f := newGuideFixture(t, 3, 2, 1, 3)
	f.leaderlessSince = f.Now
	waits := func() bool { return f.AwaitElections([]PartitionStatus{f.partition}, func() {}) }
	if got := []bool{waits(), waits(), waits()}; !slices.Equal(got, []bool{true, true, false}) {
		t.Errorf("with room for two, these answers wait: %v", got)
	}
	if f.Run(time.Second); waits() {
		t.Error("an answer waits for an election that has taken two timeouts")
	}
}
