package ship_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/netmodel"
)

// TestSmallSegmentsOnASlowDisk checks that staging and installing a segment takes little more than its three
// operations on the directory, which the disk carries out in order.
func TestSmallSegmentsOnASlowDisk(t *testing.T) {
	const operation = 3 * time.Millisecond
	disk := diskmodel.DefaultConfig()
	disk.Read.Base = operation
	disk.Write.Base = operation
	disk.Entry.Base = operation
	disk.Sync.Base = 4 * operation
	disk.SyncDir.Base = 4 * operation
	w := newWorldWithDisks(t, 60, 2, ship.Config{ChunkBytes: 1000, StageSyncBytes: 250}, disk)
	w.openLog(w.host(1), true)
	source := w.openLog(w.host(2), true)
	w.grow(w.host(2), 700)
	manifest, err := source.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	ref, err := w.host(2).p.ship.Offer(group, manifest)
	if err != nil {
		t.Fatal(err)
	}
	began := w.k.Now()
	done := w.install(ref)
	w.until(func() bool { return *done })
	if each := time.Duration(w.k.Now()-began) / time.Duration(len(manifest.Files)); each > 5*operation {
		t.Errorf("each of %d segments took %v", len(manifest.Files), each)
	}
	if !bytes.Equal(w.content(w.host(1)), w.content(w.host(2))) {
		t.Error("the logs differ")
	}
}

// TestSmallFilesUnderLimits checks that concurrent files fill a narrow path, and are seldom sent twice.
func TestSmallFilesUnderLimits(t *testing.T) {
	const rate = 10_000
	for name, c := range map[string]struct {
		cfg  ship.Config
		link netmodel.Link
	}{
		"slow link":   {link: netmodel.Link{BytesPerSecond: rate}, cfg: ship.Config{ChunkTimeout: 200 * time.Millisecond}},
		"lossy link":  {link: netmodel.Link{LossPPM: 30_000}, cfg: ship.Config{ReceiveBytes: rate}},
		"slow source": {cfg: ship.Config{SendBytes: rate}},
		"busy source": {cfg: ship.Config{SendBytes: rate, ServeQueue: 1, ChunkTimeout: time.Minute}},
	} {
		c.cfg.ChunkBytes = 1000
		c.link.Base = time.Millisecond
		w := newWorld(t, 61, 2, c.cfg)
		w.net.SetDefault(c.link)
		files := randomFiles(61, slices.Repeat([]int{1000}, 100)...)
		w.replicate(files)
		w.mustStage(w.offer(10), files)
		if took := time.Duration(w.k.Now()); took < 10*time.Second || took > 15*time.Second {
			t.Errorf("%s: 100,000 bytes at 10,000 a second took %v", name, took)
		}
	}
}

// TestFailedSyncBesideAnotherError checks that the error of one file does not hide the failed sync of another.
func TestFailedSyncBesideAnotherError(t *testing.T) {
	disk := diskmodel.DefaultConfig()
	disk.Sync.Base = 50 * time.Millisecond
	w := newWorldWithDisks(t, 62, 2, small, disk)
	files := randomFiles(62, 1200, 300)
	w.replicate(files)
	ref := w.offer(10)
	delete(files, "0001.log")
	w.host(1).disk.Observe(func(s diskmodel.Step) {
		if s.Made && strings.HasSuffix(s.Name, "0000.log") {
			w.host(1).disk.FailNextSync(1)
		}
	})
	o := w.stage(ref, nil)
	w.until(func() bool { return o.done > 0 })
	if !errors.Is(o.err, ship.ErrDisk) {
		t.Errorf("the transfer ended with %v", o.err)
	}
}
