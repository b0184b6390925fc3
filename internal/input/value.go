package input

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// Value parses a value for a numeric or boolean field and returns it in the syntax of JSON and
// YAML. The end of the field's name decides which units are allowed. If the name ends with Bytes or
// BytesPerSecond, the value may have a unit of size, such as MiB (see the function Size). If the
// name ends with Ns, the value may have a unit of time, such as ms (see the function Duration).
func Value(field string, t reflect.Type, text string) (string, error) {
	var n int64
	var err error
	switch kind := t.Kind(); {
	case kind == reflect.Bool:
		return truth(text)
	case kind >= reflect.Uint && kind <= reflect.Uint64:
		u, err := Uint(text, t.Bits())
		return strconv.FormatUint(u, 10), err
	case (kind == reflect.Float32 || kind == reflect.Float64) && json.Valid([]byte(text)) && text[0] != '"' && text[0] <= '9':
		return text, nil // a number in the syntax of JSON
	case kind < reflect.Int || kind > reflect.Int64:
		return "", fmt.Errorf("%s is no value here", shown(text))
	case strings.HasSuffix(field, "Bytes"), strings.HasSuffix(field, "bytes"), strings.HasSuffix(field, "BytesPerSecond"):
		n, err = Size(text)
	case strings.HasSuffix(field, "Ns"):
		if n, err = Int(text, t.Bits()); err != nil {
			d, fault := Duration(text)
			n, err = int64(d), fault
		}
	default:
		n, err = Int(text, t.Bits())
	}
	if err == nil && reflect.Zero(t).OverflowInt(n) {
		err = fmt.Errorf("%s is too large", text)
	}
	return strconv.FormatInt(n, 10), err
}

func truth(text string) (string, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "yes", "on":
		return "true", nil
	case "false", "no", "off":
		return "false", nil
	}
	return "", fmt.Errorf("%s is neither true nor false", shown(text))
}

// JSON rewrites the numbers and booleans of a document so that encoding/json can decode them into
// the Go type t. For example, it changes "64MiB" to 67108864 and "3" to 3. It changes nothing else
// and keeps all line breaks. If it cannot parse a value, it leaves the value unchanged, and the
// decoder reports the error. The same holds for all text from the first value that is deeper than MaxDepth.
func JSON(text []byte, t reflect.Type) []byte {
	s := speller{text: text, dec: json.NewDecoder(bytes.NewReader(text))}
	s.dec.UseNumber()
	s.value("", t, false)
	if s.done == 0 {
		return text
	}
	return append(s.out, text[s.done:]...)
}

// speller does the work of the function JSON: it copies a document and rewrites numbers and
// booleans on the way.
type speller struct {
	text []byte
	dec  *json.Decoder
	out  []byte
	done int // number of bytes of text that were copied to out

	depth int // number of lists and objects that are open
}

// value reads one value for a field of type t. t is nil if the field is unknown. The method returns
// false if the document cannot be parsed any further.
func (s *speller) value(field string, t reflect.Type, quoted bool) bool {
	from := int(s.dec.InputOffset())
	token, err := s.dec.Token()
	if err != nil {
		return false
	}
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch v := token.(type) {
	case json.Delim:
		s.depth++
		defer func() { s.depth-- }()
		return s.depth <= MaxDepth && s.inside(v, field, t)
	case string:
		if !quoted {
			s.spell(from, field, t, v)
		}
	case json.Number:
		if quoted {
			s.replace(from, strconv.Quote(v.String()))
		}
	}
	return true
}

// inside reads the elements of an object or a list up to its end.
func (s *speller) inside(begin json.Delim, field string, t reflect.Type) bool {
	for s.dec.More() {
		var of reflect.Type
		quoted := false
		switch {
		case begin == '{':
			key, err := s.dec.Token()
			if err != nil {
				return false
			}
			field, _ = key.(string)
			if of, quoted = FieldOf(t, field); t != nil && t.Kind() == reflect.Map {
				of = t.Elem()
			}
		case t != nil && (t.Kind() == reflect.Slice || t.Kind() == reflect.Array):
			of = t.Elem()
		}
		if !s.value(field, of, quoted) {
			return false
		}
	}
	_, err := s.dec.Token()
	return err == nil
}

// FieldOf returns the type of the field with the given JSON name. The result `quoted` is true if
// encoding/json expects the value of the field in quotes.
func FieldOf(t reflect.Type, name string) (of reflect.Type, quoted bool) {
	if t == nil || t.Kind() != reflect.Struct {
		return nil, false
	}
	for f := range t.Fields() {
		tag, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if tag == name {
			return f.Type, strings.Contains(options, "string")
		}
		if f.Anonymous && tag == "" {
			if of, quoted := FieldOf(f.Type, name); of != nil {
				return of, quoted
			}
		}
	}
	return nil, false
}

// textual reports whether a type decodes its value itself, as encoding.TextUnmarshaler or
// json.Unmarshaler.
func textual(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) || p.Implements(reflect.TypeFor[json.Unmarshaler]())
}

// spell rewrites the token that was read last, so that encoding/json can decode it into the type t.
// For example, it replaces "yes" by true if t is bool.
func (s *speller) spell(from int, field string, t reflect.Type, text string) {
	if t == nil || t.Kind() == reflect.String || textual(t) {
		return
	}
	if v, err := Value(field, t, text); err == nil {
		s.replace(from, v)
	}
}

// replace writes `value` in place of the current token, which was read last. The parameter `from`
// is the offset at which the previous token ended. Spaces and punctuation may stand between the
// previous and the current token.
func (s *speller) replace(from int, value string) {
	end := int(s.dec.InputOffset())
	from = end - len(bytes.TrimLeft(s.text[from:end], " \t\r\n,:"))
	if string(s.text[from:end]) == value {
		return
	}
	s.out = append(append(s.out, s.text[s.done:from]...), value...)
	s.done = end
}
