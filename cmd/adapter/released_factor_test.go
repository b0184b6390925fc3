package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// lastWithFirstFactor is the last release that gives added partitions the replication factor of the topic's creation.
const lastWithFirstFactor = "6f45d1aa" // 0.8.0

// awaitListed waits until "topic list" shows these numbers of partitions and replicas for a topic.
func awaitListed(t *testing.T, n *live.Node, topic, partitions, replicas string) {
	t.Helper()
	var out, errs string
	if !livetest.Eventually(func() bool {
		_, out, errs = execute("", "topic", "list", "--server", n.Config.Listen)
		return slices.ContainsFunc(strings.Split(out, "\n"), func(line string) bool {
			fields := strings.Fields(line)
			return len(fields) >= 3 && slices.Equal(fields[:3], []string{topic, partitions, replicas})
		})
	}) {
		t.Fatalf("%s should have %s partitions with %s replicas:\n%s%s", topic, partitions, replicas, out, errs)
	}
}

// partitionsFollowAReassignment adds a partition to a topic that was reassigned from one replica to three. While a node
// runs the release, today's command and today's Kafka ports must refuse that, whichever node is the controller.
func (k *kafkaUse) partitionsFollowAReassignment(step int, upgraded bool) {
	t := k.t
	topic := fmt.Sprint("reassigned-", step)
	t.Helper()
	o := &operator{t: t, nodes: k.nodes}
	for _, line := range []string{"topic create %s --replicas 1", "partition reassign %s --to 1,2,3"} {
		if err := o.command(line, topic); err != nil {
			t.Fatal(err)
		}
	}
	if upgraded {
		releasedCommand(t, k.nodes[0], program(t), "topic add-partitions "+topic+" 2")
		awaitListed(t, k.nodes[0], topic, "2", "3")
		return
	}
	if err := o.command("topic add-partitions %s 2", topic); err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("a partition is added beside a node of the release: %v", err)
	}
	node := k.nodes[slices.IndexFunc(k.nodes, isUpgraded)].Config.Node
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: 2}}
	answer, err := request.RequestWith(t.Context(), k.client().Broker(int(node)))
	if err != nil || answer.Topics[0].ErrorCode == 0 {
		t.Errorf("a Kafka client adds a partition beside a node of the release: %+v, %v", answer, err)
	}
	awaitListed(t, k.nodes[0], topic, "1", "3")
}

// ruinedCluster returns stopped nodes whose metadata the release has committed, and refuses to load. They are set to
// run today's version. The topic "text" has the record "precious".
func ruinedCluster(t *testing.T) live.Cluster {
	t.Helper()
	binary := released(t, lastWithFirstFactor)
	nodes := releasedCluster(t, binary, true)
	releasedCommand(t, nodes[0], binary, "topic create text --replicas 3")
	commandWorks(t, "precious\n", "produce", "text", "--server", nodes[0].Config.Listen)
	releasedCommand(t, nodes[0], binary, "topic create t --replicas 1")
	releasedCommand(t, nodes[0], binary, "partition reassign t --to 1,2,3")
	releasedCommand(t, nodes[0], binary, "topic alter t --set min.insync.replicas=2")
	// The command takes effect, and then fails because it cannot read the new metadata.
	add := "topic add-partitions t 2 --place 1 --timeout 5s --server " + nodes[0].Config.Listen
	_ = exec.Command(binary, strings.Fields(add)...).Run()
	for _, n := range nodes {
		awaitListed(t, n, "t", "2", "1-3")
	}
	for _, n := range nodes {
		stop(t, n)
	}
	for _, n := range nodes {
		startAgain(t, n)
	}
	if !livetest.Eventually(func() bool { return strings.Contains(nodes.Output(), "fewer replicas than min.insync") }) {
		t.Fatalf("the release has loaded its metadata:\n%s", nodes.Output())
	}
	for _, n := range nodes {
		n.Kill() // the others may have started so recently that they do not catch signals yet
		n.Program = program(t)
	}
	return nodes
}

// TestReleasedMetadataThatTheReleaseRefusesIsOpened starts today's version on the directories of a cluster that the
// release can never start again, and recovers one such directory.
func TestReleasedMetadataThatTheReleaseRefusesIsOpened(t *testing.T) {
	onlyLive(t)
	hasItsRecord := func(t *testing.T, n *live.Node) {
		t.Helper()
		out := commandWorks(t, "", "consume", "text", "--from-beginning", "--to-end", "--server", n.Config.Listen)
		if out != "precious\n" {
			t.Errorf("the topic has %q", out)
		}
	}
	t.Run("started", func(t *testing.T) {
		nodes := ruinedCluster(t)
		for _, n := range nodes {
			startAgain(t, n)
		}
		awaitListed(t, nodes[0], "t", "2", "1-3")
		hasItsRecord(t, nodes[0])
		releasedCommand(t, nodes[0], program(t), "partition reassign t --to 1,2,3")
		awaitListed(t, nodes[0], "t", "2", "3")
	})
	t.Run("recovered", func(t *testing.T) {
		last := ruinedCluster(t)[0]
		commandWorks(t, "", "recover", "--config", last.File(), "--accept-data-loss")
		startAgain(t, last)
		awaitListed(t, last, "t", "2", "1")
		hasItsRecord(t, last)
	})
}

func isUpgraded(n *live.Node) bool { return n.Program == "" }
