package sweep

import (
	"regexp"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Signature identifies a kind of failure. Two runs with the same signature probably fail for
// the same reason.
type Signature struct {
	Oracle  string `json:"oracle"`
	Message string `json:"message"` // first line of the message, with # for each number
}

func (s Signature) String() string { return s.Oracle + ": " + s.Message }

// SignatureOf returns the signature of a violation: its oracle, and the first line of its
// message with # for each number. Numbers, such as nodes, offsets and times, differ from run
// to run. The message of a panic is followed by where it happened.
func SignatureOf(v Violation) Signature {
	if first, _, _ := strings.Cut(v.Message, "\n"); !panics.MatchString(first) {
		v.Details = "" // which may be long
	}
	return signatureOf(new(v.shown()))
}

func signatureOf(v *known.Violation) Signature {
	return Signature{v.Oracle, withoutNumbers(v.Promise()) + whereOf(v)}
}

// groupOf returns the signature under which a sweep counts a violation. A crash has the same one whichever oracle reports
// it, and however Go has printed an error of its runtime. The text of any other panic counts, because a logger makes all its
// panics with the same innermost calls.
func groupOf(v *known.Violation) Signature {
	line := withoutNumbers(v.Promise())
	if blamed(v) == nil || !crashed.MatchString(line) {
		return signatureOf(v)
	}
	return Signature{checker.Crash, runtimeError.ReplaceAllString(anyReport(line), "panic: runtime error") + whereOf(v)}
}

// anyReport replaces by # whatever an oracle has put between the machine and its crash.
func anyReport(line string) string { return crashed.ReplaceAllString(line, "$1# has crashed") }

// whereOf returns the end of the signature of a panic, or "".
func whereOf(v *known.Violation) (message string) {
	if calls := blamed(v); len(calls) > 0 {
		message += ", in " + calls[0]
		if len(calls) > 1 {
			message += " from " + stack.Function(calls[1])
		}
	}
	return message
}

// blamed returns the calls that tell a panic from others: the innermost one and its caller.
func blamed(v *known.Violation) []string {
	if len(v.Stack) == 0 || !panics.MatchString(v.Promise()) {
		return nil
	}
	return v.Stack[:min(len(v.Stack), 2)]
}

// withoutNumbers keeps the short numbers in the name of a test, because test_1 is not test_2.
func withoutNumbers(text string) string {
	text = opaque.ReplaceAllString(uuid.ReplaceAllString(text, "#"), "#")
	before, rest, _ := strings.Cut(text, runs.TheTest)
	if end := strings.LastIndexByte(rest, '"'); end >= 0 {
		return looseNumber.ReplaceAllString(before, "#") + runs.TheTest + rest[:end] + withoutNumbers(rest[end:])
	}
	text = longWord.ReplaceAllStringFunc(text, func(word string) string {
		if looksRandom(word) {
			return "#"
		}
		return word
	})
	text = number.ReplaceAllString(text, "#")
	return list.ReplaceAllString(text, "#")
}

// looksRandom reports whether a long word is a generated ID, such as a ULID, rather than a name like Http2StreamException.
func looksRandom(word string) bool {
	numbers := len(number.FindAllString(word, -1))
	stem := strings.TrimRight(word, "0123456789")
	switch {
	case len(stem) < 2:
		return false
	case numbers > 0 && strings.Trim(word, "0123456789abcdef") == "":
		return true
	case len(stem) < 12 || len(word) < 16 || (numbers == 0 && len(word) < 20):
		return false
	}
	return numbers >= 3 || 2*len(syllable.ReplaceAllString(stem, "")) > len(stem)
}

// kindOfFile returns the last two elements of a path, with * for each word that has a digit.
func kindOfFile(name string) string {
	parts := strings.Split(name, "/")
	return numbered.ReplaceAllString(strings.Join(parts[max(len(parts)-2, 0):], "/"), "*")
}

var (
	// panics matches the first line of a violation whose details are the stack of a crash.
	panics = regexp.MustCompile(`\bpanic|has crashed`)
	// crashed matches the beginning of "db has crashed", and of "db exits again and again: it has crashed".
	crashed = regexp.MustCompile(`^(\S+?)#?(?: [^:]*: it)? has crashed`)
	// runtimeError matches an error of Go's runtime. If a fatal error interrupts the panic, Go prints its type and not its text.
	runtimeError = regexp.MustCompile(`panic: (?:runtime error|\(?runtime\.).*`)
	// numbered matches a word with a digit.
	numbered = regexp.MustCompile(`[[:alnum:]]*[0-9][[:alnum:]]*`)
	// opaque matches digests and addresses: hexadecimal numbers that begin with 0x or are long. A
	// number without 0x must contain a digit from 0 to 9, because it could otherwise be a word.
	opaque = regexp.MustCompile(`\b(0x[0-9a-f]+|[a-f]*[0-9][0-9a-f]{6,})\b`)
	// uuid matches a UUID.
	uuid = regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)
	// longWord matches what may be a generated ID.
	longWord = regexp.MustCompile(`[[:alnum:]]{8,}`)
	// syllable matches most of the letters of a name, and few of a generated ID.
	syllable = regexp.MustCompile(`[a-z]{2,}`)
	// number matches a number with its sign, or a duration.
	number = regexp.MustCompile(`-?(([0-9]+h)?([0-9]+m)?[0-9]+(\.[0-9]+)?(ns|us|µs|ms|s)\b|[0-9]+(\.[0-9]+)?)`)
	// looseNumber matches a word that begins with a digit, so it leaves a name such as e2e alone.
	looseNumber = regexp.MustCompile(`-?\b[0-9][\w.µ]*`)
	// list matches several # in a row. Each # stands for a number. The length of the row may differ
	// between runs, for example if the numbers are the nodes that a fault strikes.
	list = regexp.MustCompile(`#(,? #)+`)
)

// fails reports whether one of the outcome's findings has the signature.
func (s Signature) fails(o *Outcome) bool {
	for _, v := range o.findings() {
		if v.Oracle == s.Oracle && SignatureOf(v) == s {
			return true
		}
	}
	return false
}
