package controller

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestALateCopyOfACommandIsNotExecuted in package engine shows what the answers are for.
func TestTheControllerKeepsItsNewestAnswers(t *testing.T) {
	var c Controller
	const count = 100
	const size = answersBytes / 10
	for id := uint64(1); id <= count; id++ {
		c.Remember(&wire.Answer{ID: id, Data: make([]byte, size)})
		c.Remember(&wire.Answer{ID: id}) // the answer to a copy that was executed before the first answer
	}
	a := &c.answers
	if len(a.byID) != 9 || a.bytes > answersBytes || c.Answered(count-9) != nil || len(c.Answered(count).Data) != size {
		t.Errorf("%d answers with %d bytes are kept, want the first answer to each of the last 9 commands",
			len(a.byID), a.bytes)
	}
}
