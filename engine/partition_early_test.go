package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// named runs the world until a node names a leader of the partition other than the given one. It
// returns the new leader and its epoch at the moment when the first client can learn of them.
func (w *world) named(topic string, number int32, other env.NodeID) (found *host, epoch int32) {
	w.t.Helper()
	w.until(func() bool {
		for _, h := range w.nodes {
			if !h.loop.Alive() || !h.node.Ready() {
				continue
			}
			if s := h.statusOf(topic, number); s.Leader != 0 && s.Leader != other {
				found, epoch = w.nodes[s.Leader-1], s.LeaderEpoch
			}
		}
		return found != nil
	}, "new leader")
	return found, epoch
}

// TestFirstRequestsToANewLeader changes the leader of a partition again and again. Each time, it sends
// requests to the new leader as soon as any node names it. The leader must not refuse them.
func TestFirstRequestsToANewLeader(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
	w.produce("a", 0, "one")
	changes := map[string]func(*host){
		"crash": (*host).crash,
		"stop": func(h *host) {
			s := h.stop()
			w.until(func() bool { return len(s.errs) > 0 }, "end of the stop")
			h.over()
		},
		"transfer": func(h *host) {
			h.do(func() { h.node.TransferLeader("a", 0, h.id%3+1, func(engine.Code) {}) })
		},
	}
	for round := range 12 {
		name := []string{"crash", "stop", "transfer"}[round%3]
		old, _ := w.named("a", 0, 0)
		w.until(func() bool { return len(old.statusOf("a", 0).ISR) == 3 }, "in-sync set")
		changes[name](old)
		l, epoch := w.named("a", 0, old.id)
		var codes []engine.Code
		l.do(func() {
			l.node.Produce(engine.ProduceRequest{Topic: "a", Batch: batch("first"), LeaderEpoch: epoch}, func(r engine.ProduceResponse) { codes = append(codes, r.Err) })
			l.node.Fetch(engine.FetchRequest{Topic: "a", MaxBytes: 1 << 10, MaxWait: time.Second, LeaderEpoch: epoch}, func(r engine.FetchResponse) { codes = append(codes, r.Err) })
			l.node.ListOffsets(engine.ListOffsetsRequest{Topic: "a", Timestamp: engine.Latest, LeaderEpoch: epoch}, func(r engine.ListOffsetsResponse) { codes = append(codes, r.Err) })
			l.node.EpochEnd(engine.EpochEndRequest{Topic: "a", Epoch: 1, LeaderEpoch: epoch}, func(r engine.EpochEndResponse) { codes = append(codes, r.Err) })
			l.node.DeleteRecords(engine.DeleteRecordsRequest{Topic: "a", LeaderEpoch: epoch}, func(r engine.DeleteRecordsResponse) { codes = append(codes, r.Err) })
		})
		w.until(func() bool { return len(codes) == 5 }, "answers")
		for _, c := range codes {
			if c != engine.None {
				t.Errorf("%s, round %d: the first requests are answered with %v", name, round, codes)
				break
			}
		}
		if !old.loop.Alive() {
			old.start()
		}
	}
}

// TestFirstRequestsToANewCoordinator does the same with requests for a consumer group.
func TestFirstRequestsToANewCoordinator(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	id := ask(t, w.nodes[0], func(done func(env.NodeID)) { w.nodes[0].node.FindCoordinator("a", time.Second, done) })
	if id == 0 {
		t.Fatal("the first request for a coordinator finds none")
	}
	committed := ask(t, w.nodes[id-1], func(done func(*kafka.Response)) {
		commit := &kmsg.OffsetCommitRequest{Version: 5, Group: "a", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}},
		}}}
		server := kafka.NewServer(w.nodes[id-1].node, w.nodes[id-1].node.Guide())
		server.Handle(&kafka.Request{Key: commit.Key(), Version: 5, Body: commit}, done)
	})
	if code := committed.Body.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		t.Fatal("the commit fails with error", code)
	}
	number := engine.GroupPartition("a")
	for round := range 6 {
		old := w.nodes[id-1]
		old.crash()
		l, _ := w.named(engine.GroupTopic, number, old.id)
		codes := map[string]int16{}
		l.do(func() {
			send := func(r kmsg.Request, code func(kmsg.Response) int16) {
				r.SetVersion(min(r.MaxVersion(), 7))
				server := kafka.NewServer(l.node, l.node.Guide())
				server.Handle(&kafka.Request{Key: r.Key(), Version: r.GetVersion(), Body: r}, func(a *kafka.Response) {
					codes[kmsg.NameForKey(r.Key())] = code(a.Body)
				})
			}
			send(&kmsg.HeartbeatRequest{Group: "a"}, func(a kmsg.Response) int16 { return a.(*kmsg.HeartbeatResponse).ErrorCode })
			send(&kmsg.JoinGroupRequest{Group: "a"}, func(a kmsg.Response) int16 { return a.(*kmsg.JoinGroupResponse).ErrorCode })
			send(&kmsg.OffsetFetchRequest{Group: "a"}, func(a kmsg.Response) int16 { return a.(*kmsg.OffsetFetchResponse).ErrorCode })
			send(&kmsg.DescribeGroupsRequest{Groups: []string{"a"}}, func(a kmsg.Response) int16 { return a.(*kmsg.DescribeGroupsResponse).Groups[0].ErrorCode })
		})
		var list *kmsg.ListGroupsResponse
		l.do(func() {
			server := kafka.NewServer(l.node, l.node.Guide())
			ask := &kafka.Request{Key: int16(kmsg.ListGroups), Version: 4, Body: &kmsg.ListGroupsRequest{Version: 4}}
			server.Handle(ask, func(a *kafka.Response) {
				list = a.Body.(*kmsg.ListGroupsResponse)
			})
		})
		if list.ErrorCode != 14 && !slices.ContainsFunc(list.Groups, func(g kmsg.ListGroupsResponseGroup) bool { return g.Group == "a" }) {
			t.Errorf("round %d: the new coordinator leaves the group out of its list", round)
		}
		w.until(func() bool { return len(codes) == 4 }, "answers")
		for name, code := range codes {
			if slices.Contains([]groups.Code{groups.NotCoordinator, groups.CoordinatorNotAvailable}, groups.Code(code)) {
				t.Errorf("round %d: the new coordinator refuses %s with error %d", round, name, code)
			}
		}
		old.start()
		w.until(func() bool { return len(l.statusOf(engine.GroupTopic, number).ISR) == 3 }, "in-sync set")
		id = l.id
	}
}
