package wal_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
)

func isIndex(name string) bool { return strings.HasSuffix(name, ".index") }

// TestASlowReadEndsWithItsSegment checks that a reader does not wait for one small file after the other.
func TestASlowReadEndsWithItsSegment(t *testing.T) {
	_, p := fresh(t, 3, 1)
	p.apply(makeHistory(7, 150), 150)
	var got []byte
	p.log.Read(0, p.log.EndOffset(), 1<<20, func(batches []byte, err error) {
		if err != nil {
			t.Fatal(err)
		}
		got = batches
	})
	p.mount.now += time.Second
	p.until(func() bool { return got != nil })
	if want := p.content()[0]; !bytes.Equal(got, want) {
		t.Errorf("the read returns %d bytes, want the %d of the first segment", len(got), len(want))
	}
}

func TestAReadOfWholeSegmentsOpensNoIndex(t *testing.T) {
	d, p := fresh(t, 3, 1)
	h := makeHistory(7, 150)
	p.apply(h, 150)
	p.checkpoint("")
	p.kill()
	p = start(t, d, 1)
	p.mustOpen()
	before := len(p.mount.files)
	end := p.log.Segments()[5].End
	got, err := p.read(0, end, 1<<20)
	if problem := judge(expected(h), got, 0, end, 1<<20); err != nil || problem != "" {
		t.Fatal(problem, err)
	}
	if opened := p.mount.files[before:]; len(opened) == 0 || slices.ContainsFunc(opened, isIndex) {
		t.Errorf("the read has opened %v, want only segments", opened)
	}
}

func TestACheckpointAfterABurstWritesSeveralIndexesAtOnce(t *testing.T) {
	_, p := fresh(t, 3, 1)
	p.apply(makeHistory(7, 600), 600)
	p.mount.stuck = ".index" // no write to an index ends
	p.log.Checkpoint(nil, func(machine.Checkpoint, error) { t.Error("the checkpoint has ended without its indexes") })
	p.steps(100_000)
	indexes := slices.DeleteFunc(slices.Clone(p.mount.files), func(name string) bool { return !isIndex(name) })
	if len(indexes) < 2 {
		t.Errorf("for %d segments, the checkpoint has begun only the indexes %v", len(p.log.Segments()), indexes)
	}
	p.kill()
}

// TestReadersThatWaitForAnIndexLeaveItAPlaceInThePool has a pool of one file, which the segment takes first.
func TestReadersThatWaitForAnIndexLeaveItAPlaceInThePool(t *testing.T) {
	_, p := fresh(t, 3, 1)
	h := makeHistory(7, 150)
	p.apply(h, 150)
	p.checkpoint("")
	p.mount.openFiles = 1
	p, _ = p.reborn(crashOnly, machine.Checkpoint{})
	end := p.log.Segments()[0].End
	offsets := []int64{0, end - 1, end - 1} // the first read opens the segment, and needs no index
	answered := 0
	for _, offset := range offsets {
		p.log.Read(offset, end, 1<<20, func(got []byte, err error) {
			answered++
			if problem := judge(expected(h), got, offset, end, 1<<20); err != nil || problem != "" {
				t.Error(problem, err)
			}
		})
	}
	p.until(func() bool { return answered == len(offsets) })
}
