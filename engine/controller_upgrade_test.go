package engine_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// withoutFeature changes the announcements of a node, as if the node ran a program that lacks a
// feature.
func (w *world) withoutFeature(node env.NodeID, f announce.Feature) {
	w.changeNotes(node, func(note *announce.Note) { note.Features &^= 1 << f })
}

// changeNotes changes what a node announces, on the way to the other nodes.
func (w *world) changeNotes(node env.NodeID, change func(*announce.Note)) {
	w.rewrite = func(from env.NodeID, b []byte) []byte {
		frame, err := wire.Decode(b)
		if err != nil {
			w.t.Fatal(err)
		}
		changed := false
		for i := range frame.Messages {
			if o, ok := frame.Messages[i].Control.(*wire.NodeStatus); ok && from == node && len(o.Note) > 0 {
				note, err := announce.Decode(o.Note)
				if err != nil {
					w.t.Fatal(err)
				}
				change(&note)
				o.Note = note.Append(nil)
				changed = true
			}
		}
		if !changed {
			return b
		}
		return wire.AppendFrame(nil, &frame)
	}
}

// withOldNode starts a cluster in which one node runs a version that lacks the feature f. The
// controller runs the newest version.
func withOldNode(t *testing.T, f announce.Feature) (w *world, old *host) {
	t.Helper()
	w = newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	old = w.nodes[w.leader().id%3]
	w.withoutFeature(old.id, f)
	old.crash()
	old.start()
	w.sleep(5 * time.Second)
	return w, old
}

// TestSettingsOfCompactionWaitForOldNodes checks that the settings of compaction are refused while
// one node runs an earlier version, and accepted once it is upgraded.
func TestSettingsOfCompactionWaitForOldNodes(t *testing.T) {
	w, old := withOldNode(t, announce.Compaction)
	missing := fmt.Sprintf("nodes [%d] have not reported", old.id)
	compact := []metadata.Setting{{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}}
	w.administer(metadata.CreateTopic{Name: "old", Partitions: 1})
	// These commands set the settings of compaction only to their defaults, or unset them. The
	// controller removes such settings from a command, so the old node can apply it.
	w.administer(metadata.CreateTopic{Name: "b", Partitions: 1, Configs: []metadata.Setting{metadata.CleanupPolicy.Default(), {Key: metadata.RetentionMs, Value: 5}}})
	w.administer(metadata.AlterTopic{Name: "old", Set: []metadata.Setting{metadata.MinDirtyRatio.Default()}, Unset: metadata.Keys()[9:]})
	if s := w.leader().node.Cluster(); s.NeedsCompaction() || len(s.Topic("b").Configs.List()) != 1 {
		t.Errorf("topic b has %v", s.Topic("b").Configs.List())
	}
	for _, c := range []metadata.Command{
		metadata.CreateTopic{Name: "a", Partitions: 1, Configs: compact},
		metadata.AlterTopic{Name: "old", Set: compact},
		metadata.AlterTopic{Name: "old", Set: []metadata.Setting{{Key: metadata.SegmentMs, Value: 5000}}, Unset: []metadata.Key{metadata.CleanupPolicy}},
	} {
		if r := w.try(c); r.Err != engine.Code(metadata.InvalidConfig) || !strings.Contains(r.Text, missing) {
			t.Errorf("%+v while a node is old: %+v", c, r)
		}
		if next, r := w.leader().node.DryRun(c); next != nil || !strings.Contains(r.Text, missing) {
			t.Errorf("%+v is only checked: %+v", c, r)
		}
	}
	old.crash()
	w.rewrite = nil
	old.start()
	w.until(func() bool { return w.try(metadata.AlterTopic{Name: "old", Set: compact}).Err == engine.None }, "compacted topic after the upgrade")
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Configs: compact})
	for _, h := range w.nodes {
		w.until(func() bool {
			s := h.node.Cluster()
			return s != nil && s.Topic("a") != nil && s.Topic("a").Configs.Compaction().Compact && s.Topic("old").Configs.Compaction().Compact
		}, "compacted topics on every node")
	}

	// The cluster uses the new settings now, so no node can run an older program. The next command
	// must therefore be accepted although one node is down.
	leader := w.leader()
	old.crash()
	leader.crash()
	leader.start()
	if r := w.try(metadata.AlterTopic{Name: "a", Set: []metadata.Setting{{Key: metadata.SegmentMs, Value: 5000}}}); r.Err != engine.None {
		t.Errorf("after the leader has restarted, while another node is down: %+v", r)
	}
}

// TestGivenSettingsWaitForOldNodes gives topics settings while one node runs an earlier version. If that
// version accepts a value, the topic is made. If it refuses the value, the cluster does, too.
func TestGivenSettingsWaitForOldNodes(t *testing.T) {
	w, old := withOldNode(t, announce.GivenSettings)
	create := func(topic, name, value string) metadata.Command {
		one, err := metadata.Choose(name, value)
		if err != nil {
			t.Fatal(err)
		}
		set, given := metadata.Split([]metadata.Chosen{one})
		return metadata.CreateTopic{Name: topic, Partitions: 1, Configs: set, Given: given}
	}
	accepted := map[string]string{"retention.ms": "604800000", "cleanup.policy": "delete,compact", "flush.ms": "1000", "preallocate": "false"}
	for name, value := range accepted {
		w.administer(create(name, name, value))
	}
	if w.leader().node.Cluster().HasGiven() {
		t.Error("the old node cannot read the state any more")
	}
	refused := map[string]string{"retention.ms": "0", "segment.bytes": "2147483647", "message.timestamp.type": "LogAppendTime"}
	for name, value := range refused {
		if r := w.try(create("new", name, value)); r.Err != engine.Code(metadata.InvalidConfig) || !strings.Contains(r.Text, fmt.Sprintf("nodes [%d] have not reported", old.id)) {
			t.Errorf("%s=%s while a node is old: %+v", name, value, r)
		}
	}
	old.crash()
	w.rewrite = nil
	old.start()
	for name, value := range refused {
		w.until(func() bool { return w.try(create("new."+name, name, value)).Err == engine.None }, name+" after the upgrade")
	}
	w.until(func() bool { s := old.node.Cluster(); return s != nil && s.Topic("new.retention.ms") != nil }, "the topics on the upgraded node")
}

// TestUsersWaitForOldNodes checks that no users and access rules can be created while a node runs an
// earlier version. That node would stop when it applies them.
func TestUsersWaitForOldNodes(t *testing.T) {
	w, old := withOldNode(t, announce.Access)
	key := bytes.Repeat([]byte{1}, 32)
	commands := []metadata.Command{
		metadata.AlterUser{Name: "a", Set: []access.Credential{{Mechanism: access.SHA256, Iterations: 4096, Salt: key, StoredKey: key, ServerKey: key}}},
		metadata.CreateRules{Rules: []access.Rule{{Type: access.Topic, Pattern: access.Literal, Name: "t", Principal: "User:a", Host: "*", Operation: access.Read, Permission: access.Allow}}},
	}
	for _, c := range commands {
		if r := w.try(c); r.Err == engine.None || !strings.Contains(r.Text, fmt.Sprintf("nodes [%d] have not reported", old.id)) {
			t.Errorf("%T while a node is old: %+v", c, r)
		}
	}
	old.crash()
	w.rewrite = nil
	old.start()
	for _, c := range commands {
		w.until(func() bool { return w.try(c).Err == engine.None }, "users and rules after the upgrade")
	}
	for _, h := range w.nodes {
		w.until(func() bool {
			s := h.node.Cluster()
			return s != nil && s.Users().Find("a") != nil && len(s.Rules().All()) == 1
		}, "users and rules on every node")
	}

	// When the nodes stop, they write checkpoints. When they start again, they read the users from
	// these checkpoints.
	for _, h := range w.nodes {
		h.stop()
	}
	w.sleep(10 * time.Second)
	for _, h := range w.nodes {
		h.crash()
		h.start()
	}
	w.until(func() bool { return w.leader().node.Cluster().Users().Find("a") != nil }, "users after a restart")
}
