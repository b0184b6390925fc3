package story

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

var (
	// epilogue matches what runtimes and wrappers print after any error.
	epilogue = regexp.MustCompile(`^(?:Node\.js v\d|[\])}]+,?$|exit status \d+$|npm (?:ERR!|error) |make(?:\[\d+\])?: \*\*\* |note: run with |` +
		`error Command failed with exit code|info Visit https://yarnpkg|ELIFECYCLE |created by |\[signal SIG)`)
	// errorBegins matches the first line of an error that has a stack.
	errorBegins = regexp.MustCompile(`^(?:(?:Uncaught |Exception in thread ".*" |Unhandled exception\. )?[\w.$]*(?:Error|Exception)(?: \[\w+\])?(?::|$)|panic: |fatal error: )`)
)

const (
	// longestMessage is how many lines an error may have before its stack.
	longestMessage = 16
	// mostProperties is how many lines Node may print in the braces after a stack.
	mostProperties = 40
)

// LastError returns the index of the line that says best why a program has failed, or -1 if there are no lines. That is the
// last line, unless the log ends with a stack or with words that follow every error.
func LastError(log []string) int {
	lines := make([]string, len(log))
	for i, line := range log {
		lines[i] = strings.TrimSpace(timeline.Printable(line[len(writerPrefix.FindString(line)):]))
	}
	inStack := false
	for i := len(lines) - 1; i >= 0; i-- {
		switch line := lines[i]; {
		case strings.HasPrefix(line, "Caused by: "): // the last cause is the first error
			return i
		case line == "}":
			i = beforeProperties(lines, i)
		case goFile.MatchString(line):
			inStack = true
			i--
		case firstFrame.MatchString(line), strings.HasPrefix(line, "... "):
			inStack = true
		case epilogue.MatchString(line), inStack && laterFrame.MatchString(line):
		case inStack:
			return beginOfError(lines, i)
		default:
			return i
		}
	}
	return len(lines) - 1
}

// beforeProperties returns the index of the line after the last call of a stack, if the line `end` closes the properties
// of its error. Otherwise it returns `end`.
func beforeProperties(lines []string, end int) int {
	from := max(end-mostProperties, 0)
	for i, line := range slices.Backward(lines[from:end]) {
		if strings.HasSuffix(line, " {") && firstFrame.MatchString(line) {
			return from + i + 1
		}
	}
	return end
}

// beginOfError returns the index of the first line of the error whose message ends with the line `last`.
func beginOfError(lines []string, last int) int {
	for i := last; i >= max(last-longestMessage, 0) && !firstFrame.MatchString(lines[i]); i-- {
		if errorBegins.MatchString(lines[i]) {
			return i
		}
	}
	return last
}
