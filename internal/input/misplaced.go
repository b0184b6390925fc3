package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Misplaced improves the error for a JSON document with a syntax error at the given offset. If the
// cause is a common mistake, such as a comment, a trailing comma or a typographic quote, it returns
// an error that explains it. Otherwise it returns err.
func Misplaced(text []byte, at int, err error) error {
	if at < 0 || at >= len(text) {
		return err
	}
	before, rest := bytes.TrimRightFunc(text[:at], unicode.IsSpace), text[at:]
	first, _ := utf8.DecodeRune(rest)
	begins := func(marks ...string) bool {
		for _, mark := range marks {
			if bytes.HasPrefix(rest, []byte(mark)) {
				return true
			}
		}
		return false
	}
	switch {
	case begins("```"):
		return errors.New("this is a mark of Markdown; remove the lines that begin with ```")
	case begins("//", "/*", "#"):
		return errors.New("JSON has no comments; remove this one")
	case begins("}", "]") && bytes.HasSuffix(before, []byte(",")):
		return fmt.Errorf("the comma before %c is one too many", first)
	case strings.ContainsRune("'‘’“”„«»", first):
		return fmt.Errorf("JSON takes no quotes as %c; write \"", first)
	case first == '"' && len(before) > 0 && !strings.ContainsRune("{[,:", rune(before[len(before)-1])):
		return errors.New("a comma is missing before this value")
	case unicode.IsLetter(first):
		word, _, _ := strings.Cut(string(rest[:min(len(rest), maxDigits)]), "\n")
		end := strings.IndexFunc(word, func(r rune) bool { return !unicode.IsLetter(r) })
		if end < 0 {
			end = len(word)
		}
		return fmt.Errorf("%s is no value in JSON", word[:end])
	}
	return err
}

// Unfit improves an error of json.Unmarshal, or of a json.Decoder that has read the text from its
// beginning. It explains a syntax error as Misplaced does. If a value has the wrong type, the
// returned error names the field.
func Unfit(text []byte, err error) error {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return Misplaced(text, int(syntax.Offset)-1, err)
	}
	if kind, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && kind.Field != "" {
		return fmt.Errorf("%s: this %s does not fit here", kind.Field, kind.Value)
	}
	if field, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok {
		return fmt.Errorf("unknown field %s", field)
	}
	return err
}
