package delivery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
)

// Promises is what a queue promises. Whatever it promises, it delivers only items that were added.
type Promises struct{ AtLeastOnce, AtMostOnce, InOrder bool }

// The titles of findings.
const (
	Unexpected = "an item was delivered that nobody has added"
	Lost       = "an acknowledged item is lost"
	Vanished   = "an item that was read before is lost"
	Hole       = "an item is lost although a later one has survived"
	Duplicated = "an item was delivered more often than it was added"
	Reordered  = "items were delivered out of order"
)

// Finding is a broken promise.
type Finding struct {
	Title string
	Text  string // a sentence and the operations, in several lines
	AtNs  int64  // when the last of them has ended
}

// mostShown limits the operations in a text.
const mostShown = 12

// newFinding returns a finding that shows some operations. If there are too many, it prefers the first ones.
func newFinding(title, sentence string, ops ...*Op) *Finding {
	var shown []*Op
	for _, o := range ops {
		if len(shown) < mostShown && !slices.Contains(shown, o) {
			shown = append(shown, o)
		}
	}
	slices.SortFunc(shown, func(a, b *Op) int { return cmp.Compare(a.began, b.began) })
	f, lines := &Finding{Title: title}, []string{sentence + ":"}
	for _, o := range shown {
		lines, f.AtNs = append(lines, o.String()), max(f.AtNs, o.LastNs())
	}
	f.Text = strings.Join(lines, "\n")
	return f
}

// Check returns one finding of each kind, and how many items it has judged.
func (h *History) Check(p Promises) (found []Finding, judged int) {
	all := []*Finding{h.unexpected()}
	if p.AtLeastOnce {
		all = append(all, cmp.Or(h.lacking, h.untaken()))
	}
	if p.AtMostOnce {
		all = append(all, h.duplicated())
	}
	if p.InOrder {
		all = append(all, cmp.Or(h.misread, h.misdelivered(!p.AtMostOnce)))
	}
	for _, f := range all {
		if f != nil {
			found = append(found, *f)
		}
	}
	due := h.due()
	for i, it := range h.known {
		if p.AtLeastOnce && i < due || it.first != nil {
			judged++
		}
	}
	return found, judged
}

// ShowsLoss reports whether there is an item whose loss a drain or a read of all members would have shown.
func (h *History) ShowsLoss() bool { return h.due() > 0 }

// due returns how many of the known items must have been found.
func (h *History) due() (due int) {
	if drain, unknown := h.lastDrain(); drain != nil && drain.due > unknown {
		due = drain.due
	}
	for _, o := range h.ops {
		if o.verb == Members && o.OK() {
			due = max(due, o.due)
		}
	}
	return due
}

func (h *History) unexpected() *Finding {
	for _, it := range h.known {
		add, _ := it.attempts()
		if it.first == nil || add != nil && add.began < it.first.ended {
			continue
		}
		why := "nobody has added it"
		if add != nil {
			why = "it was only added later"
		} else if len(it.adds) > 0 {
			why = "each attempt to add it has failed"
		}
		return newFinding(Unexpected, fmt.Sprintf("%s was delivered, although %s", it, why), slices.Concat([]*Op{it.first}, it.adds)...)
	}
	return nil
}

func (h *History) duplicated() *Finding {
	for _, it := range h.known {
		_, attempts := it.attempts()
		var got []*Op
		switch {
		case attempts == 0: // it is unexpected
			continue
		case len(it.takes) > attempts:
			got = it.takes
		case it.mostRead > attempts:
			got = []*Op{it.fullest}
		default:
			continue
		}
		sentence := fmt.Sprintf("%s was delivered %d times, but added at most %s", it, max(len(got), it.mostRead), times(attempts))
		return newFinding(Duplicated, sentence, slices.Concat(got[:min(len(got), mostShown/2)], it.adds)...)
	}
	return nil
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprint(n, " times")
}

// checkMembers judges a read of all members that has just ended, and then forgets its items.
func (h *History) checkMembers(o *Op) {
	var order sequence
	var late, early *item
	for _, it := range o.items {
		if it.read != o {
			it.read, it.copies = o, 0
			if late == nil && h.misread == nil {
				if overtaker := order.next(it, o); overtaker.item != nil {
					late, early = it, overtaker.item
				}
			}
		}
		if it.copies++; it.copies > it.mostRead {
			it.fullest, it.mostRead = o, it.copies
		}
	}
	if last := len(o.items) - 1; last > 0 {
		o.items = []*item{o.items[last]}
	}
	if late != nil {
		h.misread = reordered(delivered{early, o}, delivered{late, o})
	}
	if h.lacking != nil {
		return
	}
	var missing []*Op
	var first *item
	window := h.newWindow(func(it *item) *Op {
		if it.read != o {
			return nil
		}
		return o
	})
	for _, it := range h.known[:o.due] {
		if add, _ := it.attempts(); it.read != o && add != nil && h.mustKeep(it, o) && !window.excuses(it, o) {
			missing, first = append(missing, it.known), cmp.Or(first, it)
		}
	}
	if first == nil {
		return
	}
	title := Vanished
	if slices.ContainsFunc(first.adds, func(add *Op) bool { return add.OK() }) {
		title = Lost
	}
	sentence := fmt.Sprintf("A read of all items lacks %s; it lacks %d in all", first, len(missing))
	h.lacking = window.finding(first, title, sentence, slices.Concat([]*Op{o, first.known}, first.adds, missing))
}

// mustKeep reports whether a read of all members must have an item that was known before.
func (h *History) mustKeep(it *item, read *Op) bool {
	return !h.OnlyAcknowledged || slices.ContainsFunc(it.adds, func(add *Op) bool {
		return add.OK() && add.ended < read.began
	})
}

// lastDrain returns the acknowledged drain that began last, and how many items may have been removed unseen. It returns
// nil if there is no limit for that.
func (h *History) lastDrain() (drain *Op, unknown int) {
	for _, o := range h.ops {
		switch {
		case o.verb == Drain && o.OK():
			drain = o
		case o.verb == Drain && o.Outcome == checker.Unknown:
			return nil, 0
		case o.verb == Take && o.Outcome == checker.Unknown:
			unknown++
		}
	}
	return drain, unknown
}

// untaken looks for items that were acknowledged before the last drain, and that nobody can have taken.
func (h *History) untaken() *Finding {
	drain, unknown := h.lastDrain()
	if drain == nil {
		return nil
	}
	var missing []*Op
	window := h.newWindow(func(it *item) *Op {
		if len(it.takes) == 0 {
			return nil
		}
		return it.takes[len(it.takes)-1]
	})
	for _, it := range h.known[:drain.due] {
		i := slices.IndexFunc(it.adds, func(add *Op) bool { return add.OK() && add.ended < drain.began })
		if i >= 0 && len(it.takes) == 0 && !window.excuses(it, drain) {
			missing = append(missing, it.adds[i])
		}
	}
	if len(missing) <= unknown {
		return nil
	}
	sentence := fmt.Sprintf("Nobody has taken %s, although the queue was drained; it lacks %d in all", missing[0].items[0], len(missing))
	if unknown > 0 {
		sentence += fmt.Sprintf(", and takes of unknown outcome explain at most %d", unknown)
	}
	return window.finding(missing[0].items[0], Lost, sentence, slices.Concat([]*Op{drain}, missing))
}
