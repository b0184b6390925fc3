package delivery

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/dice"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// scripted is an operation of a small history. Each item is one letter.
type scripted struct {
	verb       Verb
	party      string
	items      string
	begin, end int
	outcome    checker.Outcome
}

type script []scripted

func (o scripted) got(item rune) bool {
	return o.verb != Add && o.outcome == checker.OK && strings.ContainsRune(o.items, item)
}

func (o scripted) adds(item rune) bool { return o.verb == Add && o.items == string(item) }

func (s script) any(is func(scripted) bool) bool { return slices.ContainsFunc(s, is) }

func (s script) history() *History {
	h, open := NewHistory(), make([]*Op, len(s))
	for now := range 2 * len(s) {
		for i, o := range s {
			switch {
			case o.begin == now && o.verb == Add:
				open[i] = h.Add(o.items, o.party, span.Begin("client", int64(now)))
			case o.begin == now:
				open[i] = h.Begin(o.verb, o.party, span.Begin("client", int64(now)))
			case o.end == now:
				open[i].End(o.outcome, strings.Split(o.items, ""), int64(now))
			}
		}
	}
	return h
}

const letters = "abcd"

// possible reports whether the promises hold for one of the things that the takes of unknown outcome may have removed.
// An add of unknown outcome is best taken as done, because nobody must get its item.
func (s script) possible(p Promises, from int, removed string) bool {
	if from == len(s) {
		return !strings.ContainsFunc(letters, func(item rune) bool { return !s.keeps(p, item, strings.ContainsRune(removed, item)) })
	}
	choices := []string{""}
	if o := s[from]; o.outcome == checker.Unknown && o.verb == Take {
		choices = strings.Split(letters, "")
	} else if o.outcome == checker.Unknown && o.verb == Drain {
		choices = []string{letters}
	}
	return slices.ContainsFunc(choices, func(more string) bool { return s.possible(p, from+1, removed+more) })
}

// keeps reports whether the promises about one item hold, apart from the order.
func (s script) keeps(p Promises, item rune, removed bool) bool {
	attempts, taken := 0, 0
	for _, o := range s {
		if o.adds(item) && o.outcome != checker.Failed {
			attempts++
		} else if o.got(item) && o.verb != Members {
			taken += strings.Count(o.items, string(item))
		}
	}
	return !s.any(func(o scripted) bool {
		if o.verb == Add || o.outcome != checker.OK {
			return false
		}
		added := s.any(func(a scripted) bool { return a.adds(item) && a.outcome != checker.Failed && a.begin < o.end })
		acknowledged := s.any(func(a scripted) bool { return a.adds(item) && a.outcome == checker.OK && a.end < o.begin })
		seen := s.any(func(r scripted) bool { return r.got(item) && r.end < o.begin })
		return o.got(item) && !added ||
			p.AtMostOnce && max(taken, strings.Count(o.items, string(item))) > attempts ||
			p.AtLeastOnce && o.verb == Members && (acknowledged || seen) && !o.got(item) ||
			p.AtLeastOnce && o.verb == Drain && acknowledged && taken == 0 && !removed
	})
}

// orderly reports whether the adds can have taken effect in an order that fits a reader's first deliveries.
func (s script) orderly(first string, done uint) bool {
	if first == "" {
		return true
	}
	for i, o := range s {
		waits := false
		for j, a := range s {
			earlier := a.end < o.begin || a.party != "" && a.party == o.party && a.begin < o.begin
			waits = waits || a.verb == Add && a.outcome == checker.OK && earlier && done&(1<<j) == 0
		}
		if o.verb != Add || o.outcome == checker.Failed || done&(1<<i) != 0 || waits {
			continue
		}
		// A copy that comes too early would have been delivered first.
		if at := strings.Index(first, o.items); at <= 0 && s.orderly(first[at+1:], done|1<<i) {
			return true
		}
	}
	return false
}

// inOrder reports whether each reader's order is possible, for one of the things that the takes of unknown outcome may
// have got before it. Such an item may come again at any time, like one whose add has no answer.
func (s script) inOrder(from int) bool {
	if from == len(s) {
		return !slices.ContainsFunc(s.readers(), func(first string) bool { return !s.orderly(first, 0) })
	}
	o, choices := s[from], []string{""}
	if o.outcome == checker.Unknown && o.verb == Take {
		choices = strings.Split(letters, "")
	} else if o.outcome == checker.Unknown && o.verb == Drain {
		choices = []string{letters}
	}
	return slices.ContainsFunc(choices, func(got string) bool {
		late := slices.Clone(s)
		for _, item := range got {
			before := s.any(func(r scripted) bool { return r.got(item) && r.end < o.begin })
			for i := range late {
				if late[i].adds(item) && late[i].outcome == checker.OK && !before {
					late[i].outcome = checker.Unknown
				}
			}
		}
		return late.inOrder(from + 1)
	})
}

// randomScript draws adds and what a reader gets. If plain, no item is added twice and no reads overlap.
func randomScript(d dice.Dice, plain bool) (s script) {
	reader := []Verb{Take, Members}[d.Below(2)]
	adds, next := 1+d.Below(len(letters)), 0
	s = make(script, adds+1+d.Below(3))
	var events []int
	for i := range s {
		o := &s[i]
		o.outcome = []checker.Outcome{checker.OK, checker.OK, checker.OK, checker.OK, checker.OK, checker.Unknown, checker.Unknown, checker.Failed}[d.Below(8)]
		if o.verb = reader; i < adds {
			o.verb, o.party, o.items = Add, []string{"", "p", "p", "q"}[d.Below(4)], letters[i:i+1]
			if !plain && d.OneIn(4) {
				o.items = s[d.Below(i+1)].items
			}
		} else {
			if reader == Members {
				next = 0
			} else if d.OneIn(2) {
				o.verb = Drain
			}
			from := next
			next = max(adds-d.Below(3), from)
			o.items = garble(d, letters[from:next])
		}
		for range 2 {
			back := d.Below(min(len(events), 3) + 1)
			if plain && i >= adds {
				back = 0
			}
			events = slices.Insert(events, len(events)-back, i)
		}
	}
	for i := range s {
		s[i].begin = slices.Index(events, i)
		s[i].end = s[i].begin + 1 + slices.Index(events[s[i].begin+1:], i)
	}
	return s
}

// garble sometimes swaps two items, or adds one.
func garble(d dice.Dice, items string) string {
	b := []byte(items)
	if len(b) > 1 && d.OneIn(2) {
		at := d.Below(len(b) - 1)
		b[at], b[at+1] = b[at+1], b[at]
	}
	if d.OneIn(8) {
		b = append(b, letters[d.Below(len(letters))])
	}
	return string(b)
}

// readers returns the first deliveries of the one consumer, and of each read of all members.
func (s script) readers() []string {
	all := []string{""}
	for _, o := range slices.SortedFunc(slices.Values(s), func(a, b scripted) int { return a.end - b.end }) {
		if o.verb == Members {
			all = append(all, "")
		}
		for _, item := range o.items {
			if last := &all[len(all)-1]; o.got(item) && !strings.ContainsRune(*last, item) {
				*last += string(item)
			}
		}
	}
	return all
}

func TestAgreesWithASearchOfAllOutcomes(t *testing.T) {
	titles := map[string]int{}
	dice.Check(t, func(d dice.Dice) {
		plain := d.OneIn(2)
		s := randomScript(d, plain)
		h := s.history()
		for _, p := range []Promises{{}, {AtLeastOnce: true}, {AtMostOnce: true}, {InOrder: true}} {
			valid := s.possible(p, 0, "") && (!p.InOrder || s.inOrder(0))
			found, _ := h.Check(p)
			// The checker only compares pairs of items, whereas the search also follows an order through a missing one.
			complete := func(first string) bool {
				return first == "" || !s.any(func(a scripted) bool {
					return a.verb == Add && a.outcome == checker.OK && !strings.Contains(first, a.items)
				})
			}
			exact := !p.InOrder || plain && !slices.ContainsFunc(s.readers(), func(first string) bool { return !complete(first) })
			if valid && len(found) > 0 || exact && !valid && len(found) == 0 {
				d.Fatalf("%+v allows it: %v, but the findings are %v\n%+v", p, valid, found, s)
			}
			titles[""] += 1 - min(len(found), 1)
			for _, f := range found {
				titles[f.Title]++
			}
		}
	})
	t.Log(titles)
	for _, title := range []string{"", Unexpected, Lost, Vanished, Duplicated, Reordered} {
		if titles[title] == 0 {
			t.Errorf("no history has %q", title)
		}
	}
}
