package kafka

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

var update = flag.Bool("update", false, "write the tables of docs/kafka/kafka.md anew")

// TestTheManualListsWhatIsServed compares three tables in docs/kafka/kafka.md with the code: the requests
// that are served, the settings with a fixed value, and those without an effect. To update them, run:
// go test ./engine/kafka -run Manual -update
func TestTheManualListsWhatIsServed(t *testing.T) {
	const file = "../../docs/kafka/kafka.md"
	manual, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	requests := "| request | versions |\n|---|---|\n"
	for _, v := range apis {
		requests += fmt.Sprintf("| %s (%d) | %d to %d |\n", kmsg.NameForKey(v.key), v.key, v.min, v.max)
	}
	settings, unused := "| setting | only value | reason |\n|---|---|---|\n", "| setting | why it has no effect |\n|---|---|\n"
	for _, info := range metadata.Infos() {
		switch {
		case info.Only != "":
			value := "none"
			if info.Default != "" {
				value = "`" + info.Default + "`"
			}
			settings += fmt.Sprintf("| `%s` | %s | %s |\n", info.Name, value, info.Only)
		case info.Unused != "":
			unused += fmt.Sprintf("| `%s` | %s |\n", info.Name, info.Unused)
		}
	}
	want := string(manual)
	for _, table := range []string{requests, settings, unused} {
		head, _, _ := strings.Cut(table, "\n")
		before, rest, found := strings.Cut(want, head+"\n")
		if !found {
			t.Fatalf("docs/kafka/kafka.md has no table with the columns %s", head)
		}
		for strings.HasPrefix(rest, "|") {
			_, rest, _ = strings.Cut(rest, "\n")
		}
		want = before + table + rest
	}
	if *update {
		err = os.WriteFile(file, []byte(want), 0o644)
	}
	if err != nil || !*update && want != string(manual) {
		t.Errorf("docs/kafka/kafka.md is out of date (%v): run go test ./engine/kafka -run Manual -update", err)
	}
}
