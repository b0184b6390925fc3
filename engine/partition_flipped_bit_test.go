package engine_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// flipping is a cluster in which one bit of a record flips.
type flipping struct {
	*world
	t             *testing.T
	value         string
	first, second *host // the leader and a follower
}

// flip flips a bit of the record in b, and reports whether b has the record.
func (f flipping) flip(b []byte) bool {
	at := bytes.Index(b, []byte(f.value))
	if at >= 0 {
		b[at+len(f.value)/2] ^= 1
	}
	return at >= 0
}

func (f flipping) flipInFile(h *host, prefix string) {
	for _, name := range h.disk.Files() {
		content, _ := h.disk.ReadRaw(name)
		if at := bytes.Index(content, []byte(f.value)); at >= 0 && strings.HasPrefix(name, prefix) {
			h.disk.Rot(name, int64(at+len(f.value)/2), 0)
			return
		}
	}
	f.t.Fatalf("no file in %s has the record", prefix)
}

// flipInFollower lets the follower check the frame with the record, and then flips the bit in its memory. It
// returns when the follower's journal has the entry. The follower gets no later frame until `rewrite` is reset.
func (f flipping) flipInFollower() {
	var held []byte
	f.rewrite = func(_ env.NodeID, b []byte) []byte {
		if frame, _ := wire.Decode(b); frame.To != f.second.id || held == nil && !bytes.Contains(b, []byte(f.value)) {
			return b
		}
		if held == nil {
			held = b
		}
		return nil
	}
	f.produce("t", 0, f.value)
	f.second.do(func() {
		f.second.node.Receive(f.first.id, env.Append, held)
		f.flip(held)
	})
	f.sleep(100 * time.Millisecond)
}

func (f flipping) checkpoint(h *host) {
	if err := ask(f.t, h, h.node.Replica(1).Checkpoint); err != nil {
		f.t.Fatal(err)
	}
}

// repairs waits until a node has noticed damage, and all replicas have the right record.
func (f flipping) repairs(h *host) {
	f.until(func() bool { return h.traced(env.EventDamaged) > 0 }, "report of the damage")
	f.sleep(10 * time.Second)
	f.allHave(1, f.value)
}

// TestAFlippedBitIsNoticedAtEachStage follows a record from the client to the disks. It is large enough for its
// checksum to be computed only once on each node.
func TestAFlippedBitIsNoticedAtEachStage(t *testing.T) {
	for name, stage := range map[string]func(f flipping){
		"on the way from the client": func(f flipping) {
			b := batch(f.value)
			f.flip(b)
			if got := f.first.produce(f.t, b); got.Err != engine.CorruptMessage {
				f.t.Errorf("answer: %v", got.Err)
			}
			f.produce("t", 0, "next")
			f.allHave(1, "next")
		},
		"in the leader after its check": func(f flipping) {
			r := engine.ProduceRequest{Topic: "t", Batch: batch(f.value), LeaderEpoch: -1}
			r.Opened = new(record.Opener).Open(r.Batch, 0)
			f.flip(r.Batch)
			got := ask(f.t, f.first, func(done func(engine.ProduceResponse)) { f.first.node.Produce(r, done) })
			if got.Err != engine.InvalidRecord {
				f.t.Errorf("answer: %v", got.Err)
			}
			f.produce("t", 0, "next")
			f.allHave(1, "next")
		},
		"between the nodes": func(f flipping) {
			flips := 0
			f.rewrite = func(_ env.NodeID, b []byte) []byte {
				if flips < 2 && f.flip(b) {
					flips++
				}
				return b
			}
			f.produce("t", 0, f.value)
			f.allHave(1, f.value)
			if flips != 2 {
				f.t.Errorf("%d frames were damaged", flips)
			}
		},
		"between a follower's frame and its journal": func(f flipping) {
			f.flipInFollower()
			f.second.crash()
			f.rewrite = nil
			f.second.start()
			f.repairs(f.second)
		},
		"between a follower's frame and its log": func(f flipping) {
			f.flipInFollower()
			f.rewrite = nil
			f.until(func() bool { return f.first.node.Differences() != nil }, "report of a difference")
			if end := f.second.statusOf("t", 0).HighWatermark; end != 0 {
				f.t.Errorf("the follower's log has %d records", end)
			}
		},
		"in the journal": func(f flipping) {
			f.produce("t", 0, f.value)
			f.sleep(time.Second)
			f.second.crash()
			f.flipInFile(f.second, "journal/")
			f.second.start()
			f.repairs(f.second)
		},
		"in the memory of the log": func(f flipping) {
			f.produce("t", 0, f.value)
			f.flip(f.first.fetch(f.t, engine.FetchRequest{Topic: "t", LeaderEpoch: -1, MaxBytes: 1 << 20}).Batches) // not a copy
			f.checkpoint(f.first)
			f.first.crash()
			f.first.start()
			f.repairs(f.first)
		},
		"in a segment": func(f flipping) {
			f.produce("t", 0, f.value)
			f.checkpoint(f.first)
			f.flipInFile(f.first, "groups/")
			f.repairs(f.first)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := topicT(t, false, func(c *engine.Config) { c.ScrubEvery = 20 * time.Second })
			w.sleep(time.Second)
			leader := w.leader()
			stage(flipping{world: w, t: t, value: strings.Repeat("record", 4000), first: leader, second: w.nodes[leader.id%3]})
		})
	}
}
