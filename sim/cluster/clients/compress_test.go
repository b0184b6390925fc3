package clients

import (
	"bytes"
	"testing"

	"github.com/lockstep-log/lockstep/engine/record"
)

// now is a timestamp of records, in milliseconds.
const now = 1_704_067_200_000

// TestEveryCodecCanBeRead checks that nodes accept batches that simulated clients have packed, and
// that consumers can read them.
func TestEveryCodecCanBeRead(t *testing.T) {
	for codec := int16(1); codec < codecs; codec++ {
		for _, size := range []int{0, 1, 1000, 1 << 16, 1<<17 + 5, 5 << 20} {
			value := bytes.Repeat([]byte("x"), size)
			b := record.NewBuilder(now)
			b.Add(now, nil, value)
			plain := b.Build()
			batch := record.WithCompressed(plain, codec, packed(codec, plain[record.HeaderBytes:]))
			var opener record.Opener
			if o := opener.Open(batch, 0); o.Err != nil || !o.Header.Compressed() {
				t.Fatalf("codec %d, %d bytes: %v", codec, size, o.Err)
			}
			for r, err := range record.Records(batch) {
				if err != nil || !bytes.Equal(r.Value, value) {
					t.Fatalf("codec %d: %d of %d bytes, %v", codec, len(r.Value), size, err)
				}
			}
		}
	}
}

// TestRunsOfEqualBytesAreCompressed checks that zstdRuns makes records small if their values are mostly
// one repeated byte. Consumers must be able to read the result.
func TestRunsOfEqualBytesAreCompressed(t *testing.T) {
	for _, c := range []struct{ value, most int }{{0, 100}, {20, 100}, {100, 80}, {1 << 17, 80}, {5 << 20, 400}} {
		b := record.NewBuilder(now)
		values := [][]byte{append([]byte("c3-000017"), bytes.Repeat([]byte("."), c.value)...), []byte("short"), bytes.Repeat([]byte("x"), c.value)}
		for _, v := range values {
			b.Add(now, []byte("k1"), v)
		}
		plain := b.Build()
		packed := zstdRuns(plain[record.HeaderBytes:])
		if len(packed) > c.most {
			t.Errorf("values of %d bytes: the records have %d bytes, want at most %d", c.value, len(packed), c.most)
		}
		batch := record.WithCompressed(plain, zstdCodec, packed)
		var opener record.Opener
		if o := opener.Open(batch, 0); o.Err != nil {
			t.Fatalf("values of %d bytes: %v", c.value, o.Err)
		}
		i := 0
		for r, err := range record.Records(batch) {
			if err != nil || !bytes.Equal(r.Value, values[i]) {
				t.Fatalf("record %d of %d bytes: %v", i, c.value, err)
			}
			i++
		}
	}
	long := make([]byte, 300<<10) // a value without runs of equal bytes, which needs several blocks
	for i := range long {
		long[i] = byte(i * i >> 3)
	}
	b := record.NewBuilder(0)
	b.Add(0, nil, long)
	plain := b.Build()
	for r, err := range record.Records(record.WithCompressed(plain, zstdCodec, zstdRuns(plain[record.HeaderBytes:]))) {
		if err != nil || !bytes.Equal(r.Value, long) {
			t.Errorf("%d of %d bytes, %v", len(r.Value), len(long), err)
		}
	}
}
