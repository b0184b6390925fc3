package story

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

const (
	longLogs     = 50  // with fewer lines, the timeline alone shows what matters
	mostDecisive = 6   // lines that are printed before the timeline
	longestText  = 200 // characters of a line, unless everything is shown
	rareName     = 8   // a name that more lines have does not single out any of them
)

// CompareLogs tells a story what the programs log in the same run without faults. Lines of other kinds then matter more.
func CompareLogs(s *Story, withoutFaults []timeline.Mark) {
	s.usual = map[string]bool{}
	withoutFaults = joinStacks(withoutFaults)
	for i := range withoutFaults {
		if m := &withoutFaults[i]; m.Kind == timeline.MarkLogged {
			s.usual[ShapeOf(m.OfProgram())] = true
		}
	}
}

var (
	field  = regexp.MustCompile(` [\w.-]+=(?:"(?:[^"\\]|\\.)*"|\S*)`)
	place  = regexp.MustCompile(`\S+\.go:\d+`) // of a check; a log may have the same number for another file
	number = regexp.MustCompile(`\w*\d[\w.µ]*`)
)

// ShapeOf returns what the lines have in common that one statement of a program prints: their beginning, without
// numbers, and without fields other than the message.
func ShapeOf(text string) string {
	text = field.ReplaceAllStringFunc(text, func(f string) string {
		if strings.HasPrefix(f, " msg=") {
			return f
		}
		return ""
	})
	text = number.ReplaceAllString(text, "#")
	return text[:min(len(text), 60)]
}

// clue is a line of a log that may explain a failure. It stands for all lines with its shape.
type clue struct {
	event   int
	text    string
	level   timeline.Level
	first   bool // see firstErrors
	score   int
	names   string // a word of the violation that the line has, too
	unusual bool   // the run without faults has no such line
	alike   int    // lines with this shape, on all machines
}

// clues returns the lines among the first `to` events that may explain a violation, the most telling first. If the logs are
// short, there are none, and `long` is false.
func (s *Story) clues(v *checker.Violation, to int) (all []clue, long bool) {
	var lines []clue
	printed := 0
	firsts := s.firstErrors(to)
	for i := range s.Events[:to] {
		if m := s.Events[i].Mark; m != nil && m.Kind == timeline.MarkLogged {
			text := m.OfProgram()
			printed += 1 + strings.Count(text, stackIndent)
			lines = append(lines, clue{event: i, text: text, level: levelOf(text), first: slices.Contains(firsts, i)})
		}
	}
	if printed < longLogs {
		return nil, false
	}
	s.findNames(v, lines)
	places := map[string]int{} // in `all`, by shape
	for _, c := range lines {
		shape := ShapeOf(c.text)
		c.unusual = s.usual != nil && !s.usual[shape]
		if !strings.Contains(v.Message, c.text) { // which is printed anyway
			c.score = s.score(&c, s.Events[to-1].AtNs)
		}
		at, known := places[shape]
		if !known {
			at, places[shape], all = len(all), len(all), append(all, c)
		}
		c.alike = all[at].alike + 1
		if c.first || (c.score >= all[at].score && !all[at].first) {
			all[at] = c
		}
		all[at].alike = c.alike
	}
	all = slices.DeleteFunc(all, func(c clue) bool { return c.score == 0 })
	for i := range all {
		all[i].score += 12 / all[i].alike // what is said all the time says little
	}
	slices.SortFunc(all, func(a, b clue) int { return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(b.event, a.event)) })
	return all, true
}

// score says how telling a line is for a failure at the given time. It is 0 for an ordinary line.
func (s *Story) score(c *clue, failureNs int64) int {
	score := [...]int{timeline.Warning: 20, timeline.Error: 35, timeline.Fatal: 100}[c.level]
	if c.unusual {
		score += 20
	} else if s.usual != nil {
		score /= 10
	}
	if c.names != "" {
		score += 60
	}
	if score < 20 {
		return 0
	}
	return score + int(20e9/(1e9+failureNs-s.Events[c.event].AtNs)) // 20 at the failure, 10 a second before it
}

// findNames notes which lines have a rare name of the violation: a quoted word, a path, or a word with digits.
func (s *Story) findNames(v *checker.Violation, lines []clue) {
	has := map[string][]int{}
	for _, w := range words(place.ReplaceAllString(v.Message, "")) {
		machine := slices.Contains(s.Names.Machines, w) || slices.Contains(s.Names.Clients, w)
		if !machine && (strings.Contains(v.Message, `"`+w+`"`) || len(w) > 2 && strings.ContainsAny(w, "0123456789/_")) {
			has[w] = nil
		}
	}
	for i := range lines {
		message, _, _ := strings.Cut(lines[i].text, stackIndent) // the numbers in a stack name nothing
		for _, w := range words(message) {
			if in, named := has[w]; named && (len(in) == 0 || in[len(in)-1] != i) {
				has[w] = append(in, i)
			}
		}
	}
	for w, in := range has {
		if len(in) <= rareName {
			for _, i := range in {
				lines[i].names = max(lines[i].names, w) // the same in any order of the map
			}
		}
	}
}

func words(text string) []string {
	all := strings.FieldsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/_-.", r)
	})
	for i, w := range all {
		all[i] = strings.TrimRight(w, ".")
	}
	return all
}

// WriteDecisive prints the lines of long logs that most likely explain the violation, the most telling first.
func WriteDecisive(b *strings.Builder, x *Explanation) {
	s := x.Story
	all, _ := s.clues(&x.Violation, s.upTo(&x.Violation))
	if len(all) == 0 {
		return
	}
	b.WriteString("What stands out in the logs\n")
	for rank, c := range all {
		if rank >= mostDecisive && !c.first {
			continue
		}
		var why []string
		if c.names != "" {
			why = append(why, "names "+c.names)
		}
		if c.unusual {
			why = append(why, "only with faults")
		}
		if c.alike > 1 {
			why = append(why, fmt.Sprintf("%d such lines", c.alike))
		}
		e := &s.Events[c.event]
		fmt.Fprintf(b, "  %11s  %s: %s", Moment(e.AtNs), s.Names.Of(netmodel.Addr(e.Mark.Node)), Clip(c.text))
		if len(why) > 0 {
			fmt.Fprintf(b, " (%s)", strings.Join(why, "; "))
		}
		b.WriteString("\n")
	}
	b.WriteString("\n")
}

// Clip returns the beginning of a text that is long, or has several lines.
func Clip(text string) string { return clip(text, longestText) }

func clip(text string, longest int) string {
	first, _, cut := strings.Cut(text, "\n")
	if runes := []rune(first); len(runes) > longest {
		first, cut = string(runes[:longest]), true
	}
	if cut {
		return first + " ..."
	}
	return text
}

// upTo returns how many events have happened until a violation. If it has no time, these are all.
func (s *Story) upTo(v *checker.Violation) int {
	if v.AtNs == 0 {
		return len(s.Events)
	}
	return s.IndexAt(v.AtNs) + 1
}

// weighLogs changes the weights of a timeline's lines if the logs are long: clues go up, and chatter goes down. It returns how many
// of the last lines matter whatever they say.
func (s *Story) weighLogs(v *checker.Violation, lines []Line, weights []int) (late int) {
	all, long := s.clues(v, s.upTo(v))
	if !long {
		return lastLogged
	}
	ranks := map[saying]int{}
	for rank, c := range all {
		ranks[saying{s.Events[c.event].Mark.Node, Clip(c.text)}] = rank
	}
	for i, l := range slices.Backward(lines) {
		switch m := s.Events[l.Event].Mark; {
		case m == nil:
		case m.Kind == timeline.MarkConnection:
			weights[i] = min(weights[i], 70)
		case m.Kind == timeline.MarkLogged:
			id := saying{m.Node, l.Text}
			rank, is := ranks[id]
			switch {
			case !is || l.Event > all[rank].event:
				weights[i] = 0
				continue
			case rank < mostDecisive:
				weights[i] = lastLoggedWeight - rank
			default:
				weights[i] = max(95-rank, 30)
			}
			delete(ranks, id)
		}
	}
	return lastLogged / 2
}
