package cli_test

import (
	"flag"
	"fmt"
	"html"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

var updatePicture = flag.Bool("update", false, "draw the picture of the manual anew")

// TestThePictureOfTheManual explains the run of docs/internals/stale-read.json, draws what sim explain prints, and
// compares the result with the picture in docs/internals/simulation.md. If the text has changed, run:
// go test ./sim/cli -run PictureOfTheManual -update
func TestThePictureOfTheManual(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const schedule, file = "docs/internals/stale-read.json", "../../docs/internals/stale-read.svg"
	r := run(t, "../..", "explain", schedule)
	if r.code != 1 {
		t.Fatalf("exit %d, %s%s", r.code, r.out, r.errors)
	}
	want := drawExplanation(t, "go run ./cmd/sim explain "+schedule, r.out)
	if *updatePicture {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%s does not show this text (%v):\n%s", file, err, r.out)
	}
}

// eventLine matches an event in the output of sim explain: its time, a sign for each node, and its text.
var eventLine = regexp.MustCompile(`(?m)^ +([0-9.]+)s  (-{8}|[.o!X](?:  [.o!X])*)\s+(\S.*)$`)

const (
	pictureStyle = `<style>
text { font: 13px system-ui, -apple-system, "Segoe UI", Roboto, "DejaVu Sans", sans-serif; fill: #16191d }
.paper { fill: #fff; stroke: #d5dbe1 } .lane, .cut { stroke: #aab3bd } .cut { stroke-dasharray: 4 3 }
.mono { font-family: ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; font-size: 12px } .soft { fill: #56606b }
.event { fill: #0b57c2 } .fault { fill: #a35f00 } .bad { fill: #b3261e } .title { font-size: 16px; font-weight: 600 }
@media (prefers-color-scheme: dark) {
text { fill: #e9edf1 } .paper { fill: #14171b; stroke: #363e47 } .lane, .cut { stroke: #5c6772 } .soft { fill: #a6b0bb }
.event { fill: #86b4ff } .fault { fill: #f2c063 } .bad { fill: #ff9d94 }
}
</style>
`
	laneStart, laneGap, lineHeight = 112, 22, 20
	longestLine                    = 92 // characters of an event's text that fit beside the lanes
)

// drawExplanation returns an SVG picture of what sim explain has printed: the violation, and the events that led
// to it, with a line for each node. Viewers choose the colours for light or dark pages.
func drawExplanation(t *testing.T, command, text string) string {
	events := eventLine.FindAllStringSubmatch(text, -1)
	if len(events) < 5 {
		t.Fatalf("too few events:\n%s", text)
	}
	title, _, _ := strings.Cut(text, " (")
	nodes := len(strings.Fields(events[0][2]))
	textStart := laneStart + nodes*laneGap
	var b strings.Builder
	write := func(x, y int, class, text string) {
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\" class=\"%s\">%s</text>\n", x, y, class, html.EscapeString(text))
	}
	write(16, 28, "mono soft", "$ "+command)
	write(16, 54, "title bad", title)
	top := 82
	write(laneStart-42, top, "soft", "node")
	write(textStart, top, "soft", "what led there")
	y := top
	for i, e := range events {
		y += lineHeight
		class := ""
		if i == len(events)-1 {
			class = "bad"
		}
		write(16, y, "mono soft", e[1]+" s")
		if strings.HasPrefix(e[2], "-") {
			fmt.Fprintf(&b, "<path d=\"M%d %dH%d\" class=\"cut\"/>\n", laneStart-10, y-4, textStart-10)
			class = "soft"
		}
		for node, sign := range strings.Fields(e[2]) {
			if kind := map[string]string{"o": "event", "!": "fault", "X": "bad"}[sign]; kind != "" {
				fmt.Fprintf(&b, "<circle cx=\"%d\" cy=\"%d\" r=\"5\" class=\"%s\"/>\n", laneStart+node*laneGap, y-4, kind)
			}
		}
		line := ""
		for word := range strings.FieldsSeq(e[3]) {
			if len(line)+len(word) > longestLine {
				write(textStart, y, class, line)
				line, y = "", y+lineHeight-3
			}
			line = strings.TrimSpace(line + " " + word)
		}
		write(textStart, y, class, line)
	}
	var lanes strings.Builder
	for node := range nodes {
		x := laneStart + node*laneGap
		fmt.Fprintf(&lanes, "<text x=\"%d\" y=\"%d\" class=\"soft\">%d</text>\n<path d=\"M%d %dV%d\" class=\"lane\"/>\n", x-4, top, node+1, x, top+6, y+4)
	}
	return fmt.Sprintf("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 840 %d\">\n", y+18) + pictureStyle +
		fmt.Sprintf("<rect class=\"paper\" x=\".5\" y=\".5\" width=\"839\" height=\"%d\" rx=\"6\"/>\n", y+17) + lanes.String() + b.String() + "</svg>\n"
}
