package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// absence is longer than the minute after which Lockstep replaces a silent voter of the metadata group.
	absence = 70 * time.Second

	backlogPartitions  = 8
	backlogRecords     = 256
	backlogRecordBytes = 64 << 10
)

// faults has the functions that inject each fault. They return at the moment from which gaps count.
var faults = map[string]func(*cluster){
	"stop":    func(c *cluster) { strike("stop", c.leader) },
	"kill":    func(c *cluster) { strike("crash", c.leader) },
	"silent":  func(c *cluster) { strike("power-loss", c.leader) },
	"cut-off": func(c *cluster) { strike("partition", c.leader) },
	"disk":    func(c *cluster) { strike("stall-disk", c.leader) },
	"return":  (*cluster).beAbsent,

	// A bridge breaks the link between the two other nodes.
	"link-controller": func(c *cluster) { strike("bridge", c.follower) },
	"link-follower":   func(c *cluster) { strike("bridge", c.third) },

	"one-way": func(c *cluster) { trigger(c.leader) },
	"large-packets": func(c *cluster) {
		trigger(c.leader)
		c.feedsLarge.Store(true)
	},
}

// trigger logs the line for which a fault of the schedule waits, because expect.Fault would draw the details of the
// fault. The line has no digits, which the simulator would ignore.
func trigger(node int32) {
	log.Printf("fault: as scheduled for the %s node", []string{"first", "second", "third"}[node-1])
}

// strike begins a fault that lasts until the end.
func strike(kind string, node int32) { strikeFor(kind, node, time.Hour) }

func strikeFor(kind string, node int32, d time.Duration) {
	log.Printf("fault: %s at node-%d", kind, node)
	expect.Fault(kind, fmt.Sprint("node-", node), d)
}

// beAbsent kills the leader, and returns when it starts again. Meanwhile it misses a new topic, and the records of that.
func (c *cluster) beAbsent() {
	back := time.After(absence)
	strikeFor("crash", c.leader, absence)
	time.Sleep(15 * time.Second) // both systems have noticed by then
	eventually("the backlog has a topic", func() error { return c.createTopic("backlog", backlogPartitions) })
	client := c.newClient(kgo.DefaultProduceTopic("backlog"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	defer client.Close()
	for range backlogRecords {
		value := make([]byte, backlogRecordBytes)
		rand.Read(value)
		must(client.ProduceSync(context.Background(), kgo.SliceRecord(value)).FirstErr())
	}
	select {
	case <-back:
		log.Fatal("the node is back before the backlog is complete")
	default:
		<-back
	}
}
