package readiness_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview/viewtest"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

const metadataGroup, group = 1, 7

// fixture is the tracker of node 1 of three, with the facts that it gets from its node.
type fixture struct {
	*readiness.Tracker
	*viewtest.Node
	t *testing.T

	stall        time.Duration
	full, copied bool
	leaderless   [][]env.NodeID
	staged       int64
	index        uint64 // leaders give this read index; 0 if they fail
	silent       bool   // requests for a read index get no answer at all
	asked        int
	synced       bool // the node has had the newest metadata, and barriers succeed
	published    readiness.State
}

// start returns the fixture of a static cluster just after the recovery of the node.
func start(t *testing.T, replicas ...nodeview.Replica) *fixture {
	t.Helper()
	f := &fixture{Node: viewtest.New(3), t: t, index: 10}
	f.Replicas = replicas
	cfg := readiness.Config{
		Tick: viewtest.Tick, ISRLag: 10 * time.Second, LostEvery: time.Second, MaxWaiters: 8,
		LeaderTimeout: 3 * time.Second, ServesKafka: true,
	}
	f.Tracker = readiness.New(cfg, f.View, readiness.Env{
		DiskStall:       func() time.Duration { return f.stall },
		DiskFull:        func() bool { return f.full },
		UnconfirmedCopy: func() bool { return f.copied },
		Leaderless:      func() [][]env.NodeID { return f.leaderless },
		Staged:          func(env.GroupID) int64 { return f.staged },
		Fetched:         func() int64 { return 0 },
		Publish:         func() { f.published = f.State() },
		ReadIndex: func(_ env.GroupID, _ time.Duration, done func(uint64, bool)) {
			f.asked++
			if !f.silent {
				done(f.index, f.index != 0)
			}
		},
		Metadata: readiness.Metadata{
			Synced:     func() bool { return f.synced },
			Sync:       func() bool { return f.synced },
			Barrier:    func(_ time.Duration, done func(bool)) { done(f.synced) },
			ShouldVote: func() bool { return false },
			MayHaveRun: func(env.NodeID) bool { return true },
		},
	})
	f.OnTick = f.Review
	f.Enter(readiness.Learning)
	return f
}

// startManaged is like start for a managed cluster without topics, in which the node is a learner of the metadata.
func startManaged(t *testing.T) *fixture {
	t.Helper()
	f := start(t, nodeview.Replica{Group: metadataGroup, Serves: true, Leader: 2, Applied: 10})
	f.View.MetadataGroup = metadataGroup
	s, err := metadata.New(metadata.Genesis{Cluster: 1})
	if err != nil {
		t.Fatal(err)
	}
	f.Cluster = s
	return f
}

// follower returns a replica of t/0 that has caught up.
func follower() nodeview.Replica {
	return nodeview.Replica{
		Group: group, Topic: "t", Target: true, MaxLag: 10 * time.Second,
		Serves: true, Leader: 2, Applied: 10, Voter: true, InSync: true,
	}
}

// after lets time pass, and then wants a state with a reason that contains a text.
func (f *fixture) after(d time.Duration, state readiness.State, why string) {
	f.t.Helper()
	f.Run(d)
	if f.State() != state || f.published != state || !strings.Contains(f.Why(), why) || f.Check() != nil {
		f.t.Fatalf("at %v the node is %q (%s), has published %q, and its check returns %v; want %q (%s)",
			f.Now, f.State(), f.Why(), f.published, f.Check(), state, why)
	}
}

// wantProbe wants a probe to fail with a reason that contains a text, or to succeed if the text is empty.
func (f *fixture) wantProbe(want string) {
	f.t.Helper()
	got := "no answer"
	f.Probe(time.Second, func(why string) { got = why })
	if !strings.Contains(got, want) || (want == "" && got != "") {
		f.t.Fatalf("at %v the probe says %q, want %q", f.Now, got, want)
	}
}

func TestThePortOpensWhenAddressesAndLeadersAreKnown(t *testing.T) {
	f := start(t)
	f.leaderless = [][]env.NodeID{{1, 2}, {2, 3}}
	f.after(2*time.Second, readiness.Learning, "for the leaders")
	f.wantProbe("port for Kafka clients is closed")
	f.leaderless = f.leaderless[1:] // nobody tells a static node who leads elsewhere
	f.after(viewtest.Tick, readiness.Serving, "")
	f.wantProbe("")
	if f.Run(time.Second); f.PortOpenFor() != time.Second {
		t.Errorf("the port has been open for %v", f.PortOpenFor())
	}
}

func TestALeaderWaitsLessForANodeThatIsDown(t *testing.T) {
	for wait, leads := range map[time.Duration]bool{5 * time.Second: false, time.Second: true} {
		r := follower()
		r.Leads = leads
		f := start(t, r)
		f.Cut(3, 1, 2)
		f.after(wait, readiness.Learning, "addresses")
		f.after(viewtest.Tick, readiness.Serving, "")
	}
}

func TestTheWorstTroubleCountsAndClosesNoPort(t *testing.T) {
	f := start(t)
	f.after(3*time.Second, readiness.Serving, "")
	f.Cut(1, 3)
	f.after(5*time.Second, readiness.LinkBroken, "no contact with node 3")
	f.wantProbe("")
	f.full = true
	f.after(viewtest.Tick, readiness.DiskFull, "the disk is full")
	f.stall = readiness.DiskHangsAfter
	f.after(viewtest.Tick, readiness.DiskHangs, "completed nothing for 30s")
	f.Cut(1, 2)
	f.after(2*time.Second, readiness.CutOff, "no contact with nodes 2, 3")
	f.wantProbe("cannot reach a majority")
	if f.PortOpenFor() < 9*time.Second {
		t.Errorf("the port has been open for only %v", f.PortOpenFor())
	}
}

func TestTroubleOfAllDisksLeavesTheNodeReady(t *testing.T) {
	for _, hang := range []bool{true, false} {
		f := start(t)
		f.Announces = func(_ env.NodeID, s *peers.Status) {
			s.Note.DiskStalls = hang
			s.DiskFull = !hang
		}
		f.Run(time.Second)
		f.full = !hang
		if hang {
			f.stall = time.Hour
		}
		f.after(time.Second, readiness.Serving, "")
		f.wantProbe("")
	}
}

func TestACopyWaitsUntilItIsConfirmed(t *testing.T) {
	f := start(t)
	f.copied = true
	f.after(time.Minute, readiness.CatchingUp, "is a copy")
	f.copied = false
	f.after(viewtest.Tick, readiness.Serving, "")
}

func TestThePortStaysOpenUntilTheEndOfAStop(t *testing.T) {
	f := start(t)
	f.after(time.Second, readiness.Serving, "")
	for _, state := range []readiness.State{readiness.Stopping, readiness.Leaving, readiness.Ended} {
		f.Enter(state)
		f.Run(time.Second)
		f.wantProbe("is stopping")
		runs := state != readiness.Ended
		if f.State() != state || f.PortOpen() != runs || state.Running() != runs || f.Check() != nil {
			t.Errorf("after %q the node is %q, its port open: %t (%v)", state, f.State(), f.PortOpen(), f.Check())
		}
	}
	if f.Enter(readiness.Serving); f.Check() == nil {
		t.Error("the check accepts that a node serves after its end")
	}
}

func TestAManagedNodeWaitsForTheMetadata(t *testing.T) {
	f := startManaged(t)
	f.after(time.Second, readiness.Learning, "no controller has answered")
	if !f.AwaitsMetadata() {
		t.Error("snapshots do not wait for the metadata after the start")
	}
	if f.Run(time.Minute); f.AwaitsMetadata() {
		t.Error("snapshots wait for metadata that does not come")
	}
	f.ControllerAnswered(50)
	f.wantProbe("the metadata (at entry 10 of 50)")
	if !f.AwaitsMetadata() {
		t.Error("snapshots do not wait for metadata that is on its way")
	}
	f.Replicas[0].Applied = 50
	f.synced = true
	f.after(time.Second, readiness.Serving, "")
}

func TestANodeStaysReadyWhileAControllerIsElected(t *testing.T) {
	f := startManaged(t)
	f.synced = true
	f.after(time.Second, readiness.Serving, "")
	f.synced = false
	f.Replicas[0].Leader = 0
	f.Run(9 * time.Second)
	f.wantProbe("")
	f.Run(time.Second)
	f.wantProbe("has no quorum")
}

func TestUnusablePartitionsAreListedByReason(t *testing.T) {
	f := start(t,
		nodeview.Replica{Group: 2, Topic: "few", Serves: true, Leads: true, Leader: 1, ISRSize: 1, MinISR: 2},
		nodeview.Replica{Group: 3, Topic: "elects", Serves: true, Target: true},
		nodeview.Replica{Group: 4, Topic: "moves-away", Serves: true},
		nodeview.Replica{Group: 5, Topic: "alone", Serves: true, Leads: true, Leader: 1, MinISR: 1, Unreplicated: true},
	)
	f.Run(viewtest.Tick)
	if u := f.Unusable(); !slices.Equal(u.Hidden, []string{"few/0", "alone/0"}) {
		t.Errorf("with a closed port: %+v", u)
	}
	f.Run(time.Second)
	u := f.Unusable()
	if u.Hidden != nil || !slices.Equal(u.TooFew, []string{"few/0"}) ||
		!slices.Equal(u.Leaderless, []string{"elects/0"}) {
		t.Errorf("with an open port: %+v", u)
	}
}
