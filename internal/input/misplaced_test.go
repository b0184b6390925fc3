package input_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/lockstep-log/lockstep/internal/input"
)

func TestFaultsOfJSONInPlainWords(t *testing.T) {
	for text, want := range map[string]string{
		"```json\n{}":               "this is a mark of Markdown; remove the lines that begin with ```",
		"{\"count\": 1, // one\n}":  "JSON has no comments; remove this one",
		"# a file\n{}":              "JSON has no comments; remove this one",
		"{\"count\": 1,\n}":         "the comma before } is one too many",
		`{"set": [1, 2, ]}`:         "the comma before ] is one too many",
		`{'count': 1}`:              `JSON takes no quotes as '; write "`,
		`{“count”: 1}`:              `JSON takes no quotes as “; write "`,
		`{"count": 1 "on": true}`:   "a comma is missing before this value",
		`{"count": NaN}`:            "NaN is no value in JSON",
		`{"on": True}`:              "True is no value in JSON",
		`{"count": "many"}`:         "count: this string does not fit here",
		`{"next": {"count": 1e10}}`: "next.count: this number 1e10 does not fit here",
		`{"colour": "red"}`:         `unknown field "colour"`,
		`{"count": ]`:               "invalid character ']' looking for beginning of value",
		`{"count":`:                 "unexpected EOF",
	} {
		d := json.NewDecoder(bytes.NewReader([]byte(text)))
		d.DisallowUnknownFields()
		err := d.Decode(new(leaf))
		if err == nil {
			t.Errorf("%s: no error", text)
		} else if got := input.Unfit([]byte(text), err); got.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", text, got, want)
		}
	}
}
