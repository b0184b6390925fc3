package compose

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
)

func TestAFileWithTestsAcceptsOnlyThatNoneIsUnderAlways(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "compose.yaml", "services: {db: {image: db}, e2e: {image: e2e}}")
	if _, err := simInit(t, "--tests", "e2e"); err != nil {
		t.Fatal(err)
	}
	if got, err := clusterfile.Accepted("cluster.yaml"); err != nil || !slices.Equal(got, []string{"only-recovery"}) {
		t.Errorf("got %q, %v", got, err)
	}
}
