package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/examples/kv/store"
	"github.com/lockstep-log/lockstep/netmodel"
)

// TestEveryNodeTakesRequests sends commands and reads to each of four nodes. One of them has no replica of
// the group.
func TestEveryNodeTakesRequests(t *testing.T) {
	w := newManaged(t, 4, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First
	w.leaderOf(g)
	w.sleep(3 * time.Second) // the nodes announce what they know, and the leader reports itself

	without := 0
	for i, h := range w.nodes {
		put := store.Request{Op: store.Put, Key: "k", Value: fmt.Sprint(i)}
		r := ask(t, h, func(done func(engine.ProposeResponse)) { h.node.Execute(g, put.Command(), time.Second, done) })
		if r.Err != engine.None {
			t.Fatalf("node %d does not execute a command: %+v", h.id, r)
		}
		refused := store.Request{Op: store.CAS, Key: "k", Old: "another", Value: "x"}
		r = ask(t, h, func(done func(engine.ProposeResponse)) { h.node.Execute(g, refused.Command(), time.Second, done) })
		if r.Err != engine.None || string(r.Result.Data) != fmt.Sprint(i) || r.Result.Err == nil || r.Result.Err.Error() != store.ErrChanged.Error() {
			t.Errorf("node %d answers a command that the store refuses with %+v", h.id, r)
		}
		read := ask(t, h, func(done func(engine.ProposeResponse)) { h.node.ReadIndex(g, time.Second, done) })
		if read.Err != engine.None || read.Index < r.Index {
			t.Errorf("node %d: a read needs index %d (%v), and the last write has index %d", h.id, read.Index, read.Err, r.Index)
		}
		m, ok := h.node.Machine(g).(*memstate.Machine[*store.Store])
		if !ok {
			without++
			continue
		}
		w.until(func() bool { return m.AppliedIndex() >= read.Index }, "replica that has applied the write")
		if got := string(m.State().Get("k").Data); got != fmt.Sprint(i) {
			t.Errorf("node %d reads %q", h.id, got)
		}
	}
	if without != 1 {
		t.Errorf("%d nodes have no replica", without)
	}
}

// TestANodeWithoutReplicaFindsTheLeader sends a command to a node of a static cluster that has no replica of
// the group, and so takes no part in its elections.
func TestANodeWithoutReplicaFindsTheLeader(t *testing.T) {
	w := newWorld(t, 4, func(cfg *engine.Config) {
		cfg.NewMachine = store.NewMachine
		p := &cfg.Topology.Partitions[0]
		p.Replicas, p.MinISR = p.Replicas[:3], 2
	})
	w.formatAndStart()
	w.leader()
	w.sleep(3 * time.Second)
	other := w.nodes[3]
	for try := 0; ; try++ {
		put := store.Request{Op: store.Put, Key: "k", Value: "v"}
		r := ask(t, other, func(done func(engine.ProposeResponse)) { other.node.Execute(1, put.Command(), time.Second, done) })
		if r.Err == engine.None {
			break
		}
		if r.Unknown || try == 3 {
			t.Fatalf("attempt %d: %+v", try, r)
		}
	}
}

// TestRequestsInAStaticCluster sends a command to each node.
func TestRequestsInAStaticCluster(t *testing.T) {
	w := newWorld(t, 3, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
	w.formatAndStart()
	w.leader()
	w.sleep(3 * time.Second)
	for _, h := range w.nodes {
		put := store.Request{Op: store.Put, Key: "k", Value: "v"}
		if r := ask(t, h, func(done func(engine.ProposeResponse)) { h.node.Execute(1, put.Command(), time.Second, done) }); r.Err != engine.None {
			t.Errorf("node %d: %+v", h.id, r)
		}
	}
}

// TestALostRequestIsAnswered cuts off the leader after another node has passed a command on to it. The
// caller must learn that the outcome is unknown.
func TestALostRequestIsAnswered(t *testing.T) {
	w := newWorld(t, 3, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
	w.formatAndStart()
	leader := w.leader()
	w.sleep(3 * time.Second)
	var other *host
	w.eachOther(leader, func(h *host) { other = h })
	var got *engine.ProposeResponse
	send := func(timeout time.Duration) {
		got = nil
		put := store.Request{Op: store.Put, Key: "k", Value: "v"}
		other.do(func() {
			other.node.Execute(1, put.Command(), timeout, func(r engine.ProposeResponse) { got = &r })
		})
	}
	lost := func() bool { return got != nil && got.Unknown && got.Err == engine.RequestTimedOut }

	w.net.Cut(netmodel.Addr(leader.id), netmodel.Addr(other.id))
	w.net.Cut(netmodel.Addr(other.id), netmodel.Addr(leader.id))
	send(200 * time.Millisecond)
	w.until(func() bool { return got != nil }, "answer in time")
	if !lost() {
		t.Errorf("after a timeout: %+v", got)
	}
	w.net.HealAll()
	w.until(func() bool { return w.leader().node.Ready() }, "leader")
	w.sleep(3 * time.Second)
	leader = w.leader()
	if leader == other {
		w.eachOther(leader, func(h *host) { other = h })
	}
	send(time.Hour)
	leader.crash()
	w.until(func() bool { return got != nil }, "answer after a crash of the leader")
	if !lost() {
		t.Errorf("after a crash: %+v", got)
	}
}

// TestANodeFetchesALargeState reads a state of many messages on a node without a replica.
func TestANodeFetchesALargeState(t *testing.T) {
	w := newManaged(t, 4, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First
	leader := w.leaderOf(g)
	w.sleep(3 * time.Second)
	var without *host
	for _, h := range w.nodes {
		if h.node.Machine(g) == nil {
			without = h
		}
	}
	const values = 40
	for i := range values {
		put := store.Request{Op: store.Put, Key: fmt.Sprint(i), Value: strings.Repeat("v", 10_000)}
		if r := ask(t, without, func(done func(engine.ProposeResponse)) { without.node.Execute(g, put.Command(), time.Second, done) }); r.Err != engine.None {
			t.Fatalf("put: %+v", r)
		}
		r := ask(t, without, func(done func(engine.ProposeResponse)) { without.node.FetchState(g, time.Second, done) })
		if want := string(leader.node.Machine(g).(*memstate.Machine[*store.Store]).State().Save(nil)); r.Err != engine.None || string(r.Result.Data) != want {
			t.Fatalf("after %d writes, the node gets %d bytes of %d (%v)", i+1, len(r.Result.Data), len(want), r.Err)
		}
	}

	var got *engine.ProposeResponse
	without.do(func() { without.node.FetchState(g, time.Second, func(r engine.ProposeResponse) { got = &r }) })
	w.sleep(time.Millisecond)
	w.net.Cut(netmodel.Addr(without.id), netmodel.Addr(leader.id)) // it gets the first piece, and cannot ask for the next one
	w.until(func() bool { return got != nil }, "answer after the connection was lost")
	if got.Err != engine.RequestTimedOut {
		t.Errorf("after the connection was lost: %v, %d bytes", got.Err, len(got.Result.Data))
	}
}

// TestANodeWithAFencedReplicaPassesRequestsOn sends a command to a node whose replica is out of service.
func TestANodeWithAFencedReplicaPassesRequestsOn(t *testing.T) {
	withStore := func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine }
	check := func(w *world, g env.GroupID) {
		var h *host
		w.eachOther(w.leaderOf(g), func(other *host) { h = other })
		w.sleep(3 * time.Second)
		h.do(func() { h.node.Replica(g).Fence(errors.New("planted")) })
		var r engine.ProposeResponse
		for range 5 {
			put := store.Request{Op: store.Put, Key: "k", Value: "v"}
			if r = ask(t, h, func(done func(engine.ProposeResponse)) { h.node.Execute(g, put.Command(), time.Second, done) }); r.Err == engine.None || r.Unknown {
				break
			}
		}
		if r.Err != engine.None {
			t.Errorf("group %d, node %d: %+v", g, h.id, r)
		}
	}
	static := newWorld(t, 3, withStore)
	static.formatAndStart()
	check(static, 1)
	managed := newManaged(t, 3, withStore)
	managed.formatAndStart()
	managed.active(3)
	check(managed, managed.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First)
}

// TestAFencedLeaderFindsItsSuccessor takes the leader's replica out of service. At first, the other nodes still
// name this node as the leader. It must not believe that for ever.
func TestAFencedLeaderFindsItsSuccessor(t *testing.T) {
	withStore := func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine }
	check := func(w *world, g env.GroupID) {
		h := w.leaderOf(g)
		w.sleep(3 * time.Second)
		h.do(func() { h.node.Replica(g).Fence(errors.New("planted")) })
		put := store.Request{Op: store.Put, Key: "k", Value: "v"}
		var r engine.ProposeResponse
		for range 1000 {
			r = ask(t, h, func(done func(engine.ProposeResponse)) { h.node.Execute(g, put.Command(), time.Second, done) })
			if r.Err == engine.None {
				return
			}
			w.sleep(10 * time.Millisecond)
		}
		t.Errorf("group %d, node %d: after 10 seconds: %+v", g, h.id, r)
	}
	static := newWorld(t, 3, withStore)
	static.formatAndStart()
	static.leader()
	check(static, 1)
	managed := newManaged(t, 3, withStore)
	managed.formatAndStart()
	managed.active(3)
	check(managed, managed.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First)
}

// TestNoDoubtWithoutAConnection sends commands to a node without a replica, whose connection to the leader is
// closed. They cannot have been executed, and the caller must learn this at once.
func TestNoDoubtWithoutAConnection(t *testing.T) {
	w := newManaged(t, 4, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First
	leader := w.leaderOf(g)
	w.sleep(3 * time.Second)
	i := slices.IndexFunc(w.nodes, func(h *host) bool { return h.node.Machine(g) == nil })
	leader.crash()
	for try := 0; ; try++ {
		put := store.Request{Op: store.Put, Key: "k", Value: "v"}
		r := ask(t, w.nodes[i], func(done func(engine.ProposeResponse)) { w.nodes[i].node.Execute(g, put.Command(), time.Minute, done) })
		if r.Err == engine.None {
			break
		}
		if r.Unknown && try > 0 { // the first command was sent before the node noticed
			t.Fatalf("attempt %d: %+v", try, r)
		}
		w.sleep(time.Millisecond)
	}
}

// TestAReplacedLeaderIsNotAwaited cuts off the leader just after another node has passed a command on to it,
// without closing the connection. When there is another leader, the caller must soon learn that the outcome
// is unknown.
func TestAReplacedLeaderIsNotAwaited(t *testing.T) {
	w := newWorld(t, 3, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
	w.formatAndStart()
	leader := w.leader()
	w.sleep(3 * time.Second)
	var other *host
	w.eachOther(leader, func(h *host) { other = h })
	w.eachOther(leader, func(h *host) { w.net.Cut(netmodel.Addr(leader.id), netmodel.Addr(h.id)) })
	var got *engine.ProposeResponse
	began := w.k.Now()
	put := store.Request{Op: store.Put, Key: "k", Value: "v"}
	other.do(func() {
		other.node.Execute(1, put.Command(), time.Hour, func(r engine.ProposeResponse) { got = &r })
	})
	w.until(func() bool { return got != nil }, "answer")
	if took := time.Duration(w.k.Now() - began); !got.Unknown || took > 5*time.Second {
		t.Errorf("after %v: %+v", took, got)
	}
}

func TestAStoppingLeaderAnswersWhatItHasProposed(t *testing.T) {
	for _, slow := range []string{"the leader", "all nodes"} {
		w := newManaged(t, 3, func(cfg *engine.Config) { cfg.NewMachine = store.NewMachine })
		w.formatAndStart()
		w.active(3)
		g := w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First
		w.sleep(10 * time.Second)
		leader := w.leaderOf(g)
		caller := w.nodes[leader.id%3]
		for _, h := range w.nodes {
			if h == leader || slow == "all nodes" {
				h.disk.SetSlow(200 * time.Millisecond)
			}
		}
		var answers []engine.ProposeResponse
		const calls = 40
		for i := range calls {
			if i == calls/2 {
				leader.stop()
			}
			put := store.Request{Op: store.Put, Key: "k", Value: fmt.Sprint(i)}
			caller.do(func() {
				caller.node.Execute(g, put.Command(), 10*time.Second, func(r engine.ProposeResponse) {
					answers = append(answers, r)
				})
			})
			w.sleep(20 * time.Millisecond)
		}
		w.until(func() bool { return len(answers) == calls && w.leaderOf(g) != leader }, "all answers and a successor")
		for _, r := range answers {
			if r.Unknown {
				t.Fatalf("with a slow disk on %s, an answer is %+v", slow, r)
			}
		}
	}
}
