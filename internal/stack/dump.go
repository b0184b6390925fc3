package stack

import (
	"slices"
	"strconv"
	"strings"
)

// InEvent returns the stack of the event that a simulation is processing. The stack begins with the
// innermost frame of the user's code. The parameter `dump` has all goroutines in the format of
// runtime.Stack, and `root` is the function at the bottom of the simulation's goroutine. The result
// is "" if no event is being processed, for example because the run is over and its history is
// being checked.
func InEvent(dump, root string) string {
	var simulation, coroutine goroutine
	for block := range strings.SplitSeq(dump, "\n\n") {
		g := parse(block)
		switch {
		case slices.ContainsFunc(g.calls, func(f frame) bool { return f.function == root }):
			simulation = g
		case !g.switched && strings.HasPrefix(g.creator, "iter.Pull"):
			coroutine = g
		case strings.HasPrefix(g.creator, module+"sim/tools/harness.apart"): // the event waits for a check of a test
			return text(relevant(g.calls))
		}
	}
	inScheduler := func(f frame) bool { return strings.HasPrefix(f.function, module+"sim.(*Scheduler)") }
	if !slices.ContainsFunc(simulation.calls, inScheduler) {
		return ""
	}
	if simulation.switched { // the event has resumed a coroutine, such as an env.Task
		simulation = coroutine
	}
	return text(relevant(simulation.calls))
}

// Called returns the stacks of the user's code that functions of this module have called and that has not
// returned. The parameter `dump` has all goroutines in the format of runtime.Stack, and `callers` has the
// beginnings of the functions' names, without the path of the module.
func Called(dump string, callers ...string) string {
	var found []string
	for block := range strings.SplitSeq(dump, "\n\n") {
		calls := parse(block).calls
		i := slices.IndexFunc(calls, func(f frame) bool {
			return slices.ContainsFunc(callers, func(c string) bool { return strings.HasPrefix(f.function, strings.TrimSuffix(module, "/")+c) })
		})
		if i > 0 && slices.ContainsFunc(calls[:i], frame.users) {
			found = append(found, text(relevant(calls[:i])))
		}
	}
	return strings.Join(found, "\n\n")
}

// goroutine is one goroutine of a dump.
type goroutine struct {
	calls    []frame // the functions on its stack, without those of the runtime
	creator  string  // the function that started it
	switched bool    // whether it waits for a coroutine, or is a coroutine that waits to be resumed
}

func parse(block string) (g goroutine) {
	head, rest, _ := strings.Cut(block, "\n")
	g.switched = strings.Contains(head, "[coroutine")
	lines := strings.Split(rest, "\n")
	for i := 0; i+1 < len(lines); i += 2 { // each call takes two lines: the function, and its place
		if creator, last := strings.CutPrefix(lines[i], "created by "); last {
			g.creator = creator
			break
		}
		function := lines[i]
		if arguments := strings.LastIndexByte(function, '('); arguments > 0 {
			function = function[:arguments]
		}
		place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " +0x")
		colon := strings.LastIndexByte(place, ':')
		if colon < 0 || strings.HasPrefix(function, "runtime.") {
			continue
		}
		line, _ := strconv.Atoi(place[colon+1:]) // without a number the line is 0
		g.calls = append(g.calls, frame{function, place[:colon], line})
	}
	return g
}
