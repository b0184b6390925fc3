//go:build linux && (amd64 || arm64)

package binaries

import (
	"regexp"
	"slices"
	"strings"
)

// dialect is how a runtime reports a panic or an exception that the program has not caught.
type dialect struct {
	begins *regexp.Regexp // the first line of a report
	// code, unless it is 0, is the exit code that must follow, because programs log the same words and go on.
	code int
	// ofThread says that only a thread has ended. Nothing starts that again.
	ofThread bool
	// names returns what was not caught, or "" if the lines are no such report after all.
	names func(lines []string) string
}

const pythonHeader = `(?:  \+ Exception Group )?Traceback \(most recent call last\):$`

var (
	rustPanic   = regexp.MustCompile(`^thread '.*?'(?: \(\d+\))? panicked at (.*)$`)
	javaThread  = regexp.MustCompile(`^Exception in thread ".*?" (\S.*)$`)
	javaMain    = regexp.MustCompile(`^Exception in thread "main" \S`)
	nodeTrailer = regexp.MustCompile(`^Node\.js v\d+\.\d+\.\d+\S*$`)
	nodeCaret   = regexp.MustCompile(`^\s*\^+$`)
	rubyError   = regexp.MustCompile("^(\\S+:\\d+):in [`'].*?': (.*) \\(([A-Z][\\w:]*)\\)$")
	goStack     = regexp.MustCompile(`^goroutine \d+ .*\[.*\]:$`)

	pythonTraceback = regexp.MustCompile(`^` + pythonHeader)
	// pythonThread matches what precedes the traceback of a thread, a process of multiprocessing, or a task.
	pythonThread = regexp.MustCompile(`^(?:Exception in thread [^"].*:|Process \S+:|` +
		`(?:.*\basyncio\b.*)?Task exception was never retrieved)$`)
	// pythonGoesOn matches the lines after which a traceback belongs to the report that has already begun.
	pythonGoesOn = regexp.MustCompile(`^(?:During handling of the above|The above exception was the direct|future: <)`)
	// pythonTop matches the outermost call of a program. A logged traceback begins at the function that has caught it.
	pythonTop = regexp.MustCompile(`^[ |]+File ".*", line \d+(?:, in (?:<module>|_run_module_as_main))?$`)

	// slip matches the errors that no program raises on purpose. They are like the runtime errors of Go.
	slip = regexp.MustCompile(`^(?:[\w.]*\b(?:NullPointer|\w*IndexOutOfBounds|ClassCast|Arithmetic)Exception|` +
		`(?:Type|Reference|Attribute|Name|UnboundLocal|Index|ZeroDivision|NoMethod)Error)\b|` +
		`^panic: (?:runtime error:|index out of bounds|attempt to .* (?:overflow|zero)|called .Option::unwrap)`)
	// peerAway matches the errors of a connection that cannot be opened.
	peerAway = regexp.MustCompile(`\bE(?:CONNREFUSED|CONNRESET|HOSTUNREACH|NETUNREACH|TIMEDOUT|NOTFOUND|AI_AGAIN)\b|` +
		`(?:Connect\w*|Timeout|UnknownHost)(?:Error|Exception)\b|gaierror|` +
		`(?i:connection (?:refused|reset)|timed out|no route to host|is unreachable|name resolution|` +
		`service not known|(?:could not|cannot|can't) connect|closed the connection|` +
		`connection to server at|the database system is)`)
)

var dialects = []dialect{
	{begins: rustPanic, names: rustNames},
	{begins: javaMain, names: javaNames},
	{begins: javaThread, ofThread: true, names: javaNames},
	{begins: nodeTrailer, names: nodeNames},
	{
		begins: pythonThread, ofThread: true,
		names: func(lines []string) string { return pythonException(lastTraceback(lines)) },
	},
	{begins: pythonTraceback, code: 1, names: pythonNames},
	{
		begins: regexp.MustCompile(`^#<Thread:.*> terminated with exception\b`), ofThread: true,
		names: func(lines []string) string { return rubyNames(lines[1:]) },
	},
	{begins: rubyError, code: 1, names: rubyNames},
	{begins: regexp.MustCompile(`^(?:panic|fatal error): `), code: 2, names: goNames},
}

// bareNodeTrailer is for Node's last line without a place in the source before it. A server may also greet with that.
var bareNodeTrailer = dialect{begins: nodeTrailer, code: 1, names: nodeNames}

// reportBegins matches a write with which a runtime begins its report.
var reportBegins = regexp.MustCompile(
	`^(?:Traceback \(most recent|Exception in thread |thread '|panic: |fatal error: )`)

// dialectOf returns the dialect whose report begins with a line, or nil.
func dialectOf(line string) *dialect {
	for i := range dialects {
		if dialects[i].begins.MatchString(line) {
			return &dialects[i]
		}
	}
	return nil
}

// continuesReport reports whether a line that could begin a report belongs to the one that has these lines.
func continuesReport(lines []string, line string) bool {
	last := lines[len(lines)-1]
	if pythonTraceback.MatchString(line) {
		return pythonGoesOn.MatchString(last) || pythonThread.MatchString(last)
	}
	return len(lines) == 1 && strings.HasPrefix(last, "#<Thread:") && rubyError.MatchString(line)
}

func rustNames(lines []string) string {
	rest := rustPanic.FindStringSubmatch(lines[0])[1]
	if place, is := strings.CutSuffix(rest, ":"); is && len(lines) > 1 {
		return "panic: " + lines[1] + ", at " + place
	}
	return "panic: " + strings.TrimPrefix(rest, "'") // before Rust 1.73, the message was in this line
}

func javaNames(lines []string) string { return javaThread.FindStringSubmatch(lines[0])[1] }

// nodeNames gets the lines from nodeReport. The error follows the line that points into the source.
func nodeNames(lines []string) string {
	if at := slices.IndexFunc(lines, nodeCaret.MatchString); at >= 0 && at+1 < len(lines) {
		return lines[at+1]
	}
	return "an uncaught exception"
}

// nodeReport returns the lines before Node's last one that belong to its report.
func nodeReport(before []string) (lines []string) {
	const sourceLines = 2
	from := len(before)
	for i, line := range before {
		if nodeCaret.MatchString(withoutWriter(line)) {
			from = max(i-sourceLines, 0)
		} else if nodeTrailer.MatchString(withoutWriter(line)) { // that was an earlier report
			from = len(before)
		}
	}
	for _, line := range before[from:] {
		lines = append(lines, withoutWriter(line))
	}
	return lines
}

var writerName = regexp.MustCompile(`^\[[^\]]+\] `)

func withoutWriter(line string) string { return writerName.ReplaceAllString(line, "") }

// lastTraceback returns the lines after the last header. In a chain, that is the exception which nobody has caught.
func lastTraceback(lines []string) []string {
	for i, line := range slices.Backward(lines) {
		if pythonTraceback.MatchString(line) {
			return lines[i+1:]
		}
	}
	return nil
}

// pythonException returns the line that follows the calls of a traceback. For a group, it adds the first member.
func pythonException(traceback []string) (name string) {
	for _, line := range traceback {
		text := strings.TrimLeft(line, " ")
		inGroup := strings.HasPrefix(text, "| ")
		switch {
		case text == line && name == "":
			return line
		case text == line:
			return name
		case !inGroup || strings.HasPrefix(text, "|  ") || strings.HasSuffix(text, "(most recent call last):"):
		case name == "":
			name = text[len("| "):]
		default:
			return name + ": " + text[len("| "):]
		}
	}
	return name
}

func pythonNames(lines []string) string {
	traceback := lastTraceback(lines)
	if len(traceback) == 0 || !pythonTop.MatchString(traceback[0]) {
		return ""
	}
	return pythonException(traceback)
}

func rubyNames(lines []string) string {
	if len(lines) > 0 {
		if m := rubyError.FindStringSubmatch(lines[0]); m != nil {
			return m[3] + ": " + m[2] + ", at " + m[1]
		}
	}
	return ""
}

func goNames(lines []string) string {
	if slices.ContainsFunc(lines, goStack.MatchString) {
		return lines[0]
	}
	return ""
}
