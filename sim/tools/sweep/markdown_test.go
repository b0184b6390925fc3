package sweep

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
)

func written(t *testing.T, r *Report) string {
	t.Helper()
	var b bytes.Buffer
	if err := r.WriteMarkdown(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestTheMarkdownPage(t *testing.T) {
	r := sampleReport()
	r.Origin = Origin{
		Began: time.Date(2026, 11, 24, 10, 3, 0, 0, time.UTC), Commit: "c0ffee", Go: "go1.26.8", Platform: "linux/amd64", Cores: 2,
		Commands: []string{"out/sim sweep --seeds 5..9"},
	}
	r.Probes = map[string]ProbeCount{"a/never": {}, "a/often": {7, 12345, RunName{"mixed", 5}}, "a/once": {1, 1, RunName{"mixed", 5}}}
	r.Conclude()
	text := written(t, r)
	order(t, text, "# Sweep of 2026-11-24: 2 of 7 runs failed\n", "| version | c0ffee |", "| built with | go1.26.8 for linux/amd64, 2 cores; binary build |",
		"| command | `out/sim sweep --seeds 5..9` |", "| seeds | 5 to 9, each over mixed, other |", "| runs | 7 of 10: 5 passed, 2 failed |",
		"| virtual time | 7m0s in all clusters together, 7,000 events recorded |", "| elections | 14; 7 measured", "| failover | none measured |",
		"| audit of determinism | 0 runs", "| hashes | ", "### Cause 1\n", "## Failed runs", "| other 6 | 1 |",
		"## Faults\n", "| crash | 7 |", "## Oracles", "| lost-write | 35 | 2 |", "## Probes: 2 reached, 0 rare, 1 never",
		"| a/never | 0 | 0 | never |", "| a/once | 1 | 1 |  |", "| a/often | 7 | 12,345 |  |",
		"git checkout c0ffee\n", "\nout/sim sweep --seeds 5..9\n")
	read, err := ParseReport(encode(t, r))
	if err != nil {
		t.Fatal(err)
	}
	if again := written(t, read); again != text {
		t.Errorf("of its file:\n%s\nof the report:\n%s", again, text)
	}
	whole := lostReport(Shard{}, numbers(60))
	order(t, written(t, whole), "# Sweep of an unknown day: 60 runs, all passed\n", "| runs | 60 of 60: 60 passed, of them 30 proven unrecoverable, 0 failed |",
		"## Unrecoverable", "| beyond 2 | group 1: offset 2 is on no disk |", "|  | and 20 more |")
	whole.Origin = Origin{Began: r.Origin.Began, Commit: "c0ffee", Modified: true}
	order(t, written(t, whole), "| version | c0ffee, with changes |")
	whole.Origin.Commit = ""
	if text := written(t, whole); !strings.Contains(text, "unknown: it was built without -buildvcs=true") || strings.Contains(text, "git checkout") {
		t.Errorf("a build that knows no version:\n%s", text)
	}
}

func TestMergedOriginHasAllCommands(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 11, n, 0, 0, 0, 0, time.UTC) }
	a := Origin{Began: day(3), Commit: "c0ffee", Cores: 2, Commands: []string{"a"}}
	b := Origin{Began: day(2), Commit: "c0ffee", Cores: 4, Commands: []string{"b", "a"}}
	got := Origin{}.and(a).and(b).and(Origin{})
	if !got.Began.Equal(day(2)) || got.Commit != "c0ffee" || got.Cores != 4 || strings.Join(got.Commands, " ") != "a b" {
		t.Errorf("%+v", got)
	}
	if len(a.Commands) != 1 {
		t.Errorf("the first one has become %+v", a)
	}
}

func TestTheHeadlineSaysThatNothingIsProven(t *testing.T) {
	for want, r := range map[string]Report{
		"no client reached a server": {Ops: Ops{OK: 1}, Counters: map[string]uint64{runs.WithClients: 1}},
		"no operation succeeded":     {},
		"all passed":                 {Ops: Ops{OK: 1}, Counters: map[string]uint64{runs.WithClients: 1, runs.WithContact: 1}},
	} {
		r.Programs, r.Complete = true, true
		if got := r.headline(); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheHeadlineNamesASometimesThatNeverHeld(t *testing.T) {
	r := Report{Complete: true, Ops: Ops{OK: 1}, Probes: map[string]ProbeCount{runs.Sometimes + "a retry": {}}}
	if got := r.headline(); !strings.HasSuffix(got, "a Sometimes held in no run") {
		t.Errorf("got %q", got)
	}
}
