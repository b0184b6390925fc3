package record_test

import (
	"encoding/hex"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine/record"
)

func oneRecord(value string) []byte {
	b := record.NewBuilder(1000)
	b.Add(1000, nil, []byte(value))
	return b.Build()
}

func inTransaction(value string) []byte {
	b := oneRecord(value)
	record.SetProducer(b, 7, 1, 0)
	record.SetTransactional(b)
	return b
}

func TestMarkersAreReadAsTheyWereWritten(t *testing.T) {
	for _, want := range []record.Marker{
		{ProducerID: 7, Epoch: 3, Commit: true, TimeMs: 1000},
		{ProducerID: 7, Epoch: 3, FirstOffset: 12, TimeMs: 1000},
		{ProducerID: math.MaxInt64, Epoch: math.MaxInt16, FirstOffset: math.MaxInt64, TimeMs: 1 << 53},
		{},
	} {
		b := record.AppendStamped(nil, want.Batch(), 40, 2)
		h, err := record.ValidateStored(b)
		if err != nil || !h.Control() || !h.Transactional() || h.BaseSequence != -1 || h.NextOffset() != 41 || h.MaxTimestamp != want.TimeMs {
			t.Errorf("%+v has the header %+v, %v", want, h, err)
		}
		if got, ok := record.ParseMarker(b); !ok || got != want {
			t.Errorf("%+v was read as %+v, %t", want, got, ok)
		}
	}
}

// TestMarkersAreStable pins the records of markers. Replicas of all releases must write the same bytes, and
// Kafka's clients read the key: version 0, and type 1 for a commit or 0 for an abort.
func TestMarkersAreStable(t *testing.T) {
	for want, m := range map[string]record.Marker{
		"20000000" + "0800000001" + "0c000000000000" + "00":                                         {Commit: true, FirstOffset: 12},
		"3e000000" + "0800000000" + "0c000000000000" + "02" + "0a6669727374" + "10000000000000000c": {FirstOffset: 12},
	} {
		if got := hex.EncodeToString(m.Batch()[record.HeaderBytes:]); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestOtherBatchesAreNoMarkers(t *testing.T) {
	others := [][]byte{oneRecord("a"), inTransaction("a")}
	marker := record.Marker{FirstOffset: 12}.Batch()
	for n := range marker {
		others = append(others, marker[:n])
	}
	for _, b := range others {
		if m, ok := record.ParseMarker(b); ok {
			t.Errorf("%x was read as %+v", b, m)
		}
	}
}

func TestWhoAcceptsTransactionsAndMarkers(t *testing.T) {
	errorOf := func(_ record.Header, err error) error { return err }
	for name, one := range map[string]struct {
		check         func([]byte) error
		batch, marker error
	}{
		"Validate":          {func(b []byte) error { return errorOf(record.Validate(b, 0)) }, record.ErrTransactional, record.ErrControl},
		"Open":              {func(b []byte) error { return new(record.Opener).Open(b, 0).Err }, nil, record.ErrControl},
		"ValidateStored":    {func(b []byte) error { return errorOf(record.ValidateStored(b)) }, nil, nil},
		"ValidateCompacted": {func(b []byte) error { return errorOf(record.ValidateCompacted(b)) }, nil, nil},
	} {
		if err := one.check(inTransaction("a")); !errors.Is(err, one.batch) {
			t.Errorf("%s of a batch: %v, want %v", name, err, one.batch)
		}
		if err := one.check(record.Marker{Commit: true}.Batch()); !errors.Is(err, one.marker) {
			t.Errorf("%s of a marker: %v, want %v", name, err, one.marker)
		}
	}
}

func TestReadersSkipMarkers(t *testing.T) {
	var log []byte
	for offset, b := range [][]byte{inTransaction("a"), record.Marker{Commit: true}.Batch(), inTransaction("b"), record.Marker{}.Batch()} {
		log = record.AppendStamped(log, b, int64(offset), 0)
	}
	var offsets []int64
	for r, err := range record.RecordsFrom(0, log) {
		if offsets = append(offsets, r.Offset); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(offsets, []int64{0, 2}) {
		t.Errorf("records at %v", offsets)
	}
	if whole, cut, none := record.End(log), record.End(log[:len(log)-1]), record.End(nil); whole != 4 || cut != 3 || none != 0 {
		t.Errorf("the batches end at %d, without their last byte at %d, and no batches at %d", whole, cut, none)
	}
}

func FuzzParseMarker(f *testing.F) {
	f.Add(record.Marker{ProducerID: 7, Commit: true}.Batch())
	f.Add(record.Marker{ProducerID: 7, FirstOffset: 12}.Batch())
	f.Fuzz(func(t *testing.T, b []byte) {
		record.End(b)
		if m, ok := record.ParseMarker(b); ok {
			if again, _ := record.ParseMarker(m.Batch()); again != m {
				t.Fatalf("%+v was read as %+v", m, again)
			}
		}
	})
}
