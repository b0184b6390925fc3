package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
)

// newCrammed returns a managed cluster of three nodes with the given number of topics, for tests
// that fill the disks. Its files are small, so that these tests need little data.
func newCrammed(t *testing.T, topics int) (w *world, groups []env.GroupID) {
	t.Helper()
	w = newManaged(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes = 256<<10, 128<<10
	})
	w.formatAndStart()
	w.active(3)
	for i := range topics {
		groups = append(groups, w.administer(metadata.CreateTopic{Name: topicName(i), Partitions: 1, Factor: 3}).(metadata.TopicCreated).First)
	}
	return w, groups
}

func topicName(i int) string { return fmt.Sprintf("a-topic-with-a-name-of-some-length-%d", i) }

// bound limits the capacity of the disk so that only the given number of bytes is free.
func (h *host) bound(room int64) {
	for _, f := range h.disk.Files() {
		room += h.disk.Size(f)
	}
	h.disk.SetCapacity(room)
}

// fillUp fills the disks of some nodes, and waits until all of them report that.
func (w *world) fillUp(hosts ...*host) {
	w.t.Helper()
	w.administer(metadata.CreateTopic{Name: "alone", Partitions: int32(len(w.nodes)), Factor: 1})
	for i := range w.nodes {
		w.produce("alone", int32(i), "x")
	}
	for _, h := range hosts {
		h.disk.SetFull(true)
	}
	w.until(func() bool {
		for _, h := range w.nodes {
			for i := range w.nodes {
				h.produceAt("alone", int32(i), strings.Repeat("x", 1000))
			}
		}
		return !slices.ContainsFunc(hosts, func(h *host) bool { return h.traced(env.EventFull) == 0 })
	}, "full disks")
}

// TestManyTopicsAreDeletedAtOnceFromFullDisks deletes so many topics that the commands do not all
// fit into the room that is reserved for small entries. The deletions that do not fit must be
// refused, and must not block the others.
func TestManyTopicsAreDeletedAtOnceFromFullDisks(t *testing.T) {
	shorttest.Skip(t)
	for _, leaderToo := range []bool{true, false} {
		w, groups := newCrammed(t, 60)
		l, answers := w.leader(), 0
		w.fillUp(slices.DeleteFunc(slices.Clone(w.nodes), func(h *host) bool { return h == l && !leaderToo })...)
		var refused []int
		l = w.leader()
		l.do(func() {
			for i := range groups {
				l.node.Administer(metadata.DeleteTopic{Name: topicName(i)}, 5*time.Second, func(r engine.AdminResponse) {
					if answers++; r.Err != engine.None {
						refused = append(refused, i)
					}
				})
			}
		})
		w.until(func() bool { return answers == len(groups) }, "answers")
		if len(refused) == 0 || len(refused) == len(groups) {
			t.Errorf("%d of %d deletions refused", len(refused), len(groups))
		}
		for _, i := range refused {
			w.administer(metadata.DeleteTopic{Name: topicName(i)})
		}
		w.gone(groups)
	}
}

// gone waits until no node has files of these groups.
func (w *world) gone(groups []env.GroupID) {
	w.t.Helper()
	for _, h := range w.nodes {
		for _, g := range groups {
			w.until(func() bool { return !h.hasDirectory(g) }, "end of a deleted topic's files")
		}
	}
}

// TestAFullFollowerMissedDeletions reconnects a follower with a full disk after topics were
// deleted. The entries that it lacks do not fit all at once. It must accept them in portions for
// which it has room.
func TestAFullFollowerMissedDeletions(t *testing.T) {
	w, groups := newCrammed(t, 25)
	w.fillUp(w.nodes...)
	l, rest := w.leader(), *w
	i := slices.IndexFunc(w.nodes, func(h *host) bool { return h != l })
	away := w.nodes[i]
	rest.nodes = slices.Delete(slices.Clone(w.nodes), i, i+1)
	w.net.Partition([]netmodel.Addr{netmodel.Addr(away.id)}, []netmodel.Addr{netmodel.Addr(rest.nodes[0].id), netmodel.Addr(rest.nodes[1].id)})
	for i := range groups {
		rest.administer(metadata.DeleteTopic{Name: topicName(i)})
	}
	w.net.HealAll()
	w.gone(groups)
}

// TestSmallTopicsAreDeletedFirst checks that small topics can be deleted while one large topic
// fills the disks. Their removal must not need a journal file for each topic, because the disks
// have no room for these files. The large topic is deleted last.
func TestSmallTopicsAreDeletedFirst(t *testing.T) {
	w, groups := newCrammed(t, 5)
	big := topicName(4)
	for range 600 {
		w.produce(big, 0, strings.Repeat("x", 1000))
	}
	w.sleep(5 * time.Second)
	for _, h := range w.nodes {
		h.bound(20 << 10)
	}
	w.until(func() bool {
		for _, h := range w.nodes {
			h.produceAt(big, 0, strings.Repeat("x", 1000))
		}
		return !slices.ContainsFunc(w.nodes, func(h *host) bool { return h.traced(env.EventFull) == 0 })
	}, "full disks")
	for i := range groups {
		w.administer(metadata.DeleteTopic{Name: topicName(i)})
		w.sleep(3 * time.Second)
	}
	w.gone(groups)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	w.produce("t", 0, "there is room")
}

// TestRecordsAreDeletedAlthoughFollowersAreFull checks a leader whose followers become full.
// Entries that the leader accepted earlier must be committed, the leader must refuse further
// records, and a trim must still be possible.
func TestRecordsAreDeletedAlthoughFollowersAreFull(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes = 256<<10, 128<<10
	})
	w.formatAndStart()
	w.fill(t, 0, 300)
	w.sleep(5 * time.Second)
	l := w.leader()
	for _, h := range w.nodes {
		h.disk.SetFull(h != l)
	}
	full := func(h *host) bool { return h == l || h.traced(env.EventFull) > 0 }
	refused := func() bool {
		r := l.produce(t, batch(strings.Repeat("x", 2000)))
		return r.Err == engine.KafkaStorageError && !r.Unknown
	}
	w.until(func() bool {
		refused()
		return !slices.ContainsFunc(w.nodes, func(h *host) bool { return !full(h) })
	}, "full disks")
	w.sleep(time.Second)
	if w.leader() != l || !refused() {
		t.Error("a record is accepted although most disks are full")
	}
	r := l.deleteRecords(t, 0, 200)
	if r.Err != engine.None {
		t.Errorf("%+v", r)
	}
}
