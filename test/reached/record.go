package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// event is a line of go test -json; see go doc test2json.
type event struct {
	Action, Package, Test, Output string
}

// record reads the output of go test -json. When a package has ended, it writes the output of the tests that have
// failed or never ended to short, and the results of all tests to log.
func record(in io.Reader, short, log io.Writer) error {
	running := map[string][]event{} // by package
	for r := bufio.NewReader(in); ; {
		line, err := r.ReadBytes('\n')
		var e event
		switch {
		case json.Unmarshal(line, &e) != nil:
			fmt.Fprintf(short, "%s", line)
		case e.Package == "": // a message of the compiler
			fmt.Fprint(short, e.Output)
		case e.Test == "" && isResult(e.Action):
			printPackage(running[e.Package], short, log)
			delete(running, e.Package)
		default:
			running[e.Package] = append(running[e.Package], e)
		}
		if errors.Is(err, io.EOF) {
			for _, events := range running {
				printPackage(events, short, log)
			}
			return nil
		} else if err != nil {
			return err
		}
	}
}

func isResult(action string) bool { return slices.Contains([]string{"pass", "fail", "skip"}, action) }

func printPackage(events []event, short, log io.Writer) {
	results := map[string]string{}
	for _, e := range events {
		if isResult(e.Action) {
			results[e.Test] = e.Action
		}
	}
	for _, e := range resultsFirst(events) {
		result := results[e.Test]
		if e.Output == "PASS\n" || strings.HasPrefix(e.Output, "=== ") {
			continue
		}
		if result != "pass" && result != "skip" {
			fmt.Fprint(short, e.Output)
		}
		if result != "pass" || strings.Contains(e.Output, "--- PASS: "+e.Test+" (") {
			fmt.Fprint(log, e.Output)
		}
	}
}

// resultsFirst moves the messages of each failed test behind the line with its result, where go test prints them
// without -v. Otherwise, nothing in the output would say whose messages they are.
func resultsFirst(events []event) (ordered []event) {
	isFailure := func(e event) bool { return strings.Contains(e.Output, "--- FAIL: "+e.Test+" (") }
	held := map[string][]event{} // by failed test, until its result
	for _, e := range events {
		if isFailure(e) {
			held[e.Test] = nil
		}
	}
	for _, e := range events {
		switch messages, holds := held[e.Test]; {
		case isFailure(e):
			ordered = append(append(ordered, e), messages...)
			delete(held, e.Test)
		case holds:
			held[e.Test] = append(messages, e)
		default:
			ordered = append(ordered, e)
		}
	}
	return ordered
}
