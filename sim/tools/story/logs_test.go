package story

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// logging returns the story of a machine that logs a text, while another one logs between all its lines.
func logging(text string) *Story {
	result := &runs.Result{Names: timeline.Names{Machines: []string{"api", "db"}}}
	for i, line := range strings.Split(text, "\n") {
		result.Timeline = append(result.Timeline,
			timeline.Mark{AtNs: int64(i), Kind: timeline.MarkLogged, Node: 1, Text: strings.TrimSpace(line)},
			timeline.Mark{AtNs: int64(i), Kind: timeline.MarkLogged, Node: 2, Text: "tick"})
	}
	return new(Recorder).Story(result)
}

func TestAStackIsOneEvent(t *testing.T) {
	for want, stack := range map[string]string{
		"socket.timeout: timed out; then app.Gone": `Traceback (most recent call last):
			File "/app/a.py", line 3, in get
			return s.recv(1)
			^^^^^^^^^
			socket.timeout: timed out
			During handling of the above exception, another exception occurred:
			Traceback (most recent call last):
			File "<string>", line 1, in <module>
			app.Gone`,
		"[python3] KeyError: 1":   "[python3] Traceback (most recent call last):\n[python3] File \"a.py\", line 1\n[python3] raise\n[python3] KeyError: 1",
		"an unfinished traceback": "Traceback (most recent call last):\nFile \"a.py\", line 1",
		"java.io.IOException: gone": `java.io.IOException: gone
			at java.base/sun.nio.ch.Net.poll(Native Method)
			Caused by: java.net.SocketException: reset
			at a.B.c(B.java:3) ~[b.jar:?]
			... 12 more`,
		"Error: read ECONNRESET": "Error: read ECONNRESET\nat TCP.onStreamRead (node:internal/stream:217:20)\nat async /app/a.js:3:1",
		"http: panic serving": `2026/01/02 03:04:05 http: panic serving
			goroutine 7 [running]:
			main.get({0x1, 0x2})
			probe/main.go:12 +0x1d
			created by net/http.(*Server).Serve in goroutine 1
			net/http/server.go:3454 +0x485`,
		"no index":            "no index\nstack backtrace:\n0: rust_begin_unwind\n1: db::open\nat ./src/main.rs:2:5",
		"a.rb:1:in 'f': gone": "a.rb:1:in 'f': gone\nfrom a.rb:2:in '<main>'",
	} {
		var got []string
		for _, l := range logging("before\n" + stack + "\nat last (really) done\nat 12:30").Tell() {
			if l.Nodes[0] == 1 {
				got = append(got, Clip(l.Text))
			}
		}
		if strings.Join(got, "|") != "before|"+want+" ...|at last (really) done|at 12:30" {
			t.Errorf("the events for %q are %q", want, got)
		}
	}
}

func TestTheFirstErrorIsShown(t *testing.T) {
	for later, times := range map[int]int{15: 1, 200: 2} { // long logs also have lines that stand out
		lines := []string{"ERROR the index is short"}
		for i := range later {
			lines = append(lines, fmt.Sprintf("FATAL cannot serve %c", 'a'+i%26))
		}
		x := Explanation{Story: logging(strings.Join(lines, "\n")), Violation: checker.Violation{Message: "gone"}, Lines: 5}
		var b strings.Builder
		if err := x.Write(&b); err != nil || strings.Count(b.String(), lines[0]) != times {
			t.Errorf("with %d later errors: %v\n%s", later, err, &b)
		}
	}
}
