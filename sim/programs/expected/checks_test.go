package expected

import (
	"maps"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// idle is a guest whose servers do nothing.
type idle struct{}

func (idle) Start(p *world.Process) { p.Serve() }
func (idle) Stop(p *world.Process)  { p.Exit(nil) }
func (idle) Kill(*world.Process)    {}

// simulate lets a client write a line each 100 ms, byte by byte, while faults may be injected for two seconds. It returns
// the answers with their times. In a line, _ is the empty word.
func simulate(t *testing.T, lines ...string) (result *runs.Result, answers string) {
	t.Helper()
	var texts []string
	for _, line := range lines {
		texts = append(texts, strings.ReplaceAll(line, " _", ` ""`)+"\n")
	}
	return simulateOn(t, world.ClientAddr(0), texts...)
}

// simulateOn is like simulate, for any machine and any texts.
func simulateOn(t *testing.T, addr netmodel.Addr, lines ...string) (result *runs.Result, answers string) {
	t.Helper()
	s := schedule.Defaults(1)
	s.Nodes, s.Replication, s.MinISR, s.Workload.Clients, s.DurationNs = 2, 1, 1, 1, int64(2*time.Second)
	result, err := world.Func(func(w *world.World) world.Guest {
		w.Load.Names = func() timeline.Names {
			return timeline.Names{Machines: []string{"a", "b"}, Clients: []string{"client"}}
		}
		w.Load.Counts = func() runs.OpCounts { return runs.OpCounts{OK: 99} }
		w.Load.Unsettled = func() string { return map[bool]string{true: "lines are left"}[w.Now() < int64(len(lines))*1e8] }
		write := Watch(w, (*schedule.Kind).ForPrograms).Open(addr, func(b []byte) {
			answers += time.Duration(w.Now()).String() + ":" + string(b)
		}, func() *debug.BuildInfo {
			return &debug.BuildInfo{Deps: []*debug.Module{
				{Path: "example.com/own", Replace: &debug.Module{Path: "../own", Version: "(devel)"}},
				{Path: "example.com/server", Replace: &debug.Module{Path: "example.com/fork", Version: "v1.0.1"}},
			}}
		})
		for i, line := range lines {
			w.Scheduler.After(time.Duration(i+1)*100*time.Millisecond, func() {
				for _, b := range []byte(line) {
					write([]byte{b})
				}
			})
		}
		return idle{}
	})(s, runs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return result, answers
}

func sdk(kind, flags, file string) string {
	return `{"antithesis_assert":{"assert_type":"` + kind + `","message":"m",` + flags + `,"details":{"k":1},"location":{"file":"` + file + `","begin_line":7}}}`
}

func TestVerdicts(t *testing.T) {
	const stale = "linearizability: a key has a value that no order of the operations explains\n"
	for _, c := range []struct{ name, lines, want string }{
		{"an Always that holds", "always x", ""},
		{"one that does not", "broken x main.go:3 42; broken x main.go:3 43", "always: not true: x\nclient at main.go:3: 42"},
		{"the SDK's Always", sdk("always", `"hit":true,"condition":false`, "/a/b.go"), "always: not true: m\nclient at b.go:7: {\"k\":1}"},
		{"its Unreachable", sdk("reachability", `"hit":true`, "b.go"), "always: reached, although it must not be: m"},
		{"its catalog", sdk("always", `"must_hit":true,"hit":false`, "b.go") + "; " + sdk("reachability", `"hit":false`, "b.go"), ""},
		{"its wish for cgo", strings.Replace(sdk("always", `"hit":true`, ""), `"m"`, `"`+needsCgo+`"`, 1) + `; {"antithesis_sdk":{}}`, ""},

		{"a register", "get 1 k; ok 1 _; put 2 k a; ok 2; swap 3 k a b; ok 3; get 4 k; ok 4 b; get 5 other; ok 5 _", ""},
		{"a stale read", "put 1 k a; ok 1; put 2 k b; ok 2; put 3 other c; ok 3; get 4 k; ok 4 a; get 5 k; ok 5 b", stale + `"k" cannot be "a" at 0.800000s, after these operations:
0.100000s to 0.200000s, client: put "k" "a" -> ok
0.300000s to 0.400000s, client: put "k" "b" -> ok
0.700000s to 0.800000s, client: get "k" -> "a"`},
		{"a lost key", "put 1 k a; ok 1; get 2 k; ok 2 _", stale + `"k" cannot be "" at`},
		{"an invented value", "get 1 k; ok 1 x", stale + `Nobody has written "x" to "k"`},
		{"a late effect", "put 1 k a; unknown 1; put 2 k b; ok 2; get 3 k; ok 3 a", ""},
		{"an effect without an answer", "put 1 k a; get 3 k; ok 3 a", ""},
		{"two effects", "put 1 k a; get 2 k; ok 2 a; put 3 k b; ok 3; get 4 k; ok 4 a", stale},
		{"the effect of a failed put", "put 1 k a; failed 1; get 2 k; ok 2 a", `put "k" "a" -> failed`},
		{"two swaps", "swap 1 k _ a; swap 2 k _ b; ok 1; ok 2", `swap "k" from "" to "a" -> ok`},

		{"a log", "append 1 l a; append 2 l b; ok 1; ok 2; append 3 l c; read 4 l; ok 4 b a; read 5 l; ok 5 b a c; get 6 l; ok 6 _", ""},
		{"a lost append", "append 1 l a; ok 1; append 2 l b; ok 2; read 3 l; ok 3 b", "was acknowledged\n" + `A read of "l" lacks "a"; it lacks 1 in all:
0.100000s to 0.200000s, client: append "l" "a" -> ok
0.500000s to 0.600000s, client: read "l" -> length 1, ends with "b"`},
		{"a duplicate", "append 1 l a; read 2 l; ok 2 a a", `"l" has "a" at index 1, and at index 0`},
		{"an invented entry", "read 2 l; ok 2 x", "a log has a value that no append explains"},
		{"a fork", "append 1 l a; append 2 l b; read 3 l; ok 3 a; read 4 l; ok 4 b", `At index 0 of "l", the first has "a", and the second "b"`},
		{"a wrong order", "append 1 l a; ok 1; append 2 l b; ok 2; read 3 l; ok 3 b a", `"l" has "b" at index 0, too early`},
		{"a log that shrinks", "append 1 l a; read 2 l; ok 2 a; read 3 l; ok 3", `read "l" -> length 1, ends with "a"` + "\n0.400000s to 0.500000s"},

		{"two ends", "put 1 k a; ok 1; failed 1", "expect: client: a line for /dev/lockstep is wrong: no operation with this id is open"},
		{"a get without a value", "get 1 k; ok 1", "a Get needs one value"},
		{"a put with one", "put 1 k a; ok 1 a", "only an operation that reads takes values"},
		{"a new verb", "scan 1", "use the same version"},
		{"a short line", "swap 1 k", "write swap ID KEY OLD VALUE, with \"\" for an empty word\nThe line is: swap 1 k"},
		{"a long one", "always no money is lost", "too many words; write always NAME"},
		{"an id twice", "put 1 k a; put 1 k b", "has not ended"},
		{"another version", "version 1; version 2", "only knows version 1 of the format\nThe line is: version 2"},
		{"an open quote", `always "x`, "word 2 has no closing quote"},
		{"no duration", "fault 1 crash a 5", `"5" is no duration`},
		{"lines as people write them", "\ufeffPUT\t1  k a\r; ; # a comment;   ok 1 \r; get 2 \"k\"; Ok 2 \"\\u0061\"", ""},
		{"only a name", "broken x", "always: not true: x\nclient"},
		{"indented JSON", "{; \"antithesis_assert\": {;  \"assert_type\": \"always\", \"hit\": true, \"message\": \"m\", \"details\": {;   \"k\": 1;  };  }; }; always x", "not true: m\nclient: {\"k\":1}"},
		{"JSON that does not end", "{; always x", "it is not finished"},
		{"an unknown assertion", sdk("Always", `"hit":true`, "b.go"), "its assert_type must be"},
		{"an assertion without hit", sdk("always", `"condition":false`, "b.go"), `it needs "hit"`},
		{"no JSON", "{x", "is not the JSON"},
		{"an unknown fault", "fault 1 wall-jump a 1s", `there is no kind of fault "wall-jump"; there are crash, `},
		{"a fault of a client", "fault 1 crash _ 1s", `"client" is not a machine that may fail; these are: a, b`},
		{"a fault without effect", "fault 1 partition a 0s", "give it a positive duration"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, _ := simulate(t, strings.Split(c.lines, "; ")...)
			got := ""
			for _, v := range r.Violations {
				got += v.Oracle + ": " + v.Message
			}
			if !strings.Contains(got, c.want) || r.Passed != (c.want == "") || len(r.Violations) > 1 {
				t.Errorf("got:\n%s\nwant:\n%s", got, c.want)
			}
		})
	}
}

// A server may be killed in the middle of a line, so that is no mistake. But an assertion must not get lost.
func TestAServersLastLineNeedsNoNewline(t *testing.T) {
	for text, want := range map[string]string{
		"broken x":                               "not true: x",
		`Broken "no money`:                       "has no closing quote",
		sdk("always", `"hit":true`, "b.go"):      "not true: m",
		sdk("always", `"hit":true`, "b.go")[:40]: "",
		"put 1 k":                                "",
	} {
		r, _ := simulateOn(t, 1, text)
		if r.Passed != (want == "") || want != "" && !strings.Contains(r.Violations[0].Message, want) {
			t.Errorf("%s: %v, want %q", text, r.Violations, want)
		}
	}
}

func TestSometimesBecomesAProbe(t *testing.T) {
	const must, dependency = `"must_hit":true,"hit":`, "example.com/server@v1.0.0/a.go"
	for _, c := range []struct {
		lines []string
		want  map[string]uint64
	}{
		{[]string{"sometimes m", "held n", "sometimes n"}, map[string]uint64{"sometimes/m": 0, "sometimes/n": 1}},
		{[]string{sdk("sometimes", must+"true", "a.go")}, map[string]uint64{"sometimes/m": 0}},
		{[]string{sdk("sometimes", `"hit":true`, "a.go")}, map[string]uint64{"sometimes/m": 0}},
		{[]string{sdk("always", must+"false", "a.go")}, map[string]uint64{"sometimes/m": 0}},
		{[]string{sdk("reachability", must+`true,"condition":true`, "a.go")}, map[string]uint64{"sometimes/m": 1}},
		{[]string{sdk("sometimes", must+"true", dependency)}, nil},
		{[]string{sdk("sometimes", must+"false", "/root/.cargo/registry/src/index/db-1.0.0/src/lib.rs")}, nil},
		{[]string{sdk("sometimes", must+"true", "/usr/lib/python3/dist-packages/db.py")}, nil},
		{[]string{sdk("sometimes", must+"true", "example.com/own/nested@v1.0.0/a.go")}, nil},
		{[]string{sdk("sometimes", must+"true", "example.com/own@v0.0.0/a.go")}, map[string]uint64{"sometimes/m": 0}},
		{[]string{sdk("sometimes", must+"true", "/home/me@vpn/a.go")}, map[string]uint64{"sometimes/m": 0}},
		{[]string{sdk("sometimes", must+`true,"condition":true`, dependency)}, map[string]uint64{"sometimes/m": 1}},
	} {
		if r, _ := simulate(t, c.lines...); !r.Passed || !maps.Equal(r.Probes, c.want) {
			t.Errorf("%s: %v, %v, want %v", c.lines, r.Violations, r.Probes, c.want)
		}
	}
}

func TestRecordedOperationsReplaceTheCountsOfTheGuest(t *testing.T) {
	if r, _ := simulate(t, "always x"); r.Ops.OK != 99 {
		t.Errorf("without operations: %+v", r.Ops)
	}
	r, _ := simulate(t, "put 1 k a", "put 2 k a", "put 3 k a", "put 4 k a", "ok 1", "failed 2", "unknown 3")
	if want := (runs.OpCounts{OK: 1, Failed: 1, Unknown: 2, Unanswered: 1}); r.Ops != want {
		t.Errorf("%+v, want %+v", r.Ops, want)
	}
}

func TestQuestions(t *testing.T) {
	lines := []string{"wait 1", "echo 2", "fault 3 crash b 500ms"}
	for len(lines) < 20 {
		lines = append(lines, "always x")
	}
	r, answers := simulate(t, append(lines, "wait 4", "fault 5 crash a 1s")...)
	if want := "200ms:2\n300ms:3\n2s:1\n2.1s:4\n2.2s:5\n"; answers != want || !r.Passed {
		t.Errorf("answers %q, want %q; %v", answers, want, r.Violations)
	}
	if len(r.Strikes) != 1 || r.Strikes[0].Nodes[0] != 2 || r.Strikes[0].AtNs != 3e8 || r.Strikes[0].EndNs != 8e8 {
		t.Errorf("strikes: %+v", r.Strikes)
	}
}

func TestEachKindOfFaultCanBeAskedFor(t *testing.T) {
	for _, k := range schedule.Kinds() {
		if !k.ForPrograms() {
			continue
		}
		if r, _ := simulate(t, "fault 1 "+k.Name+" a 1s"); !r.Passed || len(r.Strikes) != 1 || r.Strikes[0].Kind != k.Name {
			t.Errorf("%s: %v, %v", k.Name, r.Strikes, r.Violations)
		}
	}
}
