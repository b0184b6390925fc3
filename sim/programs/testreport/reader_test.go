package testreport

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

var record = flag.Bool("record", false, "run the commands of the samples that have no file in testdata/output, and save their output there")

const (
	pyPay     = "test_shop.py::test_pay[a - b]"
	goPay     = "shop.TestPay/a_b"
	jestPay   = "shop.test.js › pay › a b"
	unitPay   = "shop_unittest.Shop.test_pay"
	vitestPay = "shop.vitest.mjs › shop › pays"
)

// samples has commands for testdata/suites. The names of their failures are joined.
var samples = []struct {
	file, command, failed, reason string
	passed                        int
	named                         string // one of the passed tests
}{
	{"pytest", "pytest-3 test_shop.py", pyPay, "twice", 2, ""},
	{"pytest-quiet", "pytest-3 -qq test_shop.py", pyPay, "twice", 2, ""},
	{"pytest-colours", "pytest-3 -v --color=yes test_shop.py", pyPay, "twice", 2, "test_shop.py::test_pay[1]"},
	{"pytest-uncaptured", "pytest-3 -vs test_shop.py", pyPay, "twice", 2, "test_shop.py::test_ok"},
	{"pytest-xdist", "pytest-3 -v -n2 test_shop.py", pyPay, "twice", 2, "test_shop.py::test_ok"},
	{"pytest-no-summary", "pytest-3 -q -rs test_shop.py", "test_pay[a - b]", "", 2, ""},
	{"pytest-collection", "pytest-3 -q broken", "broken/test_import.py", "", 0, ""},
	{"pytest-skipped", "pytest-3 -q test_shop.py -k skip", "", "", 0, ""},
	{"pytest-collect-only", "pytest-3 -q --co test_shop.py", "", "", 0, ""},
	{"pytest-junit", "pytest-3 test_shop.py --junitxml r.xml >log; cat r.xml", "test_shop.test_pay[a - b]", "twice", 2, "test_shop.test_ok"},
	{"go", "go test -skip Worst .", goPay, "twice", 0, ""},
	{"go-verbose", "go test -v -skip Worst .", goPay, "twice", 2, "shop.TestOK"},
	{"go-json", "go test -json -skip Worst .", goPay, "twice", 2, "shop.TestPay/1"},
	{"go-panic", "go test -run Panic .", "shop.TestWorstPanic", "twice", 0, ""},
	{"go-timeout", "go test -run Hang -timeout 1s .", "shop.TestWorstHang", "timed out", 0, ""},
	{"go-build", "go test ./broken", "shop/broken", "build failed", 0, ""},
	{"go-ok", "go test -count=1 -run OK .", "", "", 1, ""},
	{"go-nothing", "go test -count=1 -run Nothing .", "", "", 0, ""},
	{"jest", "jest --verbose=false shop.test", jestPay, "twice", 2, ""},
	{"jest-colours", "jest --verbose --colors shop.test", jestPay, "twice", 2, "shop.test.js › pay › 1"},
	{"jest-import", "jest import.test", "broken/import.test.js", "twice", 0, ""},
	{"jest-nothing", "jest --passWithNoTests nothing", "", "", 0, ""},
	{"unittest", "cd others; python3 -m unittest shop_unittest", unitPay, "twice", 2, ""},
	{"unittest-verbose", "cd others; python3 -m unittest -v shop_unittest", unitPay, "twice", 2, "shop_unittest.Shop.test_prints"},
	{"unittest-skipped", "cd others; python3 -m unittest shop_unittest -k skip", "", "", 0, ""},
	{"node-tap", "node --test --test-reporter tap others/node.mjs", "shop › pays", "twice", 2, "shop › lists"},
	{"node-spec", "FORCE_COLOR=1 node --test --test-reporter spec others/node.mjs", "shop › pays", "twice", 2, "stands alone"},
	{"node-junit", "node --test --test-reporter junit --test-name-pattern 'lists|pays' others/node.mjs", "test.pays", "twice", 1, "test.lists"},
	{"mocha", "mocha --color others/mocha.cjs", "shop › cart › pays", "twice", 2, "shop › cart › adds"},
	{"mocha-dots", "mocha --reporter dot others/mocha.cjs", "shop › cart › pays", "twice", 2, ""},
	{"mocha-parallel", "mocha --parallel others/mocha.cjs", "shop › cart › pays", "twice", 2, "shop › is flaky"},
	{"mocha-nothing", "mocha --grep nothing others/mocha.cjs", "", "", 0, ""},
	{"vitest", "cd others; vitest run", vitestPay, "twice", 2, ""},
	{"vitest-verbose", "cd others; FORCE_COLOR=1 vitest run --reporter verbose --retry 1", vitestPay, "twice", 2, "shop.vitest.mjs › shop › lists"},
	{"vitest-nothing", "cd others; vitest run --passWithNoTests nothing", "", "", 0, ""},
	{"cargo", "rustc --test others/shop.rs && ./shop", "pays", "twice", 1, "lists"},

	{"go-no-subtest", "go test -v -count=1 -run TestPay/nothing .", "", "", 0, ""},
	{"unittest-skipped-class", "cd two; python3 -m unittest skipped_class", "", "", 1, ""},
	{"node-parent", "node --test --test-reporter tap two/parent.mjs", "balance", "twice", 1, "balance › prepares"},
	{
		"node-parent-spec", "node --test --test-reporter spec two/parent.mjs", "balance", "twice", 1,
		"balance › prepares",
	},

	// In these, the tests orders and pings fail. Package binaries uses them, too.
	{
		"two-go", "go test -v ./two", "shop/two.TestOrdersshop/two.TestHealth/pings", "down", 2,
		"shop/two.TestHealth/lists",
	},
	{
		"two-go-json", "go test -json ./two", "shop/two.TestOrdersshop/two.TestHealth/pings", "down", 2,
		"shop/two.TestHealth/lists",
	},
	{
		"two-pytest", "cd two; pytest-3 -v", "test_two.py::Health::test_pingstest_two.py::Shop::test_orders", "down", 2,
		"test_two.py::Health::test_lists",
	},
	{
		"two-unittest", "cd two; python3 -m unittest -v test_two",
		"test_two.Health.test_pingstest_two.Shop.test_orders",
		"down", 2, "test_two.Health.test_lists",
	},
	{"two-mocha", "mocha two/two.cjs", "shop › ordersHealth › pings", "down", 2, "Health › lists"},
	{
		"two-jest", "jest --verbose two.test", "two/two.test.js › Health › pingstwo/two.test.js › orders", "down", 2,
		"two/two.test.js › Health › lists",
	},
	{
		"two-vitest", "cd two; vitest run --reporter verbose", "two.vitest.mjs › orderstwo.vitest.mjs › Health › pings",
		"down", 1, "two.vitest.mjs › Health › lists",
	},
	{
		"two-node-tap", "node --test --test-reporter tap two/node.mjs", "ordersHealth › pings", "down", 1,
		"Health › lists",
	},
	{
		"two-node-spec", "node --test --test-reporter spec two/node.mjs", "ordersHealth › pings", "down", 1,
		"Health › lists",
	},
	{
		"two-cargo", "rustc --test two/two.rs -o two/two && RUST_BACKTRACE=0 two/two --test-threads 1",
		"Health::pingsorders", "down", 1, "Health::lists",
	},
}

func outputOf(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/output/" + file + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func recordAll(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/suites")); err != nil {
		t.Fatal(err)
	}
	local := regexp.MustCompile(regexp.QuoteMeta(dir) + `| hostname="[^"]*"`)
	for _, s := range samples {
		if _, err := os.Stat("testdata/output/" + s.file + ".txt"); err == nil {
			continue
		}
		c := exec.CommandContext(t.Context(), "sh", "-c", s.command)
		c.Dir = dir
		out, _ := c.CombinedOutput() // most fail
		if err := os.WriteFile("testdata/output/"+s.file+".txt", local.ReplaceAll(out, nil), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func read(text string) *Report {
	var r Reader
	for line := range strings.SplitSeq(text, "\n") {
		r.Line(line)
	}
	r.JUnit([]byte(text))
	return r.Report()
}

func failures(r *Report) (names, reasons string) {
	for _, t := range r.With(Failed) {
		names += t.Name
		reasons += t.Reason
	}
	return names, reasons
}

func TestTheOutputOfRealRunners(t *testing.T) {
	if *record {
		recordAll(t)
	}
	for _, s := range samples {
		for _, end := range []string{"\n", "\r\n"} {
			r := read(strings.ReplaceAll(outputOf(t, s.file), "\n", end))
			names, reasons := failures(r)
			if names != s.failed || !strings.Contains(reasons, s.reason) || !r.Counted || r.Unnamed > 0 ||
				r.Passed != s.passed || (s.named != "" && !r.HasPassed(s.named)) {
				t.Errorf("%s with %q: %+v", s.command, end, r)
			}
		}
	}
}

func TestOtherTexts(t *testing.T) {
	const summary = "=== short test summary info ===\n"
	for text, want := range map[string]string{
		"ERROR app.py - no answer\nFAILED to connect\nFAIL\n  ● down\n___ a ___":                                                        "",
		summary + "SUBFAILED[a b] (i=1) t.py::test_a - no":                                                                              "t.py::test_a",
		summary + "FAILED my tests/t.py::A::test_a - [1] - [2]":                                                                         "my tests/t.py::A::test_a",
		"=== RUN   TestA\npanic: in a goroutine":                                                                                        "TestA",
		`<project><testsuite><testcase name="a"><failure/></testcase></testsuite></project>`:                                            "",
		`<testsuite><testcase name="a"><flakyFailure/></testcase><testcase name="b"><error/></testcase><testca`:                         "b",
		"\ufeff<?xml version='1.0' encoding='latin1'?><testsuite><testcase name='a'><failure>\x00\xe9</failure></testcase></testsuite>": "a",
	} {
		if got, _ := failures(read(text)); got != want {
			t.Errorf("%q has the failure %q, want %q", text, got, want)
		}
	}
}

func TestFailuresThatOnlyTheTotalsShow(t *testing.T) {
	for text, want := range map[string]int{
		`<testsuite failures="1" errors="1"><testcase name="a"><failure/></testcase></testsuite>`:          1,
		`<testsuite errors="1"><testcase name="" classname="ShopTest"><error/></testcase></testsuite>`:     0,
		`<testsuite><testcase><error/></testcase></testsuite>`:                                             1,
		`<testsuite><testcase name="a"><failure/></testcase><testca`:                                       1,
		`<testsuites><testsuite failures="0"><testcase name="a"/></testsuite><!-- fail 1 --></testsuites>`: 1,
		"t.py::a FAILED\nt.py::a ERROR\n=== 1 failed, 1 error in 0.10s ===":                                0,
		"t.py::a FAILED\nt.py::a FAILED\n=== 2 failed in 0.10s ===":                                        1,
		"t.py::a FAILED\n=== 1 failed in 0.10s ===\nt.py::a FAILED\n=== 1 failed in 0.10s ===":             0,
		"FAIL a.test.js\n  ● pays\nTest Suites: 2 failed, 2 total\nTests: 1 failed, 1 total":               1,
	} {
		if r := read(text); r.Unnamed != want {
			t.Errorf("%q has %d failures without a name, want %d", text, r.Unnamed, want)
		}
	}
}

func TestLoggedDotsAreNoTests(t *testing.T) {
	for _, progress := range []string{"...\ns", "./wait\ns", "...s"} {
		if r := read(progress + "\nRan 1 test in 0.1s\n\nOK (skipped=1)"); r.Passed != 0 {
			t.Errorf("%q has %d passed tests", progress, r.Passed)
		}
	}
}

func TestFailedTestsMayShareAName(t *testing.T) {
	passed := read("PASS a.test.js\n  ✓ orders\n  ✓ orders\n\nTests: 2 passed, 2 total")
	failed := read("FAIL a.test.js\n  ✕ orders\n  ✕ orders\n\n  ● orders\n  ● orders\nTests: 2 failed, 2 total")
	if failed.Unnamed != 1 || failed.UnnamedSince(passed) != 0 {
		t.Errorf("%d failures have no name, and %d remain", failed.Unnamed, failed.UnnamedSince(passed))
	}
}

func TestWhichGoTestHangs(t *testing.T) {
	for text, want := range map[string]string{
		"=== RUN   TestA\n=== PAUSE TestA\n=== RUN   TestB":                      "TestB",
		"=== RUN   TestA\n=== PAUSE TestA\n=== CONT  TestA":                      "TestA",
		"=== RUN   TestA\n=== RUN   TestA/a\n=== PAUSE TestA/a\n=== CONT  TestB": "TestB",
		"=== RUN   TestA\n=== RUN   TestA/a\n=== PAUSE TestA/a":                  "TestA",
		"=== RUN   TestA\n=== RUN   TestA/a\n--- PASS: TestA/a (0.00s)":          "TestA",
		"=== RUN   TestA\n=== PAUSE TestA\n=== RUN   TestB\nFAIL\tshop\t0.1s":    "shop.TestB",
	} {
		r := read(text)
		got := ""
		for _, test := range slices.Concat(r.With(Unfinished), r.With(Failed)) {
			got += test.Name
		}
		if got != want {
			t.Errorf("%q blames %q, want %q", text, got, want)
		}
	}
}

func TestATestThatIsTriedAgainCountsOnce(t *testing.T) {
	if r := read(`<testsuite><testcase name="a"/><testcase name="a"/><testcase/></testsuite>`); r.Passed != 1 || r.Interrupted != 1 {
		t.Errorf("got %+v", r)
	}
}

func TestPatternsMatchWholeWords(t *testing.T) {
	for pattern, want := range map[string]bool{
		"test_pay": true, "test_pay[1]": true, "test_p*": true, "e2e/test_shop.py": true, "e2e/test_shop.py::test_pay": true,
		"pay": false, "test_p": false, "test_pay[2]": false, "(": false,
	} {
		for _, name := range []string{"e2e/test_shop.py::test_pay[1]", "e2e.test_shop.test_pay[1]"} {
			if Matcher(pattern)(name) != want {
				t.Errorf("%q in %q: want %v", pattern, name, want)
			}
		}
	}
}

// TestGarbledOutput splices the samples, and changes some bytes.
func TestGarbledOutput(t *testing.T) {
	draw := rand.New(rand.NewPCG(1, 1))
	var all []string
	for _, s := range samples {
		all = append(all, outputOf(t, s.file))
	}
	for range 500 {
		text := []byte(all[draw.IntN(len(all))])
		for range 3 {
			other := all[draw.IntN(len(all))]
			text = slices.Insert(text, draw.IntN(len(text)), []byte(other[draw.IntN(len(other)):])...)
			text[draw.IntN(len(text))] = byte(draw.IntN(256))
		}
		r := read(string(text))
		if fmt.Sprint(r) != fmt.Sprint(read(string(text))) {
			t.Fatalf("two readings of %q differ", text)
		}
		for _, test := range r.Tests {
			if both := test.Name + test.Reason; test.Name == "" || !utf8.ValidString(both) || strings.Contains(both, "\n") || !Matcher(test.Name)(test.Name) {
				t.Fatalf("got %+v from %q", test, text)
			}
		}
	}
}
