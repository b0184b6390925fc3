package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/netmodel"
)

func rackOf(id env.NodeID) string { return fmt.Sprint("rack", id) }

// inRacks puts each node into a rack of its own. Followers stay in the in-sync set for longer than they serve readers.
func inRacks(c *engine.Config) {
	c.KafkaAddress, c.ISRLag, c.Idle = fmt.Sprintf("node%d:9092", c.Node), 30*time.Second, quiet.DefaultConfig()
	for i := range c.Topology.Nodes {
		c.Topology.Nodes[i].Rack = rackOf(c.Topology.Nodes[i].ID)
	}
}

// rackWorld returns a cluster whose log has two records, with its leader and a follower.
func rackWorld(t *testing.T) (w *world, leader, follower *host) {
	t.Helper()
	w = newWorld(t, 3, inRacks)
	w.formatAndStart()
	w.produce("t", 0, "one")
	w.produce("t", 0, "two")
	w.sleep(3 * time.Second)
	leader = w.leader()
	return w, leader, w.nodes[leader.id%3]
}

// readIn fetches for a client in the rack of the host `near`.
func (h *host) readIn(near *host, offset int64, epoch int32) engine.FetchResponse {
	var got *engine.FetchResponse
	h.do(func() {
		r := engine.FetchRequest{Topic: "t", Offset: offset, LeaderEpoch: epoch, Rack: rackOf(near.id)}
		h.node.Fetch(r, func(a engine.FetchResponse) { got = &a })
	})
	h.w.until(func() bool { return got != nil }, "answer to a fetch")
	return *got
}

func wantRead(t *testing.T, what string, a engine.FetchResponse, code engine.Code, from env.NodeID, records bool) {
	t.Helper()
	if a.Err != code || a.ReadFrom != from || len(a.Batches) > 0 != records {
		t.Errorf("%s: %v with %d bytes, and the client goes to node %d; want %v and node %d", what, a.Err, len(a.Batches), a.ReadFrom, code, from)
	}
}

func TestAClientReadsFromTheFollowerInItsRack(t *testing.T) {
	w, l, f := rackWorld(t)
	epoch := l.statusOf("t", 0).LeaderEpoch
	wantRead(t, "leader", l.readIn(f, 0, epoch), engine.None, f.id, false)
	wantRead(t, "leader, when the client returns", l.readIn(f, 0, epoch), engine.None, 0, true)
	wantRead(t, "leader, at the next offset", l.readIn(f, 1, epoch), engine.None, f.id, false)
	wantRead(t, "leader, beyond the end", l.readIn(f, 9, epoch), engine.OffsetOutOfRange, 0, false)
	wantRead(t, "leader in the rack", l.readIn(l, 0, epoch), engine.None, 0, true)
	wantRead(t, "rack without a replica", l.readIn(&host{id: 9}, 0, epoch), engine.None, 0, true)

	a := f.readIn(f, 0, epoch)
	if wantRead(t, "follower", a, engine.None, 0, true); !a.Follower || a.HighWatermark != 2 || a.LastStable != 2 {
		t.Errorf("the follower answers %+v", a)
	}
	wantRead(t, "old epoch", f.readIn(f, 0, epoch-1), engine.FencedLeaderEpoch, 0, false)
	wantRead(t, "future epoch", f.readIn(f, 0, epoch+1), engine.UnknownLeaderEpoch, 0, false)
	wantRead(t, "follower, beyond the end", f.readIn(f, 9, epoch), engine.NotLeaderOrFollower, l.id, false)
	wantRead(t, "follower in another rack", f.readIn(l, 0, epoch), engine.NotLeaderOrFollower, l.id, false)
	linearizable := f.poll(engine.FetchRequest{Rack: rackOf(f.id), Linearizable: true})
	w.sleep(10 * time.Second)
	wantRead(t, "linearizable", linearizable.response, engine.NotLeaderOrFollower, 0, false)

	wantRead(t, "leader of an idle partition", l.readIn(f, 0, epoch), engine.None, f.id, false)
	wantRead(t, "follower of an idle partition", f.readIn(f, 0, epoch), engine.None, 0, true)
	l.do(func() {
		l.node.DeleteRecords(engine.DeleteRecordsRequest{Topic: "t", Offset: 1, LeaderEpoch: -1}, func(engine.DeleteRecordsResponse) {})
	})
	w.sleep(time.Second)
	wantRead(t, "follower, before the start", f.readIn(f, 0, epoch), engine.NotLeaderOrFollower, l.id, false)
}

// TestAFollowerNamesTheLeaderToAClientWithoutARack matters to librdkafka, which can end up at a follower although it
// knows the leader. New metadata does not move it, because nothing in there has changed.
func TestAFollowerNamesTheLeaderToAClientWithoutARack(t *testing.T) {
	w, l, f := rackWorld(t)
	epoch := l.statusOf("t", 0).LeaderEpoch
	read := func(epoch int32) engine.FetchResponse {
		r := engine.FetchRequest{Topic: "t", LeaderEpoch: epoch}
		return ask(t, f, func(done func(engine.FetchResponse)) { f.node.Fetch(r, done) })
	}
	wantRead(t, "current epoch", read(epoch), engine.NotLeaderOrFollower, l.id, false)
	wantRead(t, "old epoch", read(epoch-1), engine.NotLeaderOrFollower, 0, false)
	wantRead(t, "no epoch", read(-1), engine.NotLeaderOrFollower, 0, false)
	cutOffFollower(w, f)
	w.sleep(time.Minute)
	wantRead(t, "without a leader", read(epoch), engine.NotLeaderOrFollower, 0, false)
}

func TestAFollowerAnswersWaitingFetchesAtTheCommit(t *testing.T) {
	w, l, f := rackWorld(t)
	wait := func(offset int64) *polled {
		return f.poll(engine.FetchRequest{Rack: rackOf(f.id), Offset: offset, MinBytes: 1, MaxWait: time.Minute})
	}
	atEnd, ahead, far := wait(2), wait(3), wait(99)
	l.produce(t, batch("three"))
	w.sleep(10 * time.Millisecond) // much less than the time between heartbeats
	wantRead(t, "at the end", atEnd.response, engine.None, 0, true)
	l.produce(t, batch("four"))
	w.sleep(10 * time.Millisecond)
	wantRead(t, "ahead of the follower", ahead.response, engine.None, 0, true)
	w.sleep(time.Second)
	wantRead(t, "far ahead", far.response, engine.NotLeaderOrFollower, 0, false)
}

func cutOffFollower(w *world, f *host) {
	w.eachOther(f, func(h *host) {
		w.net.Partition([]netmodel.Addr{netmodel.Addr(f.id)}, []netmodel.Addr{netmodel.Addr(h.id)})
	})
}

// TestAFollowerWithoutALeaderNamesANodeThatKnowsTheWay matters to franz-go. It stays at a node that refuses a fetch
// without naming another one.
func TestAFollowerWithoutALeaderNamesANodeThatKnowsTheWay(t *testing.T) {
	w, l, f := rackWorld(t)
	epoch := l.statusOf("t", 0).LeaderEpoch
	var others []env.NodeID
	w.eachOther(f, func(h *host) { others = append(others, h.id) })
	w.sleep(3 * time.Second)
	cutOffFollower(w, f)
	w.sleep(5 * time.Second)
	for _, when := range []string{"at first", "when all others seem offline"} {
		a := f.readIn(f, 0, epoch)
		if a.Err != engine.NotLeaderOrFollower || !slices.Contains(others, a.ReadFrom) {
			t.Errorf("%s: %+v", when, a)
		}
		w.sleep(time.Minute)
	}
}

func TestAFollowerThatFallsBehindSendsItsReadersBack(t *testing.T) {
	for name, fault := range map[string]func(w *world, l, f *host){
		"stalled disk": func(w *world, _, f *host) { f.disk.Stall(w.k.Now() + int64(time.Minute)) },
		"cut off":      func(w *world, _, f *host) { cutOffFollower(w, f) },
	} {
		t.Run(name, func(t *testing.T) {
			w, l, f := rackWorld(t)
			epoch := l.statusOf("t", 0).LeaderEpoch
			fault(w, l, f)
			for range 30 {
				l.produce(t, batch(strings.Repeat("x", 100)))
				w.sleep(100 * time.Millisecond)
			}
			if a := f.readIn(f, 0, epoch); a.Err != engine.NotLeaderOrFollower || a.ReadFrom == 0 || a.ReadFrom == f.id {
				t.Errorf("the follower answers %v, and names node %d", a.Err, a.ReadFrom)
			}
			wantRead(t, "leader", l.readIn(f, 0, epoch), engine.None, 0, true)
			f.disk.Unstall()
			w.net.HealAll()
			w.sleep(3 * time.Second)
			wantRead(t, "leader, later", l.readIn(f, 0, epoch), engine.None, f.id, false)
			wantRead(t, "follower, later", f.readIn(f, 0, epoch), engine.None, 0, true)
		})
	}
}

func TestAFollowerThatLeavesSendsItsReadersBack(t *testing.T) {
	w := newManaged(t, 3, inRacks)
	w.formatAndStart()
	w.active(3)
	w.join()
	w.active(4)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	w.produce("t", 0, "one")
	w.sleep(3 * time.Second)
	s := w.nodes[0].statusOf("t", 0)
	f := w.nodes[s.Replicas[2]-1]
	waiting := f.poll(engine.FetchRequest{Rack: rackOf(f.id), Offset: 1, MinBytes: 1, MaxWait: time.Hour})
	if w.sleep(time.Second); f.id == s.Leader || waiting.answers > 0 {
		t.Fatalf("node %d is no follower at which a fetch waits: %+v", f.id, waiting.response)
	}
	w.administer(metadata.DrainNode{Node: f.id})
	w.until(func() bool { return !f.hasDirectory(s.Group) }, "removal of the replica")
	w.sleep(3 * time.Second)
	wantRead(t, "waiting fetch", waiting.response, engine.NotLeaderOrFollower, 0, false)
	s = f.statusOf("t", 0)
	wantRead(t, "later fetch", f.readIn(f, 1, s.LeaderEpoch), engine.NotLeaderOrFollower, s.Leader, false)
}
