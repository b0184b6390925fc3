package wal_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// TestCommittedRecordsAreReadAroundDamage damages each batch of a segment that has lost its index.
func TestCommittedRecordsAreReadAroundDamage(t *testing.T) {
	c := newTransacted(t, 1)
	c.put1(1, "a", "0")
	c.write(1, "b=1")
	c.write(2, "c=2")
	c.abort(1)
	c.commit(2)
	c.put1(1, "d", "5")
	d, p := fresh(t, 1, 1)
	p.apply(c.h, uint64(len(c.h)))
	p.checkpoint("")
	p.kill()
	_, active := d.files(t)
	file := d.names[active]
	end := 0
	for damaged, want := range []string{"cd", "acd", "ad", "ad", "acd", "ac"} {
		h, err := record.ParseHeader(file.data[end:])
		if err != nil {
			t.Fatal(err)
		}
		end += h.Bytes
		for name := range d.names {
			if strings.Contains(name, ".index") {
				d.names[name].data = nil
			}
		}
		intact := slices.Clone(file.data)
		p = start(t, d, 1)
		p.mustOpen()
		file.data[end-2] ^= 1
		p.log.ReadAround(0)
		var got []byte
		for offset := range p.log.StableOffset() {
			batches, aborted, err := p.readCommitted(offset, 1)
			if err != nil && !errors.Is(err, wal.ErrDamaged) {
				t.Fatal(err)
			}
			for _, r := range consume(t, offset, batches, aborted) {
				got = append(got, r.Key...)
			}
		}
		if string(got) != want {
			t.Errorf("with damage at offset %d, a consumer gets the keys %q, want %q", damaged, got, want)
		}
		copy(file.data, intact)
		p.kill()
	}
}
