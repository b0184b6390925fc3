package timeline

import "testing"

func TestPlainAndLevel(t *testing.T) {
	for _, c := range []struct {
		line, want string
		level      Level
	}{
		{`{"level":"warn","ts":"2000-01-01T00:00:01Z","caller":"a.go:1","msg":"slow sync","took":"1s","n":3,"error":"no luck"}`, `warn slow sync took=1s n=3 error="no luck" caller=a.go:1`, Warning},
		{`{"time":"2000-01-01T00:00:01Z","level":"ERROR","msg":"a\nb \u001b[2J","at":{"x":[1]}}`, `error a\nb \x1b[2J at={"x":[1]}`, Error},
		{`{"@level":"info","@message":"no error","@timestamp":"1"}`, "info no error", Info},
		{`{"key":"value"}`, `{"key":"value"}`, Info},
		{`{"level":"warn","msg":"cut`, `{"level":"warn","msg":"cut`, Info},
		{"[1] 2000/01/01 00:00:01.000001 [WRN] catching up", "[WRN] catching up", Warning},
		{"badger 2000/01/01 00:00:01 ERROR: bad table", "badger ERROR: bad table", Error},
		{"2000-01-01T00:00:01.000Z\tFATAL\tgone", "FATAL\tgone", Fatal},
		{`time="2000-01-01T00:00:01Z" level=warning msg=late`, "level=warning msg=late", Warning},
		{"time=2000-01-01T00:00:01.000Z level=INFO msg=ERROR", "level=INFO msg=ERROR", Info},
		{"E0101 00:00:01.000000 1 a.go:1] failed", "E0101 00:00:01.000000 1 a.go:1] failed", Error},
		{"panic: nil map", "panic: nil map", Fatal},
		{"errors are counted", "errors are counted", Info},
		{"\x1b[31mWARN\x1b[0m a\rb\x1b]0;title\a \u009b \u202e \xff", `WARN a\rb\x1b]0;title\a \u009b \u202e ` + "\uFFFD", Warning},
	} {
		if got := Plain(c.line); got != c.want || LevelOf(got) != c.level {
			t.Errorf("%q:\n got %q, level %d\nwant %q, level %d", c.line, got, LevelOf(got), c.want, c.level)
		}
	}
}
