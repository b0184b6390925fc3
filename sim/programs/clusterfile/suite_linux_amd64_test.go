package clusterfile

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// suitePrelude lets a script act as a test runner. The variable t has the seconds since its first start. The faults
// begin just after 0, and end just after 3.
const suitePrelude = `t=$((${EPOCHREALTIME/./} / 1000))
[ -e /first ] || echo $t > /first
t=$(((t - $(< /first) + 500) / 1000))
: <> /dev/tcp/db/80
pass() { echo "t.py::$1 PASSED"; }
fail() { echo "t.py::$1 FAILED"; }
junit() { echo "<testsuite><testcase name='a'>$1</testcase></testsuite>" > /r.xml; }
`

func writeSuite(t *testing.T, keys, script string) {
	t.Helper()
	write(t, "suite/run", suitePrelude+script+"\n")
	write(t, "c.yaml", `servers:
  db: {run: [perl, -MIO::Socket::INET, -e, '$s = IO::Socket::INET->new(LocalPort => 80, Listen => 9); 1 while $s->accept']}
clients:
  c: {mount: {/suite: ./suite}, `+keys+"}\nfaults: none\nduration: 3s\nsettle: 20s\n"+
		"accept: [only-recovery, uncounted-tests]\n")
}

func inCopyWithPerl(t *testing.T) {
	t.Helper()
	inCopy(t)
	if err := exec.CommandContext(t.Context(), "/bin/bash", "-c", "/usr/bin/perl -MIO::Socket::INET -e1").Run(); err != nil {
		t.Skip("it needs Bash and Perl:", err)
	}
}

func TestThePhasesOfASuite(t *testing.T) {
	inCopyWithPerl(t)
	const tests, load = "tests: bash /suite/run", "load: bash /suite/run"
	const leaves = "[ -e /left ] && fail a; : > /left"
	for _, c := range []struct {
		keys, script string
		code         int
		want         string
	}{
		{tests, "pass a", sweep.ExitPassed, "PASS"},
		{tests, "fail a", sweep.ExitBadInput, `c fails the test "t.py::a" without faults`},
		{tests, leaves, sweep.ExitBadInput, "not twice in a row"},
		{tests + ", reset: rm -f /left", leaves, sweep.ExitPassed, "PASS"},
		{tests + ", reset: exit 3", "pass a", sweep.ExitBadInput, "cannot reset its data"},
		{tests, "echo 2 skipped in 0.01s", sweep.ExitBadInput, "runs no test"},
		{tests, `printf 'ok  \tshop\t(cached)\n'`, sweep.ExitBadInput, "-count=1"},
		{tests, "sleep 9999", sweep.ExitBadInput, "does not end without faults"},
		{tests + ", always: b", "pass a", sweep.ExitBadInput, `no test "b" has passed`},

		{
			tests + ", always: a", "pass a; ((t != 2)) || fail b", sweep.ExitPassed,
			`1 time   c fails the test "t.py::b"`,
		},
		{tests + ", always: [a]", "pass a; ((t != 2)) || fail a", sweep.ExitViolated, `"t.py::a" during the faults`},
		{
			tests + ", always: a", "((t != 2)) || sleep 9999 || exit; junit", sweep.ExitViolated,
			"does not end during the faults",
		},
		{tests + ", always: a", "((t != 2)) && junit", sweep.ExitViolated, "exits with code 1 during the faults"},
		{
			tests, "junit; ((t < 2)) || { echo '<testsuite><testcase/></testsuite>' > /r.xml; sleep 9999; }",
			sweep.ExitViolated, `does not finish the test "a"`,
		},
		{
			tests, "junit; ((t < 2)) || { echo '<testsuite/>' > /r.xml; sleep 9999; }", sweep.ExitViolated,
			"These have not passed: a.",
		},
		{
			tests, "echo Error: no; for i in {1..20}; do echo 'at f (a.js:1:1)'; done; false", sweep.ExitBadInput,
			"without faults: Error: no",
		},
		{tests, `((t < 2)) && echo '# pass 1' || echo '# skipped 1'`, sweep.ExitViolated, "runs no test"},
		{
			tests + ", always: a", "((t != 2)) || { echo -n t.py::b; sleep 9999; exit; }; junit", sweep.ExitPassed,
			`does not finish the test "t.py::b"`,
		},
		{tests + ", always: '*'", "((t != 2))", sweep.ExitViolated, "exits with code 1 during the faults"},
		{tests, "((t != 2)) || { sleep 3; fail a; }", sweep.ExitPassed, "PASS"},
		{tests, "((t != 2)) || { trap '' INT; sleep 9999; }", sweep.ExitPassed, "c does not end"},
		{tests, "((t != 2)) || junit '<failure/>'", sweep.ExitPassed, `1 time   c fails the test "a"`},

		{tests, "((t < 2 || t > 21)) || fail a", sweep.ExitPassed, "PASS"},
		{tests, "((t < 2 || t > 25)) || fail a", sweep.ExitViolated, `"t.py::a" after the faults`},
		{tests, "((t < 2)) || sleep $((40 - t))", sweep.ExitViolated, "passes too late"},
		{tests, "((t < 4)) || rm /turn || { : > /turn; fail a; }", sweep.ExitViolated, `"t.py::a" after the faults`},
		{tests, "sleep 100", sweep.ExitNothingProven, "raise duration"},
		{
			tests, "((t < 2)) || { echo -n t.py::a; sleep 9999; }", sweep.ExitViolated,
			`does not finish the test "t.py::a"`,
		},
		{tests, "junit; ((t < 2)) || junit '<skipped/>'", sweep.ExitViolated, `skips the test "a"`},
		{tests, "((t > 1)) || junit", sweep.ExitViolated, "runs fewer tests"},

		{load, "((t != 2))", sweep.ExitNothingProven, "c exits with code #"},
		{load, "((t < 2))", sweep.ExitViolated, "c exits with code 1 after the faults"},
		{load, "exit 7", sweep.ExitBadInput, "The load must work without faults"},

		{tests + ", " + load, "", sweep.ExitBadInput, "cannot have load"},
		{load + ", always: a", "", sweep.ExitBadInput, "only concern a client with tests"},
		{"tests: entrypoint", "", sweep.ExitBadInput, "add the image"},
		{"tests: true", "", sweep.ExitBadInput, "needs a command"},
	} {
		t.Run(c.script, func(t *testing.T) {
			writeSuite(t, c.keys, c.script)
			sim(t, c.code, "sim run c.yaml --seed 1", c.want)
		})
	}
}

func TestALoadThatReachesNoServerProvesNothing(t *testing.T) {
	inCopyWithPerl(t)
	writeSuite(t, "tests: bash /suite/run}\n  idle: {load: sleep 1", "pass a")
	sim(t, sweep.ExitNothingProven, "sim sweep c.yaml --seeds 1..1 --workers 1", `"idle reaches a server"`)
}

func TestAKnownTestHidesNoOther(t *testing.T) {
	for _, key := range []string{"run", "tests"} {
		t.Run(key, func(t *testing.T) {
			inCopyWithPerl(t)
			failing := func(script string) {
				if key == "tests" {
					script = "((t > 1)) || exit 0; " + script
				}
				writeSuite(t, key+": bash /suite/run", script+"; exit 1")
			}
			failing("fail test_1")
			sim(t, sweep.ExitViolated, "sim sweep c.yaml --seeds 1..1 --workers 1 --shrink 0%")
			sim(t, sweep.ExitPassed, "sim known c.yaml 1 --reason impatient")
			sim(t, sweep.ExitPassed, "sim run c.yaml --seed 1", "with known failures")
			failing("fail test_1; fail test_2")
			sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", `fails the test "t.py::test_2"`)
		})
	}
}

var jest = flag.String("jest", "", "the absolute path of a node_modules with Jest, for TestRealRunners")

// TestRealRunners runs them on a simulated machine.
func TestRealRunners(t *testing.T) {
	modules := *jest
	if modules == "" {
		t.Skip("it needs pytest-3 and Node; add the flag -jest")
	}
	suites, err := filepath.Abs("../testreport/testdata/suites")
	if err != nil {
		t.Fatal(err)
	}
	inCopy(t)
	binary := filepath.Join(t.TempDir(), "shop.test")
	if out, err := exec.CommandContext(t.Context(), "go", "-C", suites, "test", "-c", "-o", binary).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for command, name := range map[string]string{
		"pytest-3 test_shop.py --junitxml /r.xml": "test_shop.test_pay[a - b]",
		"/shop.test -test.skip Worst":             "TestPay/a_b",
		"/node_modules/.bin/jest shop.test":       "shop.test.js › pay › a b",
	} {
		file := fmt.Sprintf("servers: {db: {run: sleep 999}}\nfaults: none\nclients:\n"+
			"  c: {tests: %s, workdir: /suites, mount: {/suites: %q, /shop.test: %q, /node_modules: %q}}\n", command, suites, binary, modules)
		write(t, "c.yaml", file)
		sim(t, sweep.ExitBadInput, "sim run c.yaml --seed 1", `c fails the test "`+name+`" without faults`, "twice")
		write(t, "c.yaml", strings.Replace(file, "tests:", "run:", 1))
		sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", `c fails the test "`+name+`"`)
	}
}
