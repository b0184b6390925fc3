package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// TestLiesOfAManagedNodeAreFound gives the oracles answers and events that the nodes of a healthy managed cluster would
// never produce.
func TestLiesOfAManagedNodeAreFound(t *testing.T) {
	refuse := func(c *Cluster, g *view.Group, code engine.Code) {
		request := &engine.ProduceRequest{Topic: g.Part.Topic, Partition: g.Part.Partition}
		c.judge.Answers.Produce(g.LeaderHost().Process, request)(&engine.ProduceResponse{Err: code})
	}
	for want, lie := range map[string]func(c *Cluster, loaded, other, single *view.Group){
		"3 replicas are in sync and min ISR is 2": func(c *Cluster, loaded, _, _ *view.Group) { refuse(c, loaded, engine.NotEnoughReplicas) },
		"but it leads in term":                    func(c *Cluster, _, other, _ *view.Group) { refuse(c, other, engine.NotLeaderOrFollower) },
		"a fetch that must not wait": func(c *Cluster, loaded, _, _ *view.Group) {
			p := loaded.LeaderHost().Process
			log, _ := p.Node.Log(loaded.ID)
			answer := c.judge.Answers.Fetch(p, &engine.FetchRequest{Topic: clients.Topic, Offset: log.EndOffset()})
			c.k.Run(c.Now() + int64(time.Millisecond))
			answer(&engine.FetchResponse{LogStart: log.StartOffset(), HighWatermark: log.EndOffset()})
		},
		"a record is too young": func(c *Cluster, _, _, single *view.Group) {
			h := single.LeaderHost()
			c.judge.Event(h.Process, nil, &env.Event{Kind: env.EventRetention, Group: single.ID, Offset: h.Status(single.ID).HighWatermark, Text: wal.TrimByTime})
		},
		"does not know group": func(c *Cluster, _, _, single *view.Group) {
			h := c.Hosts[single.LeaderHost().ID%3] // it has no replica of this partition, but seems to have had one
			single.Unreplicated, single.Members = nil, []*view.Replica{{Group: single, Host: h, Truth: view.Entries{Durable: 1}}}
			c.judge.Events.Serves(h)
		},
	} {
		t.Run(want, func(t *testing.T) {
			s := Defaults(1)
			s.Managed, s.Partitions, s.MinISR, s.DurationNs, s.Engine.RetentionNs = true, 1, 2, int64(6*time.Second), int64(time.Hour)
			s.Faults = []Fault{
				{AtNs: int64(time.Second), ForNs: int64(time.Hour), Kind: CreateTopic, Count: 1},
				{AtNs: int64(2 * time.Second), ForNs: int64(time.Hour), Kind: CreateTopic, Count: 1, Unreplicated: true},
			}
			c := afterLoad(t, s)
			if c.found.Failed() || len(c.Groups) != 4 {
				t.Fatalf("%d groups and the violations %v", len(c.Groups), c.found.Violations())
			}
			lie(c, c.Groups[1], c.Groups[2], c.Groups[3])
			if found := c.found.Violations(); len(found) != 1 || !strings.Contains(found[0].Message, want) {
				t.Errorf("the violations are %v", found)
			}
		})
	}
}
