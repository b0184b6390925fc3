package isolation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

func TestInfersTheOrderOfWrites(t *testing.T) {
	const lists, registers = false, true
	for _, c := range []struct {
		registers   bool
		text, words string
	}{
		{lists, "0-1 x+a; 2-3 x=a y+b y=b; 4-5 x= y+c", "snapshot isolation: read skew (G-single)"},
		{registers, "0-1 x+a; 2-3 x=a y= y+b; 4-5 x= y+c", `T2, which has written "b", precedes T3, which has written "c" (T2, rw "1", T3)`},
		{lists, "0-2 x= y+a z+b; 1-3 y= x+c z+d", "violate snapshot isolation"},
		{registers, "0-2 x+a; 1-3 x+b; 4-5 x=a; 6-7 x=b", "not strictly serializable: a stale read in real time"},
		{registers, "0-8 x+a ?; 1-9 x+b ?; 2-3 s x=a; 4-5 s x=b; 6-7 s x=a", "a stale read in a session"},
		{registers, "0-9 x+a; 1-2 x=a; 3-4 x+b; 5-6 x=a", "U1: "},
		{registers, "0-2 x+a y+b; 1-3 x+c y+d; 4-5 x=a y=d", "not serializable: reads that fit no order"},
		{registers, "0-2 x+a y+b; 1-3 x+c y+d; 4-5 x=a y=d final", "read committed: reads that fit no order"},
		{registers, "0-2 x+a; 1-3 x+b; 4-5 x=a final; 6-7 x=b final", "the final transaction U1 must see"},
		{registers, "0-2 x+a; 1-3 x+b; 4-5 x=a; 6-7 x=b stale", ""},
	} {
		s := parse(c.registers, c.text)
		var all []Anomaly
		for _, level := range Levels()[1:] { // read uncommitted has no execution
			found, _ := s.history().Check(level)
			if s.valid(level) != (len(found) == 0) {
				t.Errorf("%s with %s: the anomalies are %v", c.text, level.Name, found)
			}
			all = append(all, found...)
		}
		if !strings.Contains(fmt.Sprint(all), c.words) {
			t.Errorf("%s: %v\nwant %s", c.text, all, c.words)
		}
	}
}

func TestReadsOrderARegisterAcrossManyTransactions(t *testing.T) {
	h := NewHistory()
	run := func(key, write string, outcome checker.Outcome, saw ...string) {
		x := h.Begin(Ordinary, "s", span.Begin("client", 0))
		record(x, true, key, write, saw)
		x.End(outcome, 0)
	}
	run("x", "a", checker.Unknown)
	run("x", "b", checker.Unknown)
	for round, saw := range []string{"a", "b", "a"} {
		run("x", "", checker.OK, saw)
		for i := range 1000 {
			run("y", fmt.Sprint(round, i), checker.OK)
		}
	}
	for _, level := range Levels() {
		if found, _ := h.Check(level); (len(found) > 0) != (level.order != 0) {
			t.Errorf("%s: the anomalies are %v", level.Name, found)
		}
	}
}
