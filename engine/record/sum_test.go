package record

import (
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

func TestJoinSums(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "a")
		b := make([]byte, rapid.IntRange(0, 1<<20).Draw(t, "length"))
		for i := range b {
			b[i] = byte(i*len(b)>>3) ^ byte(len(a))
		}
		want := crc32.Checksum(append(slices.Clip(a), b...), castagnoli)
		if got := crc.Join(crc32.Checksum(a, castagnoli), crc32.Checksum(b, castagnoli), int64(len(b))); got != want {
			t.Fatalf("%d and %d bytes: %08x, want %08x", len(a), len(b), got, want)
		}
	})
}

func TestExtendSum(t *testing.T) {
	for _, size := range []int{0, 100, joinedBytes - 100, joinedBytes, 1 << 20} {
		b := NewBuilder(1)
		b.Add(0, nil, make([]byte, size))
		batch := b.Build()
		stamped := AppendStamped(nil, batch, 1234, 5)
		want := crc32.Update(77, castagnoli, stamped)
		if got := ExtendSum(77, stamped); got != want {
			t.Errorf("%d bytes: %08x, want %08x", size, got, want)
		}
	}
}

func BenchmarkExtendSum(b *testing.B) {
	for _, size := range []int{joinedBytes - 100, joinedBytes, 64 << 10} {
		builder := NewBuilder(1)
		builder.Add(0, nil, make([]byte, size))
		batch := builder.Build()
		b.Run(fmt.Sprintf("%dB", size), func(b *testing.B) {
			for b.Loop() {
				ExtendSum(1, batch)
			}
		})
	}
}
