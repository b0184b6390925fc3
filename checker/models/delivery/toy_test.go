package delivery

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// flaws is what a toy broker does now and then. Without flaws, it delivers each item once and in order.
type flaws struct {
	forgets, redelivers, swaps, keepsRefused bool

	topic bool // it keeps its items, and the clients read all of them
}

// play runs clients that add and take items. Requests and answers get lost, and adds are then repeated.
func play(f flaws, operations int) *History {
	h, random := NewHistory(), rand.New(rand.NewPCG(1, 2))
	sometimes := func(flaw bool) bool { return flaw && random.IntN(20) == 0 }
	var stored, late []string
	store := func(item string) {
		if stored = append(stored, item); sometimes(f.swaps) && len(stored) > 1 {
			slices.Reverse(stored[len(stored)-2:])
		}
	}
	for now := range int64(operations) {
		s, item := span.Begin("client", now), strconv.Itoa(int(now))
		switch action := random.IntN(20); {
		case action < 8:
			if !sometimes(f.forgets) {
				store(item)
			}
			h.Add(item, "p", s).End(checker.OK, nil, now)
		case action == 8:
			h.Add(item, "p", s).End(checker.Unknown, nil, now)
			if late = append(late, item); random.IntN(2) == 0 {
				h.Add(item, "p", s).End(checker.OK, nil, now)
				store(item)
			}
		case action == 9 && len(late) > 0:
			store(late[0])
			late = late[1:]
		case action == 10:
			if h.Add(item, "p", s).End(checker.Failed, nil, now); sometimes(f.keepsRefused) {
				store(item)
			}
		case len(stored) == 0:
		case f.topic:
			if sometimes(f.redelivers) {
				store(stored[0])
			}
			if now%100 == 0 {
				h.Begin(Members, "", s).End(checker.OK, stored, now)
			}
		case now%500 == 0:
			h.Begin(Take, "c", s).End(checker.Unknown, nil, now)
			stored = stored[1:]
		case action > 13:
			h.Begin(Take, strconv.Itoa(action%2), s).End(checker.OK, stored[:1], now)
			if !sometimes(f.redelivers) {
				stored = stored[1:]
			} else if len(stored) > 3 {
				stored = append(stored[1:], stored[0])
			}
		}
	}
	h.Begin(map[bool]Verb{false: Drain, true: Members}[f.topic], "0", span.Begin("client", 0)).End(checker.OK, stored, 0)
	return h
}

func TestToyBrokers(t *testing.T) {
	all := Promises{AtLeastOnce: true, AtMostOnce: true, InOrder: true}
	for _, c := range []struct {
		flaws
		gives Promises
		title string
	}{
		{flaws{}, all, ""},
		{flaws{forgets: true}, Promises{AtMostOnce: true, InOrder: true}, Lost},
		{flaws{redelivers: true}, Promises{AtLeastOnce: true, InOrder: true}, Duplicated},
		{flaws{swaps: true}, Promises{AtLeastOnce: true, AtMostOnce: true}, Reordered},
		{flaws{keepsRefused: true}, all, Unexpected},
	} {
		for _, c.topic = range []bool{false, true} {
			h := play(c.flaws, 3000)
			if found, judged := h.Check(c.gives); len(found) > 0 && c.title != Unexpected || judged < 1000 || !h.ShowsLoss() {
				t.Errorf("%+v: %d are judged, with %v", c, judged, found)
			}
			if found, _ := h.Check(all); len(found) != min(len(c.title), 1) || len(found) == 1 && found[0].Title != c.title {
				t.Errorf("%+v: found %v", c, found)
			}
		}
	}
}

// BenchmarkQueue records and checks the operations of the toy broker. The time for one should not grow with their number.
func BenchmarkQueue(b *testing.B) {
	for _, operations := range []int{100_000, 1_000_000} {
		b.Run(strconv.Itoa(operations), func(b *testing.B) {
			for b.Loop() {
				play(flaws{}, operations).Check(Promises{AtLeastOnce: true, AtMostOnce: true, InOrder: true})
			}
		})
	}
}
