package tutorial_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func TestComposePage(t *testing.T) {
	shorttest.OnlyByName(t, "it takes minutes, and needs the packages of examples/compose")
	r := newReader(t, `^(PASS|FAIL) seeds=`)
	r.run(`go -C "$LOCKSTEP" install ./cmd/sim && for f in app tests compose.yaml; do cp -r "$LOCKSTEP/examples/compose/$f" .; done`, "")
	r.follow("compose.md")

	// The order of the causes depends on the versions of the installed packages.
	causes := regexp.MustCompile(`e2e fails the test .* after the faults`).FindAllString(read(t, "../../docs/simulate/compose.md"), -1)
	if len(causes) != 3 {
		t.Errorf("the page shows %d causes, and the example has 3 bugs", len(causes))
	}
	for _, cause := range causes {
		if !strings.Contains(r.printed, cause) {
			t.Errorf("the sweep does not find that %s", cause)
		}
	}
}
