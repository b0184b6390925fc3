package replica

import (
	"errors"
	"testing"
	"time"
	"unsafe"
)

// TestGroupOfOneDoesNotCopyCommands checks that a group with one member shares the memory of its
// commands with raft. The replica must pass this memory to Config.Recycle when nothing refers to it
// any more, and not earlier. The test overwrites recycled memory, so that it would notice a later
// use.
func TestGroupOfOneDoesNotCopyCommands(t *testing.T) {
	c := newClusterOn(t, 1, 1, 1)
	c.setMinISROne()
	n := c.nodes[0]
	back := map[*byte]int{}
	n.r.cfg.Recycle = func(data []byte) {
		first, last := n.r.view.InMemoryFrom(), n.r.lastIndex
		for at := first; at <= last; at++ {
			held, err := n.r.view.Entries(at, at+1, 1)
			if err != nil || unsafe.SliceData(held[0].GetData()) == unsafe.SliceData(data) {
				t.Fatalf("entry %d is in the journal's memory, but its command was recycled: %v", at, err)
			}
		}
		overwrite(data)
		back[unsafe.SliceData(data)]++
	}
	sent := map[*byte]bool{}
	for i := range 301 {
		data := AppendCommand(nil, make([]byte, 8+i%2*300))
		sent[unsafe.SliceData(data)] = true
		acked := false
		n.do(func() { n.r.Propose(data, time.Second, func(o Outcome) { acked = o.Err == nil }) })
		c.until(func() bool { return acked }, "acknowledgement")
		if i == 0 { // the journal keeps the first entries of a group while they are few
			if n.r.setMembers(n.r.members); len(n.r.lent.queue) != 1 || n.r.lent.queue[0].data != nil {
				t.Error("a command may be recycled although it may be sent to a new member")
			}
		}
		if held := n.r.lent.bytes; held != 0 {
			t.Fatalf("%d bytes count as not applied", held)
		}
	}
	for p, times := range back {
		if !sent[p] || times != 1 {
			t.Errorf("a buffer was recycled %d times; it was proposed: %v", times, sent[p])
		}
	}
	if len(back) < 290 {
		t.Errorf("%d of 301 buffers were recycled, %d are still shared", len(back), len(n.r.lent.queue))
	}
}

// TestGroupOfOneLimitsUncommittedBytes checks that a group with one member refuses commands above
// Config.MaxUncommitted. This must be true for commands whose memory is shared with raft, and for
// commands that are copied because they fill less than half of their buffer.
func TestGroupOfOneLimitsUncommittedBytes(t *testing.T) {
	c := newClusterOn(t, 1, 1, 1)
	c.setMinISROne()
	n := c.nodes[0]
	n.r.cfg.MaxUncommitted = 10_000
	refused, taken := 0, 0
	n.do(func() {
		for i := range 30 {
			n.r.Propose(AppendCommand(make([]byte, 0, 1000+i%2*5000), make([]byte, 999)), time.Second, func(o Outcome) {
				if errors.Is(o.Err, ErrOverloaded) {
					refused++
				} else {
					taken++
				}
			})
			n.r.flush()
		}
	})
	if refused != 20 || n.r.lent.bytes != 10_000 {
		t.Errorf("%d of 30 commands were refused, and %d bytes are not applied, limit 10000", refused, n.r.lent.bytes)
	}
	c.until(func() bool { return taken == 10 }, "acknowledgement")
}

// TestLeaderLimitsUncommittedBytes checks that a leader refuses commands while its followers have
// not acknowledged commands of Config.MaxUncommitted bytes. It must accept commands again as soon as
// the followers have answered.
func TestLeaderLimitsUncommittedBytes(t *testing.T) {
	const size, limit = 64 << 10, 1 << 20
	w := newWorld(t, 101)
	w.becomeLeader()
	w.r.cfg.MaxWaiters = 1000
	refused := 0
	propose := func() {
		w.Do(func() {
			w.r.Propose(AppendCommand(nil, make([]byte, size)), time.Minute, func(o Outcome) {
				if errors.Is(o.Err, ErrOverloaded) {
					refused++
				}
			})
		})
		w.run(time.Millisecond)
	}
	for range 2 {
		refused = 0
		for range 2 * limit / size {
			propose()
		}
		if taken := (2*limit/size - refused) * size; taken > limit || taken < limit/2 {
			t.Errorf("the leader took %d bytes that no follower has acknowledged, limit %d", taken, limit)
		}
		w.answerAll()
	}
}

// TestNewMemberGetsSharedCommands checks a leader that has shared the memory of commands with raft while
// it was the only member. When a member joins, the leader must not recycle this memory any more, because
// messages to the new member may still refer to it.
func TestNewMemberGetsSharedCommands(t *testing.T) {
	for seed := range uint64(20) {
		c := newClusterOn(t, 3, 1, seed)
		c.setMinISROne()
		c.produce(20)
		c.moveTo(1, 2, 3)
		c.produce(30)
		c.waitSettled()
		c.moveTo(2)
		c.produce(20)
		c.waitSettled()
		c.moveTo(1, 2)
		c.produce(20)
		c.waitSettled()
	}
}
