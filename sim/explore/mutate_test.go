package explore

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// mutateSource is a program that prints one line. Each of its mutations changes the line.
const mutateSource = `package main

import "fmt"

type pair struct{ a, b int }

type disk struct{ synced, written int }

func (d *disk) sync() error {
	d.synced = d.written
	return nil
}

func half(n int) int {
	if n > 8 {
		return -1
	}
	return n / 2
}

func inside(n, from, to int) bool { return from <= n && n < to }

func AppendByte(b []byte, n byte) []byte { return append(b, n) }

func main() {
	d, three := &disk{written: 5}, 3
	if err := d.sync(); err != nil {
		panic(err)
	}
	p := pair{a: three, b: three + 1}
	last := byte(p.b)
	fmt.Println(d.synced, half(10), inside(0, 1, 8), inside(8, 1, 8), inside(1, 1, 8), p.a == three, p, AppendByte(nil, last))
}
`

func mutateModule(t *testing.T) *Module {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":      "module example.com/m\n\ngo 1.26\n",
		"cmd/main.go": "package main\n\nimport \"example.com/m/lib\"\n\nfunc main() { lib.Main() }\n",
		"lib/lib.go":  strings.NewReplacer("package main", "package lib", "func main", "func Main").Replace(mutateSource),
		// The program does not use this package, so it has no mutations.
		"other/other.go": "package other\n\nfunc Less(a, b int) bool { return a < b }\n",
	} {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return &Module{Dir: dir, Main: "example.com/m/cmd"}
}

// TestMutationsActAlone builds one program with all mutations of a small package, and checks what it
// prints with each of them.
func TestMutationsActAlone(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const plain = "5 -1 false false true true {3 4} [4]"
	want := map[string]string{
		"the guard `if n > 8` is removed":                                                        "5 5 false false true true {3 4} [4]",
		"`n > 8` becomes `n >= 8`":                                                               plain,
		"the condition `&& n < to` is removed":                                                   "5 -1 false true true true {3 4} [4]",
		"`from <= n` becomes `from < n`":                                                         "5 -1 false false false true {3 4} [4]",
		"`n < to` becomes `n <= to`":                                                             "5 -1 false true true true {3 4} [4]",
		"`p.a == three` becomes `p.a != three`":                                                  "5 -1 false false true false {3 4} [4]",
		"`three + 1` is one too small":                                                           "5 -1 false false true true {3 3} [3]",
		"the field `pair.a: three` is left out":                                                  "5 -1 false false true false {0 4} [4]",
		"the field `pair.b: three + 1` is left out":                                              "5 -1 false false true true {3 0} [0]",
		"`d.sync()` is skipped, and counts as successful":                                        "0 -1 false false true true {3 4} [4]",
		"`d.synced = d.written` is skipped":                                                      "0 -1 false false true true {3 4} [4]",
		"`AppendByte(nil, last)` writes zero":                                                    "5 -1 false false true true {3 4} [0]",
		"the function ends before `p := pair{a: three, b: three + 1}`":                           "",
		"`fmt.Println(d.synced, half(10), inside(0, 1, 8), inside(8, 1, 8), insi...` is skipped": "",
	}
	source, err := loadMutable(t.Context(), mutateModule(t), []string{"./..."})
	if err != nil {
		t.Fatal(err)
	}
	all := source.candidates(1)
	all = append(all, wrongMutation())
	changed, err := source.apply(all)
	if err != nil {
		t.Fatal(err)
	}
	if last := len(all) - 1; all[last] != nil || slices.Contains(all[:last], nil) {
		t.Fatalf("got %v; only the mutation that does not compile must be omitted", all)
	}
	all = all[:len(all)-1]
	program, err := (&tree{module: source.module}).build(t.Context(), changed, t.TempDir(), "mutated")
	if err != nil {
		t.Fatal(err)
	}
	if got := mutated(t, program, 0); got != plain {
		t.Errorf("without a mutation: %q, want %q", got, plain)
	}
	for i, m := range all {
		text, known := want[m.Change]
		if got := mutated(t, program, i+1); !known || got != text {
			t.Errorf("%s: %s: got %q, want %q", m.Func, m.Change, got, text)
		}
		delete(want, m.Change)
	}
	if len(want) > 0 {
		t.Errorf("missing mutations: %v", want)
	}
}

// wrongMutation returns a mutation that does not compile.
func wrongMutation() *Mutation {
	before, _, _ := strings.Cut(mutateSource, "type disk")
	at, line := len(before)-len("main")+len("lib"), 1+strings.Count(before, "\n")
	return &Mutation{File: "lib/lib.go", Line: line, lastLine: line, edits: []sourceEdit{{at, at, "var x int = true; ", opens, 0}}}
}

// mutated returns what a mutated program prints while a mutation is on.
func mutated(t *testing.T, program string, number int) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program)
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d", mutationVariable, number))
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("mutation %d: %v", number, err)
	}
	return strings.TrimSpace(string(out))
}

func TestRewriteNestsEdits(t *testing.T) {
	// Two edits surround the whole text, the second one inside the first. Another surrounds "b".
	edits := []sourceEdit{
		{0, 0, "(", opens, 5},
		{5, 5, ")", closes, 5},
		{0, 0, "[", opens, 5},
		{5, 5, "]", closes, 5},
		{4, 4, "{", opens, 1},
		{5, 5, "}", closes, 1},
		{2, 3, "-", replaces, 0},
	}
	if got := string(rewrite([]byte("a + b"), edits)); got != "([a - {b}])" {
		t.Errorf("got %s", got)
	}
}

// TestMutationResultsAreKept checks that "sim mutate --resume" can continue with the results file of an
// earlier run, even if the last line was cut short. A file that belongs to another version of the source
// or to other options must be refused.
func TestMutationResultsAreKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "results.jsonl")
	head := mutationHead{Source: "a", Scenarios: []string{"mixed"}, Draw: 1, Count: 2}
	open := func(resume bool, head mutationHead) (*mutationFile, error) {
		return openMutationFile(path, resume, head)
	}
	f, err := open(true, head) // a file that does not exist is created
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []mutationLine{
		{Plain: &plainRun{Job: Job{Scenario: "mixed", Seed: 1}, Hash: 7, Passed: true, Reached: []int{2}}},
		{Fate: &Fate{Mutation: Mutation{ID: "x"}, Tried: 20}},
		{Fate: &Fate{Mutation: Mutation{ID: "x"}, Tried: 100, Seed: 33, Oracle: Crash}},
	} {
		if err := f.add(line); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := f.file.WriteString(`{"mutation":{"id":"x","tr`); err != nil {
		t.Fatal(err)
	}
	f.close()
	for range 2 {
		f, err = open(true, head)
		if err != nil {
			t.Fatal(err)
		}
		if x := f.fates["x"]; x == nil || x.Seed != 33 || len(f.plain) != 1 || !f.plain[Job{Scenario: "mixed", Seed: 1}].reaches(2) {
			t.Errorf("read %+v, %+v", f.fates["x"], f.plain)
		}
		if err := f.add(mutationLine{Fate: &Fate{Mutation: Mutation{ID: "y"}}}); err != nil {
			t.Fatal(err)
		}
		f.close()
	}
	for says, other := range map[string]mutationHead{
		"another version": {Source: "b", Scenarios: []string{"mixed"}, Draw: 1, Count: 2},
		"other options":   {Source: "a", Scenarios: []string{"mixed"}, Draw: 9, Count: 2},
	} {
		if _, err := open(true, other); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want an error that says %q", err, says)
		}
	}
	if f, err = open(false, head); err != nil || len(f.fates) > 0 {
		t.Errorf("a new hunt begins with %v, %v", f.fates, err)
	}
	f.close()
}

// TestMutationsPageKeepsVerdicts checks that MutationsPage only replaces the page's section about
// mutations. In this section, it must keep the verdicts on mutations that survive again.
func TestMutationsPageKeepsVerdicts(t *testing.T) {
	fates := []*Fate{
		{Mutation: Mutation{ID: "found"}, Tried: 1, Runs: 1, Seed: 1, Oracle: Crash},
		{Mutation: Mutation{ID: "x", File: "p/x.go", Func: "X", Change: "`a || b` becomes `a`"}, Tried: 9, Runs: 8, Changed: 7},
		{Mutation: Mutation{ID: "y", File: "p/y.go", Func: "Y", Change: "c"}, Tried: 9},
		{Mutation: Mutation{ID: "open"}},
	}
	page := string(MutationsPage([]byte("# Bugs\n\ntext\n"), fates, "sim mutate"))
	for _, row := range []string{"# Bugs\n\ntext\n\n## Random", "| found | 1 |", "| survived | 2 |", "| not run | 1 |", "| x | p X | `a \\|\\| b` becomes `a` | 9 | 7 of 8 |  |\n"} {
		if !strings.Contains(page, row) {
			t.Errorf("there is no %q in\n%s", row, page)
		}
	}
	page = strings.Replace(page, "7 of 8 |  |", "7 of 8 | equivalent: b \\| c |", 1) + "\n## Next\n"
	again := string(MutationsPage([]byte(page), fates, "sim mutate"))
	want := strings.Replace(strings.Replace(page, "| survived | 2 |", "| survived | 1 |", 1), "has to notice | 0 |", "has to notice | 1 |", 1)
	if again != want {
		t.Errorf("got\n%s\nwant\n%s", again, want)
	}
	if again = string(MutationsPage([]byte(strings.ReplaceAll(want, "\n", "\r\n")), fates, "sim mutate")); again != want {
		t.Errorf("a page whose lines end with CRLF becomes\n%s", again)
	}
}

func TestSurvivorsAreGrouped(t *testing.T) {
	fate := func(id, file string, changed int, oracle string) *Fate {
		f := &Fate{Mutation: Mutation{ID: id, File: file}, Tried: 9, Runs: 9, Changed: changed, Oracle: oracle}
		if oracle != "" {
			f.Seed = 9
		}
		return f
	}
	groups := Survivors([]*Fate{
		fate("1", "b/x.go", 3, ""),
		fate("2", "a/x.go", 0, ""),
		fate("3", "a/y.go", 4, ""),
		fate("4", "a/x.go", 1, Hang),
		fate("5", "b/a.go", 0, ""),
		fate("6", "b/a.go", 5, ""),
		{Mutation: Mutation{ID: "7"}},
	})
	var got strings.Builder
	for _, g := range groups {
		fmt.Fprintf(&got, "%s:", g.Title)
		for _, f := range g.Fates {
			got.WriteString(" " + f.ID)
		}
		got.WriteString("\n")
	}
	const want = "They changed no run, so another fault or load would have to reveal them: 2 5\n" +
		"They changed runs in a, where others were found by hang 1: 3\n" +
		"They changed runs in b, where no oracle found any mutation: 6 1\n"
	if got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", got.String(), want)
	}
}
