package linearizable

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"github.com/lockstep-log/lockstep/checker/models/span"
)

// state is what the operations so far have made of an object.
type state struct {
	value  string   // of a register
	spare  []string // sorted values of the puts of unknown outcome that have begun, and that nothing has seen yet
	length int      // of a log
	ended  bool     // the search has passed the time up to which it looks
}

// step returns the state after an operation, and whether the operation is possible.
type step func(state, *Op) (state, bool)

// window is how many answers are explained at a time. Porcupine's memory grows with the square of the operations.
const window = 500

// mostWork limits one search, to about a second and 250 MB. Real time must not decide a verdict, so the unit is a step of
// the model, or a word of memory.
const mostWork = 30_000_000

// unordered looks for an order of the operations that explains all answers. It returns the first operation whose answer
// has none, or nil. If the search had to give up at this answer, certain is false.
//
// It goes through the answers window by window, and keeps the older part of each order that it finds. That choice may
// be wrong. It then takes back more and more of it, and only a search from the beginning condemns an answer.
func unordered(ops []*Op, next step) (first *Op, certain bool) {
	answered := slices.DeleteFunc(slices.Clone(ops), func(o *Op) bool { return !o.ok() })
	slices.SortFunc(answered, func(a, b *Op) int { return cmp.Compare(a.ret, b.ret) })
	var kept []*Op
	for done := 0; done < len(answered); {
		last := min(done+window, len(answered)) - 1
		order, result := search(ops, kept, next, answered[last].ret)
		if result == porcupine.Illegal {
			last = done + sort.Search(last-done, func(i int) bool {
				_, result := search(ops, kept, next, answered[done+i].ret)
				return result != porcupine.Ok
			})
		}
		for back := window; result == porcupine.Illegal && len(kept) > 0; back *= 4 {
			kept = kept[:max(0, len(kept)-back)]
			order, result = search(ops, kept, next, answered[last].ret)
		}
		if result != porcupine.Ok {
			return answered[last], result == porcupine.Illegal
		}
		kept, done = append(kept, order[:max(0, len(order)-window/2)]...), last+1
	}
	return nil, true
}

// search continues the order kept, so that it explains all answers up to the time until. Operations that have no answer
// by then may be missing in the result: an extra operation marks that time, and after it anything is possible.
func search(ops, kept []*Op, next step, until int64) ([]*Op, porcupine.CheckResult) {
	from := state{}
	placed := make(map[*Op]bool, len(kept))
	for _, o := range kept {
		from, _ = next(from, o)
		placed[o] = true
	}
	all := []porcupine.Operation{{Input: (*Op)(nil), Call: until + 1, Return: until + 1}}
	for _, o := range ops {
		switch {
		case o.call > until, placed[o]:
		case o.verb == Put && !o.ok(): // see stepRegister
			all = append(all, porcupine.Operation{Input: o, Call: o.call, Return: o.call})
		default:
			all = append(all, porcupine.Operation{Input: o, Call: o.call, Return: o.ret})
		}
	}
	work := 0
	result, info := porcupine.CheckOperationsVerbose(porcupine.Model{
		Init: func() any { return from },
		Step: func(before, input, _ any) (bool, any) {
			s := before.(state)
			o := input.(*Op)
			possible := true
			switch work++; {
			case work > mostWork:
				return false, nil
			case o == nil || s.ended:
				s = state{ended: true}
			default:
				s, possible = next(s, o)
			}
			if !possible {
				return false, nil
			}
			work += 24 + len(all)/64 + 2*len(s.spare) // porcupine remembers the state, and the set of operations
			return true, s
		},
		Equal: func(a, b any) bool {
			x, y := a.(state), b.(state)
			return x.value == y.value && x.length == y.length && x.ended == y.ended && slices.Equal(x.spare, y.spare)
		},
	}, all, 0)
	switch {
	case result != porcupine.Ok && work > mostWork:
		return nil, porcupine.Unknown
	case result != porcupine.Ok:
		return nil, result
	}
	var order []*Op
	for _, i := range info.PartialLinearizations()[0][0] {
		if i == 0 {
			break
		}
		order = append(order, all[i].Input.(*Op))
	}
	return order, result
}

const notProven = "not proven: the search for an order of the operations is too long"

// unless turns the finding into a suspicion if the search has given up. The run fails all the same.
func (f *finding) unless(undecided bool) *finding {
	if undecided {
		f.title = notProven
		f.text = fmt.Sprintf("Spread the operations on %s over more keys, let fewer of them overlap, or write each value only once. "+
			"The search has found no order for the answers up to %s, and could not try all. It ended at these", span.Quote(f.last.of.name), span.Seconds(f.last.retNs))
	}
	return f
}
