package replicated

import "slices"

// The first byte of an encoded result.
const (
	accepted byte = iota
	refused
	resultDropped // the command was applied, and its result was too large to be kept this long
	idForgotten   // a repetition cannot be told from a new command
	idReused      // the id was used for another command
	noRoom        // the id is new, and the state has MaxIDs
	notTimed      // the state takes only timed commands
)

// Refusal is an error that Apply has returned, perhaps on another node. It has the texts of the error and
// of the errors that it wraps.
type Refusal struct{ texts []string }

// Error returns the text of the error.
func (r *Refusal) Error() string { return r.texts[0] }

// Is makes errors.Is find each error that Apply's error wraps. Errors are compared by their texts, because
// Apply may have run in another process.
func (r *Refusal) Is(target error) bool { return slices.Contains(r.texts, target.Error()) }

// appendRefusal appends the texts of err and of the errors that it wraps.
func appendRefusal(dst []byte, err error) []byte {
	dst = appendText(dst, err.Error())
	switch e := err.(type) { //nolint:errorlint // this function unwraps the error itself
	case interface{ Unwrap() error }:
		if inner := e.Unwrap(); inner != nil {
			return appendRefusal(dst, inner)
		}
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			dst = appendRefusal(dst, inner)
		}
	}
	return dst
}

func readRefusal(b []byte) *Refusal {
	r := new(Refusal)
	for len(b) > 0 {
		var text []byte
		text, b = cut(b)
		r.texts = append(r.texts, string(text))
	}
	if len(r.texts) == 0 {
		r.texts = []string{""}
	}
	return r
}
