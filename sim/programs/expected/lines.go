package expected

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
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
	partial []byte               // the beginning of the next line
	listed  bool                 // in Checks.unfinished
	open    map[string]operation // those that have not ended, by their ids; nil until one has begun
}

// Open connects a process of the machine at addr. It returns the function for what the process writes, which may be any
// part of its lines. Answers go to reply, at once or later, also if the process has ended. The function built
// says how the program was built, or returns nil.
func (c *Checks) Open(addr netmodel.Addr, reply func([]byte), built func() *debug.BuildInfo) (write func([]byte)) {
	d := &device{Checks: c, addr: addr, reply: reply, built: built}
	return d.write
}

func (d *device) write(b []byte) {
	for len(b) > 0 {
		piece, rest, whole := bytes.Cut(b, []byte{'\n'})
		d.partial, b = append(d.partial, piece...), rest
		var err error
		switch {
		case len(d.partial) > longestLine:
			err = fmt.Errorf("it is longer than %d MiB; record digests in place of long values", longestLine>>20)
		case !whole:
			d.listUnfinished()
			return
		case continues(d.partial):
			d.partial = append(d.partial, '\n')
			d.listUnfinished()
			continue
		default:
			err = d.line(d.partial)
		}
		if err != nil {
			d.refuse(err)
		}
		d.partial = d.partial[:0]
	}
}

// line carries out a whole line.
func (d *device) line(line []byte) error {
	line = bytes.Trim(bytes.TrimPrefix(line, []byte("\ufeff")), blanks)
	switch {
	case len(line) == 0 || line[0] == '#':
		return nil
	case line[0] == '{':
		return d.antithesis(line)
	}
	words, err := split(string(line))
	if err != nil {
		return err
	}
	name := strings.ToLower(words[0])
	if name != "broken" { // its details may have addresses in memory
		d.w.Record(d.addr, Traced, line)
	}
	return d.carryOut(name, words[1:])
}

func (d *device) listUnfinished() {
	if !d.listed {
		d.listed, d.unfinished = true, append(d.unfinished, d)
	}
}

// judgeUnfinished looks at each last line without its end, whose check would otherwise be lost. That is a mistake of a
// client, unless a failed run has ended while it wrote. A server may be killed in the middle of a line, so only its
// assertions count.
func (c *Checks) judgeUnfinished() {
	for _, d := range c.unfinished {
		line := bytes.Trim(d.partial, blanks)
		name, _ := cutBare(string(line))
		var err error
		switch {
		case len(line) == 0:
		case strings.EqualFold(name, "broken") || line[0] == '{' && json.Valid(line):
			err = d.line(bytes.TrimSpace(line))
		case slices.Contains(c.w.Load.Names().Clients, d.who()) && !c.w.Found.Failed():
			err = errors.New("it is not finished; end it with a newline")
		}
		if err != nil {
			d.refuse(err)
		}
	}
}

// refuse fails the run for the line in d.partial.
func (d *device) refuse(reason error) {
	const shown = 200
	line := string(d.partial[:min(len(d.partial), shown)])
	if len(d.partial) > shown {
		line += "..."
	}
	d.fail(userprograms.Misuse, fmt.Sprintf("%s: a line for %s is wrong: %v", d.who(), Device, reason), "The line is: "+timeline.Printable(strings.TrimRight(line, blanks)))
}

// who returns the name of the machine.
func (d *device) who() string { return nameOf(d.w.Load.Names(), d.addr) }

func nameOf(names timeline.Names, addr netmodel.Addr) string {
	if addr == Test {
		return "the test"
	}
	return names.Of(addr)
}
