package explore

import (
	"regexp"
	"strings"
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
// to run.
func SignatureOf(v Violation) Signature {
	message, _, _ := strings.Cut(v.Message, "\n")
	message = opaque.ReplaceAllString(message, "#")
	message = number.ReplaceAllString(message, "#")
	return Signature{v.Oracle, list.ReplaceAllString(message, "#")}
}

var (
	// opaque matches digests and addresses: hexadecimal numbers that begin with 0x or are long. A
	// number without 0x must contain a digit from 0 to 9, because it could otherwise be a word.
	opaque = regexp.MustCompile(`\b(0x[0-9a-f]+|[a-f]*[0-9][0-9a-f]{6,})\b`)
	// number matches a number with its sign, or a duration.
	number = regexp.MustCompile(`-?(([0-9]+h)?([0-9]+m)?[0-9]+(\.[0-9]+)?(ns|us|µs|ms|s)\b|[0-9]+(\.[0-9]+)?)`)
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
