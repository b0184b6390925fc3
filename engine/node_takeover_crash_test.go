package engine_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// interruptTakeOver ends the process at the k-th change of its disk after a takeover was confirmed. It reports whether
// the takeover has ended before that.
func (h *host) interruptTakeOver(k int) (ended bool) {
	reads := []diskmodel.StepKind{diskmodel.StepRead, diskmodel.StepSize, diskmodel.StepList, diskmodel.StepOpen}
	confirm := func(engine.Remains) error {
		h.disk.Observe(func(s diskmodel.Step) {
			if s.Made || !slices.Contains(reads, s.Kind) {
				if k--; k == 0 {
					h.crash()
				}
			}
		})
		return nil
	}
	e := h.env()
	h.do(func() {
		engine.TakeOver(e, h.w.config(h.id), confirm, func(_ engine.Remains, err error) {
			if ended = true; err != nil {
				h.w.t.Errorf("takeover: %v", err)
			}
		})
	})
	h.w.until(func() bool { return ended || !h.loop.Alive() }, "end of a takeover")
	h.disk.Observe(nil)
	if h.loop.Alive() {
		h.crash()
	}
	return ended
}

// TestAnInterruptedTakeoverLooksCompleteOnlyInANewEra repeats a takeover only if the node does not seem to work without
// the others, as package lockstep does. In the old era, the mark of a lost node could end this one as an old copy.
func TestAnInterruptedTakeoverLooksCompleteOnlyInANewEra(t *testing.T) {
	for _, givenUp := range []bool{false, true} {
		ended := false
		for k := 1; !ended; k++ {
			w := newManaged(t, 3, nil)
			w.formatAndStart()
			w.active(3)
			w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
			w.produce("a", 0, "kept")
			w.sleep(2 * time.Second)
			w.eachOther(nil, (*host).crash)
			h := w.nodes[1]
			if givenUp {
				h.isGivenUpBy(w.nodes[0])
			}
			ended = h.interruptTakeOver(k)
			onlyLook := errors.New("nothing is to be changed")
			if r, err := h.takeOver(onlyLook); !errors.Is(err, onlyLook) {
				t.Fatalf("given up %t, operation %d: %v", givenUp, k, err)
			} else if !r.Stands() {
				if _, err := h.takeOver(nil); err != nil {
					t.Fatal(err)
				}
			}
			h.start()
			if got := w.records("a", 0); len(got) == 0 || got[0] != "kept" || h.node.JournalEra() == 0 {
				t.Fatalf("given up %t, operation %d: %q in era %d", givenUp, k, got, h.node.JournalEra())
			}
		}
	}
}

// isGivenUpBy lets a stopped node learn that another one has continued without it. That fences all its replicas.
func (h *host) isGivenUpBy(other *host) {
	if _, err := other.takeOver(nil); err != nil {
		h.w.t.Fatal(err)
	}
	other.start()
	h.start()
	h.w.until(func() bool { return errors.Is(h.failed, engine.ErrOutdated) }, "a node that finds itself outdated")
	other.crash()
	h.crash()
}
