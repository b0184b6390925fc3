package expected

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/sim/runs"
)

const writeSkew = "begin 1 db; begin 2 db; reads 1 x; reads 2 y; appends 1 y a; appends 2 x b; ok 1; ok 2"

func TestTransactionsAndQueues(t *testing.T) {
	const db, exact = "database db serializable; ", "queue q exactly-once in-order; "
	const abc = "add 1 q a; ok 1; add 1 q b; ok 1; add 1 q c; ok 1; "
	const late = "queue q durable-after-450ms; "
	const crash = "fault 9 crash a 10ms; "
	const again = "queue q at-least-once in-order; " + abc
	for _, c := range []struct{ name, lines, want string }{
		{"write skew", db + writeSkew, `transactions: transactions are not serializable: write skew (G2-item)
Each of these transactions must precede the next, and the last one the first:
T1: 0.200000s to 0.800000s, client: read "x" []; append "y" "a" -> ok
T2: 0.300000s to 0.900000s, client: read "y" []; append "x" "b" -> ok
T1 before T2 (rw "x"): T1 has read "x" without "b", which T2 has appended.
T2 before T1 (rw "y"): T2 has read "y" without "a", which T1 has appended.
The database "db" promises serializable.`},
		{"write skew that is allowed", `database db snapshot-isolation; database db "SNAPSHOT ISOLATION"; ` + writeSkew, ""},
		{"a lost update", db + "begin 1 db; begin 2 db; gets 1 x _; gets 2 x _; puts 1 x a; puts 2 x b; ok 1; ok 2", "not serializable: a lost update\n"},
		{"a lost write", "database db read-committed; begin 1 db; appends 1 x a; ok 1; begin-final 2 db; reads 2 x; ok 2", `a committed write is lost
T1 has written "a" to "x" and was acknowledged, but the final transaction T2, which began later, has read []:`},
		{"a session", "database db strong-session-serializable; begin 1 db s; appends 1 x a; ok 1; begin 2 db s; reads 2 x; ok 2", "(G-single-session)"},
		{"no session", "database db strong-session-serializable; begin 1 db; appends 1 x a; ok 1; begin 2 db _; reads 2 x; ok 2", ""},
		{"a standby", "database db strict-serializable; begin 1 db; appends 1 x a; ok 1; begin-stale 2 db; reads 2 x; ok 2", ""},

		{"an unknown level", "database db linearizable", "there is no such level; the levels are read-uncommitted, "},
		{"two levels", db + "database db read-committed", "was declared as serializable"},
		{"no level", "begin 1 db", "this database is not declared"},
		{"a value twice", db + "begin 1 db; appends 1 x a; failed 1; begin 2 db; appends 2 x a; reads 2 x a; ok 2", "was written to this key before"},
		{"a list and a register", db + "begin 1 db; appends 1 x a; gets 1 x a", "both as a list and as a register"},
		{"a deletion", db + "begin 1 db; puts 1 x _", "cannot be put"},
		{"a write on a standby", db + "begin-stale 1 db; puts 1 x a", "may only read"},
		{"a step of a put", "put 1 k a; reads 1 k", "is not a transaction"},
		{"a transaction with values", db + "begin 1 db; ok 1 a", "ends without values"},

		{"a queue", exact + "queue q in-order at-most-once at-least-once; add 1 q a; ok 1; add 2 q b p; take 3 q; ok 3 a; drain 4 q c; ok 4 b", ""},
		{"a lost item", exact + "add 1 q a; ok 1; drain 2 q; ok 2", `delivery: an acknowledged item is lost
Nobody has taken "a", although the queue was drained; it lacks 1 in all:
0.200000s to 0.300000s, client: add "a" -> ok
0.400000s to 0.500000s, client: drain -> []
The queue "q" promises exactly-once and in-order.`},
		{"a loss that is allowed", "queue q at-most-once; add 1 q a; ok 1; drain 2 q; ok 2", ""},
		{"a duplicate", exact + "add 1 q a; take 2 q; ok 2 a a", `"a" was delivered 2 times, but added at most once`},
		{"a producer's order", exact + "add 1 q a p; add 2 q b p; ok 1; ok 2; take 3 q; ok 3 b a", `although their producer has added "a" first`},
		{"no producer", exact + "add 1 q a; add 2 q b; ok 1; ok 2; take 3 q; ok 3 b a", ""},
		{"a redelivery after a lost answer", again + "take 3 q; unknown 3; take 4 q; ok 4 c a", ""},
		{"two after one lost answer", again + "take 3 q; unknown 3; take 4 q; ok 4 c a b", `"c" was delivered before "b"`},
		{"two after a drain", again + "drain 3 q; take 4 q; ok 4 c a b", ""},
		{"one before the lost answer", again + "take 4 q; ok 4 c a; take 3 q; unknown 3", `"c" was delivered before "a"`},
		{"one that is forbidden", exact + abc + "take 3 q; unknown 3; take 4 q; ok 4 c a", `"c" was delivered before "a"`},
		{"a set", "add 1 s a; members 2 s; ok 2 a; members 3 s; ok 3", "an item that was read before is lost"},
		{"an item without an acknowledgement", exact + "add 1 q a; members 2 q; ok 2 a; members 3 q; ok 3", ""},
		{
			"the same with one", exact + "add 1 q a; members 2 q; ok 2 a; ok 1; members 3 q; ok 3",
			"an acknowledged item is lost",
		},
		{"a lost tail", late + abc + crash + "add 1 q d; ok 1; members 2 q; ok 2 a d", ""},
		{"a lost tail of a queue", late + abc + "fault 9 power-loss a 10ms; drain 2 q; ok 2 a", ""},
		{"too long a tail", late + abc + crash + "members 2 q; ok 2", `lacks "a"; it lacks 1 in all. It was 500ms old at the end of the process of a`},
		{"a tail while the disk stalls", late + abc + "fault 8 stall-disk a 300ms; echo 1; echo 1; " + crash + "members 2 q; ok 2 a", ""},
		{"too long despite a stall", late + abc + "fault 8 stall-disk a 20ms; echo 1; " + crash + "members 2 q; ok 2 a", "It was 500ms old"},
		{"a loss without an outage", late + abc + "fault 9 partition a 1s; members 2 q; ok 2 a b", "No server has gone down"},
		{"a loss after the outage", late + crash + abc + "drain 2 q; ok 2 a b", "No server has gone down"},
		{"a retry that is lost", late + abc + crash + "add 1 q c; ok 1; members 2 q; ok 2 a b", "No server has gone down"},
		{"a hole", late + abc + crash + "members 2 q; ok 2 a c", `The later "c" has survived the end of the process of a at 0.800000s`},
		{"a hole in a queue", late + abc + crash + "drain 2 q; ok 2 a c", "although a later one has survived"},
		{"no hole if taken before", late + abc + "take 3 q; " + crash + "ok 3 c; drain 2 q; ok 2 a", ""},
		{"no hole if added again", late + abc + crash + "add 1 q c; members 2 q; ok 2 a c", ""},
		{"no hole among concurrent adds", late + "add 1 q a; add 2 q b; ok 1; ok 2; " + crash + "members 2 q; ok 2 b", ""},
		{"a time without a unit", "queue q durable-after-2", "a positive time with its unit"},
		{"another time", late + `queue q "Durable after 0.45s"; queue q at-least-once`, "was declared as durable-after-450ms"},
		{"an unknown promise", "queue q fifo", "there is no such promise"},
		{"other promises", exact + "queue q exactly-once", "was declared as exactly-once and in-order"},
		{"a take from a set", "take 1 s", "this queue is not declared"},
		{"an add with values", "add 1 s a; ok 1 a", "only an operation that reads"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, _ := simulate(t, strings.Split(c.lines, "; ")...)
			got := ""
			for _, v := range r.Violations {
				got += v.String()
			}
			if !strings.Contains(got, c.want) || r.Passed != (c.want == "") || len(r.Violations) > 1 {
				t.Errorf("got:\n%s\nwant:\n%s", got, c.want)
			}
		})
	}
}

func TestOnlyReadsProveSomething(t *testing.T) {
	const writes = "database db serializable; begin 1 db; puts 1 x a; ok 1; begin-final 2 db; gets 2 x a; failed 2; add 3 s a; ok 3; members 4 s"
	for _, c := range []struct {
		lines   string
		ops     runs.OpCounts
		checked map[string]uint64
	}{
		{writes, runs.OpCounts{OK: 2, Failed: 1, Unknown: 1, Unanswered: 1}, map[string]uint64{userprograms.Transactions: 0, userprograms.Delivery: 0}},
		{writes + "; ok 4 a; begin-final 5 db; gets 5 x a; ok 5", runs.OpCounts{OK: 4, Failed: 1}, map[string]uint64{userprograms.Transactions: 2, userprograms.Delivery: 1}},
	} {
		r, _ := simulate(t, strings.Split(c.lines, "; ")...)
		if r.Ops != c.ops || r.Unrecorded || !r.Passed {
			t.Errorf("%s: %+v, want %+v; %v", c.lines, r.Ops, c.ops, r.Violations)
		}
		for name, held := range r.Probes {
			if held != c.checked[userprograms.Delivery] {
				t.Errorf("%s: %q has held %d times", c.lines, name, held)
			}
		}
		if len(r.Probes) != 4 {
			t.Errorf("%s: a sweep requires only %v", c.lines, r.Probes)
		}
		for oracle, checked := range c.checked {
			if slices.Contains(r.Oracles, checker.Verdict{Oracle: oracle, Checked: checked}) != (checked > 0) {
				t.Errorf("%s: %v, want %d for %s", c.lines, r.Oracles, checked, oracle)
			}
		}
	}
}

func TestADrainProvesNothingIfUnknownTakesExplainEachLoss(t *testing.T) {
	const lines = "queue q at-least-once; add 1 q a; ok 1; add 2 q b; ok 2; take 3 q; unknown 3; drain 4 q; ok 4 a"
	for more, want := range map[string]uint64{"": 1, "; take 5 q; unknown 5": 0} {
		r, _ := simulate(t, strings.Split(lines+more, "; ")...)
		if got := r.Probes[runs.Sometimes+"a drain or a read of all members could show a lost item"]; got != want || !r.Passed {
			t.Errorf("%s: the probe has held %d times, want %d; %v", lines+more, got, want, r.Violations)
		}
	}
}

func TestASkippedOperationIsReportedOnOneLine(t *testing.T) {
	r, _ := simulate(t, `skipped vacuum "not\n  allowed"`, "skipped checkpoint")
	if !r.Passed || r.Probes[runs.Skipped+"vacuum: not allowed"] != 1 || r.Probes[runs.Skipped+"checkpoint"] != 1 {
		t.Error(r.Probes, r.Violations)
	}
}
