package stable_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// store is larger than the buffer in each way.
type store struct {
	Values map[string][]byte
	Wide   map[int][20]int
	Behind *store
	Inner  *struct{ Seats []*seat }
	Blob   []byte
	Text   string
}

func newStore(keys int) *store {
	s := &store{Values: map[string][]byte{}}
	for i := range keys {
		s.Values[fmt.Sprintf("customer/%08d", i)] = bytes.Repeat([]byte{byte(i)}, 176)
	}
	return s
}

func largeStore() *store {
	s := newStore(3000)
	s.Wide, s.Behind, s.Inner = map[int][20]int{}, newStore(1000), &struct{ Seats []*seat }{}
	s.Blob, s.Text = bytes.Repeat([]byte("blob!"), 100_000), strings.Repeat("text", 20_000)
	for i := range 20_000 {
		s.Wide[i], s.Inner.Seats = [20]int{3: i}, append(s.Inner.Seats, &seat{uint16(i), 1})
	}
	return s
}

// pieces remembers the size of the largest write.
type pieces struct {
	bytes.Buffer
	largest int
}

func (p *pieces) Write(b []byte) (int, error) {
	p.largest = max(p.largest, len(b))
	return p.Buffer.Write(b)
}

func TestStreamsHaveTheSameBytes(t *testing.T) {
	v, c := largeStore(), codec[store](t)
	whole := encode(t, v)
	var w pieces
	if n, err := c.Write(&w, v); err != nil || n != int64(len(whole)) || !bytes.Equal(w.Bytes(), whole) || w.largest > 256<<10 {
		t.Fatalf("%d of %d bytes, up to %d at a time: %v", n, len(whole), w.largest, err)
	}
	w.WriteString("more")
	var got store
	if err := c.Read(iotest.HalfReader(&w), int64(len(whole)), &got); err != nil || !reflect.DeepEqual(v, &got) || w.String() != "more" {
		t.Errorf("another value was read, and %d bytes are left: %v", w.Len(), err)
	}
	if err := c.Read(bytes.NewReader(whole[:len(whole)/2]), int64(len(whole)), &got); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("half of the bytes: %v", err)
	}
	r, closed := io.Pipe()
	_ = r.Close()
	if _, err := c.Write(closed, v); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a writer that fails: %v", err)
	}

	compared, _ := stable.NewComparing[store]()
	b, summed, _ := compared.AppendCounting([]byte("before"), v)
	if sum, size, err := compared.Sum([]byte("before"), v); sum != stable.Sum(b) || size != len(b)+summed || summed == 0 || err != nil {
		t.Errorf("sum %x of %d bytes, want %x of %d+%d: %v", sum, size, stable.Sum(b), len(b), summed, err)
	}
}

// TestKeysAreSorted has keys with long common beginnings, and zeros.
func TestKeysAreSorted(t *testing.T) {
	draw, m := rand.New(rand.NewPCG(1, 2)), map[string]struct{}{}
	for range 5000 {
		key := make([]byte, []int{1, 7, 8, 20, 300}[draw.IntN(5)])
		for range 3 {
			key[len(key)-1-draw.IntN(min(len(key), 12))] = byte(draw.IntN(4) * 80)
		}
		m[string(key)] = struct{}{}
	}
	var want [][]byte
	for key := range maps.Keys(m) {
		want = append(want, append(append(binary.AppendUvarint(nil, uint64(len(key))), key...), 0))
	}
	slices.SortFunc(want, bytes.Compare)
	if !bytes.HasSuffix(encode(t, &m), bytes.Join(want, nil)) {
		t.Error("the keys have another order")
	}
}

// BenchmarkMillionKeys saves and loads a state of about 200 MB.
func BenchmarkMillionKeys(b *testing.B) {
	v, c := newStore(1_000_000), codec[store](b)
	run := func(name string, f func() error) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := f(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	run("Write", func() error { _, err := c.Write(io.Discard, v); return err })
	run("Exact", func() error { _, err := c.Exact().Write(io.Discard, v); return err })
	var whole []byte
	run("Append", func() (err error) { whole, err = c.Append(nil, v); return err })
	run("Read", func() error { return c.Read(bytes.NewReader(whole), int64(len(whole)), new(store)) })
}
