package rollback

import (
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/journal"
)

func sample() content {
	seen := sighting{disk: 3, mark: journal.Mark{Incarnation: 4, Era: 5, Position: 6}}
	return content{
		counter: 1, peers: []*peer{{node: 2, seen: seen}},
		hasTrailer: true, identity: 7, copied: true, clock: []byte("clock"),
		hearsay: []announce.Progress{seen.progress(8)},
	}
}

func TestAFileIsReadAsItWasWritten(t *testing.T) {
	want := sample()
	b := want.encode()
	if got := parse(b); len(b) != blockBytes || !reflect.DeepEqual(got, want) {
		t.Errorf("%d bytes are read as %+v", len(b), got)
	}
}

func TestAFileWithDamagedRowsIsIgnored(t *testing.T) {
	stored := sample()
	for i := range headerBytes + rowBytes {
		b := stored.encode()
		b[i] ^= 0x80
		if got := parse(b); got.counter != 0 || got.peers != nil {
			t.Errorf("with damage at byte %d, the file is read as %+v", i, got)
		}
	}
}

// TestAnOldTrailerIsIgnored writes only the rows, as release 0.8.0 does.
func TestAnOldTrailerIsIgnored(t *testing.T) {
	const rowsEnd = headerBytes + rowBytes
	stored := sample()
	old := stored.encode()
	stored.counter++
	got := parse(slices.Concat(stored.encode()[:rowsEnd], old[rowsEnd:]))
	if got.counter != stored.counter || len(got.peers) != 1 || got.hasTrailer || got.copied {
		t.Errorf("the file is read as %+v", got)
	}
}
