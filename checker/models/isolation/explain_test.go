package isolation

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// parse reads transactions such as "0-3 s x+a y=bc ?". This one lasts from 0 to 3 in the session s, appends a to x,
// reads b and c from y, and has an unknown outcome. The keys are x, y and z, and are called 0, 1 and 2 in a text.
func parse(registers bool, text string) script {
	s := script{registers: registers}
	for line := range strings.SplitSeq(text, "; ") {
		t := scripted{outcome: checker.OK}
		for word := range strings.FieldsSeq(line) {
			switch {
			case word == "?":
				t.outcome = checker.Unknown
			case word == "final":
				t.role = Final
			case word == "stale":
				t.role = Stale
			case word == "s":
				t.session = word
			case word[1] == '+':
				t.steps = append(t.steps, action{key: int(word[0] - 'x'), write: word[2:]})
			case word[1] == '=':
				t.steps = append(t.steps, action{key: int(word[0] - 'x'), saw: word[2:]})
			default:
				t.begin, t.end = int(word[0]-'0'), int(word[2]-'0')
			}
		}
		s.transactions = append(s.transactions, t)
	}
	return s
}

func TestWords(t *testing.T) {
	const lists, registers = false, true
	for _, c := range []struct {
		registers          bool
		level, text, title string
		sentence           string
	}{
		{
			lists, "read-uncommitted", "0-2 x+a y+b; 1-3 x+c y+d; 4-5 x=ac y=d", "transactions violate read uncommitted: a write cycle (G0)",
			`T2 before T1 (ww "1"): T2 has appended "d" to "1", and a read has that without T1's "b".`,
		},
		{
			lists, "strict-serializable", "0-1 x+a; 2-3 x+b; 4-5 x=ba", "transactions are not strictly serializable: a write cycle in real time (G0-realtime)",
			`T2 before T1 (ww "0"): T2 has appended "b" to "0", and a read has T1's "a" after it.`,
		},
		{
			lists, "strict-serializable", "0-9 x= y=c; 1-2 x+a; 3-4 x+b; 5-6 x+d y+c; 7-8 x=abd", "transactions are not serializable: read skew (G-single)",
			`T1 before T2 (rw "0"): T1 has read "0" without "d", which T2 has appended.` + "\n" + `T2 before T1 (wr "1"): T2 has written "c" to "1", and T1 has read that.`,
		},
		{
			lists, "snapshot-isolation", "0-4 x+a; 1-5 y+b; 2-6 x=a y=; 3-7 x= y=b", "transactions violate snapshot isolation: a long fork (G-nonadjacent)", "T4 before T1",
		},
		{
			lists, "strong-snapshot-isolation", "0-1 x+a; 2-3 y+b; 4-5 x=", "transactions violate strong snapshot isolation: a stale read in real time (G-single-realtime)",
			"T1 before T2 (real time): T1 was acknowledged before T2 began.",
		},
		{
			lists, "strict-serializable", "0-9 x= y+b; 1-2 x+a; 3-4 y=", "transactions are not strictly serializable: write skew in real time (G2-item-realtime)", "T3 before T1",
		},
		{lists, "serializable", "0-9 x= y+b; 1-2 x+a; 3-4 x=a y=", "transactions are not serializable: write skew (G2-item)", "T3 before T1"},
		{ // the first transaction is only in a cycle of three
			lists, "serializable", "0-9 x= y+b; 1-2 x+a; 3-4 x=a y=; 5-7 x=a z+c; 6-8 z= x+d", "transactions are not serializable: write skew (G2-item)",
			`T2 before T1 (rw "2")`,
		},
		{lists, "serializable", "0-9 x= y+b; 1-2 x+a; 3-4 x=a y= stale", "", ""},
		{lists, "serializable", "0-1 x+a y+b; 3-4 x=a y= stale", "transactions violate snapshot isolation: read skew (G-single)", "T2 (stale): "},
		{lists, "serializable", "0-2 x= y+a ?; 1-3 y= x+b ?; 4-5 x=b", "", ""},
		{lists, "serializable", "0-2 x= y+a ?; 1-3 y= x+b ?; 4-5 x=b y=a", "transactions are not serializable: write skew (G2-item)", `append "1" "a" -> unknown`},
		{lists, "read-committed", "0-3 x+a x=a; 1-2 x+b; 4-5 x=ba", "", ""},
		{lists, "strict-serializable", "0-1 x+a; 2-3 x=a; 4-5 x+b; 6-7 x=b final", "a committed write is lost", `the final transaction T2, which began later, has read ["b"]`},
		{lists, "read-committed", "0-1 x+a x+b x+c x+d x+e; 2-3 x=abcd", "transactions violate read committed: an intermediate read (G1b)", `read "0" [(1 more) "b" "c" "d"]`},
		{
			registers, "serializable", "0-1 x+a; 2-4 x=a x+b; 3-5 x=a x+c", "transactions are not serializable: a lost update",
			`T1 has read "a" from "0", which T2 has read too, and replaced with "c".`,
		},
		{
			registers, "strict-serializable", "0-1 x+a; 2-3 x+b; 4-5 x=a", "transactions are not strictly serializable: a stale read in real time (G-single-realtime)",
			`T2 has read "a" from "0", which was acknowledged before T1 began and put "b" there.`,
		},
		{
			registers, "strong-session-serializable", "0-1 s x+a; 2-3 s x+b; 4-5 s y=; 6-7 s x=a",
			"transactions violate strong session serializability: a stale read in a session (G-single-session)", "T2 before T1",
		},
		{registers, "serializable", "0-1 x+a; 2-3 x+b; 4-5 x=a final", "", ""},
		{registers, "strict-serializable", "0-1 x+a; 2-3 x+b; 4-5 x=a final", "a committed write is lost", `T1 has written "b"`},
		{registers, "read-committed", "0-1 x+a; 2-3 x=a x+b ?; 4-5 x=b x+c; 6-7 x=a final", "a committed write is lost", `T1 has written "c"`},
	} {
		found, _ := parse(c.registers, c.text).history().Check(levelNamed(c.level))
		if len(found) != min(len(c.title), 1) || len(found) == 1 && (found[0].Title != c.title || !strings.Contains(found[0].Text, c.sentence)) {
			t.Errorf("%s: %v\nwant %s\n%s", c.text, found, c.title, c.sentence)
		}
	}
}

// ring returns the anomaly of transactions of which each reads a key that the next one writes.
func ring(n int, name func(int) string) Anomaly {
	h := NewHistory()
	for i := range n {
		t := h.Begin(Ordinary, "", span.Begin("client", 0))
		record(t, false, name(i), "", nil)
		record(t, false, name((i+1)%n), "v", nil)
		t.End(checker.OK, 1e9)
	}
	found, _ := h.Check(serializability)
	return found[0]
}

func TestALongCycleHasAShortText(t *testing.T) {
	a := ring(50_000, func(i int) string { return fmt.Sprint(i) })
	if cycle := CycleIn(a.Text); len(cycle) != mostEdges+1 || cycle[mostEdges].Label != "" || !strings.HasSuffix(a.Text, "back to T1: 49988.") {
		t.Error(a.Text)
	}
}

func TestCycleInIsNotMisledByKeys(t *testing.T) {
	a := ring(2, func(i int) string { return []string{"a; b): \"c -> ok", "\nT3: d"}[i] })
	const x, y = `"a; b): \"c -> ok"`, `"\nT3: d"`
	want := Link{
		Name: "T1", Span: "0.000000s to 1.000000s, client", Outcome: "ok", Steps: []string{"read " + x + " []", "append " + y + ` "v"`},
		Label: "rw " + x, Why: "T1 has read " + x + ` without "v", which T2 has appended.`,
	}
	if cycle := CycleIn(a.Title + "\n" + a.Text); len(cycle) != 2 || !reflect.DeepEqual(cycle[0], want) {
		t.Errorf("%q\nwant %q", cycle, want)
	}
}

func TestSimpleCutsACycleThatPassesATransactionTwice(t *testing.T) {
	eight := []edge{{from: 0, to: 1, relation: rw}, {from: 1, to: 0, relation: wr}, {from: 0, to: 2, relation: wr}, {from: 2, to: 0, relation: ww}}
	if got := simple(eight); !reflect.DeepEqual(got, eight[:2]) {
		t.Error(got)
	}
	eight[1].relation = rw
	if got := simple(eight); !reflect.DeepEqual(got, eight[2:]) {
		t.Error(got)
	}
}
