package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

const slowLinkBytes = 400_000 // per second, from node 1 to node 3

// copied is a partition that node 1 leads, and its only follower.
type copied struct {
	topic     string
	partition int32
	follower  env.NodeID
}

func behindSlowLink(topics int, each int32) (all []copied) {
	for i := range topics {
		for p := range each {
			all = append(all, copied{topic: fmt.Sprint("busy", i), partition: p, follower: 3})
		}
	}
	return all
}

func leaderWithSlowLink(t *testing.T, disks diskmodel.Config, all []copied) *host {
	w := newWorldOn(t, 3, disks, func(c *engine.Config) {
		c.ProduceWindowBytes = 512 << 10
		c.ISRLag = time.Minute
		c.Journal.PendingBytes = 10 << 20
		c.Topology.Partitions = nil
		for i, p := range all {
			c.Topology.Partitions = append(c.Topology.Partitions, engine.Partition{
				Group: env.GroupID(i + 1), Topic: p.topic, Partition: p.partition, MinISR: 2,
				Replicas: []engine.ReplicaInfo{{Node: 1, ID: 101}, {Node: p.follower, ID: 102}},
			})
		}
	})
	h := w.startWithOneLeader()
	link := w.net.Default()
	link.BytesPerSecond = slowLinkBytes
	w.net.SetLink(1, 3, link)
	return h
}

// offer sends batches to a partition, all at once. The result counts the acknowledged ones.
func (h *host) offer(to copied, batches, bytes int) *int {
	acknowledged := new(int)
	r := engine.ProduceRequest{Topic: to.topic, Partition: to.partition, Batch: batch(strings.Repeat("x", bytes)), LeaderEpoch: -1, Timeout: time.Minute}
	for range batches {
		h.do(func() {
			h.node.Produce(r, func(a engine.ProduceResponse) {
				if a.Err == engine.None {
					*acknowledged++
				}
			})
		})
	}
	return acknowledged
}

// timeFor returns the virtual time until a partition has acknowledged some batches.
func (h *host) timeFor(to copied, batches, bytes int) time.Duration {
	began := h.w.k.Now()
	acknowledged := h.offer(to, batches, bytes)
	h.w.until(func() bool { return *acknowledged == batches }, "acknowledgement")
	return time.Duration(h.w.k.Now() - began)
}

func TestASlowFollowerDelaysOnlyItsPartitions(t *testing.T) {
	other := copied{topic: "other", follower: 2}
	for name, all := range map[string][]copied{
		"one partition":   append(behindSlowLink(1, 1), other),
		"many partitions": append(behindSlowLink(1, 12), other),
		"many topics":     append(behindSlowLink(12, 1), other),
		"the same topic":  append(behindSlowLink(1, 2), copied{topic: "busy0", partition: 2, follower: 2}),
	} {
		t.Run(name, func(t *testing.T) {
			h := leaderWithSlowLink(t, diskmodel.DefaultConfig(), all)
			healthy := all[len(all)-1]
			alone := h.timeFor(healthy, 40, 50_000)
			for _, p := range all[:len(all)-1] {
				h.offer(p, 100, 50_000)
			}
			for range 5 {
				h.w.sleep(130 * time.Millisecond)
				if took := h.timeFor(healthy, 1, 100); took > 20*time.Millisecond {
					t.Errorf("one record took %v", took)
				}
			}
			if beside := h.timeFor(healthy, 40, 50_000); beside > 3*alone {
				t.Errorf("many records took %v, and %v alone", beside, alone)
			}
		})
	}
}

func TestStuckPartitionsLeaveMemoryToOthers(t *testing.T) {
	shorttest.Skip(t)
	slow := behindSlowLink(1, 100)
	healthy := copied{topic: "other", follower: 2}
	neighbour := copied{topic: "other", partition: 1, follower: 2} // gets stuck, too, but with little
	h := leaderWithSlowLink(t, diskmodel.DefaultConfig(), append(slow, healthy, neighbour))
	h.w.loseIf(func(_, to env.NodeID, m wire.Message) bool {
		return (to == 3 || int(m.Group) == len(slow)+2) && m.Raft.GetType() == raftpb.MsgApp
	})
	for _, p := range slow {
		h.offer(p, 5, 60_000)
	}
	h.w.sleep(50 * time.Second)
	h.offer(neighbour, 1, 100)
	h.w.sleep(1500 * time.Millisecond)
	if took := h.timeFor(healthy, 1, 100); took > 20*time.Millisecond {
		t.Errorf("one record took %v", took)
	}
}

func TestAQuietTopicSharesASlowLinkWithABusyOne(t *testing.T) {
	busy := behindSlowLink(1, 1)
	quiet := copied{topic: "quiet", follower: 3}
	h := leaderWithSlowLink(t, diskmodel.DefaultConfig(), append(busy, quiet))
	const bytes = 50_000
	began := h.w.k.Now()
	acknowledged := h.offer(busy[0], 500, bytes)
	var all time.Duration
	for i := range 13 {
		if took := h.timeFor(quiet, 1, 100); i >= 3 {
			all += took
		}
	}
	if all/10 > 800*time.Millisecond {
		t.Errorf("a record took %v on average", all/10)
	}
	if speed := int64(*acknowledged) * bytes * int64(time.Second) / (h.w.k.Now() - began); speed < slowLinkBytes*8/10 {
		t.Errorf("the busy topic got %d bytes a second", speed)
	}
}

func TestAQuietTopicSharesASaturatedDiskWithABusyOne(t *testing.T) {
	disks := diskmodel.DefaultConfig()
	disks.Sync.PerKiB = 500 * time.Microsecond
	all := []copied{{topic: "quiet", follower: 2}}
	for p := range int32(16) {
		all = append(all, copied{topic: "busy", partition: p, follower: 2})
	}
	h := leaderWithSlowLink(t, disks, all)
	for _, p := range all[1:] {
		h.offer(p, 100, 50_000)
	}
	var sum time.Duration
	for range 10 {
		h.w.sleep(70 * time.Millisecond)
		sum += h.timeFor(all[0], 1, 100)
	}
	if sum/10 > 200*time.Millisecond {
		t.Errorf("a record took %v on average", sum/10)
	}
}
