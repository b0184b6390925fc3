package netmodel

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// slow is a link that carries a kilobyte per second and has no other latency.
var slow = Link{BytesPerSecond: 1000}

func (s *story) sendOn(from, to env.NodeID, lane env.Lane, bytes int) {
	s.hosts[from].Send(to, lane, make([]byte, bytes))
}

// took runs the network until everything has arrived. It returns the virtual time that has passed.
func (s *story) took() time.Duration {
	begun := s.Now()
	s.settle()
	return time.Duration(s.Now() - begun)
}

// lengths returns the lane and the length of each frame that a host received since the last call.
func (s *story) lengths(id env.NodeID) string {
	var got []string
	for _, what := range s.hosts[id].take() {
		if part := strings.SplitN(what, "/", 3); len(part) == 3 {
			got = append(got, fmt.Sprintf("%s %d", part[1], len(part[2])))
		}
	}
	return strings.Join(got, ", ")
}

func TestLanesShareTheBandwidth(t *testing.T) {
	s := newStory(t, 1, slow, 1, 2, 3)
	s.sendOn(1, 2, env.Bulk, 3000)
	s.sendOn(1, 2, env.Append, 1500)
	s.sendOn(1, 2, env.Urgent, 500)
	s.sendOn(1, 3, env.Bulk, 4000) // this frame uses another link, so it does not wait
	s.sendOn(2, 1, env.Bulk, 4000) // this frame uses the other direction, so it does not wait
	if took := s.took(); took != 5*time.Second {
		t.Errorf("5,000 bytes at 1,000 a second took %s", took)
	}
	if got := s.lengths(2); got != "urgent 500, append 1500, bulk 3000" {
		t.Errorf("arrived: %s", got)
	}
}

func TestBandwidthRoundsUp(t *testing.T) {
	s := newStory(t, 1, Link{BytesPerSecond: 3}, 1, 2)
	s.sendOn(1, 2, env.Append, 1)
	if took := s.took(); took != 333_333_334 {
		t.Errorf("a third of a second is %d ns", took)
	}
	s.sendOn(1, 2, env.Append, 0)
	if took := s.took(); took != 0 {
		t.Errorf("nothing took %d ns", took)
	}
}

// TestAVoteInterruptsASnapshot checks that a vote overtakes a large frame that is being sent. The
// part of the large frame that was already sent must not be sent again.
func TestAVoteInterruptsASnapshot(t *testing.T) {
	s := newStory(t, 1, slow, 1, 2)
	begun := s.Now()
	s.sendOn(1, 2, env.Bulk, 10_000)
	s.Run(begun + 4e9)
	s.sendOn(1, 2, env.Urgent, 10)
	s.sendOn(1, 2, env.Append, 1000)
	s.Run(begun + 4e9 + 1e7)
	if got := s.lengths(2); got != "urgent 10" {
		t.Errorf("10 ms after the vote was sent arrived: %q", got)
	}
	s.settle()
	if got := s.lengths(2); got != "append 1000, bulk 10000" {
		t.Errorf("arrived: %s", got)
	}
	if took := s.Now() - begun; took != 11_010_000_000 {
		t.Errorf("11,010 bytes at 1,000 a second took %d ns", took)
	}
	if st := s.Net.Stats(); st.Queued != 2 {
		t.Errorf("%+v", st)
	}
}

// TestQueueLimit checks that QueueBytes limits the queue of a lane, and that a frame that is being
// sent does not count.
func TestQueueLimit(t *testing.T) {
	for _, c := range []struct {
		lane env.Lane
		want string
	}{
		// The urgent lane drops its oldest frames.
		{env.Urgent, "urgent 1000, urgent 99, urgent 98"},
		{env.Append, "append 1000, append 150, append 50"},
		{env.Bulk, "bulk 1000, bulk 150, bulk 50"},
	} {
		knobs := slow
		knobs.QueueBytes = 200
		s := newStory(t, 1, knobs, 1, 2)
		// This frame is larger than the queue, but is sent at once and takes no room there.
		s.sendOn(1, 2, c.lane, 1000)
		for _, bytes := range []int{150, 60, 50} {
			s.sendOn(1, 2, c.lane, bytes)
		}
		if c.lane == env.Urgent {
			s.sendOn(1, 2, c.lane, 99)
			s.sendOn(1, 2, c.lane, 98)
		}
		s.settle()
		if got := s.lengths(2); got != c.want {
			t.Errorf("arrived: %s, not %s", got, c.want)
		}
		st := s.Net.Stats()
		if want := st.Sent - st.Delivered; st.QueueFull != want || want == 0 {
			t.Errorf("%d dropped: %+v", want, st)
		}
	}
}

func TestAnEmptyQueueTakesAnything(t *testing.T) {
	knobs := slow
	knobs.QueueBytes = 10
	s := newStory(t, 1, knobs, 1, 2)
	for lane := range env.Lanes {
		s.sendOn(1, 2, lane, 1000)
		// This frame only fits into an empty queue. The queue of the urgent lane is empty, because
		// its first frame is already being sent. In the other lanes, the first frame still waits in
		// the queue.
		s.sendOn(1, 2, lane, 2000)
	}
	s.settle()
	if got := s.lengths(2); got != "urgent 1000, urgent 2000, append 1000, bulk 1000" {
		t.Errorf("arrived: %s", got)
	}
}

// TestKnobsChangeWhileFramesWait checks that the remaining bytes of a frame are sent at the new
// rate if the bandwidth changes.
func TestKnobsChangeWhileFramesWait(t *testing.T) {
	s := newStory(t, 1, slow, 1, 2)
	begun := s.Now()
	s.sendOn(1, 2, env.Append, 3000)
	s.sendOn(1, 2, env.Append, 1000)
	s.Run(begun + 1e9)
	s.SetDefault(Link{BytesPerSecond: 2000})
	s.Run(begun + 2e9)
	s.lengths(2)
	s.SetLink(1, 2, Link{Base: time.Millisecond})
	if took := s.took(); took != time.Millisecond || s.lengths(2) != "append 1000" {
		t.Errorf("without a limit the rest took %s", took)
	}
	s.sendOn(1, 2, env.Append, 1000)
	s.ResetLink(1, 2)
	s.sendOn(1, 2, env.Append, 1000)
	if took := s.took(); took != 500*time.Millisecond {
		t.Errorf("with the default again it took %s", took)
	}
}

func TestTheQueueDiesWithItsProcess(t *testing.T) {
	s := newStory(t, 1, slow, 1, 2)
	begun := s.Now()
	s.sendOn(1, 2, env.Append, 2000) // this frame is half sent when node 1 loses its power
	s.sendOn(1, 2, env.Append, 1000)
	s.sendOn(2, 1, env.Append, 3000)
	answered := false
	s.Transfer(1, ClientBase, 1000, func() { answered = true })
	s.Run(begun + 1e9)
	s.PowerOff(1)
	s.boot(1)
	s.sendOn(1, 2, env.Append, 500)
	if took := s.took(); took != 500*time.Millisecond || s.lengths(2) != "append 500" || s.lengths(1) != "" {
		t.Errorf("the new process' frame took %s", took)
	}
	if st := s.Net.Stats(); st.Abandoned != 2 || st.Unreachable != 1 || !answered {
		t.Errorf("%+v, a client's answer came: %v", st, answered)
	}
}

// TestTransfersUseTheBandwidth checks that transfers of clients wait for bandwidth and for each
// other, like frames.
func TestTransfersUseTheBandwidth(t *testing.T) {
	knobs := slow
	knobs.QueueBytes = 1000
	s := newStory(t, 1, knobs, 1)
	var order []int
	sent := 0
	for i := range 4 {
		if s.Transfer(ClientBase, 1, 500, func() { order = append(order, i) }) {
			sent++
		}
	}
	if took := s.took(); took != 1500*time.Millisecond || sent != 3 || !slices.Equal(order, []int{0, 1, 2}) {
		t.Errorf("%d of 4 went, %v came, in %s", sent, order, took)
	}
	if st := s.Net.Stats(); st.QueueFull != 1 || st.Delivered != 3 {
		t.Errorf("%+v", st)
	}
}

func TestTraceCoversTheQueue(t *testing.T) {
	knobs := slow
	knobs.QueueBytes = 5
	s := newStory(t, 1, knobs, 1, 2)
	lines := s.fates()
	s.send(1, 2, "first")
	s.send(1, 2, "second")
	s.send(1, 2, "third")
	s.settle()
	if got := strings.Join(*lines, ", "); got != "5 queued, 6 queued, 5 queue full, 5 arrives, 6 arrives" {
		t.Errorf("recorded: %s", got)
	}
}

// fates returns a list to which the length and the fate of each message are added from now on.
func (s *story) fates() *[]string {
	lines := new([]string)
	s.SetSink(func(e sim.Event) { *lines = append(*lines, fmt.Sprintf("%d %s", e.Bytes, Fate(e.C>>8))) })
	return lines
}

// TestSlowLinksAllocateNothing checks that sending does not allocate memory, even if frames wait in
// queues. A queue may allocate only when it becomes longer than ever before.
func TestSlowLinksAllocateNothing(t *testing.T) {
	s := newStory(t, 1, Link{BytesPerSecond: 1 << 20, QueueBytes: 1 << 20}, 1)
	s.Net.Attach(2, func(f func()) { f() }).Attach(silent{})
	pieces := [][]byte{make([]byte, 200)} // made once, because the caller would allocate this list
	s.settle()
	if allocs := testing.AllocsPerRun(100, func() {
		for range 50 {
			for lane := range env.Lanes {
				s.hosts[1].Send(2, lane, pieces...)
			}
		}
		s.settle()
	}); allocs > 0 {
		t.Errorf("%v allocations for 150 frames", allocs)
	}
}

func TestOnlyABusyLoopbackSlowsDown(t *testing.T) {
	const base = 10 * time.Microsecond
	s := newStory(t, 1, Link{Base: base}, 1, 2)
	bounce := func(to Addr, times int) time.Duration {
		began := s.Now()
		for range times {
			s.Transfer(1, to, 10, func() {})
			s.settle()
		}
		return time.Duration(s.Now() - began)
	}
	if took := bounce(2, 3000); took != 3000*base {
		t.Errorf("3000 packets to another machine take %v", took)
	}
	if took := bounce(1, 1000); took != 1000*base {
		t.Errorf("the first 1000 packets on the loopback take %v", took)
	}
	if took := bounce(1, 3000); took < time.Second {
		t.Errorf("3000 further packets on the loopback take only %v", took)
	}
	s.Run(s.Now() + 2e9)
	if took := bounce(1, 1000); took != 1000*base {
		t.Errorf("after a rest, 1000 packets on the loopback take %v", took)
	}
}
