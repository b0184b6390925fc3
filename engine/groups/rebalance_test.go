package groups_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/groups"
)

// join sends a single request to join the group, and nothing after that. Each response is appended
// to the result.
func (w *world) join(member string) *[]groups.JoinResponse {
	answers := new([]groups.JoinResponse)
	w.c.Join(groups.JoinRequest{
		Group: "g", Member: member, ClientID: "test", SessionMs: 10_000, RebalanceMs: 30_000,
		ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}},
	}, func(r groups.JoinResponse) { *answers = append(*answers, r) })
	return answers
}

func (w *world) sync(member string, assignments ...groups.Member) *[]groups.SyncResponse {
	answers := new([]groups.SyncResponse)
	w.c.Sync(groups.SyncRequest{Group: "g", Member: member, Generation: 1, Assignments: assignments},
		func(r groups.SyncResponse) { *answers = append(*answers, r) })
	return answers
}

// pair returns the ids of two members that have joined. The first one has to assign the partitions.
func (w *world) pair() (leader, other string) {
	w.t.Helper()
	a, b := w.join(""), w.join("")
	w.sleep(4 * time.Second)
	if len(*a) != 1 || len(*b) != 1 || (*a)[0].Leader != (*a)[0].Member || (*b)[0].Generation != 1 {
		w.t.Fatalf("%+v, %+v", *a, *b)
	}
	return (*a)[0].Member, (*b)[0].Member
}

// beat sends heartbeats of one member for some seconds.
func (w *world) beat(member string, seconds int) (last groups.Code) {
	for range seconds {
		w.sleep(time.Second)
		last = w.c.Heartbeat("g", member, "", 1)
	}
	return last
}

// TestManyConsumersStartTogether checks that the first rebalance does not take longer if there are
// many members.
func TestManyConsumersStartTogether(t *testing.T) {
	w := newWorld(t)
	var all []*consumer
	for range 20 {
		all = append(all, w.consumer(""))
	}
	w.sleep(4 * time.Second)
	w.share(all...)
}

// TestALeaderIsSlow lets a member wait for its assignment for longer than its session timeout. The
// member sends no heartbeats while it waits, and must not be removed.
func TestALeaderIsSlow(t *testing.T) {
	w := newWorld(t)
	leader, other := w.pair()
	lost := w.sync(other)
	w.beat(leader, 15)
	again := w.sync(other)
	if len(*lost) != 1 || (*lost)[0].Code != groups.RebalanceInProgress {
		t.Errorf("the request that the client repeats got %+v", *lost)
	}
	// The leader repeats its request, too. Only the first assignment counts, because it may be
	// replicated already.
	w.sync(leader, groups.Member{ID: other, Assignment: []byte("first")})
	w.sync(leader, groups.Member{ID: leader, Assignment: []byte("second")})
	w.sleep(time.Second)
	if len(*again) != 1 || (*again)[0].Code != groups.OK || string((*again)[0].Assignment) != "first" {
		t.Errorf("%+v", *again)
	}
	if w.beat(leader, 8) != groups.OK || w.beat(leader, 3) != groups.RebalanceInProgress {
		t.Error("the group does not notice at the end of the session that the other member is gone")
	}
}

// TestARepeatedJoinRenewsTheSession lets a member repeat its request to join just before its session
// ends. The coordinator has answered the request already, but the answer was lost.
func TestARepeatedJoinRenewsTheSession(t *testing.T) {
	w := newWorld(t)
	leader, other := w.pair()
	w.beat(leader, 8)
	if again := w.join(other); len(*again) != 1 || (*again)[0].Generation != 1 {
		t.Errorf("%+v", *again)
	}
	w.beat(leader, 8)
	if code := w.beat(other, 1); code != groups.OK {
		t.Errorf("the member was removed 9 s after its last request, with a session of 10 s: %v", code)
	}
}

// TestALeaderAssignsNothing checks a group whose leader never sends the assignments. The leader
// must be removed, but not the member that waits for its assignment.
func TestALeaderAssignsNothing(t *testing.T) {
	w := newWorld(t)
	leader, other := w.pair()
	waiting := w.sync(other)
	if code := w.beat(leader, 31); code != groups.UnknownMemberID {
		t.Errorf("the leader: %v", code)
	}
	if len(*waiting) != 1 || (*waiting)[0].Code != groups.RebalanceInProgress {
		t.Errorf("%+v", *waiting)
	}
	joined := w.join(other)
	w.sleep(time.Second)
	if len(*joined) != 1 || (*joined)[0].Code != groups.OK || (*joined)[0].Leader != other {
		t.Errorf("%+v", *joined)
	}
}

// TestAnAssignmentIsNotReplicated checks that assignments have no effect if they could not be
// replicated. The leader then sends other assignments, and only these may reach the members.
func TestAnAssignmentIsNotReplicated(t *testing.T) {
	w := newWorld(t)
	leader, other := w.pair()
	w.refuse = groups.CoordinatorNotAvailable
	failed := w.sync(leader, groups.Member{ID: other, Assignment: []byte("all")})
	w.sleep(time.Second)
	w.refuse = groups.OK
	w.sync(leader, groups.Member{ID: leader, Assignment: []byte("all")})
	got := w.sync(other)
	w.sleep(time.Second)
	if len(*failed) != 1 || (*failed)[0].Code != groups.CoordinatorNotAvailable || len(*got) != 1 || len((*got)[0].Assignment) > 0 {
		t.Errorf("%+v, %+v", *failed, *got)
	}
}

// TestNothingStaysOfAnUnusedGroup checks two cases in which a group must disappear. In the first
// one, a client gets a member id and never joins. In the second one, the last member leaves while
// nothing can be replicated.
func TestNothingStaysOfAnUnusedGroup(t *testing.T) {
	w := newWorld(t)
	w.c.Join(groups.JoinRequest{
		Group: "never", SessionMs: 10_000, ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}}, KnowsIDs: true,
	}, func(groups.JoinResponse) {})
	if all := w.c.List(); len(all) != 1 || all[0].Phase != "Empty" {
		t.Errorf("%+v", all)
	}
	w.sleep(11 * time.Second)
	if all := w.c.List(); len(all) != 0 {
		t.Errorf("%+v", all)
	}

	a := w.consumer("")
	w.sleep(4 * time.Second)
	a.stopped = true
	w.refuse = groups.CoordinatorNotAvailable
	w.c.Leave("g", a.id, "", func(groups.Code) {})
	w.sleep(time.Second)
	w.refuse = groups.OK
	if len(w.state.Group("g").Members) != 1 {
		t.Fatal("the departure was replicated")
	}
	// This client has got a member id, but has not joined yet, so it is no member.
	w.c.Join(groups.JoinRequest{
		Group: "g", SessionMs: 10_000, ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}}, KnowsIDs: true,
	}, func(groups.JoinResponse) {})
	w.c.Expire(w.k.Now() / 1e6)
	w.sleep(time.Second)
	if g := w.state.Group("g"); len(g.Members) > 0 || g.EmptySinceMs == 0 {
		t.Errorf("%+v", g)
	}
}

// TestOnlyTheSubscriptionForTheAssignorIsStored checks that only the subscriptions for the chosen
// assignor are replicated, so that a large group fits into an entry. If a member joins again with
// the same subscriptions at another coordinator, there must be no rebalance.
func TestOnlyTheSubscriptionForTheAssignorIsStored(t *testing.T) {
	w := newWorld(t)
	w.largest = 2000
	join := func(member string) *[]groups.JoinResponse {
		answers, r := new([]groups.JoinResponse), groups.JoinRequest{Group: "g", Member: member, SessionMs: 10_000, RebalanceMs: 30_000, ProtocolType: "consumer"}
		for _, name := range []string{"range", "sticky"} {
			r.Protocols = append(r.Protocols, groups.Protocol{Name: name, Metadata: make([]byte, 800)})
		}
		w.c.Join(r, func(r groups.JoinResponse) { *answers = append(*answers, r) })
		return answers
	}
	a, b := join(""), join("")
	w.sleep(4 * time.Second)
	leader, other := (*a)[0].Member, (*b)[0].Member
	got := w.sync(leader, groups.Member{ID: other, Assignment: []byte("all")})
	w.sleep(time.Second)
	if len(*got) != 1 || (*got)[0].Code != groups.OK {
		t.Fatalf("%+v", *got)
	}
	w.elect()
	again := join(other)
	w.sleep(time.Millisecond)
	if len(*again) != 1 || (*again)[0].Generation != 1 {
		t.Errorf("%+v", *again)
	}
}

// TestAnotherCoordinatorKnowsAllAssignors makes another node the coordinator after two members have
// agreed on the assignor "sticky". A third member, which does not support it, must still be able to
// join, because all three have the assignor "range" in common.
func TestAnotherCoordinatorKnowsAllAssignors(t *testing.T) {
	w := newWorld(t)
	join := func(member string, assignors ...string) *[]groups.JoinResponse {
		answers, r := new([]groups.JoinResponse), groups.JoinRequest{Group: "g", Member: member, SessionMs: 10_000, RebalanceMs: 30_000, ProtocolType: "consumer"}
		for _, name := range assignors {
			r.Protocols = append(r.Protocols, groups.Protocol{Name: name, Metadata: []byte(name)})
		}
		w.c.Join(r, func(r groups.JoinResponse) { *answers = append(*answers, r) })
		return answers
	}
	a, b := join("", "sticky", "range"), join("", "sticky", "range")
	w.sleep(4 * time.Second)
	first, second := (*a)[0], (*b)[0]
	w.sync(first.Member)
	w.sleep(time.Second)
	if first.Protocol != "sticky" || string(first.Members[0].Metadata) != "sticky" {
		t.Fatalf("%+v", first)
	}
	w.elect()
	c := join("", "range")
	join(second.Member, "sticky", "range")
	again := join(first.Member, "sticky", "range")
	w.sleep(time.Second)
	if len(*c) != 1 || (*c)[0].Code != groups.OK || (*c)[0].Protocol != "range" {
		t.Errorf("the third member: %+v", *c)
	}
	if len(*again) != 1 || len((*again)[0].Members) != 3 || string((*again)[0].Members[0].Metadata) != "range" {
		t.Errorf("the leader: %+v", *again)
	}
}

// TestAStaticMemberRestartsBeforeItGivesUpAPartition lets a static member restart after it was told
// to give up a partition, and before it has joined again. The new process does not know that the
// partition is still without an owner, so the coordinator must begin a rebalance itself.
func TestAStaticMemberRestartsBeforeItGivesUpAPartition(t *testing.T) {
	for _, given := range [][]int32{{0}, {0, 1}} {
		w := newWorld(t)
		join := func(kept ...int32) (joined groups.JoinResponse) {
			s := kmsg.NewConsumerMemberMetadata()
			s.Version, s.Topics = 1, []string{"t"}
			if len(kept) > 0 {
				owned := kmsg.NewConsumerMemberMetadataOwnedPartition()
				owned.Topic, owned.Partitions = "t", kept
				s.OwnedPartitions = append(s.OwnedPartitions, owned)
			}
			w.c.Join(groups.JoinRequest{
				Group: "g", Instance: "a", SessionMs: 10_000, RebalanceMs: 10_000, ProtocolType: "consumer",
				Protocols: []groups.Protocol{{Name: "cooperative-sticky", Metadata: s.AppendTo(nil)}}, KnowsIDs: true,
			}, func(r groups.JoinResponse) { joined = r })
			w.sleep(4 * time.Second)
			return joined
		}
		assign := func(member groups.JoinResponse, partitions ...int32) {
			topic := kmsg.NewConsumerMemberAssignmentTopic()
			topic.Topic, topic.Partitions = "t", partitions
			a := kmsg.NewConsumerMemberAssignment()
			a.Topics = append(a.Topics, topic)
			w.c.Sync(groups.SyncRequest{
				Group: "g", Member: member.Member, Instance: "a", Generation: member.Generation,
				Assignments: []groups.Member{{ID: member.Member, Assignment: a.AppendTo(nil)}},
			}, func(groups.SyncResponse) {})
			w.sleep(time.Second)
		}
		first := join(0, 1)
		assign(first, given...)
		w.elect() // another coordinator must know the assignment, too
		again := join()
		if rebalances := len(given) < 2; (again.Generation > first.Generation) != rebalances || again.Code != groups.OK {
			t.Errorf("the member has %v; generation %d after %d, code %d", given, again.Generation, first.Generation, again.Code)
		}
	}
}

// TestAStaticMemberLeavesAfterARestart lets a static member restart, and leave before the rebalance ends. The next
// coordinator must not wait for it, although the replicated group still has the id of the older process.
func TestAStaticMemberLeavesAfterARestart(t *testing.T) {
	w := newWorld(t)
	join := func(metadata string) {
		w.c.Join(groups.JoinRequest{
			Group: "g", Instance: "a", SessionMs: 10_000, RebalanceMs: 30_000, KnowsIDs: true,
			ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range", Metadata: []byte(metadata)}},
		}, func(groups.JoinResponse) {})
	}
	join("old")
	leader := w.join("")
	w.sleep(4 * time.Second)
	w.sync((*leader)[0].Leader)
	w.sync((*leader)[0].Member)
	w.sleep(time.Second)
	w.join("") // begins a rebalance
	join("new")
	code := groups.NotCoordinator
	w.c.Leave("g", "", "a", func(c groups.Code) { code = c })
	w.sleep(time.Second)
	i := slices.IndexFunc(w.state.Group("g").Members, func(m groups.Member) bool { return m.Instance == "a" })
	if i < 0 || code != groups.OK {
		t.Fatalf("code %d, group %+v", code, w.state.Group("g"))
	}
	if m := w.state.Group("g").Members[i]; m.SessionMs != 0 {
		t.Errorf("the next coordinator waits %d ms for %s", m.SessionMs, m.ID)
	}
}

// TestAStaticMemberLeavesWhileItsOlderIDIsReplicated lets a static member restart twice and leave, while nothing is
// replicated. The id of the first restart is then on its way into the replicated group, and must depart, too.
func TestAStaticMemberLeavesWhileItsOlderIDIsReplicated(t *testing.T) {
	w := newWorld(t)
	join := func() {
		w.c.Join(groups.JoinRequest{
			Group: "g", Instance: "a", SessionMs: 10_000, RebalanceMs: 30_000, KnowsIDs: true,
			ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}},
		}, func(groups.JoinResponse) {})
	}
	join()
	leader := w.join("")
	w.sleep(4 * time.Second)
	w.sync((*leader)[0].Leader)
	w.sync((*leader)[0].Member)
	w.sleep(time.Second)
	w.slow = true
	join()
	w.join("") // begins a rebalance, so that the next id is not replicated at once
	join()
	code := groups.NotCoordinator
	w.c.Leave("g", "", "a", func(c groups.Code) { code = c })
	w.sleep(time.Second)
	for _, replicate := range w.waiting {
		replicate()
	}
	w.sleep(time.Second)
	i := slices.IndexFunc(w.state.Group("g").Members, func(m groups.Member) bool { return m.Instance == "a" })
	if i < 0 || code != groups.OK {
		t.Fatalf("code %d, group %+v", code, w.state.Group("g"))
	}
	if m := w.state.Group("g").Members[i]; m.SessionMs != 0 {
		t.Errorf("the next coordinator waits %d ms for %s", m.SessionMs, m.ID)
	}
}

// TestGenerationsNeverGoBack lets a member join while the departure of the last one is still being replicated, or
// after this was reported as failed. Its generation must be a new one, whichever protocol it uses.
func TestGenerationsNeverGoBack(t *testing.T) {
	for i, protocol := range []string{"classic", "consumer", "classic", "consumer"} {
		fails := i >= 2
		w := newWorld(t)
		last := w.consumer("")
		w.sleep(5 * time.Second)
		last.stopped, w.slow, w.late = true, !fails, fails
		w.c.Leave("g", last.id, "", func(groups.Code) {})
		w.sleep(time.Second)
		w.late = false
		code := groups.OK
		join := func() {
			w.c.ConsumerHeartbeat(groups.ConsumerRequest{Group: "g", Member: "m", RebalanceMs: 1000, Names: []string{"log"}, Owned: []groups.Partition{}}, func(r groups.ConsumerResponse) { code = r.Code })
		}
		if protocol == "classic" {
			join = func() { w.consumer("") }
		}
		join()
		w.sleep(time.Second)
		w.slow = false
		w.apply()
		for _, replicate := range w.waiting {
			replicate()
		}
		left := int32(2) // the generation without members
		if w.sleep(time.Second); code == groups.CoordinatorNotAvailable {
			join() // as clients do after this error
		}
		w.sleep(10 * time.Second)
		if g := w.state.Group("g"); g.Generation <= left || len(g.Members) == 0 && g.Consumers == nil {
			t.Errorf("%s: the group has %d members in generation %d, after generation %d (error code %d)", protocol, len(g.Members), g.Generation, left, code)
		}
	}
}
