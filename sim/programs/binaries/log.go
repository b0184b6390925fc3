//go:build linux && (amd64 || arm64)

package binaries

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// log is what a process has printed.
type log struct {
	writer  *linux.Process // of the present line
	partial []byte         // the beginning of the next line
	recent  []string       // the last lines
	runtime []byte         // what Go's runtime has printed since the program last printed something itself
}

const (
	longestLine    = 16 << 10 // longer lines are split
	recentLines    = 200      // enough for the stacks after an error
	shownLines     = 8
	longestRuntime = 64 << 10
)

// wrote gets the standard output and standard error of all processes of the machine.
func (p *process) wrote(writer *linux.Process, text []byte) {
	if p.m.probe.has(writer) {
		p.m.probe.printed(text)
		return
	}
	if writer != p.log.writer && p.log.writer != nil {
		p.flush()
	} else if len(p.log.partial) > 0 && p.m.server != nil && p.program.Traced && reportBegins.Match(text) {
		p.flush() // the program has left a line unfinished
	}
	p.log.writer = writer
	p.output(text)
}

// lastError returns the line that says why the program has failed, or "".
func (l *log) lastError() string {
	if len(l.recent) == 0 {
		return ""
	}
	return timeline.Plain(l.recent[story.LastError(l.recent)])
}

// lastLines returns the end of the log for the details of a failure, or "". If a long stack follows the error, it leaves
// out the end of the stack.
func (l *log) lastLines() string {
	if len(l.recent) == 0 {
		return ""
	}
	from := max(len(l.recent)-shownLines, 0)
	if at := story.LastError(l.recent); at < from {
		from = max(at-shownLines/4, 0)
	}
	lines := []string{"Its last lines:"}
	for _, line := range l.recent[from:min(from+shownLines, len(l.recent))] {
		lines = append(lines, story.Clip(timeline.Plain(line)))
	}
	if more := len(l.recent) - from - shownLines; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// output adds to the log.
func (p *process) output(text []byte) {
	l := &p.log
	for l.runtime = nil; len(text) > 0; {
		line, _, ends := bytes.Cut(text[:min(len(text), longestLine-len(l.partial))], []byte("\n"))
		l.partial, text = append(l.partial, line...), text[len(line):]
		if ends {
			text = text[1:]
		}
		if ends || len(l.partial) == longestLine {
			p.flush()
		}
	}
}

// flush ends the present line.
func (p *process) flush() {
	l := &p.log
	if p.tests != nil {
		p.tests.Line(string(l.partial))
	}
	if line := strings.TrimSpace(strings.ToValidUTF8(string(l.partial), "\uFFFD")); line != "" {
		if p.m.server != nil && p.program.Traced {
			p.watch(strings.ToValidUTF8(strings.TrimRightFunc(string(l.partial), unicode.IsSpace), "\uFFFD"))
		}
		if l.writer != nil && l.writer.Name() != p.first.Name() {
			line = "[" + l.writer.Name() + "] " + line
		}
		p.r.w.Record(p.m.host.Addr, logged, l.partial)
		p.r.tell(p.m, timeline.MarkLogged, line)
		p.r.rules.Says(p.m.host.Addr, line)
		l.recent = append(l.recent[max(0, len(l.recent)+1-recentLines):], line)
	}
	l.partial = l.partial[:0]
}

// printed gets what Go's runtime prints. The stacks of a panic do not go to the log, because they have addresses that
// differ between runs.
func (p *process) printed(text []byte) {
	before := p.log.runtime
	if crashAt(before) < 0 && crashAt(text) != 0 {
		p.output(text)
	}
	p.log.runtime = append(before, text[:min(len(text), longestRuntime-len(before))]...)
	if len(p.log.runtime) > longestRuntime/2 && crashAt(p.log.runtime) < 0 {
		p.log.runtime = nil // the program uses println a lot
	}
}

// crashAt returns where the runtime's report of a crash begins, or -1.
func crashAt(text []byte) int {
	if at := bytes.Index(text, []byte("panic: ")); at >= 0 {
		return at
	}
	if before, _, found := bytes.Cut(text, []byte("\nPC=")); found { // the line before names a signal, such as SIGILL
		return bytes.LastIndexByte(before, '\n') + 1
	}
	return bytes.Index(text, []byte("fatal error: "))
}

// crash returns the first line of a panic or a fatal error, and all of it. Both are empty if there was none.
func (p *process) crash() (line, all string) {
	const crashCode = 2 // with another exit code, the words came from the program's own println
	at := crashAt(p.log.runtime)
	if at < 0 || p.last.Status.Exited() && p.last.Status.ExitStatus() != crashCode {
		return "", ""
	}
	all = string(p.log.runtime[at:])
	line, _, _ = strings.Cut(all, "\n")
	return line, all
}
