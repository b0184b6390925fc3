package delivery

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
)

// delivered is an item, and the operation that has returned it.
type delivered struct {
	item *item
	by   *Op
}

// sequence follows the items that one reader gets. It keeps those that were added last.
type sequence struct {
	newest     added
	byProducer map[string]added
}

// added is a delivered item with the beginning of its first attempt. The zero value is older than all.
type added struct {
	delivered
	began int64
}

// next notes the next item. It returns an earlier one that should have followed it, or the zero value.
func (s *sequence) next(it *item, by *Op) (overtaker delivered) {
	add, attempts := it.attempts()
	if attempts == 0 {
		return delivered{}
	}
	// Takes that overlap have no order.
	certain := func(a added) bool { return a.by == by || a.by.ended < by.began }
	ofProducer := s.byProducer[add.party]
	switch {
	case attempts > 1 || !add.OK(): // this copy may have been added at any later time
	case s.newest.began > add.ended && certain(s.newest):
		return s.newest.delivered
	case ofProducer.began > add.began && certain(ofProducer):
		return ofProducer.delivered
	}
	this := added{delivered{it, by}, add.began}
	if this.began > s.newest.began {
		s.newest = this
	}
	byOther := func(o *Op) bool { return o.party != add.party && o.Outcome != checker.Failed }
	if add.party != "" && this.began > ofProducer.began && !slices.ContainsFunc(it.adds, byOther) {
		if s.byProducer == nil {
			s.byProducer = map[string]added{}
		}
		s.byProducer[add.party] = this
	}
	return delivered{}
}

// misdelivered looks for a consumer that has got two items in the wrong order. An item that may have been delivered
// before, to any consumer, may come again at any time. If the queue may redeliver, that includes what the takes of
// unknown outcome have got.
func (h *History) misdelivered(redelivers bool) *Finding {
	consumers, seen := map[string]*sequence{}, map[*item]bool{}
	rest, unseen := h.ops, 0 // unseen is how many more items may have been delivered to the operations before rest
	for _, o := range h.taken {
		for ; redelivers && len(rest) > 0 && rest[0].began < o.ended; rest = rest[1:] {
			switch earlier := rest[0]; {
			case earlier.Outcome != checker.Unknown:
			case earlier.verb == Take:
				unseen++
			case earlier.verb == Drain:
				unseen = len(h.known)
			}
		}
		s := consumers[o.party]
		if s == nil {
			s = &sequence{}
			consumers[o.party] = s
		}
		for _, it := range o.items {
			again := seen[it] || slices.ContainsFunc(it.takes, func(other *Op) bool { return other != o && other.began < o.ended })
			seen[it] = true
			if overtaker := s.next(it, o); overtaker.item != nil && !again {
				if unseen == 0 {
					return reordered(overtaker, delivered{it, o})
				}
				unseen--
			}
		}
	}
	return nil
}

func reordered(early, late delivered) *Finding {
	first, _ := late.item.attempts()
	second, _ := early.item.attempts()
	why := fmt.Sprintf("their producer has added %s first", late.item)
	if first.ended < second.began {
		why = fmt.Sprintf("%s was acknowledged before the add of %s began", late.item, early.item)
	}
	return newFinding(Reordered, fmt.Sprintf("%s was delivered before %s, although %s", early.item, late.item, why), first, second, early.by, late.by)
}
