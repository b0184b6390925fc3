package stack

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	goPlace   = regexp.MustCompile(`^\t(\S+:\d+)(?: |$)`)                           // the line below a function in a dump of Go's runtime
	shortCall = regexp.MustCompile(`^\s*(\S+:\d+)  (\S+)$`)                         // a line of a stack from this package
	thread    = regexp.MustCompile(`^thread \d+ of .*:$`)                           // precedes the stack of a program that is not written in Go
	crashing  = regexp.MustCompile(`(?m)^thread \d+ of [^,\n]*(?:, in \w*kill)?:$`) // a thread that waits for nothing
	library   = regexp.MustCompile(`\b(?:libc|ld-musl)[.-]`)                        // in such a stack, the C library

	// reporting matches the functions of Go's standard library in which a panic begins although its caller is to blame.
	reporting = regexp.MustCompile(`^(?:panic$|(?:runtime|internal|sync|reflect|log|fmt|bytes|strings|slices|maps|sort|container|math|encoding|io|bufio|os|net|time|context|testing)[./])`)
)

// Calls returns the calls in the stacks of a text, without repetitions. Each is a function and, if it is known, its
// place, as in "store.(*DB).Get db.go:12". The first one is the innermost call outside the language's own libraries.
func Calls(text string) (calls []string) {
	if at := crashing.FindStringIndex(text); at != nil {
		text = text[at[0]:] + "\n" + text[:at[0]]
	}
	lines := strings.Split(text, "\n")
	inThread := false
	add := func(call string, own bool) {
		if (own || len(calls) > 0) && !slices.Contains(calls, call) {
			calls = append(calls, call)
		}
	}
	for i, line := range lines {
		if inThread && strings.HasPrefix(line, "\t") {
			add(strings.TrimSpace(line), !library.MatchString(line))
			continue
		}
		inThread = thread.MatchString(line)
		var function, place string
		if m := shortCall.FindStringSubmatch(line); m != nil {
			function, place = m[2], m[1]
		} else if m := goPlace.FindStringSubmatch(line); m != nil && i > 0 && strings.HasSuffix(lines[i-1], ")") {
			function, place = lines[i-1][:max(strings.LastIndexByte(lines[i-1], '('), 0)], m[1]
		}
		if function != "" && function != "panic" && !strings.HasPrefix(function, "runtime.") {
			add(path.Base(function)+" "+path.Base(place), !reporting.MatchString(function))
		}
	}
	return calls
}

// Function returns the function of a result of Calls.
func Function(call string) string {
	function, _, _ := strings.Cut(call, " ")
	function, _, _ = strings.Cut(function, "+0x")
	return function
}
