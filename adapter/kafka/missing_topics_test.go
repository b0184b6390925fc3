package kafka

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/kafka"
)

func TestMissingTopicsAreLoggedAtALimitedRate(t *testing.T) {
	var out strings.Builder
	var now time.Duration
	l := &missingTopics{log: slog.New(slog.NewTextHandler(&out, nil)), now: func() time.Duration { return now }}
	expect := func(lines int, part string) {
		t.Helper()
		if text := out.String(); strings.Count(text, "\n") != lines || !strings.Contains(text, part) || len(text) > 1000*lines {
			t.Errorf("want %d short lines with %s, got\n%s", lines, part, text)
		}
		out.Reset()
	}
	for range 100 {
		l.add(kafka.MissingTopic{Name: "typo", Wanted: true})
	}
	expect(1, "topic=typo")
	for i := range 110 {
		l.add(kafka.MissingTopic{Name: fmt.Sprint("probe-", i)})
	}
	expect(missingNames, "level=INFO")
	long := strings.Repeat("ä", 10_000)
	l.add(kafka.MissingTopic{Name: "two\nlines\x1b" + long, Client: long, Wanted: true})
	expect(1, `topic="two\nlines\x1bää`)
	now += missingPeriod
	l.add(kafka.MissingTopic{Name: "probe-0"})
	expect(1, "othersSinceTheLastMessage=100")
}
