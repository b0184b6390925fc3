package expected

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"runtime/debug"
	"slices"
)

// AntithesisVariable is the environment variable with the file to which Antithesis's SDK writes its assertions.
const AntithesisVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// AntithesisFolderVariable is the environment variable with a folder of Antithesis. If it is set, the SDK writes to
// AntithesisFile in that folder instead.
const (
	AntithesisFolderVariable = "ANTITHESIS_OUTPUT_DIR"
	AntithesisFile           = "sdk.jsonl"
)

// AntithesisPrefix is how a line with an assertion begins.
const AntithesisPrefix = `{"antithesis_assert":`

// needsCgo is an assertion of the SDK itself, which fails in each program that is built without cgo.
const needsCgo = "Go application under test compiled with CGO enabled"

// assertion is what the SDK writes when an assertion holds for the first time in a process, and when it first does not.
type assertion struct {
	Type      string `json:"assert_type"`
	Message   string
	Condition bool
	Hit       *bool // otherwise this is an entry of the catalog that Antithesis's instrumentor adds to a program
	MustHit   bool  `json:"must_hit"`
	Details   json.RawMessage
	Location  struct {
		File string
		Line int `json:"begin_line"`
	}
}

// place returns where the assertion stands, or "". The SDK for Java only knows that in an instrumented program.
func (a *assertion) place() string {
	if a.Location.Line == 0 {
		return ""
	}
	return fmt.Sprintf("%s:%d", path.Base(a.Location.File), a.Location.Line)
}

// details returns the details in one line, or "" if there are none.
func (a *assertion) details() string {
	var line bytes.Buffer
	if json.Compact(&line, a.Details) != nil || line.String() == "null" || line.String() == "{}" {
		return ""
	}
	return line.String()
}

// continues reports whether text is the beginning of indented JSON, as jq and early versions of the SDK for Python write
// it. Its first line and its last have only a brace.
func continues(text []byte) bool {
	first := text[:min(len(text), len("{\r\n"))]
	first, _, _ = bytes.Cut(first, []byte{'\n'})
	return string(bytes.TrimSuffix(first, []byte{'\r'})) == "{" && !bytes.HasSuffix(bytes.TrimRight(text, blanks), []byte("\n}"))
}

// antithesis carries out a line of the SDK.
func (d *device) antithesis(line []byte) error {
	var parsed struct {
		Assertion *assertion `json:"antithesis_assert"`
	}
	if err := json.Unmarshal(line, &parsed); err != nil {
		return fmt.Errorf("it begins with a brace, but is not the JSON of Antithesis's SDK: %w", err)
	}
	a := parsed.Assertion
	if a == nil || a.Message == needsCgo { // versions, events and hints for a fuzzer
		return nil
	}
	if !slices.Contains([]string{"always", "sometimes", "reachability"}, a.Type) {
		return errors.New("its assert_type must be always, sometimes or reachability")
	}
	if a.Hit == nil {
		return errors.New(`it needs "hit": true, or false for an entry of a catalog`)
	}
	hit, place, details := *a.Hit, a.place(), a.details()
	switch {
	case hit && a.Type == "always" && !a.Condition:
		d.broken(notTrue+a.Message, place, details)
	case hit && a.Type == "always":
		d.asserted(notTrue + a.Message)
	case hit && a.Type == "reachability" && !a.MustHit:
		d.broken("reached, although it must not be: "+a.Message, place, details)
	}
	// What a dependency hopes to reach was written for its own tests, and a user can neither reach nor remove all of it.
	holds := hit && (a.Condition || a.Type != "sometimes")
	if (a.MustHit || a.Type == "sometimes") && (holds || !d.inDependency(a.Location.File)) {
		d.sometimes(a.Message, holds)
	}
	return nil
}

// versioned matches the path of a file in a module with a version, up to the end of that version.
var versioned = regexp.MustCompile(`^(.*?)@v\d+\.\d+\.\d+[^/]*/`)

// installed matches the path of a file that Cargo, pip or Debian has installed.
var installed = regexp.MustCompile(`/(registry/src|git/checkouts|site-packages|dist-packages)/`)

// inDependency reports whether a source file belongs to a released package. With -trimpath, the go command also puts a
// version into the paths of a module that is replaced by a folder, but that is the user's own.
func (d *device) inDependency(file string) bool {
	match := versioned.FindStringSubmatch(file)
	if match == nil {
		return installed.MatchString(file)
	}
	info := d.built()
	return info == nil || !slices.ContainsFunc(append([]*debug.Module{&info.Main}, info.Deps...), func(m *debug.Module) bool {
		return m.Path == match[1] && m.Replace != nil && (m.Replace.Version == "" || m.Replace.Version == "(devel)")
	})
}
