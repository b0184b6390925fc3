package sweep

import (
	"fmt"
	"strings"
)

// These constants limit how much of a timeline is printed without --verbose. For a run that passed,
// the start and the end are printed. For a run that failed, the part around the first violation is
// printed.
const (
	shownHead   = 16 // number of entries from the start of a run that passed
	shownEnd    = 5  // number of entries from the end of a run that passed
	shownLeadUp = 16 // number of entries before the first violation
	shownAfter  = 5  // number of entries after the first violation
	shownLines  = 12 // maximum number of lines of one entry, which may contain the stack of a panic
)

func (p *page) timeline(o *Outcome, all bool) {
	if len(o.Timeline) == 0 {
		return
	}
	p.line("Timeline (! a fault begins, < it ends)")
	width := len(instant(o.Timeline[len(o.Timeline)-1].AtNs))
	at, failed := firstViolation(o)
	next := 0
	violated := func() { p.line("  %*s >> the first violation", width, instant(at)) }
	for i := range excerpt(o, all) {
		p.skipped(i-next, width)
		next = i + 1
		n := &o.Timeline[i]
		if failed && at < n.AtNs {
			violated()
			failed = false
		}
		sign := n.Sign
		if sign == "" {
			sign = " "
		}
		p.line("  %*s %s  %s", width, instant(n.AtNs), sign, noteText(n.Text, all))
	}
	p.skipped(len(o.Timeline)-next, width)
	if failed {
		violated()
	}
	p.line("")
}

func (p *page) skipped(n, width int) {
	if n > 0 {
		p.line("  %*s    ... %d more, --verbose shows all", width, "", n)
	}
}

// excerpt returns the indexes of the timeline's entries that are printed, in order.
func excerpt(o *Outcome, all bool) func(yield func(int) bool) {
	head, end := shownHead, len(o.Timeline)-shownEnd
	from := 0
	if at, failed := firstViolation(o); failed {
		pivot := 0
		for pivot < len(o.Timeline) && o.Timeline[pivot].AtNs <= at {
			pivot++
		}
		from, head, end = pivot-shownLeadUp, pivot+shownAfter, len(o.Timeline)
	}
	return func(yield func(int) bool) {
		for i := range o.Timeline {
			if (all || i >= from && i < head || i >= end) && !yield(i) {
				return
			}
		}
	}
}

// noteText returns the text of a timeline's entry with its lines aligned. Unless `all` is true, it
// shortens a long text.
func noteText(text string, all bool) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	if len(lines) > shownLines && !all {
		lines = append(lines[:shownLines], fmt.Sprintf("... %d more lines, --verbose shows all", len(lines)-shownLines))
	}
	return indented(strings.Join(lines, "\n"))
}

// indented indents all lines after the first, so that the text stays inside its section.
func indented(text string) string {
	return strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n      ")
}
