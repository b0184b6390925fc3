package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/netmodel"
)

// TestStaticLogsFollowTheLimit changes the batch limit of a static cluster. Its logs must accept
// batches up to the new limit of the nodes, not up to the limit with which they were formatted. The
// first release wrote the limit of each node into its logs, so the replicas of a log could have
// different limits.
func TestStaticLogsFollowTheLimit(t *testing.T) {
	limits := func(one, two, three int) map[env.NodeID]int { return map[env.NodeID]int{1: one, 2: two, 3: three} }
	for name, c := range map[string]struct {
		formatted map[env.NodeID]int
		released  bool
	}{
		"today":                    {limits(8<<10, 8<<10, 8<<10), false},
		"released":                 {limits(8<<10, 8<<10, 8<<10), true},
		"released, a smaller one":  {limits(32<<10, 32<<10, 8<<10), true},
		"released, a larger one":   {limits(8<<10, 8<<10, 32<<10), true},
		"released, all were large": {limits(32<<10, 32<<10, 32<<10), true},
	} {
		t.Run(name, func(t *testing.T) {
			now, formats := c.formatted, c.released
			w := newWorld(t, 3, func(cfg *engine.Config) {
				limit := now[cfg.Node]
				cfg.MaxBatchBytes, cfg.Log.MaxBatchBytes = limit, int64(limit)
				if formats {
					genesis := cfg.Log
					cfg.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
						return wal.New(s.Env, s.Tasks, wal.Config{Dir: s.Dir, Genesis: genesis, TailBytes: 1 << 20}, s.Fail)
					}
				}
			})
			for _, h := range w.nodes {
				if err := h.format(); err != nil {
					t.Fatal(err)
				}
			}
			formats = false
			now = limits(32<<10, 32<<10, 8<<10) // node 3 still has the old limit
			for _, h := range w.nodes {
				h.start()
			}
			w.sleep(3 * time.Second)
			large := strings.Repeat("x", 16<<10)
			if got := w.produceTo(1, "t", large); got != engine.MessageTooLarge {
				t.Errorf("a large batch before all nodes accept it: %v", got)
			}
			now = limits(32<<10, 32<<10, 32<<10)
			w.nodes[2].crash()
			w.nodes[2].start()
			w.sleep(5 * time.Second)
			if got := w.produceTo(1, "t", large); got != engine.None {
				t.Errorf("a large batch once all nodes accept it: %v", got)
			}
			w.sleep(time.Second)
			var ends []string
			for _, h := range w.nodes {
				ends = append(ends, fmt.Sprint(h.node.Metadata(nil).Partitions[0].HighWatermark))
			}
			if strings.Join(ends, " ") != "1 1 1" {
				t.Errorf("the replicas hold %v records", ends)
			}
		})
	}
}

// TestAFollowerRefusesNoLargeBatch sends a large batch to a follower that does not know yet that the
// topic's limit was raised. The follower must answer that it is not the leader. After
// MESSAGE_TOO_LARGE, the client would give up.
func TestAFollowerRefusesNoLargeBatch(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.MaxBatchBytes = 32 << 10 })
	w.formatAndStart()
	w.active(3)
	w.sleep(3 * time.Second) // wait until every node has announced its MaxBatchBytes
	limit := func(bytes int64) []metadata.Setting {
		return []metadata.Setting{{Key: metadata.MaxMessageBytes, Value: bytes}}
	}
	g := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: limit(8 << 10)}).(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	var follower *host
	w.eachOther(w.leaderOf(g), func(h *host) {
		if h != w.leader() {
			follower = h
		}
	})
	w.eachOther(follower, func(h *host) {
		w.net.Cut(netmodel.Addr(follower.id), netmodel.Addr(h.id))
		w.net.Cut(netmodel.Addr(h.id), netmodel.Addr(follower.id))
	})
	w.administer(metadata.AlterTopic{Name: "a", Set: limit(32 << 10)})
	if r := follower.produceAt("a", 0, strings.Repeat("x", 16<<10)); r.Err != engine.NotLeaderOrFollower {
		t.Errorf("%+v", r)
	}
}

// TestSettingsAfterAFailedTransfer changes the retention of an idle partition while its leader hands
// over, and so refuses its own command. The transfer fails, and no new leader or entry follows. The
// leader must propose the settings again.
func TestSettingsAfterAFailedTransfer(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.LeadersAtOnce, c.RetentionEvery = 0, time.Second })
	w.formatAndStart()
	w.active(3)
	small := []metadata.Setting{{Key: metadata.SegmentBytes, Value: 200}, {Key: metadata.RetentionMs, Value: metadata.Forever}}
	g := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: small}).(metadata.TopicCreated).First
	for i := range 10 {
		w.produce("a", 0, fmt.Sprint(i))
	}
	w.sleep(5 * time.Second)
	h := w.leaderOf(g)
	before := h.statusOf("a", 0)
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return m.Raft.GetType() == raftpb.MsgTimeoutNow })
	h.do(func() { h.node.TransferLeader("a", 0, h.id%3+1, func(engine.Code) {}) })
	w.administer(metadata.AlterTopic{Name: "a", Set: []metadata.Setting{{Key: metadata.RetentionBytes, Value: 200}}})
	w.sleep(100 * time.Millisecond)
	if s := h.statusOf("a", 0); s.Applied != before.Applied || s.LogStart != 0 {
		t.Fatalf("the leader did not refuse the command: %+v", s)
	}
	w.sleep(5 * time.Second)
	if s := h.statusOf("a", 0); s.LogStart == 0 || s.LeaderEpoch != before.LeaderEpoch {
		t.Errorf("the log begins at %d in epoch %d, want a later start in epoch %d", s.LogStart, s.LeaderEpoch, before.LeaderEpoch)
	}
}

// A node checks all its partitions at most once a tick. The second of two changes must not wait for that.
func TestChangedSettingsDoNotWaitForATick(t *testing.T) {
	for _, c := range []struct {
		metadata.Setting
		want engine.Code
	}{
		{metadata.Setting{Key: metadata.MinISR, Value: 3}, engine.NotEnoughReplicasAfterAppend},
		{metadata.Setting{Key: metadata.MaxMessageBytes, Value: 1 << 10}, engine.MessageTooLarge},
		{metadata.Setting{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}, engine.InvalidRecord},
	} {
		t.Run(c.Key.String(), func(t *testing.T) {
			w := newManaged(t, 3, func(c *engine.Config) {
				c.Tick = 500 * time.Millisecond
				c.ISRLag = time.Minute
			})
			w.formatAndStart()
			w.active(3)
			leader, second, behind := w.roles()
			w.place("t", leader, second, behind)
			w.produce("t", 0, "first")
			w.sleep(5 * time.Second) // wait until every node has announced that it can compact
			g := leader.partition("t").Group
			w.loseIf(func(_, to env.NodeID, m wire.Message) bool { return to == behind.id && m.Group == g })
			for _, set := range []metadata.Setting{{Key: metadata.MinISR, Value: 1}, c.Setting} {
				w.administer(metadata.AlterTopic{Name: "t", Set: []metadata.Setting{set}})
			}
			if r := leader.produce(t, batch(strings.Repeat("x", 2<<10))); r.Err != c.want {
				t.Errorf("the next batch gets %v, want %v", r.Err, c.want)
			}
		})
	}
}
