package excuse

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	paused = Declare(Excuse{Name: "paused", Oracles: []string{"b", "a"}, When: "the node is paused", Until: "it continues"})
	recent = Declare(Excuse{Name: "recent", Oracles: []string{"a"}, When: "the disk was full", For: 10 * time.Nanosecond})
	slow   = Declare(Excuse{Name: "slow", Oracles: []string{"a"}, When: "the job has just begun", For: 10 * time.Nanosecond, Plus: "a sync"})
	header = Declare(Excuse{Name: "header", Oracles: []string{"b"}, When: "the excess is a header", UpTo: 61, Unit: "bytes"})
)

func TestExcusesEndAndAreCounted(t *testing.T) {
	var tally Tally
	got := []bool{
		tally.Excuses("a", paused, true), tally.Excuses("b", paused, true), tally.Excuses("b", paused, true), tally.Excuses("b", paused, false),
		tally.Allows("a", recent, 10, 0), tally.Allows("a", recent, 11, 0),
		tally.Allows("a", slow, 15, 5), tally.Allows("a", slow, 16, 5),
		tally.Allows("b", header, 62, 0),
	}
	if want := []bool{true, true, true, false, true, false, true, false, false}; !slices.Equal(got, want) {
		t.Errorf("excused: %v, want %v", got, want)
	}
	want := []Cost{{"a", "paused", 1}, {"a", "recent", 1}, {"a", "slow", 1}, {"b", "paused", 2}}
	if got := tally.Costs(); !slices.Equal(got, want) {
		t.Errorf("costs: %v, want %v", got, want)
	}
	if got := Sum(want[3:], want[:1], want[3:]); !slices.Equal(got, []Cost{{"a", "paused", 1}, {"b", "paused", 4}}) {
		t.Errorf("sum: %v", got)
	}
	if n := testing.AllocsPerRun(10, func() { tally.Excuses("a", paused, true) }); n > 0 {
		t.Errorf("an excuse allocates %v times", n)
	}
}

func TestWords(t *testing.T) {
	got := []string{paused.End(), recent.End(), slow.End(), header.End(), Unless("b"), Unless("c")}
	want := []string{"until it continues", "for 10ns", "for 10ns plus a sync", "up to 61 bytes", "the excess is a header; or the node is paused", ""}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnExcuseCannotDifferFromItsDeclaration(t *testing.T) {
	var tally Tally
	a := []string{"a"}
	for i, c := range []struct {
		want string
		call func()
	}{
		{"exactly one end", func() { Declare(Excuse{Name: "x", Oracles: a, When: "w"}) }},
		{"exactly one end", func() { Declare(Excuse{Name: "x", Oracles: a, When: "w", Until: EndOfRun, For: 1}) }},
		{"a unit", func() { Declare(Excuse{Name: "x", Oracles: a, When: "w", UpTo: 1}) }},
		{"name of its own", func() { Declare(*paused) }},
		{"its oracles", func() { Declare(Excuse{Name: "x", When: "w", For: 1}) }},
		{"when it applies", func() { Declare(Excuse{Name: "x", Oracles: a, For: 1}) }},
		{"not declared for the oracle c", func() { tally.Excuses("c", paused, true) }},
		{"has a limit", func() { tally.Excuses("a", recent, true) }},
		{"ends with a condition", func() { tally.Allows("a", paused, 0, 0) }},
		{"is extended", func() { tally.Allows("a", recent, 0, 1) }},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, c.want) {
					t.Errorf("case %d: the panic is %q, want %q", i, got, c.want)
				}
			}()
			c.call()
		}()
	}
}

// TestDeadline looks at a task every 4 ns, with a limit of 10 ns. In `looks`, a digit is the progress of a task that is
// due, "." a task that is not due, "x" a Reset and "$" a Close. In `want`, "c" is a check and "L" one that fails.
func TestDeadline(t *testing.T) {
	for name, c := range map[string]struct {
		looks, want string
		cost        uint64
	}{
		"never due":               {".....", ".....", 0},
		"stuck, reported once":    {"00000000", "...L....", 0},
		"stuck again":             {"0000.0000", "...L....L", 0},
		"finished early":          {"0.....", "...c..", 0},
		"the run ends too soon":   {"0..", "...", 1},
		"the run would wait":      {"0.$$", "..c.", 0},
		"excused meanwhile":       {"0.x...", "......", 1},
		"an excuse restarts time": {"000x0000", ".......L", 1},
		"progress restarts time":  {"001111", "...c.L", 0},
	} {
		var d Deadline
		var tally Tally
		got := []byte(strings.Repeat(".", len(c.looks)))
		for i, look := range c.looks {
			checked, late := false, false
			switch look {
			case 'x':
				d.Reset()
			case '$':
				checked = d.Close()
			default:
				checked, late = d.Look(&tally, "a", recent, Task{NowNs: int64(4 * i), Due: look != '.', Progress: uint64(look)})
			}
			if checked {
				got[i] = map[bool]byte{false: 'c', true: 'L'}[late]
			} else if late {
				t.Errorf("%s: late without a check", name)
			}
		}
		if cost := *tally.cost("a", recent); string(got) != c.want || cost != c.cost {
			t.Errorf("%s: got %s at a cost of %d, want %s and %d", name, got, cost, c.want, c.cost)
		}
	}
}

func TestWaiting(t *testing.T) {
	var d Deadline
	var tally Tally
	for _, c := range []struct{ now, want int64 }{{5, 0}, {9, 4}, {16, 0}} {
		d.Look(&tally, "a", recent, Task{NowNs: c.now, Due: true})
		if got := d.Waiting(c.now); got != c.want {
			t.Errorf("at %d: waiting for %d, want %d", c.now, got, c.want)
		}
	}
}
