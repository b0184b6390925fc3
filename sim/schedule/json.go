package schedule

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/internal/input"
)

// ErrSchedule is wrapped by every error of Parse.
var ErrSchedule = errors.New("unreadable schedule")

// maxDepth limits the nesting of JSON. A schedule needs four levels.
const maxDepth = 16

// Read reads the file of a schedule, as Parse does.
func Read(path string) (Schedule, error) {
	b, err := input.Schedule.ReadJSON(path, reflect.TypeFor[Schedule]())
	if refused, ok := errors.AsType[*input.RefusedError](err); ok {
		return Schedule{}, fmt.Errorf("%w: %s", ErrSchedule, refused.Reason)
	} else if err != nil {
		return Schedule{}, err
	}
	return Parse(b)
}

// Parse reads a schedule strictly. Unknown and repeated fields, wrong
// types, values out of range and text after the end are errors that name the
// line and the field. Numbers may be strings with units, such as "10s" and
// "64KiB".
func Parse(b []byte) (Schedule, error) {
	b, err := input.Text(b)
	if err != nil {
		return Schedule{}, fmt.Errorf("%w: %w", ErrSchedule, err)
	}
	b = input.JSON(b, reflect.TypeFor[Schedule]())
	w := newWalker(b, "")
	if err := w.value("", reflect.TypeFor[Schedule](), 0); err != nil {
		return Schedule{}, fmt.Errorf("%w: line %d: %w", ErrSchedule, w.line(), err)
	}
	if rest := w.next(); rest < int64(len(b)) {
		return Schedule{}, fmt.Errorf("%w: line %d: text after the end of the schedule", ErrSchedule, w.lineAt(rest))
	}
	var s Schedule
	if err := json.Unmarshal(b, &s); err != nil {
		return Schedule{}, fmt.Errorf("%w: %w", ErrSchedule, err)
	}
	if err := s.Validate(); err != nil {
		if at, ok := errors.AsType[*fieldError](err); ok {
			return Schedule{}, fmt.Errorf("%w: line %d: %w", ErrSchedule, lineOf(b, at.path), at)
		}
		return Schedule{}, fmt.Errorf("%w: %w", ErrSchedule, err)
	}
	return s, nil
}

// walker reads the JSON of a schedule token by token. It compares each value with the Go type of
// its field.
type walker struct {
	text   []byte
	dec    *json.Decoder
	wanted string // the path of a field to look for, or ""
	found  int64  // the offset of that field, or of the innermost object or list that would contain it
	stuck  bool   // the text after the last token is not valid JSON
}

func newWalker(text []byte, wanted string) *walker {
	w := &walker{text: text, dec: json.NewDecoder(bytes.NewReader(text)), wanted: wanted}
	w.dec.UseNumber()
	return w
}

// line returns the line of the last token. If the text after this token is not valid JSON, it
// returns the line of that text.
func (w *walker) line() int {
	if w.stuck {
		return w.lineAt(w.next())
	}
	return w.lineAt(w.dec.InputOffset())
}

// next returns the offset of the next byte that is not white space.
func (w *walker) next() int64 {
	at := w.dec.InputOffset()
	return int64(len(w.text) - len(bytes.TrimLeft(w.text[at:], " \t\r\n")))
}

func (w *walker) lineAt(offset int64) int {
	return 1 + bytes.Count(w.text[:offset], []byte{'\n'})
}

// lineOf returns the line of a field. If the text does not have the field, it returns the line of the
// innermost object or list that would contain it.
func lineOf(text []byte, path string) int {
	w := newWalker(text, path)
	_ = w.value("", reflect.TypeFor[Schedule](), 0) // the first walk has found no error
	return w.lineAt(w.found)
}

func (w *walker) token(path string) (json.Token, error) {
	t, err := w.dec.Token()
	switch {
	case err == nil:
		return t, nil
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%sends too early", prefix(path))
	default:
		w.stuck = true
		return nil, fmt.Errorf("%s%w", prefix(path), err)
	}
}

func prefix(path string) string {
	if path == "" {
		return ""
	}
	return path + ": "
}

func (w *walker) value(path string, t reflect.Type, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("%snested too deeply", prefix(path))
	}
	token, err := w.token(path)
	if err != nil {
		return err
	}
	rest, inside := strings.CutPrefix(w.wanted, path)
	if inside && path != "" && (rest == "" || rest[0] == '.' || rest[0] == '[') {
		w.found = w.dec.InputOffset()
	}
	switch token {
	case json.Delim('{'):
		return w.object(path, t, depth)
	case json.Delim('['):
		return w.array(path, t, depth)
	case nil:
		return fmt.Errorf("%snull is not allowed here", prefix(path))
	}
	return scalar(path, t, token)
}

// scalar checks that a single value has the type of its field. The value of a numeric or boolean
// field may be in quotes, as in "10". input.JSON has already removed these quotes.
func scalar(path string, t reflect.Type, token json.Token) error {
	var fits bool
	var what, text string
	switch v := token.(type) {
	case string:
		fits, what, text = t.Kind() == reflect.String, "a string", v
	case bool:
		fits, what, text = t.Kind() == reflect.Bool, "a boolean", strconv.FormatBool(v)
	case json.Number:
		fits, what, text = holds(t, v.String()), "the number "+v.String(), v.String()
	}
	switch {
	case fits:
		return nil
	case t.Kind() == reflect.String, t.Kind() == reflect.Slice, t.Kind() == reflect.Struct:
		return fmt.Errorf("%s%s is not allowed here", prefix(path), what)
	}
	_, err := input.Value(path, t, text)
	return fmt.Errorf("%s%w", prefix(path), err)
}

// holds reports whether a number fits into a field of type t. All numeric fields are integers.
func holds(t reflect.Type, number string) bool {
	var err error
	switch t.Kind() {
	case reflect.Int, reflect.Int64:
		_, err = strconv.ParseInt(number, 10, t.Bits())
	case reflect.Uint64:
		_, err = strconv.ParseUint(number, 10, t.Bits())
	default:
		return false
	}
	return err == nil
}

func (w *walker) object(path string, t reflect.Type, depth int) error {
	if t.Kind() != reflect.Struct && t.Kind() != reflect.Map {
		return fmt.Errorf("%san object is not allowed here", prefix(path))
	}
	seen := map[string]bool{}
	for w.dec.More() {
		token, err := w.token(path)
		if err != nil {
			return err
		}
		key := token.(string) // the decoder returns only strings as keys
		at := key
		if path != "" {
			at = path + "." + key
		}
		var field reflect.Type
		if t.Kind() == reflect.Map {
			field = t.Elem()
		} else {
			field, _ = input.FieldOf(t, key)
		}
		switch {
		case field == nil:
			return fmt.Errorf("unknown field %q", at)
		case seen[key]:
			return fmt.Errorf("field %q is repeated", at)
		}
		seen[key] = true
		if err := w.value(at, field, depth+1); err != nil {
			return err
		}
	}
	_, err := w.token(path)
	return err
}

func (w *walker) array(path string, t reflect.Type, depth int) error {
	if t.Kind() != reflect.Slice {
		return fmt.Errorf("%sa list is not allowed here", prefix(path))
	}
	for i := 0; w.dec.More(); i++ {
		if i == maxFaults { // no other list may be as long
			return fmt.Errorf("%sa list may have at most %d entries", prefix(path), maxFaults)
		}
		if err := w.value(fmt.Sprintf("%s[%d]", path, i), t.Elem(), depth+1); err != nil {
			return err
		}
	}
	_, err := w.token(path)
	return err
}
