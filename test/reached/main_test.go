package main

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// TestEachTestHasAStep checks that the step of each test exists and ends with this check, and that no exception is outdated.
func TestEachTestHasAStep(t *testing.T) {
	repository := os.DirFS("../..")
	tests, err := findTests(repository)
	if err != nil {
		t.Fatal(err)
	}
	checking := []string{child, byHand}
	files, _ := fs.Glob(repository, ".ci/steps/*.sh") // the pattern is valid
	for _, file := range files {
		script, err := fs.ReadFile(repository, file)
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range regexp.MustCompile(`(?ms)^step_(\S+)\(\) \{$(.*?)^\}$`).FindAllStringSubmatch(string(script), -1) {
			if strings.Contains(step[2], "\n  all_reached") {
				checking = append(checking, step[1])
			}
		}
	}
	used := map[exception]bool{}
	for _, one := range tests {
		e := placeOf(elsewhere, one)
		if !used[e] && !slices.Contains(checking, e.step) {
			t.Errorf("%s in %s belongs to the step %s, which does not exist or does not call all_reached", one.name, one.dir, e.step)
		}
		used[e] = true
	}
	for _, e := range elsewhere {
		if !used[e] {
			t.Errorf("no test in %s is left for the exception %s", e.dir, e.names)
		}
	}
}

func TestATestThatHasNotPassedIsNamed(t *testing.T) {
	file := func(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }
	tests, err := findTests(fstest.MapFS{
		"go.mod": file("module m\n"),
		"a/a_test.go": file("package a\nfunc TestMain() {}\nfunc Testify() {}\nfunc TestPasses() {}\nfunc TestSkips() {}\nfunc TestLong() {}\n" +
			"func TestOther() {}\nfunc TestMaySkip() {}\nfunc TestMayOnlySkip() {}\nfunc ExampleSilent() {}\nfunc Example() {\n// Output: a\n}\n"),
		"a/tagged_test.go":     file("//go:build never\n\npackage a\nfunc FuzzTagged() {}\n"),
		"a/testdata/a_test.go": file("no Go"),
		"b/go.mod":             file("module other\n"),
		"b/b_test.go":          file("package b\nfunc TestPasses() {}\n"),
	})
	if err != nil {
		t.Fatal(err)
	}
	table := []exception{
		{dir: "a", names: "TestLong", step: "test", long: true},
		{dir: "a", names: "TestOther", step: "other"},
		{dir: "a", names: "TestMay.*", step: "other", maySkip: true},
	}
	const log = "half a line--- PASS: TestPasses (0.00s)\n    --- PASS: TestSkips (in a message)\n--- SKIP: TestSkips (0.00s)\n" +
		"--- SKIP: TestMaySkip (0.00s)\nok  \tm/a\t0.1s\nok  \tother\t0.1s\n"
	for _, c := range []struct {
		step string
		long bool
		want string
	}{
		{step: "test", want: "TestSkips in a, Example in a, FuzzTagged in a, TestPasses in b"},
		{step: "test", long: true, want: "TestSkips in a, TestLong in a, Example in a, FuzzTagged in a, TestPasses in b"},
		{step: "other", want: "TestOther in a, TestMayOnlySkip in a"},
		{step: "lint"},
	} {
		var out strings.Builder
		ok := check(&out, due(tests, table, c.step, c.long), log)
		got := strings.Join(regexp.MustCompile(`\w+ in \w+`).FindAllString(out.String(), -1), ", ")
		if got != c.want || ok != (c.want == "") {
			t.Errorf("%+v: the check returns %v, and prints:\n%s", c, ok, &out)
		}
	}
}

func TestRecordShowsOnlyWhatWentWrong(t *testing.T) {
	var in, short, log strings.Builder
	in.WriteString("go: a warning\n" + `{"Action":"build-output","Output":"a.go:1: an error\n"}` + "\n")
	for _, e := range [][3]string{
		{"output", "TestA", "=== RUN   TestA\n"},
		{"output", "TestA", "    chatter\n"},
		{"output", "TestA", "--- PASS: TestA (0s)\n"},
		{"pass", "TestA"},
		{"output", "TestB", "    the reason\n"},
		{"skip", "TestB"},
		{"output", "TestC", "    the mistake\n"},
		{"output", "TestD", "    another mistake\n"},
		{"output", "TestC", "--- FAIL: TestC (0s)\n"},
		{"fail", "TestC"},
		{"output", "TestD", "--- FAIL: TestD (0s)\n"},
		{"fail", "TestD"},
		{"output", "TestHangs", "panic: test timed out\n"},
		{"output", "", "FAIL\tm/a\t1s\n"},
		{"fail"},
	} {
		fmt.Fprintf(&in, `{"Action":%q,"Package":"m/a","Test":%q,"Output":%q}`+"\n", e[0], e[1], e[2])
	}
	if err := record(strings.NewReader(in.String()), &short, &log); err != nil {
		t.Fatal(err)
	}
	const wrong = "--- FAIL: TestC (0s)\n    the mistake\n--- FAIL: TestD (0s)\n    another mistake\n" +
		"panic: test timed out\nFAIL\tm/a\t1s\n"
	if want := "go: a warning\na.go:1: an error\n" + wrong; short.String() != want {
		t.Errorf("the output is %q, want %q", &short, want)
	}
	if want := "--- PASS: TestA (0s)\n    the reason\n" + wrong; log.String() != want {
		t.Errorf("the log is %q, want %q", &log, want)
	}
}
