package replicated

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func newTimedLog(t testing.TB) *tillLog {
	l := newTillLog(t)
	l.timed = true
	return l
}

// tickAfter applies a tick that was proposed when the state had the given number of them.
func (l *tillLog) tickAfter(ticks uint64) {
	l.index++
	l.Apply(machine.Entry{Index: l.index, Data: binary.AppendUvarint([]byte{clockTick}, ticks)})
}

func (l *tillLog) tick(count int) {
	for range count {
		l.tickAfter(l.once.ticks)
	}
}

func TestAnIDIsKeptUntilItIsOld(t *testing.T) {
	if least := (keptTicks - 1) * tickTime; least < time.Minute {
		t.Errorf("an id may be forgotten after %v", least)
	}
	l := newTimedLog(t)
	again := &stamp{repeated: true}
	l.expect(l.fresh(), "forgotten", accepted, 1)
	l.expect(l.fresh(), "renewed", accepted, 1)
	l.others(RememberedIDs+100, 0)
	l.tick(keptTicks - 1)
	for ticks := range uint64(keptTicks - 1) { // from former leaders
		l.tickAfter(ticks)
	}
	l.restart()
	l.expect(l.fresh(), "renewed", accepted, 1)
	if got := l.once.order.Len(); got != RememberedIDs+102 {
		t.Errorf("only %d young ids are left", got)
	}
	l.tick(1)
	if got := l.once.order.Len(); got != RememberedIDs {
		t.Errorf("%d ids are left", got)
	}
	l.restart()
	l.expect(l.fresh(), "renewed", accepted, 1)
	l.expect(again, "forgotten", idForgotten, 1)
}

// TestNewIDsWaitForRoom has 10,000 ids a second with the slowest ticks, and then more.
func TestNewIDsWaitForRoom(t *testing.T) {
	shorttest.Skip(t)
	l := newTimedLog(t)
	for range keptTicks + 2 {
		if l.others(10_000*int(tickTime/time.Second+1), 8); l.hasNoRoom() {
			t.Fatalf("there is no room after %d ticks", l.once.ticks)
		}
		l.tick(1)
	}
	l.expect(l.fresh(), "known", accepted, 1)
	l.others(maxIDs-l.once.order.Len(), 0)
	l.expect(l.fresh(), "new", noRoom, 0)
	l.expect(l.fresh(), "known", accepted, 1)
	l.tick(1)
	l.expect(l.fresh(), "new", accepted, 1)
}

func TestWhenATickIsDue(t *testing.T) {
	l := newTimedLog(t)
	due := func(now time.Duration, want bool) {
		t.Helper()
		if got := l.once.dueTick(now) != nil; got != want {
			t.Errorf("at %v, a tick is due: %v", now, got)
		}
	}
	l.others(RememberedIDs, 0)
	due(time.Second, false)
	due(time.Hour, false) // nothing could be forgotten
	l.others(1, 0)
	due(time.Hour, true)
	l.restart()
	due(2*time.Hour, false)
	due(2*time.Hour+tickTime-1, false)
	due(2*time.Hour+tickTime, true)
	l.tick(1)
	due(1000*time.Hour, false) // however far the clock has jumped, the next tick takes its time
}

// TestTheSwitchToTimedCommands checks that ids are kept, whether or not a replica restarts before or after the switch.
func TestTheSwitchToTimedCommands(t *testing.T) {
	var saved [3][]byte
	var digests [3]uint64
	for i := range saved {
		l := newTillLog(t)
		l.expect(nil, "unstamped", accepted, 1)
		l.expect(l.fresh(), "stamped", accepted, 1)
		l.tick(1) // it does nothing yet
		if format := l.Save(nil)[0]; format != stampedFormat || l.once.digest() != 0 {
			t.Errorf("before the switch, the state has format %d, and its ids the digest %d", format, l.once.digest())
		}
		if i == 1 {
			l.restart()
		}
		l.timed = true
		l.expect(l.fresh(), "stamped", accepted, 1)
		l.tick(2)
		if i == 2 {
			l.restart()
		}
		l.expect(l.fresh(), "unstamped", accepted, 1)
		l.expect(l.fresh(), "timed", accepted, 1)
		l.timed = false
		l.expect(l.fresh(), "late", notTimed, 0)
		l.expect(nil, "late", turnedAway, 0)
		saved[i] = l.Save(nil)
		digests[i] = l.once.digest()
		if !bytes.Equal(saved[i], saved[0]) || digests[i] != digests[0] {
			t.Errorf("the replicas differ:\n%q\n%q", saved[0], saved[i])
		}
		if l.once.forgetOldest(); l.once.digest() == digests[i] {
			t.Error("the digest does not cover the ids")
		}
	}
	for i := range saved[0] {
		if err := newTillLog(t).Load(saved[0][:i]); err == nil {
			t.Errorf("%d bytes of %d are accepted", i, len(saved[0]))
		}
	}
}

// BenchmarkSaveIDs measures how long commands wait for a checkpoint with the ids of a busy minute.
func BenchmarkSaveIDs(b *testing.B) {
	l := newTimedLog(b)
	for i := range 600_000 {
		l.send(l.fresh(), fmt.Sprintf("%036d", i), sale{ResultBytes: 8})
	}
	var saved []byte
	for b.Loop() {
		saved = l.saveRest(nil)
	}
	b.ReportMetric(float64(len(saved))/1e6, "MB")
}
