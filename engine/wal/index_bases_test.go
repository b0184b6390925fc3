package wal_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// withGaps returns a log whose first segment is compacted, with a gap before most batches, and the name of that segment.
func withGaps(t *testing.T) (c *compacted, segment string) {
	c = newCompacted(t, 9)
	for i := range 60 {
		key := "replaced"
		if i%6 == 3 || i == 4 {
			key = fmt.Sprint("key ", i)
		}
		c.put1(0, key, "value")
	}
	c.put([]byte{4, 1}) // end the segment
	c.put1(0, "other", "value")
	p := c.replicas[0]
	p.apply(c.h, uint64(len(c.h)))
	c.compactNow()
	c.replicas[0], _ = p.reborn(loseAll, p.checkpoint(""))
	segment = c.replicas[0].log.Segments()[0].Name
	if !strings.Contains(segment, ".log.8") {
		t.Fatalf("%s is not compacted", segment)
	}
	return c, segment
}

// TestNoBatchMovesIntoAGap flips the low bits of each base offset in a compacted segment. No checksum of a batch covers them.
func TestNoBatchMovesIntoAGap(t *testing.T) {
	c, segment := withGaps(t)
	p := c.replicas[0]
	c.read(p) // without an index in memory, a read would verify the whole segment
	data := p.mount.names[segment].data
	pos := 0
	for batch, err := range record.Batches(bytes.Clone(data)) {
		if err != nil {
			t.Fatal(err)
		}
		h, _ := record.ParseHeader(batch)
		for bit := range 8 {
			data[pos+7] ^= 1 << bit
			for _, maxBytes := range []int{1, 300, 1 << 20} {
				if _, err := p.read(h.BaseOffset, p.log.EndOffset(), maxBytes); !errors.Is(err, wal.ErrDamaged) {
					t.Errorf("bit %d of base offset %d is flipped, and a read of %d bytes gives the error %v", bit, h.BaseOffset, maxBytes, err)
				}
			}
			data[pos+7] ^= 1 << bit
		}
		pos += len(batch)
	}
	if pos == 0 || len(p.damaged) != 1 {
		t.Errorf("%d bytes were tried, and the log has reported %v", pos, p.damaged)
	}
}

// TestAnOldIndexOfACompactedSegmentIsReplaced checks that a read and a scrub both replace an index without the
// checksums of base offsets, and that neither calls it damaged.
func TestAnOldIndexOfACompactedSegmentIsReplaced(t *testing.T) {
	for _, scrub := range []bool{false, true} {
		c, segment := withGaps(t)
		p := c.replicas[0]
		want := len(c.read(p))
		p.scrub()
		last := p.checkpoint("")
		name := strings.Replace(segment, ".log", ".index", 1)
		present := bytes.Clone(p.mount.names[name].data)
		p.kill()
		p.mount.names[name].data = asVersion2(present)
		p = start(t, p.mount.platter, 4096)
		if opened, err := p.open(); err != nil || opened.ID != last.ID {
			t.Fatal(opened, err)
		}
		if scrub {
			p.scrub()
		}
		if got := len(c.read(p)); got != want {
			t.Errorf("scrub %v: %d records, want %d", scrub, got, want)
		}
		c.put1(0, "another", "value")
		p.apply(c.h, uint64(len(c.h)))
		p.checkpoint("")
		if !bytes.Equal(p.mount.names[name].data, present) || len(p.damaged)+len(p.repaired) > 0 {
			t.Errorf("scrub %v: the index is %x, damaged %v, repaired %v", scrub, p.mount.names[name].data, p.damaged, p.repaired)
		}
	}
}

// asVersion2 returns the index of a compacted segment as earlier releases have written it.
func asVersion2(index []byte) []byte {
	const versionAt, countAt, sumAt, entriesAt, entryBytes = 4, 36, 44, 48, 16
	old := bytes.Clone(index[:entriesAt+entryBytes*binary.LittleEndian.Uint32(index[countAt:])])
	binary.LittleEndian.PutUint32(old[versionAt:], 2)
	table := crc32.MakeTable(crc32.Castagnoli)
	binary.LittleEndian.PutUint32(old[sumAt:], crc32.Update(crc32.Checksum(old[:sumAt], table), table, old[entriesAt:]))
	return old
}

// TestAssembleFindsTheRightBaseOffsets gives two copies of a compacted segment wrong base offsets in different batches. Each of
// these batches looks good by itself.
func TestAssembleFindsTheRightBaseOffsets(t *testing.T) {
	c, segment := withGaps(t)
	p := c.replicas[0]
	own := p.mount.names[segment].data
	want := bytes.Clone(own)
	other := bytes.Clone(own)
	var pos, n int
	for batch, err := range record.Batches(want) {
		if err != nil {
			t.Fatal(err)
		}
		switch n++; n {
		case 1, 5:
			own[pos+7]--
		case 4, 6:
			other[pos+7]++
		}
		pos += len(batch)
	}
	p.scrub()
	read := func(_ *env.Task, off int64, n int) ([]byte, error) { return bytes.Clone(other[off:][:n]), nil }
	var got []byte
	err := p.in(func(t *env.Task) error {
		return p.log.Assemble(t, p.log.Bad()[0].Info(), []func(*env.Task, int64, int) ([]byte, error){read}, func(b []byte) error {
			got = append(got, b...)
			return nil
		})
	})
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes differ from the segment, error %v", len(got), err)
	}
}
