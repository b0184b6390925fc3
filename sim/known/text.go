package known

import (
	"regexp"
	"strings"
	"sync"
)

// Text is something to look for. Only one of its fields is set.
type Text struct {
	// Words matches whole words. A * stands for any characters within a line.
	Words string `json:"words,omitempty"`
	// Regexp is in the syntax of package regexp, and is never anchored by itself.
	Regexp string `json:"regexp,omitempty"`
}

// In reports whether the text occurs in s.
func (t Text) In(s string) bool { return t.compile(false).MatchString(s) }

// Is reports whether the words are all of a line. For a regular expression, it is the same as In.
func (t Text) Is(line string) bool { return t.compile(true).MatchString(strings.TrimSpace(line)) }

type compiledText struct {
	Text
	whole bool
}

// compiled has the expression of each compiledText.
var compiled sync.Map

var (
	beginsWord = regexp.MustCompile(`^\w`)
	endsWord   = regexp.MustCompile(`\w$`)
	nothing    = regexp.MustCompile(`[^\s\S]`)
)

func (t Text) compile(whole bool) *regexp.Regexp {
	key := compiledText{t, whole}
	if e, done := compiled.Load(key); done {
		return e.(*regexp.Regexp)
	}
	source := strings.ReplaceAll(regexp.QuoteMeta(t.Words), `\*`, `.*`)
	switch {
	case t.Regexp != "":
		source = t.Regexp
	case whole:
		source = "^" + source + "$"
	default:
		if beginsWord.MatchString(t.Words) {
			source = `\b` + source
		}
		if endsWord.MatchString(t.Words) {
			source += `\b`
		}
	}
	e, err := regexp.Compile(source)
	if err != nil { // the reader of the file refuses such a text, but a report may have been edited
		e = nothing
	}
	compiled.Store(key, e)
	return e
}
