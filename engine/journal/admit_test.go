package journal

import "testing"

func TestAdmitRefusesEachClassForItsReason(t *testing.T) {
	const small, large = SmallBytes, SmallBytes + 1
	full := Neighbours{Full: true}
	for name, c := range map[string]struct {
		room  room
		bytes int64
		want  [4]Refusal // by Class
	}{
		"room":                  {room{free: large, reserve: large}, large, [4]Refusal{}},
		"at the limit":          {room{free: small, reserve: large, overdraft: 9 * large}, large, [4]Refusal{AtLimit, AtLimit, AtLimit, AtLimit}},
		"small at the limit":    {room{reserve: large, overdraft: 1}, small, [4]Refusal{AtLimit, Admitted, AtLimit, Admitted}},
		"overdrawn":             {room{free: -1, reserve: large, overdraft: 1}, small, [4]Refusal{AtLimit, AtLimit, AtLimit, Admitted}},
		"the writer waits":      {room{waits: true, free: large, reserve: large}, 0, [4]Refusal{AtLimit, AtLimit, AtLimit, AtLimit}},
		"slow disk":             {room{Neighbours: Neighbours{Slow: true}, free: large, reserve: large}, large, [4]Refusal{DiskSlow, DiskSlow, Admitted, DiskSlow}},
		"full disk":             {room{Neighbours: full, free: large, reserve: small, squeeze: small}, small, [4]Refusal{DiskFull, Admitted, Admitted, Admitted}},
		"full disk, no reserve": {room{Neighbours: full, free: large, overdraft: large}, small, [4]Refusal{DiskFull, DiskFull, DiskFull, Admitted}},
	} {
		for class, want := range c.want {
			if got := c.room.admit(Class(class), c.bytes); got != want {
				t.Errorf("%s: class %d gets %d, want %d", name, class, got, want)
			}
		}
	}
}

func TestMovedEntriesLeaveRoomForABatchAndItsSeal(t *testing.T) {
	a := account{slotBytes: 8 << 10, batchBytes: 3 << 10, headBytes: 1 << 10}
	for moved := int64(0); moved < 4*a.slotBytes; moved += 100 {
		if left := a.sizeFor(moved) - moved - a.headBytes; left < a.batchBytes+sectorBytes {
			t.Fatalf("%d moved bytes leave %d", moved, left)
		}
	}
}
