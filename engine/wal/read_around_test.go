package wal_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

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
