package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// observedDisk reports host.stalled, and sets host.mostOpen.
type observedDisk struct {
	env.Disk
	h    *host
	open int
}

func (d *observedDisk) Stalled() time.Duration { return d.h.stalled }

func (d *observedDisk) FreeBytes() (int64, bool) {
	free, known := d.Disk.FreeBytes()
	return free, known && !d.h.roomUnknown
}

func (d *observedDisk) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	d.Disk.Open(name, mode, func(f env.File, err error) {
		if err == nil && strings.HasPrefix(name, "groups/") {
			d.open++
			d.h.mostOpen = max(d.h.mostOpen, d.open)
			f = observedFile{File: f, disk: d}
		} else if err == nil {
			f = identifiedFile{File: f, identity: d.h.copies + 1}
		}
		done(f, err)
	})
}

type observedFile struct {
	env.File
	disk *observedDisk
}

func (f observedFile) Close() {
	f.disk.open--
	f.File.Close()
}

func TestAHangingDiskIsNotReadyWhileAnotherWorks(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.formatAndStart()
	w.leader()
	expect := func(hangs bool, stalledSeconds ...int) {
		t.Helper()
		for i, h := range w.nodes {
			h.stalled = time.Duration(stalledSeconds[i]) * time.Second
		}
		w.sleep(7 * time.Second)
		h := w.nodes[0]
		why := ask(t, h, func(done func(string)) { h.node.Readiness().Probe(time.Second, done) })
		if (why != "") != hangs || strings.Contains(why, "the disk hangs") != hangs {
			t.Errorf("disks have stalled for %v s: the answer is %q", stalledSeconds, why)
		}
	}
	expect(false, 29, 0, 0)
	expect(true, 30, 0, 0)
	expect(false, 30, 25, 40)
	expect(true, 40, 40, 0)
	expect(false, 0, 40, 0)
	w.nodes[2].crash()
	expect(false, 40, 40, 0)
}

// After a restart, each read needs an index file. If the log was written since, its segment is open already.
func TestReadsAfterARestartKeepToMaxOpenFiles(t *testing.T) {
	const count = 40
	for _, limit := range []int{1, 3} {
		w := newWorld(t, 1, func(c *engine.Config) {
			partitions(c, count)
			c.MaxOpenFiles = limit
			c.LogTailBytes = 1 << 10
		})
		w.formatAndStart()
		h := w.nodes[0]
		write := func() {
			for i := range int32(count) {
				w.leaderOf(env.GroupID(i + 1))
				if r := h.produceTo(t, i, batch(strings.Repeat("x", 9000))); r.Err != engine.None {
					t.Fatal(r.Err)
				}
			}
		}
		write()
		write()
		if err := ask(t, h, h.node.Stop); err != nil {
			t.Fatal(err)
		}
		w.restartAll()
		write()
		h.mostOpen = 0
		answers := 0
		h.do(func() {
			for i := int32(count - 1); i >= 0; i-- {
				h.node.Fetch(engine.FetchRequest{Topic: "t", Partition: i, LeaderEpoch: -1}, func(r engine.FetchResponse) {
					answers++
					if r.Err != engine.None || len(r.Batches) == 0 {
						t.Errorf("partition %d: %v, %d bytes", i, r.Err, len(r.Batches))
					}
				})
			}
		})
		w.until(func() bool { return answers == count }, "answers to all fetches")
		if h.mostOpen != limit {
			t.Errorf("%d files were open at once, want %d", h.mostOpen, limit)
		}
	}
}
