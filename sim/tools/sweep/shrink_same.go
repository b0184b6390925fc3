package sweep

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/lockstep-log/lockstep/internal/stack"
)

// accepts reports whether the schedule of a run may take the place of the best one. The run must have no known failure that the
// original lacks, because the preserved violation might then only follow from that.
func (s *search) accepts(o *Outcome) bool {
	v, there := s.among(o)
	there = there && saysAlike(v.shown().Said, s.kept.shown().Said)
	slid := slices.ContainsFunc(o.Known, func(v Violation) bool { return !slices.Contains(s.known, v.Known) })
	return there && !slid
}

// among returns the violation of a run that is the one to preserve.
func (s *search) among(o *Outcome) (Violation, bool) {
	for _, v := range slices.Concat(o.findings(), o.Known) {
		if v.Oracle == s.kept.Oracle && v.Known == s.kept.Known && SignatureOf(v) == s.found.Signature && slices.Equal(panicStack(v), panicStack(s.kept)) {
			return v, true
		}
	}
	return Violation{}, false
}

// saysAlike reports whether two failures of one assertion seem to have the same reason: see known.Violation.Said. Values
// differ from run to run, so it is enough that they have the same place and half of their words in common.
func saysAlike(a, b string) bool {
	placeA, wordsA := splitSaid(a)
	placeB, wordsB := splitSaid(b)
	common := 0
	for _, word := range wordsA {
		common += oneIf(slices.Contains(wordsB, word))
	}
	return placeA == placeB && 2*common >= len(wordsA)+len(wordsB)-common
}

// splitSaid returns the place of an assertion, and the different words of its details that are no values.
func splitSaid(said string) (place string, words []string) {
	who, details, _ := strings.Cut(said, ": ")
	_, place, _ = strings.Cut(who, " at ")
	for word := range strings.FieldsSeq(saidValue.ReplaceAllString(details, " ")) {
		if word = strings.TrimFunc(word, unicode.IsPunct); len(word) > 1 && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return place, words
}

// saidValue matches text in quotes or brackets, and words with digits.
var saidValue = regexp.MustCompile(`"[^"]*"?|'[^']*'|\[[^\]]*\]?|\{[^}]*\}?|\S*\d\S*`)

// panicStack returns the calls of the goroutine or thread that has crashed, or nil if the violation is no crash. A
// signature has only the innermost two.
func panicStack(v Violation) []string {
	if first, _, _ := strings.Cut(v.Message, "\n"); !panics.MatchString(first) {
		return nil
	}
	for part := range strings.SplitSeq(v.Details, "\n\n") { // other goroutines may follow
		if calls := stack.Calls(part); len(calls) > 0 {
			return calls
		}
	}
	return nil
}
