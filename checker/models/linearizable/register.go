package linearizable

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// sees returns the value that a get or a swap needs to find.
func (o *Op) sees() string {
	if o.verb == Swap {
		return o.old
	}
	return o.value
}

// stepRegister is the model of a key. A put of unknown outcome only matters right before an operation that sees its
// value. So it puts its value aside when it is called, for the first operation that needs it. If porcupine had to find
// its place, each such put would double the search.
func stepRegister(s state, o *Op) (state, bool) {
	if o.verb == Put && !o.ok() {
		at, _ := slices.BinarySearch(s.spare, o.value)
		s.spare = slices.Insert(slices.Clone(s.spare), at, o.value)
		return s, true
	}
	if o.verb != Put && s.value != o.sees() {
		at, found := slices.BinarySearch(s.spare, o.sees())
		if !found {
			return s, false
		}
		s.spare = slices.Delete(slices.Clone(s.spare), at, at+1)
	}
	s.value = o.value
	return s, true
}

// judgeRegister returns what is wrong with the operations on a key, or nil.
func judgeRegister(of *object) *finding {
	seen := map[string]bool{}
	for _, o := range of.ops {
		if (o.verb == Get && o.ok()) || (o.verb == Swap && o.outcome != checker.Failed) {
			seen[o.sees()] = true
		}
	}
	// A write of unknown outcome explains nothing if nobody has seen its value.
	last, certain := unordered(slices.DeleteFunc(slices.Clone(of.ops), func(o *Op) bool {
		return !o.ok() && (o.outcome == checker.Failed || !o.writes() || !seen[o.value])
	}), stepRegister)
	if last == nil {
		return nil
	}
	return contradiction(of, last).unless(!certain)
}

// contradiction names the operations that speak against the answer of last: the write of its value, what has replaced
// that value, and what else happened at the same time.
func contradiction(of *object, last *Op) *finding {
	value := last.sees()
	source := of.latest(func(o *Op) bool { return o != last && o.writes() && o.value == value && o.call < last.ret })
	newer := func(o *Op) bool { return o.ret < last.call && o.value != value }
	f := &finding{
		title: "a key has a value that no order of the operations explains",
		text:  fmt.Sprintf("%s cannot be %s at %s, after these operations", span.Quote(of.name), span.Quote(value), span.Seconds(last.retNs)),
		last:  last,
		with:  []*Op{source, of.latest(func(o *Op) bool { return o.writes() && newer(o) }), of.latest(newer)},
	}
	if source == nil && value != "" {
		f.text = fmt.Sprintf("Nobody has written %s to %s", span.Quote(value), span.Quote(of.name))
		f.with = nil
		return f
	}
	if witness := f.with[2]; witness != nil { // it may have seen a write that has no answer
		f.with = append(f.with, of.latest(func(o *Op) bool {
			return o.writes() && o.value == witness.value && o.call < witness.ret
		}))
	}
	for _, o := range slices.Backward(of.ops) {
		if o.ok() && o.call < last.ret && o.ret > last.call {
			f.with = append(f.with, o)
		}
	}
	return f
}
