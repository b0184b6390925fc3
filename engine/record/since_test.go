package record_test

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestFirstSince compares FirstSince with a search through all records, for every codec. The
// timestamps are in random order.
func TestFirstSince(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	b := record.NewBuilder(1000)
	for range 200 {
		b.Add(1000+rng.Int64N(50), nil, []byte("value"))
	}
	plain := record.AppendStamped(nil, b.Build(), 500, 7)
	all := collect(t, plain)
	logAppend := append([]byte{}, plain...)
	binary.BigEndian.PutUint16(logAppend[21:], 8)
	check := func(name string, batch []byte, offset, since int64) {
		t.Helper()
		want := record.NoRecord
		for _, r := range all {
			if name == "log-append time" {
				r.Timestamp = 1049
			}
			if r.Offset >= offset && r.Timestamp >= since {
				want = record.Timed{Offset: r.Offset, Timestamp: r.Timestamp, LeaderEpoch: 7}
				break
			}
		}
		if got, err := record.FirstSince(batch, offset, since, func() {}); got != want || err != nil {
			t.Fatalf("%s, from offset %d, since %d: %+v, %v, want %+v", name, offset, since, got, err, want)
		}
	}
	for range shorttest.Choose(10, 100) {
		offset, since := 490+rng.Int64N(220), 995+rng.Int64N(60)
		check("not compressed", plain, offset, since)
		check("log-append time", logAppend, offset, since)
		for _, c := range codecs {
			check(c.name, record.WithCompressed(plain, c.codec, c.compress(plain[record.HeaderBytes:])), offset, since)
		}
	}
}

// TestFirstSincePauses checks that the search of a large batch is interrupted often, and that it does
// not decompress without a limit.
func TestFirstSincePauses(t *testing.T) {
	shorttest.Skip(t)
	b := record.NewBuilder(1000)
	for range 20_000 {
		b.Add(1000, nil, make([]byte, 400))
	}
	plain, zeros := b.Build(), make([]byte, record.MaxDecompressedBytes+1)
	for _, c := range codecs {
		pauses := 0
		batch := record.WithCompressed(plain, c.codec, c.compress(plain[record.HeaderBytes:]))
		got, err := record.FirstSince(batch, 0, math.MaxInt64, func() { pauses++ })
		if got != record.NoRecord || err != nil || pauses < 4 {
			t.Errorf("%s: %+v, %v, %d pauses", c.name, got, err, pauses)
		}
		// Codec 2 is snappy, whose blocks are decompressed in one step.
		if c.codec != 2 && pauses < len(plain)/(256<<10) {
			t.Errorf("%s: %d pauses", c.name, pauses)
		}
		if _, err := record.FirstSince(record.WithCompressed(one(), c.codec, c.compress(zeros)), 0, 0, func() {}); err == nil {
			t.Errorf("%s: %d bytes were decompressed", c.name, len(zeros))
		}
	}
}
