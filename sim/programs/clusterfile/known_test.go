package clusterfile

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

const named = "- name: a\n  reason: b\n  "

// lostNote returns a run whose second violation is at the fifth second.
func lostNote() *known.Run {
	marks := []timeline.Mark{
		{AtNs: 1e9, Kind: timeline.MarkLogged, Node: 1, Text: "2026-01-02T03:04:05Z starting a compaction"},
		{AtNs: 2e9, Kind: timeline.MarkFault, Text: "power loss of db"},
		{AtNs: 2e9, Kind: timeline.MarkLost, Node: 1, Text: "loses /data/12.log", File: "/data/12.log"},
		{AtNs: 6e9, Kind: timeline.MarkLogged, Node: 1, Text: "too late"},
	}
	return known.RunOf(&schedule.Schedule{Settings: map[string]string{"sync": "2m", "key": ""}, Faults: make([]schedule.Fault, 1)}, &runs.Result{
		Violations: []checker.Violation{
			{Oracle: "crash", Message: "db has crashed", AtNs: 3e9},
			{
				Oracle: "always", Message: "not true: a note stays\nclient at main.go:4: note 7 is gone", AtNs: 5e9,
				Details: "main.getAll()\n\tmain.go:4 +0x1\nmain.(*Client).check()\n\tmain.go:9 +0x1",
			},
		},
		Strikes:  []*runs.Strike{{Kind: "power-loss", AtNs: 2e9}, {Kind: "pause", AtNs: 6e9}},
		Wheres:   map[int]string{0: "db/log.go:31 from db/db.go:8"},
		Timeline: marks, Notes: timeline.NotesOfPrograms(marks, timeline.Names{Machines: []string{"db"}}),
	})
}

func TestWhatAPatternMatches(t *testing.T) {
	for _, c := range [][2]string{ // the first matches, and the second does not
		{"oracle: Always", "oracle: crash"},
		{`promise: "not true: a * stays"`, `promise: "not true: a note"`},
		{`promise: {regexp: "a note"}`, `promise: {regexp: "is gone"}`},
		{"stack: [main.(*Client).check, main.go:4]", "stack: main.get"},
		{"function: main.getAll", "function: main.(*Client).check"},
		{"after: db has *", `after: "not true: a note stays"`},
		{"faults: crash | Power-Loss", "faults: [power-loss, pause]"},
		{"without: [pause, rot]", "without: rot, power-loss"},
		{`settings: {sync: [1s, 2m], key: ""}`, "settings: {sync: always}"},
		{"settings: {sync: 2m}", `settings: {other: ""}`},
		{"files: data/*.log", "files: data/1.log"},
		{"places: db/log.go", "places: log.go:3"},
		{`log: "db: starting a compaction"`, "log: too late"},
		{"except: [{faults: rot}, {faults: power-loss, files: [a, b]}]", "except: {faults: power-loss, log: compaction}"},
		{"log: [compaction, starting]", "log: power loss"},
		{"timeline: [compaction, power loss of db, db loses]", "timeline: [power loss, compaction]"},
		{"timeline: [compaction, db loses]\n  within: 1s", "timeline: [compaction, db loses]\n  within: 999ms"},
		{"timeline: [db, db loses]\n  within: 1ms", "timeline: [db loses, db loses]"},
		{"unless: [power loss, compaction]", "unless: [compaction, power loss]"},
		{"unless: too late", "unless: db loses"},
	} {
		for i, condition := range c {
			list, err := parseKnown("k.yaml", []byte(named+"message: note * is gone\n  "+condition))
			if err != nil {
				t.Fatal(err)
			}
			if got := list.Match(lostNote(), 1); (got == "a") != (i == 0) {
				t.Errorf("%s: the match is %q", condition, got)
			}
			if again, err := parseKnown("k.yaml", []byte(list[0].YAML())); err != nil || !reflect.DeepEqual(again, list) {
				t.Errorf("%s is written as\n%s%v", condition, list[0].YAML(), err)
			}
		}
	}
}

func TestMistakesInKnownFailures(t *testing.T) {
	for text, want := range map[string]string{
		"name: a":                                       "k.yaml:1: the file must be a list",
		"- promise: x":                                  "needs a name",
		"- {name: a, promise: x}":                       "needs a link or a reason",
		named + "message: x\n  within: 1s":              "a timeline with at least two lines",
		named + "oracle: crash":                         "would hide any failure",
		named + `promise: "*"`:                          "matches anything",
		named + "promise: * is gone":                    "needs quotes",
		named + "promise: not true: x":                  "quotes",
		named + "promise: x\n  log: # is gone":          "k.yaml:4: log has no value",
		named + "promise: x\n  faults: []":              "faults has no value",
		named + "promise: x\n  without: reboot":         `k.yaml:4: there is no kind of fault "reboot"`,
		named + "promise: x\n  fault: crash":            `has no key "fault"`,
		named + "promise: x\n  oracle: nondeterminism":  "cannot be a known failure",
		named + `message: {regexp: "("}`:                "missing closing )",
		named + "promise: x\n" + named + "promise: y\n": "two known failures",
	} {
		if _, err := parseKnown("k.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestAddingKeepsTheFileAndAnyText(t *testing.T) {
	draw, pieces := rand.New(rand.NewPCG(1, 2)), []string{"a", " b", "#", ": ", "*", `"`, `\`, "'", "é", "\t", "\x00", "\u0085", "[", ",", "null", "- ", "1.0"}
	for _, first := range []string{"", "# mine\n", "\ufeff# mine\r\n---\r\n  - {name: x, link: y, promise: z}"} {
		path := filepath.Join(t.TempDir(), "k.yaml")
		if err := os.WriteFile(path, []byte(first), 0o600); err != nil {
			t.Fatal(err)
		}
		for i := range 30 {
			var text strings.Builder
			for range 4 {
				text.WriteString(pieces[draw.IntN(len(pieces))])
			}
			words := strings.TrimSpace(text.String() + "z")
			f := known.Failure{Name: strings.Repeat("n", i+1), Reason: words, Pattern: known.Pattern{
				Promise: known.Text{Words: words}, Log: []known.Text{{Words: words}, {Regexp: `\d`}}, Settings: map[string][]string{"s": {"", words}},
			}}
			if err := AddKnown(path, known.List{f}); err != nil {
				t.Fatal(err)
			}
			if list, err := ReadKnown(path); err != nil || !reflect.DeepEqual(list[len(list)-1], f) {
				t.Fatalf("%q: %v\n%+v", words, err, list)
			}
		}
		if b, _ := os.ReadFile(path); strings.Contains(first, "# mine") != strings.Contains(string(b), "# mine") {
			t.Errorf("the comment is lost:\n%s", b)
		}
	}
}
