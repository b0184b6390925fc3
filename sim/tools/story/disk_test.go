package story

import (
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// A power loss need not report the writes to a file in the order in which they were made.
func TestLostWritesRangeFromTheEarliestToTheLatest(t *testing.T) {
	var writes []diskmodel.Lost
	for i, at := range []int64{3e9, 1e9, 4e9, 2e9} {
		writes = append(writes, diskmodel.Lost{Kind: diskmodel.StepWrite, Name: "pid", Off: int64(i), Bytes: 1, AtNs: at})
	}
	const want = "unsynced bytes 0-3 of /pid, written from 1.000000s to 4.000000s"
	if got := DescribeLost(Changes(writes)[0]); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
