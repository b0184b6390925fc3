package expected

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
)

// AntithesisVariable is the environment variable with the file to which Antithesis's SDK writes its assertions.
const AntithesisVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// AntithesisPrefix is how a line with an assertion begins.
const AntithesisPrefix = `{"antithesis_assert":`

// needsCgo is an assertion of the SDK itself, which fails in each program that is built without cgo.
const needsCgo = "Go application under test compiled with CGO enabled"

// assertion is what the SDK writes when an assertion holds for the first time in a process, and when it first does not.
type assertion struct {
	Type      string `json:"assert_type"`
	Message   string
	Condition bool
	Hit       bool // otherwise this is an entry of the catalog that Antithesis's instrumentor adds to a program
	MustHit   bool `json:"must_hit"`
	Details   json.RawMessage
	Location  struct {
		File string
		Line int `json:"begin_line"`
	}
}

// antithesis carries out a line of the SDK.
func (d *device) antithesis(line []byte) error {
	var parsed struct {
		Assertion *assertion `json:"antithesis_assert"`
	}
	if json.Unmarshal(line, &parsed) != nil {
		return errProtocol
	}
	a := parsed.Assertion
	if a == nil || a.Message == needsCgo { // versions, events and hints for a fuzzer
		return nil
	}
	place, details := fmt.Sprintf("%s:%d", path.Base(a.Location.File), a.Location.Line), string(a.Details)
	if details == "null" || details == "{}" {
		details = ""
	}
	switch {
	case a.Hit && a.Type == "always" && !a.Condition:
		d.broken("not true: "+a.Message, place, details)
	case a.Hit && a.Type == "always":
		d.w.Found.Count(Always, 1)
	case a.Hit && a.Type == "reachability" && !a.MustHit:
		d.broken("reached, although it must not be: "+a.Message, place, details)
	}
	// What a dependency hopes to reach was written for its own tests, and a user can neither reach nor remove all of it.
	// The go command puts a version into the paths of such files.
	holds, dependency := a.Hit && (a.Condition || a.Type != "sometimes"), strings.Contains(a.Location.File, "@v")
	if a.MustHit && (holds || !dependency) {
		d.sometimes(a.Message, holds)
	}
	return nil
}
