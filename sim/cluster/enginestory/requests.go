package enginestory

import (
	"fmt"
	"regexp"
	"strings"
	"text/tabwriter"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// ofPrograms has the oracles of package simtest. They judge a user's programs and state, so the requests of
// these programs explain their violations. A value is the meaning of the oracle, if that does not depend on the test.
var ofPrograms = map[string]string{
	"invariant":     "",
	"program":       "",
	"deterministic": "The copies of the state would differ, although they apply the same commands.",
	"fresh":         "A request did not see a command that was acknowledged before it.",
}

// shownRequests is the largest number of requests that an explanation lists.
const shownRequests = 15

// requests prints the last commands of the user's programs that were carried out before the violation.
func (x explanation) requests(b *strings.Builder) {
	if _, is := ofPrograms[x.Violation.Oracle]; !is {
		return
	}
	var last []*runs.Attempt
	for i := range x.Story.Events {
		e := &x.Story.Events[i]
		if x.Violation.AtNs != 0 && e.AtNs > x.Violation.AtNs {
			break
		}
		if e.Kind == story.Answered && e.Attempt.Request != "" && e.Attempt.Topic == "" && e.Attempt.Done {
			last = append(last, e.Attempt)
		}
	}
	if len(last) == 0 {
		return
	}
	last = last[max(0, len(last)-shownRequests):]
	b.WriteString("The last commands before it that were not refused\n")
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "  sent\tanswered\tnode\tcommand\tresult")
	for _, a := range last {
		fmt.Fprintf(t, "  %s\t%s\t%d\t%s\t%s\n", story.Moment(a.SentNs), story.Moment(a.AnsweredNs), a.Node, oneLine(a.Request), oneLine(a.Answered))
	}
	_ = t.Flush() // writing to memory cannot fail
	b.WriteString("\n")
}

// simulatedTime matches a time.Time as package fmt prints it. The first part in brackets is what readers need.
var simulatedTime = regexp.MustCompile(`2000-01-01 (\d\d:\d\d:\d\d(?:\.\d{1,3})?)\d* \+0000 UTC(?: m=\S+)?`)

// oneLine makes a text fit into a cell of the table.
func oneLine(text string) string {
	const most = 90
	text = simulatedTime.ReplaceAllString(text, "$1")
	text = strings.Join(strings.Fields(text), " ") // line ends and tabs would destroy the table
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "..."
	}
	return text
}
