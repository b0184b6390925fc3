package direct_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// mishap damages a log of twelve batches, which has a checkpoint after the first five. A segment has three batches.
type mishap struct {
	damage func(d *diskmodel.Disk, s []wal.SegmentInfo)
	lost   []int // the numbers of the batches
}

func loseFiles(d *diskmodel.Disk, text string) {
	for _, name := range d.Files() {
		if strings.Contains(name, text) {
			d.LoseEntry(name)
		}
	}
}

var mishaps = map[string]mishap{
	"old segment": {func(d *diskmodel.Disk, s []wal.SegmentInfo) { d.LoseEntry(s[0].Name) }, []int{0, 1, 2}},
	"active cut":  {func(d *diskmodel.Disk, s []wal.SegmentInfo) { d.LoseEnd(s[1].Name, 300) }, []int{4, 5}},
	"new segment": {func(d *diskmodel.Disk, s []wal.SegmentInfo) { d.LoseEntry(s[2].Name) }, []int{6, 7, 8}},
	"new batch":   {func(d *diskmodel.Disk, s []wal.SegmentInfo) { d.Rot(s[3].Name, 100, 1) }, []int{9}},
	"last batch":  {func(d *diskmodel.Disk, s []wal.SegmentInfo) { d.Rot(s[3].Name, s[3].Bytes-9, 1) }, []int{11}},
	"last file":   {func(d *diskmodel.Disk, s []wal.SegmentInfo) { d.LoseEntry(s[3].Name) }, []int{9, 10, 11}},
	"note":        {func(d *diskmodel.Disk, _ []wal.SegmentInfo) { loseFiles(d, "durable") }, nil},
	"checkpoint": {func(d *diskmodel.Disk, s []wal.SegmentInfo) {
		loseFiles(d, "checkpoint")
		d.Rot(s[1].Name, 100, 1)
	}, []int{3}},
}

func (l *life) produceUniform(tag int) {
	l.t.Helper()
	done := false
	l.log.Produce(batch(tag, 2, true), l.Monotonic()+far, func(base int64, _ bool, err error) {
		if done = true; err != nil || base != int64(2*tag) {
			l.t.Errorf("batch %d has offset %d: %v", tag, base, err)
		}
	})
	l.until(func() bool { return done })
}

func (m mishap) befall(t *testing.T, seed int) *life {
	tune := func(c *direct.Config) {
		c.CheckpointBytes = 1 << 30
		c.Log.Genesis.SegmentBytes = 3 * int64(len(batch(0, 2, true)))
	}
	l := fresh(t, uint64(seed), tune)
	for tag := range 12 {
		if tag == 5 {
			l.must(l.in(l.log.Close))
			l = boot(t, l.scheduler, l.disk, tune)
			l.must(l.in(l.log.Open))
		}
		l.produceUniform(tag)
	}
	l.sleep(20 * time.Millisecond)
	segments := l.log.Segments()
	l.end(int(diskmodel.LoseAll))
	m.damage(l.disk, segments)
	return l
}

// mend returns a new process that has recovered the log, unless it has ended at the k-th disk operation of Mend.
func (l *life) mend(lost []int, mode, k int) *life {
	l = boot(l.t, l.scheduler, l.disk, nil)
	var r *wal.Remains
	l.must(l.in(func(t *env.Task) (err error) {
		r, err = l.log.Survey(t)
		return err
	}))
	for _, tag := range lost {
		has := func(s wal.SegmentInfo) bool { return s.Base <= int64(2*tag) && int64(2*tag) < s.End }
		if !slices.ContainsFunc(r.Damaged, has) {
			l.t.Fatalf("the loss of batch %d is not announced: %v", tag, r.Damaged)
		}
	}
	l = boot(l.t, l.scheduler, l.disk, nil)
	l.interrupt(mode, k)
	defer l.disk.Observe(nil)
	l.must(l.in(func(t *env.Task) error { return l.log.Mend(t, r) }))
	return l
}

// unreadable returns the batches for which a read fails twice.
func (l *life) unreadable() (lost []int) {
	for tag := range int(l.log.EndOffset() / 2) {
		var got []byte
		for range 2 {
			_ = l.in(func(t *env.Task) (err error) {
				got, err = env.AwaitResult(t, func(done func([]byte, error)) {
					l.log.Read(int64(2*tag), int64(2*tag+2), 1<<20, done)
				})
				return err
			})
		}
		if len(got) == 0 {
			lost = append(lost, tag)
		} else if !bytes.Equal(got[16:], batch(tag, 2, true)[16:]) {
			l.t.Fatalf("batch %d has changed", tag)
		}
	}
	return lost
}

// TestMendKeepsWhatIsIntact also interrupts the recovery at each disk operation, and repeats it if that is needed.
func TestMendKeepsWhatIsIntact(t *testing.T) {
	for name, m := range mishaps {
		t.Run(name, func(t *testing.T) {
			for _, mode := range crashModes {
				for k := 1; !m.mendedAt(t, mode, k); k += shorttest.Choose(15, envtest.Cases(5, 1)) {
					if t.Failed() {
						t.Fatalf("mode %d, operation %d", mode, k)
					}
				}
			}
		})
	}
}

func (m mishap) mendedAt(t *testing.T, mode, k int) (ended bool) {
	l := m.befall(t, k).mend(m.lost, mode, k)
	ended = l.Alive()
	l.end(mode)
	l = boot(t, l.scheduler, l.disk, nil)
	if err := l.in(l.log.Open); err != nil {
		if ended || !direct.ConcernsOnlyLog(err) {
			t.Fatalf("mode %d, operation %d: %v", mode, k, err)
		}
		l.mend(m.lost, -1, 0).end(-1)
		l = l.again()
	} else if k == 1 {
		t.Fatal("the log opens without a recovery")
	}
	for tag := 12; tag < 15; tag++ {
		l.produceUniform(tag)
		if got := l.unreadable(); !slices.Equal(got, m.lost) || (len(l.log.Bad()) > 0) != (len(got) > 0) {
			t.Errorf("the batches %v are lost, and %v is listed", got, l.log.Bad())
		}
		if tag == 13 {
			l.must(l.in(l.log.Close))
		}
		l.end(int(diskmodel.LoseAll))
		l = l.again()
	}
	l.end(-1)
	return ended
}
