package peers

import "testing"

// TestRepeatedIDs passes on ids in another order, and repeats each of them.
func TestRepeatedIDs(t *testing.T) {
	r := new(commands)
	begin := uint64(1) << 40
	for i := range uint64(3 * idWindow) {
		id := begin + i ^ 5 // groups of eight ids are reordered
		if !r.first(id) {
			t.Fatalf("id %d counts as repeated", i)
		}
		for _, again := range []uint64{id, max(begin, id-idWindow/2) &^ 7} {
			if again < begin+i&^7 && r.first(again) || r.first(id) {
				t.Fatalf("after id %d, %d is new again", id-begin, again-begin)
			}
		}
	}
	if r.first(begin) {
		t.Error("a forgotten id is new")
	}
	if far := begin + 10*idWindow; !r.first(far) || r.first(far) || !r.first(far-1) {
		t.Error("ids after a gap")
	}
}
