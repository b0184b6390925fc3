package engine

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestALateCopyOfACommandIsNotExecuted shows what the answers are for.
func TestTheControllerKeepsItsNewestAnswers(t *testing.T) {
	var a answers
	const count, size = 100, answersBytes / 10
	for id := uint64(1); id <= count; id++ {
		a.remember(&wire.Answer{ID: id, Data: make([]byte, size)})
		a.remember(&wire.Answer{ID: id}) // the answer to a copy that was executed before the first answer
	}
	if len(a.byID) != 9 || a.bytes > answersBytes || a.byID[count-9] != nil || len(a.byID[count].Data) != size {
		t.Errorf("%d answers with %d bytes are kept, want the first answer to each of the last 9 commands", len(a.byID), a.bytes)
	}
}
