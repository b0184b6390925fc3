package linearizable

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// addRead notes what a read has returned. A log only grows, so of any two reads, one is the beginning of the other.
func (of *object) addRead(o *Op, values []string) {
	o.values = values
	switch {
	case of.diverges != nil:
	case of.longest == nil:
		of.longest = o
	case common(of.longest.values, values) < min(len(values), len(of.longest.values)):
		of.diverges = o
	case len(values) > len(of.longest.values): // the old part is kept only once
		o.values = append(of.longest.values, values[len(of.longest.values):]...)
		of.longest = o
	default:
		o.values = of.longest.values[:len(values)]
	}
}

// common returns how many values are equal at the beginning of two lists.
func common(a, b []string) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// judgeLog returns what is wrong with the operations on a log, or nil. The usual failures are looked for first, because
// they have better words than a search that finds no order.
func judgeLog(of *object) *finding {
	known := of.longest.values
	if o := of.diverges; o != nil {
		at := common(known, o.values)
		return &finding{
			title: "two reads of a log contradict each other",
			text:  fmt.Sprintf("At index %d of %s, the first has %s, and the second %s", at, span.Quote(of.name), span.Quote(known[at]), span.Quote(o.values[at])),
			last:  o, with: []*Op{of.longest, of.appendOf(known[at]), of.appendOf(o.values[at])},
		}
	}
	index := map[string]int{} // where each value first stands
	for i, value := range slices.Backward(known) {
		index[value] = i
	}
	if f := of.lost(index); f != nil {
		return f
	}
	if f := of.surplus(); f != nil {
		return f
	}
	// The longest read tells the contents, so the state is only a length.
	last, certain := unordered(slices.DeleteFunc(slices.Clone(of.ops), func(o *Op) bool {
		_, seen := index[o.value]
		return !o.ok() && (o.outcome == checker.Failed || !o.writes() || !seen)
	}), func(s state, o *Op) (state, bool) {
		if o.verb == Read {
			return s, s.length == len(o.values)
		}
		s.length++
		return s, s.length > len(known) || known[s.length-1] == o.value
	})
	if last == nil {
		return nil
	}
	return of.disorder(last, index).unless(!certain)
}

func (of *object) appendOf(value string) *Op {
	return of.latest(func(o *Op) bool { return o.verb == Append && o.value == value })
}

// lost looks for a read that lacks a value whose append had succeeded before the read began.
func (of *object) lost(index map[string]int) *finding {
	for _, r := range of.ops {
		if r.verb != Read || !r.ok() {
			continue
		}
		var missing []*Op
		for _, o := range of.ops {
			if o == r {
				break
			}
			if o.verb == Append && o.ret < r.call {
				if at, seen := index[o.value]; !seen || at >= len(r.values) {
					missing = append(missing, o)
				}
			}
		}
		if len(missing) > 0 {
			return &finding{
				title: "a log lacks a value whose append was acknowledged",
				text:  fmt.Sprintf("A read of %s lacks %s; it lacks %d in all", span.Quote(of.name), span.Quote(missing[0].value), len(missing)),
				last:  r, with: missing,
			}
		}
	}
	return nil
}

// surplus looks for a value that is in the log more often than it can have been appended.
func (of *object) surplus() *finding {
	appends, found := map[string]int{}, map[string]int{}
	for _, o := range of.ops {
		if o.verb == Append && o.outcome != checker.Failed {
			appends[o.value]++
		}
	}
	for at, value := range of.longest.values {
		if found[value]++; found[value] <= appends[value] {
			continue
		}
		f := &finding{
			title: "a log has a value that no append explains",
			text:  fmt.Sprintf("%s has %s at index %d", span.Quote(of.name), span.Quote(value), at),
			last:  of.ops[slices.IndexFunc(of.ops, func(o *Op) bool { return len(o.values) > at })],
			with:  []*Op{of.appendOf(value)},
		}
		if appends[value] > 0 {
			f.title = "a log has a value more often than it was appended"
			f.text += fmt.Sprintf(", and at index %d", slices.Index(of.longest.values, value))
		}
		return f
	}
	return nil
}

// disorder names the operations that speak against the answer of last: an append that began after it, but stands before
// it in the log, and an earlier read that has seen more.
func (of *object) disorder(last *Op, index map[string]int) *finding {
	before, seen := index[last.value] // how many values the log had when last took effect
	if last.verb == Read {
		before = len(last.values)
	} else if !seen {
		before = len(of.longest.values)
	}
	later := of.latest(func(o *Op) bool {
		at, seen := index[o.value]
		return o.verb == Append && o.outcome != checker.Failed && seen && at < before && o.call > last.ret
	})
	longer := of.latest(func(o *Op) bool { return o.ret < last.call && len(o.values) > before })
	f := &finding{
		title: "a log has an order that contradicts the times of the operations",
		text:  fmt.Sprintf("No order of the operations on %s explains these", span.Quote(of.name)),
		last:  last, with: []*Op{later, longer},
	}
	if later != nil {
		f.text = fmt.Sprintf("%s has %s at index %d, too early for the time of its append", span.Quote(of.name), span.Quote(later.value), index[later.value])
	}
	if last.verb == Append {
		f.with = append(f.with, of.longest)
	}
	return f
}
