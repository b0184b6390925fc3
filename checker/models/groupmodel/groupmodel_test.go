package groupmodel

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// world has one node, which coordinates all groups. Its clock is right.
type world struct {
	now      time.Duration
	state    *groups.State
	problems []string
	*Model
}

func newWorld() *world {
	w := &world{now: time.Second, state: groups.NewState()}
	w.Model = New(World{
		Now:   func() time.Duration { return w.now },
		Local: func(env.NodeID) time.Duration { return w.now },
		State: func(env.NodeID, int32) *groups.State { return w.state },

		Cluster:     func() *metadata.State { return new(metadata.State) },
		Known:       func() *metadata.State { return new(metadata.State) },
		ClusterOn:   func(env.NodeID) *metadata.State { return new(metadata.State) },
		Congested:   func(env.NodeID, int32) bool { return false },
		ClockErrors: func() (early, late time.Duration) { return 0, 0 },
		Rule: func(oracle, problem string) {
			if problem != "" {
				w.problems = append(w.problems, oracle+": "+problem)
			}
		},
		Session: 10 * time.Second, Retention: time.Minute,
	})
	for i := range int32(partitions) {
		w.Elected(1, i, 1)
	}
	return w
}

// ask passes a request and its answer to the model.
func (w *world) ask(request kmsg.Request, change func(kmsg.Response)) {
	answer := request.ResponseKind()
	change(answer)
	w.Asked(1, request)(answer)
}

// expect checks that the model has found exactly one problem, or none if the text is "".
func (w *world) expect(t *testing.T, oracle, text string) {
	t.Helper()
	found := slices.ContainsFunc(w.problems, func(p string) bool { return strings.HasPrefix(p, oracle+": ") && strings.Contains(p, text) })
	if text == "" && len(w.problems) > 0 || text != "" && (len(w.problems) != 1 || !found) {
		t.Errorf("the model reports %q; want %q of %s", w.problems, text, oracle)
	}
	w.problems = nil
}

func joinOf(member string) *kmsg.JoinGroupRequest {
	r := kmsg.NewPtrJoinGroupRequest()
	r.Version, r.Group, r.MemberID, r.SessionTimeoutMillis, r.RebalanceTimeoutMillis = 9, "g", member, 10_000, 5000
	return r
}

// TestAnswersThatAreNotReplicated gives the model answers of a coordinator that has replicated nothing.
func TestAnswersThatAreNotReplicated(t *testing.T) {
	w := newWorld()
	joined := func(generation int32) func(kmsg.Response) {
		return func(a kmsg.Response) {
			r := a.(*kmsg.JoinGroupResponse)
			r.MemberID, r.LeaderID, r.Generation = "m", "m", generation
		}
	}
	w.ask(joinOf("m"), joined(1))
	w.expect(t, "", "")
	w.ask(joinOf("m"), joined(0))
	w.expect(t, checker.GroupOwnership, "announced after")

	beat := kmsg.NewPtrHeartbeatRequest()
	beat.Group, beat.MemberID, beat.Generation = "g", "m", 1
	w.ask(beat, func(kmsg.Response) {})
	w.expect(t, "", "")
	beat.Generation = 0
	w.ask(beat, func(kmsg.Response) {})
	w.expect(t, checker.GroupOwnership, "no such member")

	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.MemberID, sync.Generation = "g", "m", 1
	w.ask(sync, func(kmsg.Response) {})
	w.expect(t, checker.GroupOwnership, "not replicated")

	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Group, commit.Generation = 8, "g", -1
	topic, part := kmsg.NewOffsetCommitRequestTopic(), kmsg.NewOffsetCommitRequestTopicPartition()
	topic.Topic, topic.Partitions = "log", append(topic.Partitions, part)
	commit.Topics = append(commit.Topics, topic)
	w.ask(commit, func(a kmsg.Response) {
		one := kmsg.NewOffsetCommitResponseTopic()
		one.Topic, one.Partitions = "log", append(one.Partitions, kmsg.NewOffsetCommitResponseTopicPartition())
		a.(*kmsg.OffsetCommitResponse).Topics = append(a.(*kmsg.OffsetCommitResponse).Topics, one)
	})
	w.expect(t, checker.CommittedOffsets, "not replicated")

	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group = 5, "g"
	w.ask(fetch, func(a kmsg.Response) {
		one, p := kmsg.NewOffsetFetchResponseTopic(), kmsg.NewOffsetFetchResponseTopicPartition()
		one.Topic, p.Offset, p.Metadata = "log", 7, new("x")
		one.Partitions = append(one.Partitions, p)
		a.(*kmsg.OffsetFetchResponse).Topics = append(a.(*kmsg.OffsetFetchResponse).Topics, one)
	})
	w.expect(t, checker.CommittedOffsets, "gets the offset 7")
}

// TestRebalanceWithoutEnd lets a member wait for longer than its rebalance timeout.
func TestRebalanceWithoutEnd(t *testing.T) {
	w := newWorld()
	home := w.homeOf("g").number
	w.Asked(1, joinOf("m"))
	for range 100 {
		w.Watch(home, 1, false)
		w.now += time.Second
	}
	w.expect(t, "", "")
	for range 7 {
		w.Watch(home, 1, true)
		w.now += time.Second
	}
	w.expect(t, "", "")
	for range 7 {
		w.Watch(home, 1, true)
		w.now += time.Second
	}
	w.expect(t, checker.GroupProgress, "has not answered")
}

// TestPausesRenewSessions lets a coordinator stand still. Only a session that has certainly ended meanwhile begins anew.
func TestPausesRenewSessions(t *testing.T) {
	for _, c := range []struct {
		about                 string
		accepted, asked, want time.Duration // the requests of the member, and when its session ends
		paused                bool
	}{
		{"the session ends during the pause", 5 * time.Second, 5 * time.Second, 30 * time.Second, true},
		{"the session ends after the pause", 12 * time.Second, 12 * time.Second, 22 * time.Second, true},
		{"a refused request may have extended the session", 5 * time.Second, 12 * time.Second, 15 * time.Second, true},
		{"the node was not paused", 5 * time.Second, 5 * time.Second, 15 * time.Second, false},
	} {
		w := newWorld()
		h, s := w.homeOf("g"), &groups.Consumer{ID: "m"}
		h.groups["g"] = &record{Group: &groups.Group{ID: "g", Consumers: &groups.Consumers{Members: []*groups.Consumer{s}}}}
		talk := h.at(1).talk("g")
		talk.member("m").heard, talk.member("m").asked = c.accepted, c.asked
		if w.now = 14 * time.Second; c.paused {
			w.Paused(1)
		}
		w.now = 20 * time.Second
		w.Resumed(1)
		if got := h.at(1).consumerEnd(talk, s); got != c.want {
			t.Errorf("%s: it ends after %v, want %v", c.about, got, c.want)
		}
	}
}

// A session that begins with an election may end a tick later, and so less than a second before the end of a pause.
func TestAPauseNeedNotRenewTheFirstSession(t *testing.T) {
	for late, renewed := range map[time.Duration]bool{1020 * time.Millisecond: false, 1080 * time.Millisecond: true} {
		w := newWorld()
		w.Tick = 50 * time.Millisecond
		h := w.homeOf("g")
		s := &groups.Consumer{ID: "m"}
		members := &groups.Consumers{Members: []*groups.Consumer{s}}
		h.groups["g"] = &record{Group: &groups.Group{ID: "g", Consumers: members}}
		talk := h.at(1).talk("g")
		end := h.at(1).consumerEnd(talk, s)
		w.now = end - time.Second
		w.Paused(1)
		w.now = end + late
		w.Resumed(1)
		if got := h.at(1).consumerEnd(talk, s) > end; got != renewed {
			t.Errorf("%v after its end, the session is renewed: %t", late, got)
		}
	}
}

// TestGenerationStoredTooLate lets a generation be stored after the coordinator has asked its member to join again. The
// member may then be removed before its session ends, but not if it has got its partitions.
func TestGenerationStoredTooLate(t *testing.T) {
	for _, c := range []struct {
		code groups.Code // in the answer to the request for the partitions
		want string
	}{
		{groups.RebalanceInProgress, ""},
		{groups.OK, "it had more time to join again"},
	} {
		w := newWorld()
		w.ask(joinOf("m"), func(a kmsg.Response) {
			r := a.(*kmsg.JoinGroupResponse)
			r.MemberID, r.LeaderID, r.Generation = "m", "m", 1
		})
		sync := kmsg.NewPtrSyncGroupRequest()
		sync.Group, sync.MemberID, sync.Generation = "g", "m", 1
		answered := w.Asked(1, sync)
		w.now += 5 * time.Second
		answer := kmsg.NewPtrSyncGroupResponse()
		answer.ErrorCode = int16(c.code)
		answered(answer)

		w.now += 5 * time.Second
		stored := &groups.Group{ID: "g", Generation: 1, Members: []groups.Member{{ID: "m", SessionMs: 30_000, RebalMs: 5000}}}
		coordinator := w.homeOf("g").at(1)
		got := coordinator.goes(coordinator.talk("g"), stored, &stored.Members[0], &groups.Group{ID: "g", Generation: 2})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("after the error code %d, the model says %q about the removal; want %q", c.code, got, c.want)
		}
	}
}

// TestRebalanceKeepsItsDeadline lets a new member with a long timeout begin a rebalance, and leave before it ends.
func TestRebalanceKeepsItsDeadline(t *testing.T) {
	w := newWorld()
	watch := func(seconds int) {
		for range seconds {
			w.Watch(w.homeOf("g").number, 1, true)
			w.now += time.Second
		}
	}
	patient := joinOf("patient")
	patient.RebalanceTimeoutMillis = 20_000
	answer := w.Asked(1, patient)
	w.Asked(1, joinOf("m"))
	watch(2)
	answer(&kmsg.JoinGroupResponse{ErrorCode: int16(groups.UnknownMemberID)})
	watch(18)
	w.expect(t, "", "")
	watch(5)
	w.expect(t, checker.GroupProgress, "has not answered")
}

// A static member gets an answer after another process has asked for its place. It may be replaced only while that request waits.
func TestAHeartbeatOvertakesAJoin(t *testing.T) {
	w := newWorld()
	c := w.homeOf("g").at(1)
	talk := c.talk("g")
	talk.member("old").instance = "i"
	join := joinOf("")
	join.InstanceID = new("i")
	answered := w.Asked(1, join)
	mayGo := func() bool {
		w.now += time.Second
		c.accepted(talk, &request{group: "g", at: w.now}, "old")
		stored := &groups.Group{ID: "g", Generation: 1, Members: []groups.Member{{ID: "old", Instance: "i", SessionMs: 30_000, RebalMs: 30_000}}}
		return c.goes(talk, stored, &stored.Members[0], &groups.Group{ID: "g", Generation: 1}) == ""
	}
	if !mayGo() {
		t.Error("the member must stay, although the join still waits")
	}
	refusal := kmsg.NewPtrJoinGroupResponse()
	refusal.ErrorCode = int16(groups.CoordinatorNotAvailable)
	answered(refusal)
	if mayGo() {
		t.Error("the member may go, although the join was refused")
	}
}
