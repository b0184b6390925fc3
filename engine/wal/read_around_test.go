package wal_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// TestReadAroundLosesOnlyTheDamagedBatch flips a bit in a segment that has lost its index, in each field of a header
// and in many records.
func TestReadAroundLosesOnlyTheDamagedBatch(t *testing.T) {
	want := expected(makeHistory(21, 100))
	end := want[len(want)-1].next
	d := worn(t, 1)
	sealed, _ := d.files(t)
	file := d.names[sealed[1]]
	for name := range d.names {
		if strings.Contains(name, ".index") {
			d.names[name].data = nil
		}
	}
	intact := slices.Clone(file.data)
	for at := 0; at < len(intact); at += 1 + at/64*16 {
		p := start(t, d, 4096)
		p.mustOpen()
		file.data[at] ^= 1 << (at % 8)
		p.log.ReadAround(p.log.Segments()[1].Base)
		failed := 0
		for _, b := range want {
			got, err := p.read(b.next-1, end, 1<<20)
			switch {
			case errors.Is(err, wal.ErrDamaged):
				failed++
			case err != nil || !bytes.HasPrefix(got, b.bytes):
				t.Fatalf("byte %d, offset %d: %d bytes, %v", at, b.base, len(got), err)
			}
		}
		if failed != 1 {
			t.Fatalf("byte %d: %d batches cannot be read", at, failed)
		}
		copy(file.data, intact)
		p.kill()
	}
}

// gappy is a log whose first segment is compacted, and the batches that this segment should have.
type gappy struct {
	disk    *platter
	data    []byte // of the file
	batches [][]byte
}

func newGappy(t *testing.T, indexed bool) *gappy {
	c, segment := withGaps(t)
	p := c.replicas[0]
	c.read(p)
	p.checkpoint("")
	p.kill()
	g := &gappy{disk: p.mount.platter, data: p.mount.names[segment].data}
	if !indexed {
		p.mount.names[strings.Replace(segment, ".log", ".index", 1)].data = nil
	}
	for batch, err := range record.Batches(bytes.Clone(g.data)) {
		if err != nil {
			t.Fatal(err)
		}
		g.batches = append(g.batches, batch)
	}
	return g
}

// lost reads from each offset, and returns the numbers of the batches that cannot be read at their base offset. A read
// that succeeds must return what it would without the damage, or the beginning of that.
func (g *gappy) lost(t *testing.T) (lost []int) {
	p := start(t, g.disk, 4096)
	defer p.kill()
	p.mustOpen()
	segment := p.log.Segments()[0]
	p.log.ReadAround(segment.Base)
	offset := segment.Base
	for i, batch := range g.batches {
		h, _ := record.ParseHeader(batch)
		for ; offset < h.NextOffset(); offset++ {
			got, err := p.read(offset, segment.End, 1<<20)
			switch {
			case errors.Is(err, wal.ErrDamaged):
				if offset == h.BaseOffset {
					lost = append(lost, i)
				}
			case err != nil || len(got) == 0 || !bytes.HasPrefix(bytes.Join(g.batches[i:], nil), got):
				t.Fatalf("offset %d: %d bytes, %v", offset, len(got), err)
			}
		}
	}
	return lost
}

func TestACompactedSegmentLosesOnlyTheDamagedBatch(t *testing.T) {
	for _, indexed := range []bool{true, false} {
		g := newGappy(t, indexed)
		pos := 0
		for i, batch := range g.batches {
			for at := range batch {
				bit := byte(1) << ((at + i) % 8)
				g.data[pos+at] ^= bit
				if lost := g.lost(t); !slices.Equal(lost, []int{i}) {
					t.Fatalf("index %v: byte %d of batch %d costs the batches %v", indexed, at, i, lost)
				}
				g.data[pos+at] ^= bit
			}
			pos += len(batch)
		}
	}
}

// TestOtherDamageHidesNoMovedBatch moves each batch by one offset, while the records of the first one are damaged.
func TestOtherDamageHidesNoMovedBatch(t *testing.T) {
	for _, indexed := range []bool{true, false} {
		g := newGappy(t, indexed)
		g.data[record.HeaderBytes+2] ^= 1
		pos := 0
		for i, batch := range g.batches {
			g.data[pos+7] ^= 1
			if lost := g.lost(t); !slices.Contains(lost, 0) || !slices.Contains(lost, i) {
				t.Fatalf("index %v: batch %d has moved, and the batches %v are lost", indexed, i, lost)
			}
			g.data[pos+7] ^= 1
			pos += len(batch)
		}
	}
}
