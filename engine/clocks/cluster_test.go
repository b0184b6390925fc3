package clocks

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

const announceEvery = 2 * time.Second

// machine is the surroundings of a Cluster: a clock that the test sets, and what the other nodes have announced.
type machine struct {
	env.Clock // the timers, which a Cluster does not use

	cluster *Cluster
	now     time.Duration
	offset  time.Duration // of the wall clock
	peers   []Peer
	written Written
	saves   int
	traced  []time.Duration // how far ahead the events said that the clock is
}

func (m *machine) Monotonic() time.Duration { return m.now }
func (m *machine) Wall() int64              { return int64(m.offset + m.now) }
func (m *machine) Trace(e env.Event)        { m.traced = append(m.traced, e.ClockAhead()) }

// start begins a process on the machine with what the previous one has saved.
func (m *machine) start(saved []byte) *Cluster {
	m.cluster = NewCluster(Env{
		Clock: m, Tracer: m, AnnounceEvery: announceEvery,
		Peers:    func() []Peer { return m.peers },
		Written:  func() Written { return m.written },
		SaveSoon: func() { m.saves++ },
	})
	m.cluster.Resume(saved)
	return m.cluster
}

// run ticks once a second, and returns the result of the last tick.
func (m *machine) run(d time.Duration) (skewed bool) {
	for range d / time.Second {
		m.now += time.Second
		skewed = m.cluster.Tick(m.now)
	}
	return skewed
}

// ms returns the time that a clock with this offset shows.
func (m *machine) ms(offset time.Duration) int64 { return (offset + m.now).Milliseconds() }

func announced(wall time.Duration) Peer { return Peer{Clock: Clock{Wall: wall}, Announced: true} }

func TestNothingExpiresUntilTheClocksOfAMajorityAreKnown(t *testing.T) {
	m := &machine{offset: today + hour, peers: make([]Peer, 2)}
	c := m.start(nil)
	m.run(time.Minute)
	if got := c.ExpiryMs(); got != 0 {
		t.Errorf("with one clock of three, ages are measured against %d", got)
	}
	m.peers[0] = announced(today)
	c.PeerAnnounced()
	if got := c.ExpiryMs(); got != m.ms(today) {
		t.Errorf("with two clocks, ages are measured against %d, want the earlier one, %d", got, m.ms(today))
	}
}

func TestASilentNodeIsAwaitedForADayAfterItsLastFrame(t *testing.T) {
	m := &machine{offset: today, peers: []Peer{{HeardAt: hour}}}
	c := m.start(nil)
	m.run(day + hour - time.Second)
	if c.Time().Known {
		t.Error("the time is known before the day has passed")
	}
	m.run(time.Second)
	if !c.Time().Known {
		t.Error("the time is not known after the day")
	}
}

func TestANodeWithASkewedClockUsesThatOfTheMajorityAndDoesNotLead(t *testing.T) {
	m := &machine{offset: today + hour, peers: []Peer{announced(today), announced(today)}}
	c := m.start(nil)
	if !m.run(5*time.Second) || c.NowMs() != m.ms(today) {
		t.Errorf("the skew is not noticed, or the time %d is not %d", c.NowMs(), m.ms(today))
	}
	if ahead, known := c.Offset(); ahead != hour || !known {
		t.Errorf("the offset is %v, %v", ahead, known)
	}
	if !c.FitToLead(today-maxSkew/2) || c.FitToLead(today+maxSkew/2+1) {
		t.Error("the limit for new leaders is not half of that for present ones")
	}
	m.offset = today + maxSkew
	if m.run(5 * time.Second) {
		t.Error("the corrected clock still counts as skewed")
	}
	if want := []time.Duration{hour, 0}; !slices.Equal(m.traced, want) {
		t.Errorf("the events say %v, want %v", m.traced, want)
	}
}

func TestAJumpIsNoSkewUntilTheOthersHaveAnnouncedAgain(t *testing.T) {
	m := &machine{offset: today, peers: []Peer{announced(today), announced(today)}}
	c := m.start(nil)
	m.run(5 * time.Second)
	if c.Doubted() {
		t.Error("a start counts as a jump")
	}
	m.offset += hour
	if m.run(announceEvery+time.Second) || !c.Doubted() {
		t.Error("the node relies on the offsets from before the jump")
	}
	if !m.run(time.Second) || c.Doubted() {
		t.Error("the others have had time to announce their clocks, but the node is still in doubt")
	}
}

func TestTheTimeIsSavedOnlyAfterWritesAndWhileAStepWaits(t *testing.T) {
	m := &machine{offset: today}
	m.start(nil)
	expect := func(when string, want int) {
		t.Helper()
		m.saves = 0
		m.run(4 * saveEvery)
		if m.saves != want {
			t.Errorf("%s, the time is saved %d times, want %d", when, m.saves, want)
		}
	}
	expect("after the start", 1)
	expect("while the node is idle", 0)
	m.written.Position++
	expect("after a write", 1)
	m.offset += hour
	expect("after a step", 4)
}

func TestAClockThatAdvancedWhileTheNodeWasDownExpiresNothing(t *testing.T) {
	before := &machine{offset: today}
	saved := before.start(nil).Save(nil)
	for name, c := range map[string]struct {
		saved    []byte
		newestMs int64
		want     time.Duration
	}{
		"the time was saved":    {saved: saved, want: today},
		"there are records":     {newestMs: (today - hour).Milliseconds(), want: today - hour},
		"the disk is a new one": {want: today + day},
	} {
		m := &machine{offset: today + day, written: Written{NewestMs: c.newestMs}}
		cluster := m.start(c.saved)
		if got := cluster.ExpiryMs(); got != m.ms(c.want) {
			t.Errorf("%s: ages are measured against %d, want %d", name, got, m.ms(c.want))
		}
		if _, step := cluster.Announcement(); step != m.offset-c.want {
			t.Errorf("%s: the node announces the step %v", name, step)
		}
	}
}
