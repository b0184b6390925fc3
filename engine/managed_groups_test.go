package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/netmodel"
)

// TestGroupsOpenWithoutTheMetadata restarts a node that has lost its copy of the metadata. At
// first, the node does not know which of its replicas store consumer groups and which store
// records. It must open all of them nevertheless. If it took the files of consumer groups for
// damaged logs, it would replace these replicas. After a power loss, all nodes may be in this
// situation, because they do not know yet that the newest metadata is committed. The groups would
// then lose their offsets.
func TestGroupsOpenWithoutTheMetadata(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	last, found := w.nodes[2], false
	for !found {
		h := w.leader()
		h.do(func() { h.node.FindCoordinator("a", time.Second, func(id env.NodeID) { found = id != 0 }) })
		w.sleep(time.Second)
	}
	last.crash()
	for _, name := range last.disk.Files() {
		if strings.HasPrefix(name, "groups/1/") {
			last.disk.LoseEntry(name)
		}
	}
	last.events = nil
	last.start()
	w.active(3)
	w.until(func() bool { return last.node.Cluster().Topic(engine.GroupTopic) != nil }, "topic of the groups")
	opened := 0
	for _, e := range last.events {
		switch {
		case e.Group == 1:
		case e.Kind == env.EventDamaged || e.Kind == env.EventFenced:
			t.Fatalf("group %d: %s", e.Group, e.Text)
		case e.Kind == env.EventRecovered:
			opened++
		}
	}
	if opened == 0 {
		t.Error("the node has no replica of a consumer group")
	}
}

// TestADeposedCoordinatorAnswers lets a consumer join a group whose coordinator is then cut off. The
// coordinator must refuse the waiting request once it is deposed, although no other request arrives.
// The consumer can then look for the new coordinator.
func TestADeposedCoordinatorAnswers(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	on := w.coordinatorOf("a")
	var answers []groups.Code
	on.do(func() {
		on.node.Coordinator("a").Join(groups.JoinRequest{
			Group: "a", SessionMs: 10_000, ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}},
		}, func(r groups.JoinResponse) { answers = append(answers, r.Code) })
	})
	w.eachOther(on, func(h *host) {
		w.net.Cut(netmodel.Addr(on.id), netmodel.Addr(h.id))
		w.net.Cut(netmodel.Addr(h.id), netmodel.Addr(on.id))
	})
	w.until(func() bool { return len(answers) > 0 }, "answer")
	if answers[0] != groups.NotCoordinator {
		t.Errorf("%v", answers)
	}
}

// TestGroupsWithOldNamesAreFound stores an offset as an earlier version did, under a name that is not
// UTF-8. Clients call this group by another name now, and must find it on every node, until they delete
// it.
func TestGroupsWithOldNamesAreFound(t *testing.T) {
	const stored, name = "gr\xfcppe", "gr\uFFFDppe"
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	on := w.coordinatorOf(stored)
	var codes []groups.Code
	on.do(func() {
		on.node.Coordinator(stored).Commit(groups.CommitRequest{Group: stored, Generation: -1, Offsets: []groups.Offset{{Topic: "t", Offset: 7}}},
			func(all []groups.Code) { codes = all })
	})
	w.until(func() bool { return codes != nil }, "commit")
	w.sleep(time.Second) // the followers apply the commit, too
	for _, h := range w.nodes {
		var found env.NodeID
		h.do(func() { h.node.FindCoordinator(name, time.Second, func(id env.NodeID) { found = id }) })
		w.until(func() bool { return found != 0 }, "answer")
		if found != on.id {
			t.Errorf("node %d finds the group on node %d, not %d", h.id, found, on.id)
		}
	}
	c := on.node.Coordinator(name)
	if g := c.Committed(name); g == nil || g.Offsets[0].Offset != 7 {
		t.Fatalf("the group has %+v", g)
	}
	if d := c.Describe(name); d.Phase != "Empty" {
		t.Errorf("the group is %s", d.Phase)
	}
	deleted := groups.Code(-1)
	on.do(func() { c.Delete(name, func(code groups.Code) { deleted = code }) })
	w.until(func() bool { return deleted >= 0 }, "deletion")
	if deleted != groups.OK || c.Committed(stored) != nil {
		t.Errorf("the deletion has the result %d, and leaves %+v", deleted, c.Committed(stored))
	}
}

// coordinatorOf waits until a node coordinates the group, and returns it.
func (w *world) coordinatorOf(group string) (on *host) {
	w.until(func() bool {
		for _, h := range w.nodes {
			h.do(func() { h.node.FindCoordinator(group, time.Second, func(env.NodeID) {}) })
			if h.node.Coordinator(group) != nil {
				on = h
			}
		}
		w.sleep(100 * time.Millisecond)
		return on != nil
	}, "coordinator")
	return on
}

// The first rebalance of a group ends after three seconds. The coordinator hands over just before, between two ticks.
func TestADeposedCoordinatorEndsNoRebalance(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.Tick = 500 * time.Millisecond })
	w.formatAndStart()
	w.active(3)
	on := w.coordinatorOf("a")
	w.sleep(15*time.Second + 250*time.Millisecond)
	var answers []groups.Code
	on.do(func() {
		on.node.Coordinator("a").Join(groups.JoinRequest{
			Group: "a", SessionMs: 10_000, ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}},
		}, func(r groups.JoinResponse) { answers = append(answers, r.Code) })
	})
	w.sleep(3*time.Second - 50*time.Millisecond)
	on.do(func() {
		on.node.TransferLeader(engine.GroupTopic, engine.GroupPartition("a"), on.id%3+1, func(engine.Code) {})
	})
	w.until(func() bool { return len(answers) > 0 }, "answer")
	if answers[0] != groups.NotCoordinator {
		t.Errorf("the member has got %v", answers)
	}
}

// The commit times out on a stalled disk. The old offset is due before the commit is applied after all.
func TestAnOffsetDoesNotExpireAfterACommitThatHasTimedOut(t *testing.T) {
	w := newManaged(t, 1, func(c *engine.Config) {
		c.OffsetRetention = time.Minute
		c.RetentionEvery = time.Second
	})
	w.formatAndStart()
	w.active(1)
	h := w.coordinatorOf("a")
	commit := func(offset int64) groups.Code {
		r := groups.CommitRequest{Group: "a", Generation: -1, Offsets: []groups.Offset{{Topic: "t", Offset: offset}}}
		return ask(t, h, func(done func([]groups.Code)) { h.node.Coordinator("a").Commit(r, done) })[0]
	}
	if code := commit(1); code != groups.OK {
		t.Fatal(code)
	}
	w.sleep(50 * time.Second)
	h.disk.Stall(w.k.Now() + int64(20*time.Second))
	if commit(2) == groups.OK {
		t.Fatal("the commit has not timed out")
	}
	w.sleep(20 * time.Second)
	if g := h.node.Coordinator("a").Committed("a"); g == nil || len(g.Offsets) != 1 || g.Offsets[0].Offset != 2 {
		t.Errorf("the group has %+v", g)
	}
}
