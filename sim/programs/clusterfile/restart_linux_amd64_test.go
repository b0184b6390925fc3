package clusterfile

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestAServerThatIsNotRestartedFailsTheRun(t *testing.T) {
	inCopy(t)
	const server = "faults: none\nservers:\n  db:\n    run: sleep 1; echo no peer; exit 3\n    restart: "
	for _, rest := range []string{"no", "no\n    ready: 'false'", "no\n    ports: [80]", "no\n    once: true"} {
		write(t, "c.yaml", server+rest)
		sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1",
			"db stays down (restart: no): it exits with code 3: no peer")
	}
	write(t, "c.yaml", server+"on-failure:x")
	if _, err := read("c.yaml"); err == nil || !strings.Contains(err.Error(), "as in on-failure:3") {
		t.Errorf("a wrong policy gives %v", err)
	}
}

func TestSourcesHaveCopiesAndInstalledPrograms(t *testing.T) {
	inCopy(t)
	outside := filepath.Join(t.TempDir(), "db.conf")
	write(t, outside, "port 80")
	write(t, "c.yaml", "servers:\n  db: {run: sleep 9, files: {/db.conf: {copy: "+outside+"}}}")
	got, err := Sources(t.Context(), "c.yaml")
	if err != nil || !slices.Contains(got, outside) || !slices.Contains(got, installedFolder) {
		t.Errorf("got %q, %v", got, err)
	}
}
