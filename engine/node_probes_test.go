package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/netmodel"
)

// badLinks are faults under which heartbeats arrive, and records of 30 KB do not, or only after seconds.
var badLinks = map[string]func(*netmodel.Link){
	"large frames are lost": func(l *netmodel.Link) { l.LargestBytes = 1400 },
	"throttled":             func(l *netmodel.Link) { l.BytesPerSecond = 12_000 },
}

// spoil changes the links between a host and the others. With nil, they work again.
func (w *world) spoil(h *host, change func(*netmodel.Link)) {
	link := w.net.Default()
	if change != nil {
		change(&link)
	}
	w.eachOther(h, func(other *host) {
		w.link(h, other, func(from, to netmodel.Addr) { w.net.SetLink(from, to, link) })
	})
}

// sendLarge sends a record of 30 KB to the leader of the topic "t" twice a second. It returns the longest time without
// an acknowledgement.
func (w *world) sendLarge(d time.Duration) (longest time.Duration) { return w.sendOfSize(30_000, d) }

func (w *world) sendOfSize(bytes int, d time.Duration) (longest time.Duration) {
	const every = 500 * time.Millisecond
	last := w.k.Now()
	for range d / every {
		for _, h := range w.nodes {
			h.do(func() {
				r := engine.ProduceRequest{Topic: "t", Batch: batch(strings.Repeat("x", bytes)), LeaderEpoch: -1}
				h.node.Produce(r, func(a engine.ProduceResponse) {
					if a.Err == engine.None {
						last = w.k.Now()
					}
				})
			})
		}
		w.sleep(every)
		longest = max(longest, time.Duration(w.k.Now()-last))
	}
	return longest
}

func TestALeaderWhoseEntriesDoNotGetThroughGivesWay(t *testing.T) {
	for name, fault := range badLinks {
		t.Run(name, func(t *testing.T) {
			w := kafkaCluster(t, 3, nil)
			a, leader, b := w.roles()
			w.place("t", leader, a, b)
			w.place("idle", leader, a, b)
			w.sleep(time.Second)
			w.spoil(leader, fault)
			if w.sendLarge(5 * time.Second); w.leads(leader.id, "t") || w.leads(leader.id, "idle") {
				t.Fatalf("after 5 s, the partitions are %+v and %+v", a.partition("t"), a.partition("idle"))
			}
			epoch := a.partition("t").LeaderEpoch
			if gap := w.sendLarge(time.Minute); gap > time.Second || a.partition("t").LeaderEpoch != epoch {
				t.Errorf("afterwards, nothing was acknowledged for %v, and the partition is %+v", gap, a.partition("t"))
			}
			state := leader.service()
			why := leader.node.Readiness().Why()
			if state != readiness.LinkBroken || !strings.Contains(why, "large messages") {
				t.Errorf("the node is in the state %q: %s", state, why)
			}
			w.spoil(leader, nil)
			w.sleep(time.Minute)
			if !w.leads(leader.id, "t") || leader.service() != readiness.Serving {
				t.Errorf("a minute later, the node is %q, and has %+v", leader.service(), leader.partition("t"))
			}
		})
	}
}

func TestLeadershipStaysIfNoNodeDoesBetter(t *testing.T) {
	faults := map[string]func(*world, *host){
		"slow disks": func(_ *world, h *host) {
			if h.partition("t").Leader != h.id {
				h.disk.SetSlow(time.Second)
			}
		},
	}
	faults["saturated"] = func(w *world, h *host) { w.spoil(h, func(l *netmodel.Link) { l.BytesPerSecond = 50_000 }) }
	for name, fault := range badLinks {
		faults[name] = func(w *world, h *host) { w.spoil(h, fault) }
	}
	for name, fault := range faults {
		w := kafkaCluster(t, 3, func(c *engine.Config) { c.OutboxBytes = 64 << 10 }) // it must drop no probe
		w.place("t", w.nodes...)
		w.sleep(time.Second)
		before := w.nodes[0].partition("t").LeaderEpoch
		for _, h := range w.nodes {
			fault(w, h)
		}
		gap := w.sendLarge(2 * time.Minute)
		if changes := w.nodes[0].partition("t").LeaderEpoch - before; changes > 0 || gap < time.Second {
			t.Errorf("%s: %d elections, and the longest time without an acknowledgement was %v", name, changes, gap)
		}
	}
}

func TestLeadershipStaysIfEachFrameTakesSecondsOnAllLinks(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	w.place("t", w.nodes...)
	w.sleep(time.Second)
	before := w.nodes[0].partition("t").LeaderEpoch
	for _, h := range w.nodes {
		w.spoil(h, func(l *netmodel.Link) { l.BytesPerSecond = 300_000 })
	}
	gap := w.sendOfSize(900_000, 40*time.Second)
	if changes := w.nodes[0].partition("t").LeaderEpoch - before; changes > 0 || gap < time.Second {
		t.Errorf("%d elections, and the longest time without an acknowledgement was %v", changes, gap)
	}
}

func TestALeaderThatCannotCommitItsFirstEntryGivesWay(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	a, bad, b := w.roles()
	w.spoil(bad, func(l *netmodel.Link) { l.LargestBytes = 1400 })
	w.place("t", bad, a, b)
	w.sendLarge(500 * time.Millisecond)
	w.eachOther(bad, func(h *host) { w.link(bad, h, w.net.Cut) })
	w.link(a, b, w.net.Cut)
	w.sleep(2 * time.Second)
	w.eachOther(bad, func(h *host) { w.link(bad, h, w.net.Heal) })
	w.until(func() bool { return w.leads(bad.id, "t") }, "election of the longest log")
	w.link(a, b, w.net.Heal)
	if gap := w.sendLarge(20 * time.Second); gap > 5*time.Second {
		t.Errorf("nothing was acknowledged for %v", gap)
	}
}
