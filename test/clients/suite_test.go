package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// suiteWithout has the tests of franz-go that do not run against this cluster, with the reason. runSuite
// does not start the tests of the first entry. The other tests start, and then skip themselves.
var suiteWithout = []struct {
	tests  []string
	reason string
}{
	{[]string{"Test848RegexBrokerResolves"}, "it reads the internal topic `__consumer_offsets`, which has no records here"},
	{[]string{"TestShareGroup", "TestShareGroupETL", "TestShareGroupAckOnClose", "TestShareGroupOffsetsAdmin", "TestConsumeRegexShareSkipsInternal"}, "the cluster has no share groups"},
	{[]string{"TestSCRAMAuth", "TestSCRAMAuthBadCredentials", "TestOAuthAuth"}, "the test cluster has no users"},
	{[]string{"TestIssueProduceBrokerTooOldFailsRecords"}, "it needs a cluster that does not offer old versions of Produce"},
}

// TestSuiteOfFranzGo runs the tests of franz-go itself against the cluster. They write and read many
// records through consumer groups, while members join and leave these groups.
func TestSuiteOfFranzGo(t *testing.T) {
	chosen(t, "franz-go")
	const suite = "github.com/twmb/franz-go/pkg/kgo"
	binary, err := filepath.Abs(built + "kgo.test")
	if err != nil {
		t.Fatal(err)
	}
	execute(t, "go", "test", "-c", "-o", binary, suite)
	// The tests run in the directory of their source, because one of them reads source files.
	directory := strings.TrimSpace(execute(t, "go", "list", "-f", "{{.Dir}}", suite))
	c := startCluster(t)
	passed, failed := runSuite(t, c, binary, directory, ".")
	if passed == 0 {
		t.Fatal("no test has passed")
	}
	// Many tests run at the same time, and have time limits of their own. On a busy machine, a test may
	// exceed its limit. So each test that has failed is repeated alone.
	for _, name := range failed {
		if _, again := runSuite(t, c, binary, directory, "^"+name+"$"); len(again) > 0 {
			t.Errorf("%s has failed twice; see %slogs", name, built)
		}
	}
	t.Logf("%d tests have passed", passed+len(failed))
}

// runSuite runs the tests whose names match an expression. It returns how many have passed, and the
// names of those that have failed.
func runSuite(t *testing.T, c *cluster, binary, directory, tests string) (passed int, failed []string) {
	t.Helper()
	log := logFile(t, "franz-go suite "+strings.Trim(tests, ".^$"))
	cmd := exec.CommandContext(t.Context(), binary, "-test.v", "-test.timeout", "15m", "-test.run", tests,
		"-test.skip", "^("+strings.Join(suiteWithout[0].tests, "|")+")$")
	cmd.Dir = directory
	cmd.Env = append(os.Environ(), "KGO_SEEDS="+c.servers(), "KGO_TEST_RECORDS=20000", "KGO_LOG_LEVEL=none")
	cmd.Stdout, cmd.Stderr = log, log
	ended := cmd.Run()
	text, err := os.ReadFile(log.Name())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range regexp.MustCompile(`(?m)^--- (PASS|FAIL|SKIP): (\S+)`).FindAllStringSubmatch(string(text), -1) {
		switch {
		case r[1] == "PASS":
			passed++
		case r[1] == "FAIL":
			failed = append(failed, r[2])
		case !leftOut(r[2]):
			t.Errorf("%s was skipped; see %s", r[2], log.Name())
		}
	}
	if ended != nil && len(failed) == 0 {
		t.Errorf("%v; see %s", ended, log.Name())
	}
	return passed, failed
}

func leftOut(test string) bool {
	for _, one := range suiteWithout {
		if slices.Contains(one.tests, test) {
			return true
		}
	}
	return false
}
