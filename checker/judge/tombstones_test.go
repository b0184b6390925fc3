package judge

import "testing"

// TestATombstoneAtTheEndOfACompactionHasToGo compacts the same 5 records again and again, once per retention time.
func TestATombstoneAtTheEndOfACompactionHasToGo(t *testing.T) {
	const stays = 10
	var all Compactions
	for i, want := range []int64{0, 0, 0, 0, 5} {
		all = append(all, CompactionEnd{Offset: 5, At: int64(i) * stays})
		if got := all.Tombstones(stays, 0, 0).GoneBelow; got != want {
			t.Errorf("after %d compactions, tombstones must be gone below %d, want %d", len(all), got, want)
		}
	}
}
