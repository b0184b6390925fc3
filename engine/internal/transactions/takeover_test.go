package transactions

import (
	"testing"
	"time"
)

// TestNoEpochRepeatsAfterATakeOver starts two new instances from the same state, as if a takeover had lost the first.
func TestNoEpochRepeatsAfterATakeOver(t *testing.T) {
	start := func(w *world) Producer {
		for range 5 {
			answers := w.begin(Command{Kind: Init, Producer: Nobody, TimeoutMs: 10_000})
			w.sleep(time.Second)
			if a := (*answers)[0]; a.Code == OK {
				return a.Producer
			}
		}
		t.Fatal("the new instance gets no producer id")
		return Nobody
	}
	lost := start(ongoing(t))
	w := ongoing(t)
	w.c.host.Takeovers = 1
	first := start(w)
	if first.ID == lost.ID {
		t.Fatalf("producer %v was lost with the takeover, and the next one is %v", lost, first)
	}
	w.do(Command{Kind: Init, Producer: lost, TimeoutMs: 10_000}, ProducerFenced)
	if second := start(w); second != (Producer{first.ID, first.Epoch + 1}) {
		t.Errorf("without another takeover, producer %v is followed by %v", first, second)
	}
	w.c.host.Takeovers = 2
	if third := start(w); third.ID == first.ID {
		t.Errorf("after the second takeover, producer %v is followed by %v", first, third)
	}
}
