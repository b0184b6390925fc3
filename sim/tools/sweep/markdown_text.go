package sweep

import (
	"regexp"
	"strings"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

// markup matches what GitHub's Markdown may interpret within a line. Other underscores and ampersands are text, and
// escaping them would break URLs.
var markup = regexp.MustCompile("< |[\\\\<*`[~$]" + `|\b_+|_+\b|&#?\w+;`)

// literally returns Markdown that shows a text as it is.
func literally(text string) string {
	return markup.ReplaceAllStringFunc(timeline.Printable(text), func(found string) string {
		switch {
		case found == "< ": // it begins no tag
			return found
		case found[0] == '_':
			return strings.Repeat(`\_`, len(found))
		default:
			return `\` + found
		}
	})
}

// textRow prints a row whose cells have no markup.
func (p *Markdown) textRow(cells ...string) {
	escaped := make([]string, len(cells))
	for i, cell := range cells {
		escaped[i] = literally(cell)
	}
	p.Row(escaped...)
}

// fenceFor lengthens a run of backticks until the text does not contain it.
func fenceFor(text, fence string) string {
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence
}

// codeSpan returns a text as code within a line.
func codeSpan(text string) string {
	text = timeline.Printable(text)
	fence := fenceFor(text, "`")
	if len(fence) > 1 {
		text = " " + text + " "
	}
	return fence + text + fence
}

// block prints a text as a block of code.
func (p *Markdown) block(language, text string) {
	text = timeline.Printable(text)
	fence := fenceFor(text, "```")
	p.Line("%s%s\n%s\n%s\n", fence, language, text, fence)
}
