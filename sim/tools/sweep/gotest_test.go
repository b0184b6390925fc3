package sweep

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestAGoTestKeepsTheTextsOfPrograms(t *testing.T) {
	s := schedule.Draw(3, 1, 1, 0, nil)
	s.Settings = map[string]string{"greeting": "say `hello`"}
	found := &Shrunk{Schedule: s, Signature: Signature{Oracle: "exit", Message: "two\nlines"}}
	source, err := GoTest{Package: "p", Found: found}.Source(nil, "_ = schedule")
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(string(source), "`")
	if len(parts) != 3 {
		t.Fatalf("the schedule is not one constant:\n%s", source)
	}
	got, err := schedule.Parse([]byte(parts[1]))
	if err != nil || got.Settings["greeting"] != s.Settings["greeting"] {
		t.Errorf("got %q, error %v", got.Settings, err)
	}
}
