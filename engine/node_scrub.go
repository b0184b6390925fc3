package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// scrub reads all files of the node again and again, at a limited rate. So damage is found while
// other replicas still have good copies.
type scrub struct {
	n        *Node
	bytes    int64 // bytes read since the node started
	passes   int
	lastPass time.Duration // how long the last complete pass took
	looking  bool          // a log is being read because another node suspects that it is damaged
	next     time.Duration // earliest time at which another suspected log may be read
}

// suspectEvery is the minimum time between two calls of `suspect` that read a log. Calls in between
// do nothing.
const suspectEvery = 10 * time.Second

// begin starts the scrub of all files, unless it is turned off.
func (s *scrub) begin(n *Node) {
	s.n = n
	if n.cfg.ScrubBytes == 0 {
		return
	}
	n.tasks.Go("scrub", func(t *env.Task) {
		for {
			began := n.env.Clock.Monotonic()
			if err := s.pass(t); err != nil {
				n.fail(err)
				return
			}
			s.lastPass = n.env.Clock.Monotonic() - began
			t.Sleep(n.env.Clock, max(n.cfg.ScrubEvery-s.lastPass, n.cfg.Tick))
		}
	})
}

// pass reads all files once: the logs one after the other, and then the journal.
func (s *scrub) pass(t *env.Task) error {
	before := s.bytes
	for p := range s.n.hosted() {
		if err := s.log(t, p); err != nil {
			return err
		}
	}
	if err := s.journal(t); err != nil {
		return err
	}
	s.passes++
	s.n.env.Tracer.Trace(env.Event{Kind: env.EventScrubbed, Length: s.bytes - before})
	return nil
}

// log lets one log verify its files. The log itself reports any damage.
func (s *scrub) log(t *env.Task, p *partition) error {
	if p.keeper == nil || !p.serves() {
		return nil
	}
	p.scrubs++
	defer func() { p.scrubs-- }()
	err := p.keeper.Scrub(t, func(t *env.Task, n int64) {
		p.scrubs--
		s.pace(t, n)
		p.scrubs++
	})
	if errors.Is(err, machine.ErrCheckpointLost) {
		p.replica.CheckpointSoon()
		return nil
	}
	if errors.Is(err, wal.ErrStopped) || errors.Is(err, env.ErrNoSpace) {
		return nil
	}
	return err
}

// pace is called after n bytes were read. It waits long enough that the reads do not exceed the
// configured rate.
func (s *scrub) pace(t *env.Task, n int64) {
	s.bytes += n
	rate := s.n.cfg.ScrubBytes
	if rate == 0 {
		rate = suspectRate
	}
	t.Sleep(s.n.env.Clock, time.Duration(n)*time.Second/time.Duration(rate))
}

// suspectRate is how many bytes of a suspected log are read each second if the scrub of all files
// is turned off.
const suspectRate = 8 << 20

// suspect checks the files of a log at once, without waiting until the scrub of all files reaches
// it. It is called when another node has fetched a file of this log from this node, and the file
// was damaged.
func (s *scrub) suspect(p *partition) {
	now := s.n.env.Clock.Monotonic()
	if s.looking || now < s.next {
		return
	}
	s.looking, s.next = true, now+suspectEvery
	s.n.tasks.Go("scrub", func(t *env.Task) {
		err := s.log(t, p)
		s.looking = false
		if err != nil {
			s.n.fail(err)
		}
	})
}

// journal verifies the files of the journal. The journal repairs damage itself, or fences the
// groups that have lost entries.
func (s *scrub) journal(t *env.Task) error {
	// The journal itself traces an event for the damage, so the callback has nothing to do.
	err := s.n.journal.Scrub(t, s.pace, func(journal.Damage) {})
	if errors.Is(err, journal.ErrClosed) {
		return nil
	}
	return err
}
