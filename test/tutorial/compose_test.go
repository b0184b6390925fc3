package tutorial_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestComposePage(t *testing.T) {
	if os.Getenv("LOCKSTEP_PYTEST") == "" {
		t.Skip("it takes minutes, and needs the packages of examples/compose; set LOCKSTEP_PYTEST=1")
	}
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
