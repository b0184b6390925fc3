package wal_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// watchedDisk counts the reads of segments, and lets them fail on demand.
type watchedDisk struct {
	env.Disk
	reads int
	fails bool
}

type watchedFile struct {
	env.File
	disk *watchedDisk
}

func (d *watchedDisk) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	d.Disk.Open(name, mode, func(f env.File, err error) {
		if err == nil && strings.Contains(name, ".log") {
			f = watchedFile{f, d}
		}
		done(f, err)
	})
}

func (f watchedFile) ReadAt(p []byte, off int64, done func(int, error)) {
	f.disk.reads++
	f.File.ReadAt(p, off, func(n int, err error) {
		if f.disk.fails {
			done(0, env.ErrIO)
			return
		}
		done(n, err)
	})
}

// openWatched opens a log, and lets it read around the damage in its first segment.
func openWatched(t *testing.T, d *platter) (*process, *watchedDisk) {
	t.Helper()
	p := start(t, d, 4096)
	disk := &watchedDisk{Disk: p.mount}
	p.log = wal.New(env.Env{Disk: disk, Clock: p.mount}, p.tasks, p.config(4096), func(err error) { t.Error(err) })
	p.mustOpen()
	p.log.ReadAround(p.log.Segments()[0].Base)
	disk.reads = 0
	return p, disk
}

func TestAHopelessSegmentIsSearchedOnce(t *testing.T) {
	g := newGappy(t, false)
	p, disk := openWatched(t, g.disk)
	defer p.kill()
	g.data[7] ^= 1
	g.data[len(g.batches[0])+7] ^= 1
	g.data[record.HeaderBytes+2] ^= 1
	segment := p.log.Segments()[0]
	for range 2 {
		failed := 0
		for range 3 {
			p.log.Read(segment.Base, segment.End, 1<<20, func(_ []byte, err error) {
				if failed++; !errors.Is(err, wal.ErrDamaged) {
					t.Errorf("a read ends with %v", err)
				}
			})
		}
		p.until(func() bool { return failed == 3 })
	}
	if disk.reads != 1 {
		t.Errorf("the segment was read %d times", disk.reads)
	}
}

func TestAReadErrorDoesNotMakeACompactedSegmentHopeless(t *testing.T) {
	p, disk := openWatched(t, newGappy(t, false).disk)
	defer p.kill()
	segment := p.log.Segments()[0]
	for _, disk.fails = range []bool{true, false} {
		if _, err := p.read(segment.Base, segment.End, 1<<20); (err != nil) != disk.fails {
			t.Errorf("the disk fails: %t, and the read ends with %v", disk.fails, err)
		}
	}
}

func TestAReadErrorHidesNoMarkerForGood(t *testing.T) {
	c := newTransacted(t, 1)
	c.write(1, "a=0")
	c.abort(1)
	c.write(2, "b=2")
	c.commit(2)
	c.put1(1, "c", "4")
	d, p := fresh(t, 1, 4096)
	p.apply(c.h, uint64(len(c.h)))
	p.checkpoint("")
	p.kill()
	for name := range d.names {
		if strings.Contains(name, ".index") {
			d.names[name].data = nil
		}
	}
	p, disk := openWatched(t, d)
	defer p.kill()
	_, active := d.files(t)
	data := d.names[active].data
	data[len(data)-2] ^= 1
	// The disk begins to fail at each read of the first attempt in turn.
	for good := range 4 {
		disk.reads = 0
		disk.fails = false
		done := false
		p.beginCommitted(0, 1, func([]byte, []wal.Aborted, error) { done = true })
		p.until(func() bool {
			disk.fails = disk.reads > good
			return done
		})
	}
	disk.fails = false
	if batches, aborted, err := p.readCommitted(0, 1); err != nil || len(batches) == 0 || len(aborted) != 1 {
		t.Errorf("%d bytes, the aborted transactions %v, and %v", len(batches), aborted, err)
	}
}
