package differential

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/record"
)

// In these histories, node 1 leads and node 2 is the follower in the client's rack.
const leaderNode, nearNode, farNode = 1, 2, 3

// rackOf returns the rack of a node in both clusters.
func rackOf(node int) string { return fmt.Sprint("zone-", node) }

// rackFetch is a fetch of partition 0 by a client in the rack of a node.
type rackFetch struct {
	topic     string
	rackOf    int
	offset    int64
	epoch     int32 // relative to the partition's leader epoch
	isolation int8
}

func (f rackFetch) at(c *cluster, node int) *kmsg.FetchResponseTopicPartition {
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.Version, metadata.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: &f.topic}}
	r, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	r.Version, r.MaxBytes, r.IsolationLevel, r.Rack = 12, wholeLog, f.isolation, rackOf(f.rackOf)
	p.FetchOffset, p.PartitionMaxBytes = f.offset, wholeLog
	p.CurrentLeaderEpoch = asked[*kmsg.MetadataResponse](c, leaderNode, metadata).Topics[0].Partitions[0].LeaderEpoch + f.epoch
	r.Topics = []kmsg.FetchRequestTopic{{Topic: f.topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return &asked[*kmsg.FetchResponse](c, node, r).Topics[0].Partitions[0]
}

// seenAt describes the answer of a node.
func (f rackFetch) seenAt(c *cluster, node int) string {
	a := f.at(c, node)
	if a.ErrorCode != 0 {
		return fmt.Sprintf("error %d, read from %d", a.ErrorCode, a.PreferredReadReplica)
	}
	var batches, aborted []int64
	for b, err := range record.Batches(a.RecordBatches) {
		if err != nil {
			return err.Error()
		}
		h, _ := record.ParseHeader(b)
		batches = append(batches, h.BaseOffset)
	}
	for _, one := range a.AbortedTransactions {
		aborted = append(aborted, one.FirstOffset)
	}
	return fmt.Sprintf("read from %d, log from %d to %d, stable %d, batches at %d, aborted from %d",
		a.PreferredReadReplica, a.LogStartOffset, a.HighWatermark, a.LastStableOffset, batches, aborted)
}

// followed waits until the log of the follower has these limits, and returns a fetch from its start.
func (c *cluster) followed(topic string, start, end int64) rackFetch {
	f := rackFetch{topic: topic, rackOf: nearNode, offset: start}
	if !livetest.Eventually(func() bool {
		a := f.at(c, nearNode)
		return a.HighWatermark == end && a.LogStartOffset == start
	}) {
		panic(fmt.Sprintf("the follower of %s answers: %s", c.name, f.seenAt(c, nearNode)))
	}
	return f
}

// near creates a topic with three records, and returns a fetch of them.
func (c *cluster) near(topic string) rackFetch {
	c.create(topic, 1, nil)
	c.write(topic, 0, "a", "b")
	c.write(topic, 0, "c")
	return c.followed(topic, 0, 3)
}

const (
	beyondFollower = "a follower is asked for an offset beyond its log"
	beforeFollower = "a follower is asked for a deleted offset"
	otherRack      = "a follower is asked from another rack"
	returned       = "a client returns to the leader at once"
)

var rackHistories = map[string]func(c *cluster, name string) string{
	"the leader is asked from its rack, from that of a follower, and from another one": func(c *cluster, name string) string {
		f := c.near(name)
		var seen []string
		for _, f.rackOf = range []int{leaderNode, nearNode, 9} {
			seen = append(seen, f.seenAt(c, leaderNode))
		}
		return strings.Join(seen, "; ")
	},
	"the leader is asked for the end, and beyond it": func(c *cluster, name string) string {
		end := c.near(name)
		beyond := end
		end.offset, beyond.offset = 3, 4
		return end.seenAt(c, leaderNode) + "; " + beyond.seenAt(c, leaderNode)
	},
	"a follower is asked for each offset": func(c *cluster, name string) string {
		var seen []string
		for f := c.near(name); f.offset <= 3; f.offset++ {
			seen = append(seen, f.seenAt(c, nearNode))
		}
		return strings.Join(seen, "; ")
	},
	"a follower is asked with a newer epoch": func(c *cluster, name string) string {
		f := c.near(name)
		f.epoch++
		return f.seenAt(c, nearNode)
	},
	"a follower has an aborted, a committed and an open transaction": func(c *cluster, name string) string {
		w := c.newWriter(name, true, longTimeout)
		if codes := []int16{w.write(), w.end(false), w.write(), w.end(true), w.write()}; slices.Max(codes) != 0 {
			panic(fmt.Sprintf("%s does not accept the transactions: errors %d", c.name, codes))
		}
		all := c.followed(name, 0, 5)
		committed := all
		committed.isolation = 1
		return all.seenAt(c, nearNode) + "; " + committed.seenAt(c, nearNode)
	},
	beyondFollower: func(c *cluster, name string) string {
		f := c.near(name)
		f.offset = 4
		return f.seenAt(c, nearNode)
	},
	beforeFollower: func(c *cluster, name string) string {
		f, r := c.near(name), kmsg.NewPtrDeleteRecordsRequest()
		r.TimeoutMillis = timeoutMillis
		r.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 2}}}}
		c.do(r)
		c.followed(name, 2, 3)
		return f.seenAt(c, nearNode)
	},
	otherRack: func(c *cluster, name string) string {
		f := c.near(name)
		f.rackOf = farNode
		return fmt.Sprint("error ", f.at(c, nearNode).ErrorCode)
	},
	returned: func(c *cluster, name string) string {
		f := c.near(name)
		return fmt.Sprint("read from ", f.at(c, leaderNode).PreferredReadReplica, " and then ", f.at(c, leaderNode).PreferredReadReplica)
	},
}

// TestFollowerReadsAreThoseOfApacheKafka compares what clients with a rack get (KIP-392).
func TestFollowerReadsAreThoseOfApacheKafka(t *testing.T) {
	t.Parallel()
	if len(addressesOfKafka(t)) < farNode {
		t.Skip("it needs three nodes: run.sh 3")
	}
	const outOfRange = "only the leader calls an offset out of range, after which sarama stops and librdkafka may reset its position"
	compareHistories(t, "rack", rackHistories, map[string]otherwise{
		beyondFollower: {"error 1, read from -1", "error 6, read from 1", outOfRange},
		beforeFollower: {"error 1, read from -1", "error 6, read from 1", outOfRange},
		otherRack:      {"error 0", "error 6", "only a client that has chosen so gets answers that may be behind"},
		returned:       {"read from 2 and then 2", "read from 2 and then -1", "a client that cannot read from the follower makes progress"},
	})
}
