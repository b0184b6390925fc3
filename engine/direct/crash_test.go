package direct_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// crashModes are the ways to end a process: -1 ends only the process, and every other value is a
// diskmodel.LossMode, which also cuts the power.
var crashModes = []int{-1, int(diskmodel.LoseAll), int(diskmodel.KeepPrefix), int(diskmodel.KeepSubset), int(diskmodel.TornSector)}

// claims holds what the clients of the log know.
type claims struct {
	end   int64            // offset after the last acknowledged record
	start int64            // last acknowledged log start offset
	asked int64            // last requested log start offset
	acked map[int64][]byte // acknowledged batches by base offset
	tag   int

	uniform bool     // all batches have the same size
	asks    [][]byte // all batches that this process has produced
	// condemned has batches that earlier processes have produced, and that a crash or a trim has
	// removed. They must not come back.
	condemned map[string]bool
}

// load runs three chains of produce requests at once, so that several requests wait while a sync
// runs. It trims the log twice in the meantime, and leaves it idle at the end.
func (l *life) load(c *claims, rounds int) {
	left := 3
	for i := range 3 {
		l.chain(c, time.Duration(i)*40*time.Microsecond, rounds, func() { left-- })
	}
	for _, wait := range []time.Duration{900 * time.Microsecond, 3 * time.Millisecond} {
		l.sleep(wait)
		if !l.Alive() {
			return
		}
		trimmed := false
		c.asked = l.log.EndOffset() / 2
		l.log.Trim(c.asked, func(start int64, err error) {
			l.must(err)
			c.start, trimmed = start, true
		})
		l.until(func() bool { return trimmed || !l.Alive() })
	}
	l.until(func() bool { return left == 0 || !l.Alive() })
	if l.Alive() {
		l.sleep(3 * time.Millisecond) // long enough for the log to write the file "durable"
	}
}

// chain produces one batch after the other, and calls the function `ended` after the last one. It
// sends each batch only when the previous one is acknowledged and the pause is over.
func (l *life) chain(c *claims, pause time.Duration, rounds int, ended func()) {
	if rounds == 0 {
		ended()
		return
	}
	c.tag++
	n := 2
	if !c.uniform {
		n = 1 + c.tag%3
	}
	b := batch(c.tag, n, c.uniform)
	c.asks = append(c.asks, b)
	l.log.Produce(b, l.Monotonic()+far, func(base int64, _ bool, err error) {
		l.must(err)
		c.acked[base], c.end = b, max(c.end, base+int64(n))
		l.AfterFunc(pause, func() { l.chain(c, pause, rounds-1, ended) })
	})
}

// check checks that the log contains everything that its clients know to be there.
func (l *life) check(c *claims) error {
	if l.log.EndOffset() < c.end {
		return fmt.Errorf("the log ends at %d, %d was acknowledged", l.log.EndOffset(), c.end)
	}
	if s := l.log.StartOffset(); s < c.start || s > max(c.start, c.asked) {
		return fmt.Errorf("the log begins at %d, told %d, asked %d", s, c.start, c.asked)
	}
	all, err := l.read()
	if err != nil {
		return err
	}
	got, there := map[int64][]byte{}, map[string]bool{}
	next := int64(-1)
	for b, err := range record.Batches(all) {
		if err != nil {
			return err
		}
		h, err := record.Validate(b, 0)
		if err != nil {
			return err
		}
		if next >= 0 && h.BaseOffset != next {
			return fmt.Errorf("offset %d follows %d", h.BaseOffset, next)
		}
		if c.condemned[payload(b)] {
			return fmt.Errorf("the batch at %d was cut, and is back", h.BaseOffset)
		}
		got[h.BaseOffset], next = b, h.NextOffset()
		there[payload(b)] = true
	}
	for _, b := range c.asks {
		if !there[payload(b)] { // the batch was lost or trimmed
			c.condemned[payload(b)] = true
		}
	}
	c.asks = nil
	for base, want := range c.acked {
		h, _ := record.ParseHeader(want)
		if base+int64(h.Count) <= l.log.StartOffset() {
			continue
		}
		if b := got[base]; b == nil || !bytes.Equal(b, record.AppendStamped(nil, want, base, 0)) {
			return fmt.Errorf("the batch acknowledged at %d is not there", base)
		}
	}
	return nil
}

// payload returns the part of a batch that does not depend on its offset.
func payload(b []byte) string { return string(b[16:]) }

// interrupt ends the process at the k-th disk operation after this call.
func (l *life) interrupt(mode, k int) {
	count := 0
	l.disk.Observe(func(diskmodel.Step) {
		if count++; count == k {
			l.end(mode)
		}
	})
}

func TestCrashAtEveryOperation(t *testing.T) {
	for _, mode := range crashModes {
		t.Run(fmt.Sprintf("mode %d", mode), func(t *testing.T) {
			t.Parallel()
			states := 0
			for k, ended := 1, false; !ended; k += shorttest.Choose(35, envtest.Cases(5, 1)) {
				ended = crashAt(t, mode, k, 0)
				states++
				for j := 1; !ended && k%6 < 2 && j < 60; j += 2 {
					if crashAt(t, mode, k, j) {
						break
					}
					states++
				}
			}
			t.Logf("%d states", states)
		})
	}
}

// crashAt crashes the process at the k-th disk operation of a load. If j is not 0, it also crashes
// the recovery at its j-th disk operation. Another recovery, more load and a power loss follow.
// crashAt returns true if the last planned crash did not happen, because the load or the recovery
// had fewer disk operations.
func crashAt(t *testing.T, mode, k, j int) (ended bool) {
	t.Helper()
	c := &claims{acked: map[int64][]byte{}, condemned: map[string]bool{}, uniform: k%2 == 0}
	tune := func(c *direct.Config) {
		if k%4 < 2 {
			c.Log.ZeroBytes = 0
		}
	}
	l := fresh(t, uint64(1000*k+j), tune)
	l.interrupt(mode, k)
	l.load(c, 8)
	ended = l.Alive()
	l.disk.Observe(nil)
	l.end(mode)
	if j > 0 {
		l = boot(t, l.scheduler, l.disk, tune)
		l.interrupt(mode, j)
		if err := l.in(l.log.Open); err != nil {
			t.Fatalf("mode %d, operation %d, %d: %v", mode, k, j, err)
		}
		ended = l.Alive()
		l.disk.Observe(nil)
		l.end(mode)
	}
	// Each pass opens the log and checks it. Pass 0 ends with a power loss while the log is idle.
	// Pass 1 runs another load, which a further crash may interrupt. Pass 2 checks the log after that.
	for pass := range 3 {
		l = boot(t, l.scheduler, l.disk, tune)
		if err := l.in(l.log.Open); err != nil {
			t.Fatalf("mode %d, operation %d, %d, pass %d: %v", mode, k, j, pass, err)
		}
		if err := l.check(c); err != nil {
			t.Fatalf("mode %d, operation %d, %d, pass %d: %v", mode, k, j, pass, err)
		}
		c.end = l.log.EndOffset() // clients may have read the recovered records, so these must stay
		c.start = l.log.StartOffset()
		if pass == 1 {
			l.interrupt(mode, 1+(7*k+j)%43)
			l.load(c, 3)
			l.disk.Observe(nil)
		}
		l.end(int(diskmodel.LoseAll))
	}
	return ended
}
