package main

import (
	"encoding/json"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAdministrationFromTheShell runs the administrative commands in sequence on a cluster of
// one node, and checks what each of them prints or refuses.
func TestAdministrationFromTheShell(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	port := strconv.Itoa(livetest.Port(t, 2))
	server, file := "127.0.0.1:"+port, filepath.Join(t.TempDir(), "node-2.yaml")
	startDev(t, server, "dev", "--dir", filepath.Join(t.TempDir(), "cluster"), "--nodes", "1", "--port", port, "--kafka-port", "0")
	joins := livetest.Address(t)
	for _, one := range []struct {
		code int
		want string // text that the output or the error message must contain
		args string
	}{
		{0, "topic orders has 2 partitions, 1 replica each", "topic create orders -p 2 --set retention.ms=7d"},
		{2, "exists already", "topic create orders"},
		{2, "only 1 nodes are active", "topic create more --replicas 3"},
		{2, "must be at least 1", "topic create more --replicas 0"},
		{2, "replica.lag.time.max.ms is 1,", "topic create more --set replica.lag.time.max.ms=1ms"},
		{2, "leave out --partitions and --replicas", "topic create more -p 2 --place 1"},
		{0, "topic placed has 1 partition, 1 replica each", "topic create placed --place 1"},
		{0, "retention.ms=7d", "topic list"},
		{0, "topic scratch has 2 partitions, unreplicated", "topic create scratch -p 2 --unreplicated"},
		{2, "is unreplicated, but its replication factor is 3", "topic create more --unreplicated --replicas 3"},
		{0, "1 (unreplicated)", "topic list"},
		{0, "segment.bytes=1MiB", "topic alter scratch --set segment.bytes=1MiB"},
		{2, "only 1 replicas", "topic alter scratch --set min.insync.replicas=2"},
		{2, "is unreplicated and cannot move", "partition reassign scratch 0 --to 2"},
		{0, "retention.ms=1d segment.bytes=1MiB", "topic alter orders --set retention.ms=1d --set segment.bytes=1MiB"},
		{0, "has retention.ms=forever", "topic alter orders --unset retention.ms --unset segment.bytes"},
		{2, "use --set KEY=VALUE or --unset KEY", "topic alter orders"},
		{2, "the keys are cleanup.policy", "topic alter orders --unset colour"},
		{0, "topic orders has 3 partitions", "topic add-partitions orders 3"},
		{2, "can only grow", "topic add-partitions orders 1"},
		{0, "replica.lag.time.max.ms", "topic describe orders"},
		{2, `there is no topic "none"`, "topic describe none"},
		{0, "orders", "partition list orders"},
		{0, "TOPIC", "partition list --moving"},
		{2, "use either --to with the target nodes", "partition reassign orders"},
		{2, "has no partition 7; it has partitions 0 to 2", "partition reassign orders 7 --to 1"},
		{2, "node 9", "partition reassign orders 0 --to 9"},
		{0, "orders", "partition reassign orders --to 1"},
		{2, "nothing to cancel", "partition reassign orders --cancel"},
		{0, "orders", "partition transfer orders 0 1"},
		{2, "node 7 is not an in-sync replica", "partition transfer orders 0 7"},
		{0, "controller", "node list"},
		{0, "node 2 may join", "node add " + joins + " --write " + file},
		{0, "kafkaListeners, autoCreateTopics", "node add " + joins + " --write " + file + ".again"},
		{2, "already exists", "node add " + joins + " --write " + file},
		{2, "node 1 is already part of the cluster", "node add " + joins + " --id 1"},
		{2, `"x" is not a node id`, "node drain x"},
		{0, "node 2 is removed", "node remove 2"},
		{0, "node 2 is removed", "node decommission 2"},
		{2, "add one first", "node remove 1 --force"},
		{2, "requires --force", "node remove 1 --even-if-it-answers"},
		{2, "add one first", "node decommission 1"},
		{0, "is deleted", "topic delete orders"},
		{2, `there is no topic "orders"`, "topic delete orders"},
	} {
		code, out, errs := execute("", append(strings.Fields(one.args), "--server", server)...)
		text := out
		if one.code != 0 {
			text = errs
		}
		if code != one.code || !strings.Contains(text, one.want) {
			t.Errorf("%s: exit %d, %s%s; want exit %d and %q", one.args, code, out, errs, one.code, one.want)
		}
	}
	c, err := adapter.LoadConfig(file)
	if err != nil || c.Node != 2 || c.Listen != joins || len(c.Nodes) != 2 || len(c.FirstNodes) != 1 {
		t.Errorf("the new node's configuration: %+v, %v", c, err)
	}
	for args, into := range map[string]any{
		"topic list": &[]adapter.TopicInfo{}, "topic describe demo": &description{}, "partition list": &[]adapter.PlacementInfo{}, "node list": &[]adapter.MemberInfo{},
	} {
		code, out, errs := execute("", append(strings.Fields(args), "--json", "--server", server)...)
		if err := json.Unmarshal([]byte(out), into); code != 0 || err != nil {
			t.Errorf("%s --json: exit %d, %v, %s%s", args, code, err, out, errs)
		}
	}
}
