package engine_test

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// damage causes random damage on the disk of a node that is down, and returns a description of it.
func (h *host) damage(t *testing.T, r *sim.Rand) string {
	t.Helper()
	files := func(prefix, suffix string) (out []string) {
		for _, name := range h.disk.Files() {
			if strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix) {
				out = append(out, name)
			}
		}
		return out
	}
	pick := func(names []string) string {
		if len(names) == 0 {
			return "none"
		}
		return names[r.Uint64()%uint64(len(names))]
	}
	switch what := r.Uint64() % 7; what {
	case 0:
		name := pick(files("journal/j-", ""))
		for range 20 {
			h.disk.Rot(name, int64(r.Uint64()%(200<<10)), uint(r.Uint64()%8))
		}
		return "rot in " + name
	case 1:
		name := pick(files("journal/j-", ""))
		h.disk.LoseEntry(name)
		return "lost " + name
	case 2:
		name := pick(files("groups/1/", ".log"))
		h.disk.LoseEntry(name)
		return "lost " + name
	case 3:
		for _, name := range files("groups/1/checkpoint-", "") {
			h.disk.Rot(name, int64(r.Uint64()%200), 1)
		}
		return "rot in the checkpoint"
	case 4:
		name := pick(files("groups/1/", ".log"))
		h.disk.Rot(name, int64(r.Uint64()%4000), 1)
		return "rot in " + name
	case 5:
		name := pick(files("groups/1/", ""))
		h.disk.FailReads(name, 0, 4096)
		return "unread " + name
	default:
		h.disk.Lose()
		h.disk.Replace()
		if err := h.formatAs(engine.FormatReplace); err != nil {
			t.Fatal(err)
		}
		return "lost disk"
	}
}

var damageSeeds = flag.Uint64("seeds", 0, "the number of seeds of TestNodesAreDamagedOneAfterTheOther")

// TestNodesAreDamagedOneAfterTheOther damages the nodes one after the other. Any node may crash
// while a damaged replica is replaced. No acknowledged record may be lost, and each time the
// cluster must repair or replace everything that was damaged.
func TestNodesAreDamagedOneAfterTheOther(t *testing.T) {
	shorttest.Skip(t)
	seeds := uint64(envtest.Cases(4, 12))
	if *damageSeeds > 0 {
		seeds = *damageSeeds
	}
	for seed := range seeds {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { damageOneAfterTheOther(t, seed) })
	}
}

func damageOneAfterTheOther(t *testing.T, seed uint64) {
	t.Helper()
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes, c.Journal.RetainBytes = 256<<10, 128<<10, 256<<10
		c.ScrubBytes, c.ScrubEvery = 1<<20, 3*time.Second
	})
	r := w.k.Rand("damage", seed)
	w.formatAndStart()
	n := w.fill(t, 0, 30)
	var story []string
	for range 4 {
		h := w.nodes[r.Uint64()%3]
		h.crash()
		story = append(story, strconv.Itoa(int(h.id))+": "+h.damage(t, r))
		n = w.fill(t, n, int(r.Uint64()%300))
		h.start()
		w.sleep(time.Duration(r.Uint64() % uint64(3*time.Second)))
		if dies := w.nodes[r.Uint64()%3]; r.Uint64()%2 == 0 {
			dies.crash()
			w.sleep(time.Duration(r.Uint64() % uint64(time.Second)))
			dies.start()
			story = append(story, strconv.Itoa(int(dies.id))+" dies")
		}
		w.settle(t, seed, story)
		if full := w.nodes[r.Uint64()%3]; r.Uint64()%2 == 0 {
			full.disk.SetFull(true)
			n = w.fill(t, n, int(r.Uint64()%200))
			full.disk.SetFull(false)
			story = append(story, strconv.Itoa(int(full.id))+" was full")
		}
		w.settle(t, seed, story)
	}
	w.sleep(6 * time.Second) // long enough for a scrub to find the rest of the damage
	w.settle(t, seed, story)
	w.holds(t, n)
	for _, h := range w.nodes {
		w.needs(t, h, n)
	}
	for _, h := range w.nodes {
		ids := map[env.ReplicaID]bool{}
		for _, e := range h.events {
			if e.Kind == env.EventReplica && ids[e.Replica] {
				t.Fatalf("seed %d: id %d was adopted twice; %v", seed, e.Replica, story)
			}
			ids[e.Replica] = ids[e.Replica] || e.Kind == env.EventReplica
		}
	}
}

// settle waits until no node has damage left. Nodes that stop themselves are restarted, as a
// supervisor does.
func (w *world) settle(t *testing.T, seed uint64, story []string) {
	t.Helper()
	end := w.k.Now() + int64(5*time.Minute)
	for !w.isWhole() {
		for _, h := range w.nodes {
			if h.failed != nil {
				h.crash()
				h.start()
			}
		}
		if w.k.Now() > end {
			t.Fatalf("seed %d: not whole; %v\n%s", seed, story, w.states())
		}
		w.sleep(100 * time.Millisecond)
	}
}

// TestADamagedTopicDoesNotBlockOthers deletes a topic whose only replica has a damaged segment, and
// creates another topic on the same node. The new topic must accept records soon.
func TestADamagedTopicDoesNotBlockOthers(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	g := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1}}, Configs: []metadata.Setting{{Key: metadata.SegmentBytes, Value: 200}}}).(metadata.TopicCreated).First
	for i := range 10 {
		w.produce("a", 0, fmt.Sprint(i))
	}
	h, stopped := w.nodes[0], false
	h.do(func() { h.node.Stop(func(error) { stopped = true }) })
	w.until(func() bool { return stopped }, "stop")
	h.loop.End()
	w.net.Close(1)
	if !h.disk.Rot(fmt.Sprintf("groups/%d/%020d.log", g, 0), 65, 3) {
		t.Fatal(h.disk.Files())
	}
	h.start()
	w.until(func() bool { return slices.Contains(h.led(), g) }, "leader")
	h.do(func() {
		h.node.Fetch(engine.FetchRequest{Topic: "a", Offset: 0, LeaderEpoch: -1}, func(r engine.FetchResponse) { t.Log(r.Err) })
	})
	w.sleep(2 * time.Second)
	w.administer(metadata.DeleteTopic{Name: "a"})
	w.administer(metadata.CreateTopic{Name: "b", Placement: [][]env.NodeID{{1}}})
	began := w.k.Now()
	w.produce("b", 0, "one")
	if took := time.Duration(w.k.Now() - began); took > 5*time.Second {
		t.Errorf("a new topic accepted its first record after %v", took)
	}
}

// Two replicas have each lost another file. The third one is behind, and so it lacks both. The first one
// cannot ask the second for two minutes: that node is down at first, and then it does not hear the first one.
func TestARepairWaitsForTheOnlyReplicaThatHasTheFile(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 1)
	w.whole(t)
	behind := follower(w)
	behind.crash()
	w.fill(t, n, 40)
	w.sleep(time.Second)
	var damaged []*host
	w.eachOther(behind, func(h *host) {
		h.crash()
		h.disk.LoseEntry(h.file(t, "groups/1/", []string{"03.log", "06.log"}[len(damaged)]))
		damaged = append(damaged, h)
	})
	behind.start()
	from := netmodel.Addr(damaged[0].id)
	to := netmodel.Addr(damaged[1].id)
	w.net.Cut(from, to)
	for _, h := range damaged {
		h.start()
		w.sleep(time.Minute)
	}
	w.net.Heal(from, to)
	w.sleep(time.Minute)
	for _, h := range damaged {
		if h.traced(env.EventFenced) > 0 || h.traced(env.EventRepaired) == 0 {
			t.Errorf("node %d: %d fences and %d repairs", h.id, h.traced(env.EventFenced), h.traced(env.EventRepaired))
		}
	}
}
