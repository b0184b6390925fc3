package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
)

// tight configures a node with small buffers and several partitions.
func tight(c *engine.Config) {
	smallFiles(c)
	partitions(c, 4)
	c.MaxUncommitted, c.MaxBatchBytes = 1<<20, 64<<10
	c.Log.SegmentBytes, c.CheckpointBytes = 256<<10, 256<<10
	c.Journal.WindowBytes, c.Journal.ReadBackBytes = 2<<20, 64<<10
	c.Journal.FileBytes, c.Journal.RetainBytes, c.Journal.MaxBytes = 1<<20, 2<<20, 64<<20
	c.Journal.MaxBatchBytes = 128 << 10
	c.LogTailBytes, c.LogTailsBytes = 256<<10, 512<<10
	c.FetchBytes, c.MaxFetchBytes, c.BacklogBytes = 1<<20, 256<<10, 2<<20
	c.OutboxBytes = 4 << 20
}

// slackOf returns by how much a limit may be exceeded for a moment, because the node checks the
// limit only after the memory or disk space is in use.
func slackOf(c *engine.Config, name string) int64 {
	switch name {
	case "Journal.WindowBytes", "Journal.PendingBytes": // the limit is checked after each turn of the event loop
		return int64(c.MaxUncommitted)
	case "LogTailsBytes":
		return int64(c.LogTailBytes)
	case "BacklogBytes": // the limit is checked once a tick
		return 1 << 20
	}
	return 0
}

// flood sends produce requests to all partitions that a node leads, and counts the results.
type flood struct {
	h                       *host
	underWay                int
	acked, throttled, other int
	unknown                 int
}

func (f *flood) keep(batch []byte, most int) {
	led := f.h.led()
	for i := 0; f.underWay < most && i < most && len(led) > 0; i++ {
		p := int32(led[i%len(led)] - 1)
		f.underWay++
		f.h.do(func() {
			f.h.node.Produce(engine.ProduceRequest{Topic: "t", Partition: p, Batch: batch, LeaderEpoch: -1}, func(r engine.ProduceResponse) {
				f.underWay--
				switch {
				case r.Err == engine.None:
					f.acked++
				case r.Unknown:
					f.unknown++
				case r.Err == engine.ThrottlingQuotaExceeded || r.Err == engine.KafkaStorageError:
					f.throttled++
				default:
					f.other++
				}
			})
		})
	}
}

// watch checks that no bound of a node is exceeded, and records the greatest use of each bound in
// the map `most`.
func watch(t *testing.T, h *host, c *engine.Config, most map[string]int64) {
	t.Helper()
	for _, b := range h.node.Bounds() {
		most[b.Name] = max(most[b.Name], b.Used)
		if b.Limit <= 0 || b.Used > b.Limit+slackOf(c, b.Name) {
			t.Fatalf("%s: %d %s used, the limit is %d", b.Name, b.Used, b.Unit, b.Limit)
		}
	}
}

// TestLeaderMemoryIsBoundedWithASlowFollower checks that the memory of a leader stays within its
// bounds under continuous load, while one follower accepts nothing and a consumer reads slowly from
// the beginning of the log. The leader must still accept records.
func TestLeaderMemoryIsBoundedWithASlowFollower(t *testing.T) {
	shorttest.Skip(t)
	w := newWorld(t, 3, tight)
	w.formatAndStart()
	w.sleep(time.Second) // wait until all groups have leaders
	leader := w.leader()
	cfg := w.config(leader.id)
	var stalled *host
	w.eachOther(leader, func(h *host) { stalled = h })
	w.net.Cut(netmodel.Addr(leader.id), netmodel.Addr(stalled.id))
	f, most := &flood{h: leader}, map[string]int64{}
	b := batch(strings.Repeat("x", 16<<10))
	for range 60 {
		f.keep(b, 100)
		leader.do(func() {
			for _, g := range leader.led() {
				leader.node.Fetch(engine.FetchRequest{Topic: "t", Partition: int32(g) - 1, MaxBytes: 256 << 10, MaxWait: time.Second, LeaderEpoch: -1}, func(engine.FetchResponse) {})
			}
		})
		w.sleep(5 * time.Millisecond)
		watch(t, leader, &cfg, most)
	}
	if f.acked < 1000 || f.other > 0 || f.unknown > 0 {
		t.Errorf("%d acknowledged, %d refused for now, %d unknown, %d others: %v", f.acked, f.throttled, f.unknown, f.other, most)
	}
	for _, name := range []string{"Journal.WindowBytes", "Journal.PendingBytes", "LogTailsBytes", "MaxOpenFiles"} {
		if most[name] == 0 {
			t.Errorf("the use of %s is not measured", name)
		}
	}
	t.Logf("%d acknowledged, %d throttled; greatest use: %v", f.acked, f.throttled, most)
}

// TestProduceIsRefusedBeforeMemoryGrows stalls the disks of the followers, so that nothing is
// committed. The records that the leader accepts meanwhile must stay within its bounds. All other
// produce requests must get an error that says that nothing was written. After the stall, produce
// requests must succeed again.
func TestProduceIsRefusedBeforeMemoryGrows(t *testing.T) {
	w := newWorld(t, 3, tight)
	w.formatAndStart()
	leader := w.leader()
	cfg := w.config(leader.id)
	w.eachOther(leader, func(h *host) { h.disk.Stall(w.k.Now() + int64(2*time.Second)) })
	f, most := &flood{h: leader}, map[string]int64{}
	b := batch(strings.Repeat("x", 16<<10))
	for range 50 {
		f.keep(b, f.underWay+40)
		w.sleep(5 * time.Millisecond)
		watch(t, leader, &cfg, most)
	}
	if f.throttled < 500 {
		t.Errorf("%d were refused for now, %d are under way: %v", f.throttled, f.underWay, most)
	}
	w.sleep(8 * time.Second)
	if r := w.leader().produce(t, b); r.Err != engine.None {
		t.Errorf("after the stall: %v", r.Err)
	}
	t.Logf("%d acknowledged, %d throttled; greatest use: %v", f.acked, f.throttled, most)
}

// TestClusterBarriersAreBounded checks that only MaxWaiters calls of ClusterBarrier can wait at the same
// time. They wait because the node's disk hangs, so that the node does not apply the newest entries.
func TestClusterBarriersAreBounded(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.MaxWaiters, c.StallAfter = 3, 0 })
	w.formatAndStart()
	w.active(3)
	leader := w.leader()
	h := w.nodes[leader.id%3]
	h.disk.Stall(w.k.Now() + int64(2*time.Second))
	w.administer(metadata.CreateTopic{Name: "new", Partitions: 1, Factor: 1})
	answers := map[engine.Code]int{}
	for range 10 {
		h.do(func() { h.node.ClusterBarrier(10*time.Second, func(c engine.Code) { answers[c]++ }) })
		w.sleep(50 * time.Millisecond)
	}
	if answers[engine.ThrottlingQuotaExceeded] != 7 || answers[engine.None] != 0 {
		t.Errorf("3 may wait, and of 10 these did not: %v", answers)
	}
	w.until(func() bool { return answers[engine.None] == 3 }, "the others, once the disk goes on")
}

// TestAClusterBarrierEndsInTime calls ClusterBarrier on a node whose disk hangs. The node does not apply
// the newest entries in time, and must say so.
func TestAClusterBarrierEndsInTime(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.StallAfter = 0 })
	w.formatAndStart()
	w.active(3)
	h := w.nodes[w.leader().id%3]
	h.disk.Stall(w.k.Now() + int64(10*time.Second))
	w.administer(metadata.CreateTopic{Name: "new", Partitions: 1, Factor: 1})
	var answers []engine.Code
	h.do(func() { h.node.ClusterBarrier(time.Second, func(c engine.Code) { answers = append(answers, c) }) })
	w.sleep(2 * time.Second)
	if len(answers) != 1 || answers[0] != engine.RequestTimedOut {
		t.Errorf("%v", answers)
	}
}
