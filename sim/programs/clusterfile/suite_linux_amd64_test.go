package clusterfile

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/commands"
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
		{tests, "pass a", commands.Passed, "PASS"},
		{tests, "fail a", commands.BadInput, `c fails the test "t.py::a" without faults`},
		{tests, leaves, commands.BadInput, "not twice in a row"},
		{tests + ", reset: rm -f /left", leaves, commands.Passed, "PASS"},
		{tests + ", reset: exit 3", "pass a", commands.BadInput, "cannot reset its data"},
		{tests, "echo 2 skipped in 0.01s", commands.BadInput, "runs no test"},
		{tests, `printf 'ok  \tshop\t(cached)\n'`, commands.BadInput, "-count=1"},
		{tests, "sleep 9999", commands.BadInput, "does not end without faults"},
		{tests + ", always: b", "pass a", commands.BadInput, `no test "b" has passed`},

		{tests + ", always: a", "pass a; ((t != 2)) || fail b", commands.Passed, `1 time   c fails the test "t.py::b"`},
		{tests + ", always: [a]", "pass a; ((t != 2)) || fail a", commands.Violated, `"t.py::a" during the faults`},
		{tests + ", always: a", "((t != 2)) || sleep 9999 || exit; junit", commands.Violated, "does not end during the faults"},
		{tests + ", always: a", "((t != 2)) && junit", commands.Violated, "exits with code 1 during the faults"},
		{tests, "junit; ((t < 2)) || { echo '<testsuite><testcase/></testsuite>' > /r.xml; sleep 9999; }", commands.Violated, `does not finish the test "a"`},
		{tests, "junit; ((t < 2)) || { echo '<testsuite/>' > /r.xml; sleep 9999; }", commands.Violated, "These have not passed: a."},
		{tests, "echo Error: no; for i in {1..20}; do echo 'at f (a.js:1:1)'; done; false", commands.BadInput, "without faults: Error: no"},
		{tests, `((t < 2)) && echo '# pass 1' || echo '# skipped 1'`, commands.Violated, "runs no test"},
		{tests + ", always: a", "((t != 2)) || { echo -n t.py::b; sleep 9999; exit; }; junit", commands.Passed, `does not finish the test "t.py::b"`},
		{tests + ", always: '*'", "((t != 2))", commands.Violated, "exits with code 1 during the faults"},
		{tests, "((t != 2)) || { sleep 3; fail a; }", commands.Passed, "PASS"},
		{tests, "((t != 2)) || { trap '' INT; sleep 9999; }", commands.Passed, "c does not end"},
		{tests, "((t != 2)) || junit '<failure/>'", commands.Passed, `1 time   c fails the test "a"`},

		{tests, "((t < 2 || t > 21)) || fail a", commands.Passed, "PASS"},
		{tests, "((t < 2 || t > 25)) || fail a", commands.Violated, `"t.py::a" after the faults`},
		{tests, "((t < 2)) || sleep $((40 - t))", commands.Violated, "passes too late"},
		{tests, "((t < 4)) || rm /turn || { : > /turn; fail a; }", commands.Violated, `"t.py::a" after the faults`},
		{tests, "sleep 100", commands.NothingProven, "raise duration"},
		{tests, "((t < 2)) || { echo -n t.py::a; sleep 9999; }", commands.Violated, `does not finish the test "t.py::a"`},
		{tests, "junit; ((t < 2)) || junit '<skipped/>'", commands.Violated, `skips the test "a"`},
		{tests, "((t > 1)) || junit", commands.Violated, "runs fewer tests"},

		{load, "((t != 2))", commands.NothingProven, "c exits with code #"},
		{load, "((t < 2))", commands.Violated, "c exits with code 1 after the faults"},
		{load, "exit 7", commands.BadInput, "The load must work without faults"},

		{tests + ", " + load, "", commands.BadInput, "cannot have load"},
		{load + ", always: a", "", commands.BadInput, "only concern a client with tests"},
		{"tests: entrypoint", "", commands.BadInput, "add the image"},
		{"tests: true", "", commands.BadInput, "needs a command"},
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
	sim(t, commands.NothingProven, "sim sweep c.yaml --seeds 1..1 --workers 1", `"idle reaches a server"`)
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
			sim(t, commands.Violated, "sim sweep c.yaml --seeds 1..1 --workers 1 --shrink 0%")
			sim(t, commands.Passed, "sim known c.yaml 1 --reason impatient")
			sim(t, commands.Passed, "sim run c.yaml --seed 1", "with known failures")
			failing("fail test_1; fail test_2")
			sim(t, commands.Violated, "sim run c.yaml --seed 1", `fails the test "t.py::test_2"`)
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
		sim(t, commands.BadInput, "sim run c.yaml --seed 1", `c fails the test "`+name+`" without faults`, "twice")
		write(t, "c.yaml", strings.Replace(file, "tests:", "run:", 1))
		sim(t, commands.Violated, "sim run c.yaml --seed 1", `c fails the test "`+name+`"`)
	}
}
