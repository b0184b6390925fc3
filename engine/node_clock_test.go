package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// timed returns a batch with one record. ms is the record's timestamp in the virtual time of the
// world; -1 means that the record has none.
func timed(ms int64) []byte {
	b := record.NewBuilder(ms)
	b.Add(ms, nil, []byte("v"))
	return b.Build()
}

func (w *world) nowMs() int64 { return w.k.Now() / int64(time.Millisecond) }

// keepsTenMinutes sets the retention of all logs to ten minutes.
func keepsTenMinutes(c *engine.Config) {
	c.RetentionEvery = time.Second
	c.Topology.Partitions[0].RetentionMs = (10 * time.Minute).Milliseconds()
}

// TestOneWrongClockDecidesNothing checks a cluster in which one clock of three is wrong by hours.
// Leaders must accept records with correct timestamps and must not delete young records, and the
// node with the wrong clock must not lead for long.
func TestOneWrongClockDecidesNothing(t *testing.T) {
	for _, ahead := range []time.Duration{-3 * time.Hour, 3 * time.Hour} {
		for _, whose := range []string{"leader", "follower"} {
			t.Run(fmt.Sprint(whose, ahead), func(t *testing.T) {
				w := newWorld(t, 3, keepsTenMinutes)
				w.formatAndStart()
				wrong := w.leader()
				w.sleep(3 * time.Second) // wait until every node has announced its clock
				if whose == "follower" {
					wrong = w.nodes[wrong.id%3]
				}
				wrong.wallAhead = ahead
				for range 20 {
					h := w.leader()
					if r := h.produce(t, timed(w.nowMs())); r.Err != engine.None && r.Err != engine.NotLeaderOrFollower {
						t.Errorf("node %d refused a record of now: %v", h.id, r.Err)
					}
					w.sleep(time.Second)
				}
				h := w.leader()
				if h == wrong {
					t.Errorf("node %d leads although its clock is off by %v", h.id, ahead)
				}
				if p := h.node.Metadata(nil).Partitions[0]; p.LogStart != 0 || p.HighWatermark < 18 {
					t.Errorf("the log has offsets %d to %d", p.LogStart, p.HighWatermark)
				}
				if got, known := wrong.node.ClockOffset(); !known || (got-ahead).Abs() > time.Second {
					t.Errorf("node %d reports that its clock is ahead by %v (%t), want %v", wrong.id, got, known, ahead)
				}
				if got, known := h.node.ClockOffset(); !known || got.Abs() > time.Second {
					t.Errorf("node %d reports that its clock is ahead by %v (%t)", h.id, got, known)
				}
				if n := wrong.traced(env.EventClock); n != 1 {
					t.Errorf("node %d reported its clock %d times", wrong.id, n)
				}
			})
		}
	}
}

// TestTimeOfArrivalIsThatOfTheMajority checks that a record without a timestamp gets the time of
// the majority, not that of the leader's clock.
func TestTimeOfArrivalIsThatOfTheMajority(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.formatAndStart()
	h := w.leader()
	w.sleep(3 * time.Second)
	// The node stays the leader, because its clock is wrong by less than a minute.
	h.wallAhead = -50 * time.Second
	r := h.produce(t, timed(record.NoTimestamp))
	if r.Err != engine.None {
		t.Fatal(r.Err)
	}
	f := ask(t, h, func(done func(engine.FetchResponse)) {
		h.node.Fetch(engine.FetchRequest{Topic: "t", Offset: r.BaseOffset, LeaderEpoch: -1}, done)
	})
	got, err := record.Validate(f.Batches, 0)
	if err != nil || got.MaxTimestamp < w.nowMs()-1000 || got.MaxTimestamp > w.nowMs() {
		t.Errorf("the record is of %d ms, and it is %d ms (%v)", got.MaxTimestamp, w.nowMs(), err)
	}
}

// TestSuspendedMachines suspends all computers for hours, for example because the whole cluster
// runs on one laptop. Afterwards, all wall clocks have jumped ahead compared with the monotonic
// clocks. No record may be refused for good or get a timestamp from before the pause, and no node
// may consider its own clock wrong.
func TestSuspendedMachines(t *testing.T) {
	w := newWorld(t, 3, keepsTenMinutes)
	w.formatAndStart()
	h := w.leader()
	w.sleep(3 * time.Second)
	const suspended = 5 * time.Hour
	for _, one := range w.nodes {
		one.wallAhead = suspended
	}
	taken := 0
	for range 100 {
		for _, ms := range []int64{w.nowMs() + suspended.Milliseconds(), record.NoTimestamp} {
			switch r := h.produce(t, timed(ms)); r.Err {
			case engine.None:
				taken++
			case engine.LeaderNotAvailable: // clients try again after this error
			default:
				t.Fatalf("a record of now, or of none: %v", r.Err)
			}
		}
		w.sleep(100 * time.Millisecond)
	}
	if p := h.node.Metadata(nil).Partitions[0]; taken < 120 || p.LogStart != 0 || p.Leader != h.id {
		t.Errorf("%d records were accepted; the log begins at %d; node %d led, node %d does", taken, p.LogStart, h.id, p.Leader)
	}
	for _, one := range w.nodes {
		if one.traced(env.EventClock) != 0 {
			t.Errorf("node %d takes its clock for wrong", one.id)
		}
	}
}

// TestNoRecordExpiresWhileTheTimeIsUnknown checks that a node deletes no record because of its age
// while it does not know the clocks of a majority. Its own clock may be wrong.
func TestNoRecordExpiresWhileTheTimeIsUnknown(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		keepsTenMinutes(c)
		p := c.Topology.Partitions[0]
		p.Group, p.Partition, p.MinISR = 2, 1, 1
		p.Replicas = p.Replicas[:1] // node 1 is the only replica
		c.Topology.Partitions = append(c.Topology.Partitions, p)
	})
	w.formatAndStart()
	w.leader()
	for _, h := range w.nodes {
		h.crash()
	}
	h := w.nodes[0]
	h.wallAhead = 3 * time.Hour
	h.start()
	if w.leaderOf(2) != h {
		t.Fatal("node 1 does not lead its own partition")
	}
	if r := h.produceAlone(t, timed(w.nowMs())); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	logStart := func() int64 { return h.node.Metadata(nil).Partitions[1].LogStart }
	w.sleep(time.Minute)
	if logStart() != 0 {
		t.Error("a record of a minute ago was deleted after ten minutes by a clock that no other node confirms")
	}
	h.wallAhead = 0
	w.nodes[1].start()
	w.sleep(11 * time.Minute)
	if logStart() != 1 {
		t.Error("a record of eleven minutes ago is there although the clocks of a majority agree")
	}
}

// TestAClockThatWasSetBackIsKnownAtOnce sets the clock of a node back. The other nodes must use its
// new time at once, although they still have its earlier announcements.
func TestAClockThatWasSetBackIsKnownAtOnce(t *testing.T) {
	w := newWorld(t, 2, nil)
	w.formatAndStart()
	w.leader()
	w.sleep(10 * time.Second)
	w.nodes[1].wallAhead = -time.Hour
	w.sleep(3 * time.Second)
	if got, known := w.nodes[0].node.ClockOffset(); !known || (got-time.Hour).Abs() > time.Second {
		t.Errorf("node 1 is ahead by %v (%t), want an hour", got, known)
	}
}

// TestNodesThatNeverStartedHaveNoClock checks that nodes do not wait for the clocks of nodes that
// are only listed in the configuration. Such nodes may join later, or never.
func TestNodesThatNeverStartedHaveNoClock(t *testing.T) {
	shorttest.Skip(t)
	w := newManaged(t, 3, func(c *engine.Config) {
		c.RetentionEvery = time.Second
		for id := env.NodeID(4); id <= 7; id++ {
			c.Topology.Nodes = append(c.Topology.Nodes, engine.NodeInfo{ID: id, Address: fmt.Sprintf("node%d:1", id)})
		}
	})
	w.formatAndStart()
	w.active(3)
	// Node 8 is announced, but has not started.
	w.administer(metadata.RegisterNode{Node: 8, Address: "node8:1"})
	keep := metadata.Setting{Key: metadata.RetentionMs, Value: (10 * time.Minute).Milliseconds()}
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: []metadata.Setting{keep}})
	w.produce("a", 0, "one")
	w.sleep(11 * time.Minute)
	if p := w.nodes[0].node.Metadata([]string{"a"}).Partitions[0]; p.LogStart != 1 {
		t.Errorf("a record of eleven minutes ago is there: the log has offsets %d to %d", p.LogStart, p.HighWatermark)
	}
	if !w.nodes[0].node.EveryNodeKnows(announce.TimedIDs) {
		t.Error("a feature waits for nodes that may never start")
	}
}

// TestALostNodesClockIsWaitedForADay checks two nodes of which one is lost and was not removed from
// the cluster. After a day, the other node must use its own clock. Otherwise it would keep all
// records until its disk is full.
func TestALostNodesClockIsWaitedForADay(t *testing.T) {
	w := newWorld(t, 2, func(c *engine.Config) {
		keepsTenMinutes(c)
		c.Tick, c.RetentionEvery = time.Second, time.Minute
		p := &c.Topology.Partitions[0]
		p.MinISR, p.Replicas = 1, p.Replicas[:1]
	})
	w.formatAndStart()
	w.leader()
	for _, h := range w.nodes {
		h.crash()
	}
	h := w.nodes[0]
	h.start()
	w.leader()
	if r := h.produce(t, timed(w.nowMs())); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	logStart := func() int64 { return h.node.Metadata(nil).Partitions[0].LogStart }
	w.sleep(23 * time.Hour)
	if logStart() != 0 {
		t.Error("the record was deleted while the other node may come back")
	}
	w.sleep(2 * time.Hour)
	if logStart() != 1 {
		t.Error("the record is there after a day")
	}
}

// TestAStartIsNoJumpOfTheClock checks that nodes accept records without a timestamp as soon as they
// lead. A node may learn the clocks of the other nodes before it first needs its own. It must not
// conclude from this that its own clock has jumped.
func TestAStartIsNoJumpOfTheClock(t *testing.T) {
	w := newWorld(t, 3, nil)
	for _, h := range w.nodes {
		h.wallAhead = 50 * 365 * 24 * time.Hour // the world begins in 1970
	}
	w.formatAndStart()
	for range 3 {
		h := w.leader()
		if r := h.produce(t, timed(record.NoTimestamp)); r.Err != engine.None {
			t.Errorf("node %d refused a record without a timestamp: %v", h.id, r.Err)
		}
		w.restartAll()
	}
}
