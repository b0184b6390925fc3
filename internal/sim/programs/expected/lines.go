package expected

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/netmodel"
)

// Traced is the number of the events that this package adds to the trace: see world.World.Record.
const Traced = 200

// Test is the address for code that runs on no machine, such as an invariant of simtest.Programs.
const Test netmodel.Addr = 0

// longestLine limits the memory for a line that never ends.
const longestLine = 64 << 20

// device is one opening of the device by a process.
type device struct {
	*Checks
	addr    netmodel.Addr
	reply   func([]byte)
	built   func() *debug.BuildInfo
	partial []byte         // the beginning of the next line
	open    map[string]*op // the operations that have not ended, by their ids
}

// Open connects a process of the machine at addr. It returns the function for what the process writes, which may be any
// part of its lines. Answers go to reply, at once or later, also if the process has ended. The function built
// says how the program was built, or returns nil.
func (c *Checks) Open(addr netmodel.Addr, reply func([]byte), built func() *debug.BuildInfo) (write func([]byte)) {
	d := &device{Checks: c, addr: addr, reply: reply, built: built, open: map[string]*op{}}
	return d.write
}

func (d *device) write(b []byte) {
	for len(b) > 0 {
		piece, rest, whole := bytes.Cut(b, []byte{'\n'})
		d.partial, b = append(d.partial, piece...), rest
		var err error
		switch {
		case len(d.partial) > longestLine:
			err = fmt.Errorf("a line is longer than %d MiB; record digests in place of long values", longestLine>>20)
		case !whole:
			return
		case bytes.HasPrefix(d.partial, []byte{'{'}):
			err = d.antithesis(d.partial)
		default:
			err = d.line(d.partial)
		}
		if err != nil {
			d.misuse(err)
		}
		d.partial = d.partial[:0]
	}
}

// who returns the name of the machine.
func (d *device) who() string { return nameOf(d.w.Load.Names(), d.addr) }

func nameOf(names timeline.Names, addr netmodel.Addr) string {
	if addr == Test {
		return "the test"
	}
	return names.Of(addr)
}

// Asks reports whether a line is a question, whose sender waits for the answer.
func Asks(line []byte) bool {
	verb, _, _ := bytes.Cut(line, []byte{' '})
	return slices.Contains([]string{"wait", "echo", "fault"}, string(verb))
}

func (d *device) misuse(err error) { d.fail(Misuse, fmt.Sprintf("%s: %v", d.who(), err), "") }

var errProtocol = errors.New("the simulator does not understand a line in " + Device + "; if package expect has written it, use the same version of both")

// split returns the verb of a line and its words.
func split(line string) (verb string, words []string, ok bool) {
	verb, rest, _ := strings.Cut(line, " ")
	for rest != "" {
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return "", nil, false
		}
		word, _ := strconv.Unquote(quoted)
		words, rest = append(words, word), strings.TrimPrefix(rest[len(quoted):], " ")
	}
	return verb, words, true
}

// wordsOf says how many words each verb has. "ok" may have more.
var wordsOf = map[string]int{
	"always": 1, "broken": 3, "sometimes": 1, "held": 1, "wait": 1, "echo": 1, "fault": 4,
	put: 3, get: 2, swap: 4, add: 3, read: 2, "ok": 1, "failed": 1, "unknown": 1,
}

// line carries out a line of package expect.
func (d *device) line(line []byte) error {
	verb, words, ok := split(string(line))
	if n := wordsOf[verb]; !ok || n == 0 || len(words) < n || len(words) > n && verb != "ok" {
		return errProtocol
	}
	if verb != "broken" { // its details may have addresses in memory
		d.w.Record(d.addr, Traced, line)
	}
	id, rest := words[0], words[1:]
	answer := func() { d.reply([]byte(id + "\n")) }
	switch verb {
	case "always":
		d.w.Found.Count(Always, 1)
	case "broken":
		d.broken("not true: "+words[0], words[1], words[2])
	case "sometimes", "held":
		d.sometimes(words[0], verb == "held")
	case "wait":
		if d.over {
			answer()
		} else {
			d.waiting = append(d.waiting, answer)
		}
	case "echo":
		answer()
	case "fault":
		d.fault(rest[0], rest[1], rest[2], answer)
	case "ok":
		return d.end(id, checker.OK, rest)
	case "failed":
		return d.end(id, checker.Failed, nil)
	case "unknown":
		return d.end(id, checker.Unknown, nil)
	default:
		d.open[id] = d.history.begin(verb, rest, d.addr, d.w.Now())
	}
	return nil
}

// broken reports an assertion that does not hold.
func (d *device) broken(title, place, details string) {
	d.w.Record(d.addr, Traced, []byte(title))
	d.w.Found.Count(Always, 1)
	text := d.who() + " at " + place
	if details != "" {
		text += ": " + details
	}
	d.fail(Always, title, text)
}

func (d *device) end(id string, outcome checker.Outcome, values []string) error {
	o := d.open[id]
	switch {
	case o == nil:
		return errors.New("an operation is ended twice; call only one of OK, Failed, Unknown and Done")
	case o.verb == get && outcome == checker.OK && len(values) != 1:
		return errors.New(`a Get needs one value when it ends; pass "" for a missing key`)
	case o.writes() && len(values) > 0:
		return errors.New("only Get and Read take values when they end")
	}
	delete(d.open, id)
	d.history.end(o, outcome, values, d.w.Now())
	return nil
}
