package page

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// hostile is a text that runs a script if a browser interprets it as HTML.
const hostile = `</script><img src=x onerror="window.harmed=1">`

// hostileStory has the text `hostile` in each field that a workload or a scenario can fill.
func hostileStory() *story.Story {
	batch := record.NewBuilder(1)
	batch.Add(1, nil, []byte("<img src=x>")) // short, because long values are cut off in the page
	a := &runs.Attempt{Node: 1, SentNs: 1_000_000, AnsweredNs: 2_000_000, Kind: checker.Produce, Topic: hostile, Batch: batch.Build(), Error: hostile}
	f := &runs.Strike{Kind: "crash", Text: hostile, Nodes: []uint64{1}, AtNs: 500_000, EndNs: 3_000_000}
	return &story.Story{
		Narrator: enginestory.Narrator{},
		Scenario: hostile, Nodes: []uint64{1}, Clients: 1, EndNs: 4_000_000,
		Groups:     []checker.Group{{ID: 1, Topic: hostile}, {ID: 2, Topic: "<b>bold</b>"}},
		Events:     []story.Event{{AtNs: 500_000, Kind: story.FaultBegan, Fault: f}, {AtNs: 1_000_000, Kind: story.Requested, Attempt: a}, {AtNs: 2_000_000, Kind: story.Answered, Attempt: a, Causes: []int32{1}}},
		Messages:   []story.Message{{SentNs: 1_000_000, ArriveNs: 1_500_000, From: 1, To: 1, Text: hostile}},
		DiskOps:    []story.DiskOp{{AtNs: 1_000_000, Node: 1, File: hostile, Error: hostile}},
		Violations: []checker.Violation{{Oracle: hostile, Message: hostile, AtNs: 2_000_000}},
	}
}

// TestTextStaysText checks that no text of a run is interpreted as HTML.
func TestTextStaysText(t *testing.T) {
	shorttest.Skip(t)
	p := &Page{Title: hostile, Text: hostile + "\n" + hostile, Story: hostileStory(), Pictures: []Picture{{Title: hostile, HTML: "<p>ok</p>"}}}
	b := pageOf(t, p, mostBytes)
	if n := strings.Count(string(b), "<img"); n != 0 {
		t.Errorf("the page has %d images", n)
	}
	if n := strings.Count(string(b), "</script>"); n != 2 {
		t.Errorf("%d scripts end, want 2", n)
	}
	tab := openTab(t)
	tab.Resize(1280, 800, "light")
	tab.show(b)
	tab.Eval("app.select(2); for (const menu of document.querySelectorAll('.menu')) menu.open = true; document.querySelector('#pictureList button').click()")
	if got := tab.Eval("[window.harmed, document.querySelectorAll('img, b').length, document.querySelectorAll('script').length].join()"); got != ",0,2" {
		t.Errorf("harm, images and scripts: %s", got)
	}
	if got := tab.Eval("document.getElementById('history').textContent"); !strings.Contains(got, "<img src=x>") {
		t.Errorf("the list does not show the value: %s", got)
	}
	if problems := tab.Complaints(); len(problems) > 0 {
		t.Errorf("the page complains:\n%s", strings.Join(problems, "\n"))
	}
}
