package page

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// payments returns a run with ten payments, and a reset at the database's answer to the third.
func payments(aimed bool) *story.Story {
	r := &runs.Result{
		Names:      timeline.Names{Machines: []string{"buyer", "shop", "db"}},
		Violations: []checker.Violation{{Message: "charged twice", AtNs: 1e9}},
	}
	send := func(from, to netmodel.Addr, what string) {
		step := &timeline.Step{From: r.Names.Of(from), To: r.Names.Of(to), What: what, Answer: to < from}
		r.Messages = append(r.Messages, timeline.Message{Step: step, AtNs: int64(len(r.Messages)+1) * 1e6, From: from, To: to, Connection: int(min(from, to))})
	}
	for range 10 {
		send(1, 2, "POST /<pay>")
		send(2, 3, "COMMIT")
		send(3, 2, "COMMIT")
		send(2, 1, "POST /<pay>")
	}
	m := &r.Messages[10]
	r.Strikes = []*runs.Strike{{Kind: schedule.Reset, Text: "reset", Nodes: []uint64{3}, AtNs: m.AtNs}}
	if aimed {
		m.Fate = "is lost"
		r.Strikes[0].Step = m.Step
	}
	var recorder story.Recorder
	recorder.Observe(runs.Options{})
	return recorder.Story(r)
}

func TestAStoryShowsTheRequestsAroundItsFault(t *testing.T) {
	s := payments(true)
	var rows []string
	for _, row := range sequenceOf(s, "charged twice").Rows {
		rows = append(rows, fmt.Sprint(row.Text, " ", row.Left, row.Right))
	}
	const want = "POST /<pay> 3 5|COMMIT 5 7|answer to COMMIT is lost 5 7|reset 2 -1|answer to POST /<pay> 3 5|POST /<pay> 3 5|COMMIT 5 7"
	if got := strings.Join(rows, "|"); got != want {
		t.Errorf("the diagram has %s", got)
	}
	page := string(pageOf(t, &Page{Story: s}, mostBytes))
	for text, times := range map[string]int{"effect    the answer to COMMIT from db to shop is lost": 1, "shop → db: COMMIT": 2, "arrow back answer hit": 1, "<pay>": 0} {
		if n := strings.Count(page, text); n != times {
			t.Errorf("the page has %q %d times, want %d", text, n, times)
		}
	}
}

func TestAFaultAtATimeNamesTheLastMessage(t *testing.T) {
	s := payments(false)
	if effect := story.OpeningOf(s, &s.Violations[0]).Effect; !strings.HasSuffix(effect, "the answer to COMMIT from db to shop") {
		t.Errorf("the effect is %q", effect)
	}
}
