package linearizable

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// load describes random operations on one object.
type load struct {
	log          bool
	ops, clients int
	values       int    // how many different ones are written
	wrong        uint64 // one of so many answers may be wrong; 0 means none
	slow         uint64 // the first client gets only one of so many of its turns
}

// record returns the history of a load on a server that is correct, except for the wrong answers.
func (l load) record(seed uint64) *History {
	draw := sim.NewRand(seed, "load", 0)
	h := &History{}
	type request struct {
		*Op
		done, refused bool
		answer        []string
	}
	contents, register := []string{}, ""
	value := func() string { return fmt.Sprint(draw.Pick(l.values)) }
	execute := func(r *request) {
		r.done = true
		switch {
		case r.verb == Get:
			r.answer = []string{register}
		case r.verb == Read:
			r.answer = slices.Clone(contents)
		case r.verb == Swap && r.old != register:
			r.refused = true
		default:
			contents, register = append(contents, r.value), r.value
		}
	}
	open, late := make([]*request, l.clients), []*request{}
	for begun := 0; begun < l.ops; {
		c := draw.Pick(l.clients)
		switch r := open[c]; {
		case c == 0 && l.slow > 0 && !draw.Chance(1, l.slow):
		case len(late) > 0 && draw.Chance(1, 10):
			execute(late[0])
			late = late[1:]
		case r == nil:
			words := [][]string{{Put, "k", value()}, {Get, "k"}, {Swap, "k", register, value()}}[draw.Pick(3)]
			if l.log {
				if words = []string{Append, "k", value()}; draw.Chance(1, uint64(2+l.ops/50)) {
					words = []string{Read, "k"}
				}
			}
			open[c] = &request{Op: h.Begin(words[0], words[1:], 1, 0)}
			begun++
		case draw.Chance(1, 20):
			if h.End(r.Op, checker.Unknown, nil, 0); !r.done && draw.Chance(1, 2) {
				late = append(late, r)
			}
			open[c] = nil
		case !r.done:
			execute(r)
		default:
			if l.wrong > 0 && draw.Chance(1, l.wrong) {
				if r.refused = !r.refused && r.writes(); len(r.answer) > 0 {
					r.answer[draw.Pick(len(r.answer))] = value()
				}
				if l.log && draw.Chance(1, 2) {
					r.answer = r.answer[:draw.Pick(len(r.answer)+1)]
				}
			}
			h.End(r.Op, map[bool]checker.Outcome{false: checker.OK, true: checker.Failed}[r.refused], r.answer, 0)
			open[c] = nil
		}
	}
	return h
}

func verdict(of *object) *finding {
	switch {
	case !of.log:
		return judgeRegister(of)
	case of.longest != nil:
		return judgeLog(of)
	}
	return nil
}

// plainly asks porcupine with the textbook model, and without any shortcut.
func plainly(of *object) bool {
	var ops []porcupine.Operation
	for _, o := range of.ops {
		if o.ok() || o.writes() && o.outcome == checker.Unknown {
			ops = append(ops, porcupine.Operation{Input: o, Call: o.call, Return: o.ret})
		}
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return "" },
		Step: func(state, input, _ any) (bool, any) {
			s := state.(string)
			switch o := input.(*Op); {
			case o.verb == Get:
				return s == o.value, s
			case o.verb == Read:
				return slices.Equal(strings.Fields(s), o.values), s
			case o.verb == Append:
				return true, s + " " + o.value
			case o.verb == Swap && s != o.old:
				return !o.ok(), s
			default:
				return true, o.value
			}
		},
	}, ops)
}

func TestShortcutsChangeNoVerdict(t *testing.T) {
	for _, log := range []bool{false, true} {
		verdicts := map[bool]int{}
		for seed := range uint64(3000) {
			l := load{log: log, ops: 12, clients: 3, values: []int{2, 4, 1000}[seed%3], wrong: 6}
			of := l.record(seed).objects[0]
			f, want := verdict(of), plainly(of)
			if verdicts[want]++; (f == nil) != want {
				t.Fatalf("seed %d: %+v, but linearizable is %v: %v", seed, f, want, of.ops)
			}
		}
		if min(verdicts[true], verdicts[false]) < 500 {
			t.Errorf("too few of one verdict: %v", verdicts)
		}
	}
}

func TestLongHistoriesAreDecided(t *testing.T) {
	shorttest.Skip(t)
	for _, l := range []load{
		{ops: 50_000, clients: 5, values: 1 << 30},
		{ops: 20_000, clients: 5, values: 5},
		{ops: 20_000, clients: 5, values: 1 << 30, slow: 1000},
		{ops: 20_000, clients: 5, values: 1 << 30, slow: 1000, log: true},
	} {
		if f := verdict(l.record(1).objects[0]); f != nil {
			t.Errorf("%+v: %+v", l, f)
		}
	}
}

func TestALateWrongAnswerIsNamed(t *testing.T) {
	of := load{ops: 3000, clients: 4, values: 1 << 30}.record(1).objects[0]
	first := of.ops[slices.IndexFunc(of.ops, func(o *Op) bool { return o.verb == Put && o.ok() })]
	stale := of.latest(func(o *Op) bool { return o.verb == Get && o.ok() && o.call < of.ops[2800].call })
	stale.value = first.value
	if f := verdict(of); f == nil || f.last != stale || f.with[0] != first || f.title == notProven {
		t.Errorf("%+v, want %v and %v", f, first, stale)
	}
}

func TestASearchThatGivesUpFailsTheRun(t *testing.T) {
	shorttest.Skip(t)
	h := &History{}
	var puts []*Op
	for i := range 40 {
		puts = append(puts, h.Begin(Put, []string{"k", fmt.Sprint(i)}, 1, 0))
	}
	for _, o := range puts {
		h.End(o, checker.OK, nil, 0)
	}
	h.End(h.Begin(Get, []string{"k"}, 1, 0), checker.OK, []string{"0"}, 0)
	if f := verdict(h.objects[0]); f == nil || f.title != notProven {
		t.Errorf("%+v", f)
	}
}
