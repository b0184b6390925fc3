package steps

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// operation has all that the name of a disk's step depends on.
type operation struct {
	machine        *world.Machine
	kind           diskmodel.StepKind
	name, to, site string
	grows          bool
}

const mostCachedOperations = 4096

// verbs has the operations that are steps.
var verbs = map[diskmodel.StepKind]string{
	diskmodel.StepOpen: "create", diskmodel.StepWrite: "write", diskmodel.StepTruncate: "truncate", diskmodel.StepSync: "sync",
	diskmodel.StepRename: "rename", diskmodel.StepLink: "link", diskmodel.StepRemove: "remove",
	diskmodel.StepMkdir: "create directory", diskmodel.StepSyncDir: "sync directory",
}

// Starts must be called before each start of a server's program, because the server may have another disk by then.
func (t *Tracker) Starts(m *world.Machine) {
	m.Device().ObserveBegin(func(s diskmodel.Step) time.Duration {
		t.operationBegins(m, s)
		return 0
	})
}

func (t *Tracker) operationBegins(m *world.Machine, s diskmodel.Step) {
	if verbs[s.Kind] == "" {
		return
	}
	if s.Kind == diskmodel.StepOpen {
		if _, exists := m.Device().Lookup(s.Name); exists {
			return
		}
	}
	o := t.onDisk(m, s, beforeOperation)
	o.step.Seen++
	t.server(o.from).writes = true
	t.pass(&o)
}

func (t *Tracker) operationEnds(m *world.Machine, s diskmodel.Step) {
	if s.Err != nil || verbs[s.Kind] == "" || (s.Kind == diskmodel.StepOpen && !s.Made) {
		return
	}
	o := t.onDisk(m, s, afterOperation)
	o.step.Seen = max(o.step.Seen, 1) // the file may have had another name when the operation began
	t.pass(&o)
}

func (t *Tracker) onDisk(m *world.Machine, s diskmodel.Step, when moment) occurrence {
	key := operation{machine: m, kind: s.Kind, name: s.Name, to: s.To, site: s.Origin.Site, grows: t.grows(s, when)}
	named := t.operations[key]
	if named == nil {
		what := verbs[s.Kind] + " " + t.kindOf(s.Name)
		if key.grows {
			what = growVerb + " " + t.kindOf(s.Name)
		}
		if s.To != "" {
			what += " to " + t.kindOf(s.To)
		}
		named = t.find(timeline.Step{From: t.config.Groups.Of(m.Addr()), What: what, Site: s.Origin.Site})
		if len(t.operations) >= mostCachedOperations {
			clear(t.operations)
			clear(t.kinds)
		}
		t.operations[key] = named
	}
	o := occurrence{step: named, moment: when, from: m.Addr(), process: s.Origin.Process, operation: s.Kind, file: s.Name, exposes: s.Unsynced}
	if s.To != "" {
		o.file = s.To
	}
	return o
}

// growVerb takes the place of "write" if that makes a file longer which is otherwise overwritten. That is rare in a
// file of pages, and would be lost among its overwrites.
const growVerb = "grow"

// grows reports whether an operation gets growVerb.
func (t *Tracker) grows(s diskmodel.Step, when moment) bool {
	if s.Kind != diskmodel.StepWrite {
		return false
	}
	kind := t.kindOf(s.Name)
	if !s.Grows && when == afterOperation {
		t.overwritten[kind] = true
	}
	return s.Grows && t.overwritten[kind]
}

// withoutRepeats shortens a name that has got the same suffix several times, such as "x.bac.bac".
func withoutRepeats(name string) string {
	for i := len(name) - 1; i > 0; i-- {
		if suffix := name[i:]; strings.IndexByte("._-~", suffix[0]) >= 0 && strings.HasSuffix(name[:i], suffix) {
			return withoutRepeats(name[:i])
		}
	}
	return name
}

// kindOf returns the kind of file in the name of a step.
func (t *Tracker) kindOf(path string) string {
	kind, known := t.kinds[path]
	if !known {
		kind = kindOfFile(withoutRepeats(path))
		t.kinds[path] = kind
	}
	return kind
}

var (
	// temporary matches the random names of Python, of mktemp and of Rust's tempfile.
	temporary = regexp.MustCompile(`tmp(\w{8}|\.[[:alnum:]]{10}\b|[[:alnum:]]{6}\b)`)
	word      = regexp.MustCompile(`[[:alnum:]]+`)
	// trial matches the file with which Python tests its temporary directory.
	trial = regexp.MustCompile(`^tmp/[a-z0-9_]{8}$`)
	// counted matches a word with a counter, such as "segment12", that is no hexadecimal number.
	counted = regexp.MustCompile(`^[a-z]*[g-z][a-z]*[0-9]+$`)
	// generated matches a word with a digit, with capitals in odd places, or that is a long hexadecimal number.
	generated = regexp.MustCompile(`[0-9]|[a-z][A-Z]{2}|[A-Z]{2}[a-z]|[A-Z][a-z][A-Z]|[a-z][A-Z][a-z]?$|^[a-f]{8,}$`)
	// numbers matches several generated words in a row, also if some parts of a UUID have no digit.
	numbers = regexp.MustCompile(`\*(([-_][a-f]{4})*[-_.]*\*)+`)
	special = regexp.MustCompile(`[\[\\"\s\pC\x{FFFD}]`)
)

// kindOfFile returns a pattern for the files that are like this one, such as "*.log", in the syntax of Fault.File. It
// has as many elements of the path as it takes to have a letter.
func kindOfFile(path string) string {
	if path == "" {
		return "/"
	}
	if trial.MatchString(path) {
		return "tmp/*"
	}
	kind := ""
	for _, name := range slices.Backward(strings.Split(path, "/")) {
		name = temporary.ReplaceAllString(special.ReplaceAllString(name, "?"), "tmp*")
		name = word.ReplaceAllStringFunc(name, func(w string) string {
			if counted.MatchString(w) {
				return strings.TrimRight(w, "0123456789") + "*"
			}
			if generated.MatchString(w) {
				return "*"
			}
			return w
		})
		kind = numbers.ReplaceAllString(name, "*") + "/" + kind
		if strings.ContainsFunc(name, unicode.IsLetter) {
			break
		}
	}
	return strings.TrimSuffix(kind, "/")
}
