package repo_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// declares matches the record of an oracle, and the call that declares an oracle or an excuse.
var declares = regexp.MustCompile(`checker\.Oracle\{|\b(checker|runs|excuse)\.Declare\(`)

// mayDeclare has the two lines outside checker that match: the body of runs.Declare, and a scenario's own check.
var mayDeclare = regexp.MustCompile(`return checker\.Declare\(o\)$|"the scenario's own check: "`)

// TestOraclesAreDeclaredInChecker checks that oracles and their excuses have one home.
func TestOraclesAreDeclaredInChecker(t *testing.T) {
	source := os.DirFS(repository)
	atHome := 0
	err := fs.WalkDir(source, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && notSource(name) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(source, name)
		for i, line := range strings.Split(string(text), "\n") {
			switch {
			case !declares.MatchString(line):
			case strings.HasPrefix(name, "checker/"):
				atHome++
			case !mayDeclare.MatchString(line):
				t.Errorf("%s:%d: declare oracles and excuses below checker; `go doc ./checker` says where", name, i+1)
			}
		}
		return err
	})
	if err != nil || atHome == 0 {
		t.Errorf("found %d declarations in checker, error %v", atHome, err)
	}
}
