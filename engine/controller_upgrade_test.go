package engine_test

import (
	"bytes"
	"testing"
	"time"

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

// withUnheardNode starts a cluster in which one node is down, and the others have not heard it since their own start.
func withUnheardNode(t *testing.T) (w *world, down *host) {
	t.Helper()
	w = newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	down = w.nodes[2]
	for _, h := range w.nodes {
		h.crash()
	}
	w.eachOther(down, (*host).start)
	return w, down
}

// TestWhatThePreviousReleaseKnowsWaitsForNoNode sends commands as soon as there is a controller. They must be stored
// whole, although a node has not announced its version.
func TestWhatThePreviousReleaseKnowsWaitsForNoNode(t *testing.T) {
	w, down := withUnheardNode(t)
	flush, err := metadata.Choose("flush.ms", "1000")
	if err != nil {
		t.Fatal(err)
	}
	_, given := metadata.Split([]metadata.Chosen{flush})
	compact := []metadata.Setting{{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}}
	key := bytes.Repeat([]byte{1}, 32)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 2, Configs: compact, Given: given})
	w.administer(metadata.AlterUser{Name: "a", Set: []access.Credential{
		{Mechanism: access.SHA256, Iterations: 4096, Salt: key, StoredKey: key, ServerKey: key},
	}})
	if !w.leader().node.AwaitsAnnouncement() {
		t.Error("the commands have waited until the node counts as away")
	}
	down.start()
	w.until(func() bool {
		s := down.node.Cluster()
		return s != nil && s.Users().Find("a") != nil && s.HasGiven() && s.Topic("a").Configs.Compaction().Compact
	}, "the user and the settings on the node that was down")
}
