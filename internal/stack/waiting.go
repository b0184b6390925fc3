package stack

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	shownWaiting = 16 // places at which goroutines wait
	shownCallers = 3  // of each place
)

// waitingGoroutine matches the first line of a goroutine in a bubble of testing/synctest.
var waitingGoroutine = regexp.MustCompile(`^goroutine \d+ \[([^\](,]+).*synctest bubble (\d+)`)

// Waiting says where goroutines of users' programs wait. The parameter `dump` has all goroutines in the format of
// runtime.Stack, and `programs` has the names of the bubbles to which the programs belong. Goroutines without code of
// users are omitted, and those that accept connections. What only few programs wait for comes first.
func Waiting(dump string, programs map[uint64]string) string {
	type place struct {
		text     string
		programs []string
		count    int
	}
	var all []*place
	for block := range strings.SplitSeq(dump, "\n\n") {
		head := waitingGoroutine.FindStringSubmatch(block)
		if head == nil {
			continue
		}
		bubble, _ := strconv.ParseUint(head[2], 10, 64) // digits, because the pattern has matched
		name, known := programs[bubble]
		text := waitsAt(strings.TrimSpace(head[1]), parse(block).calls)
		if !known || text == "" {
			continue
		}
		i := slices.IndexFunc(all, func(p *place) bool { return p.text == text })
		if i < 0 {
			i = len(all)
			all = append(all, &place{text: text})
		}
		all[i].count++
		if !slices.Contains(all[i].programs, name) {
			all[i].programs = append(all[i].programs, name)
		}
	}
	for _, p := range all {
		slices.Sort(p.programs)
	}
	slices.SortFunc(all, func(a, b *place) int {
		return cmp.Or(cmp.Compare(len(a.programs), len(b.programs)), slices.Compare(a.programs, b.programs), cmp.Compare(a.text, b.text))
	})
	var b strings.Builder
	for i, p := range all {
		if i == shownWaiting {
			fmt.Fprintf(&b, "and at %d other places\n", len(all)-i)
			break
		}
		count := ""
		if p.count > 1 {
			count = fmt.Sprintf("%d goroutines, ", p.count)
		}
		fmt.Fprintf(&b, "%s: %s%s\n", strings.Join(p.programs, ", "), count, p.text)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// Busy returns the stacks of goroutines that run users' code in a bubble of testing/synctest and wait for nothing. The
// parameter `dump` is the same as for Waiting.
func Busy(dump string) string {
	var found []string
	for block := range strings.SplitSeq(dump, "\n\n") {
		head := waitingGoroutine.FindStringSubmatch(block)
		if head == nil || !strings.HasPrefix(head[1], "run") { // running or runnable
			continue
		}
		if calls := parse(block).calls; slices.ContainsFunc(calls, frame.users) {
			found = append(found, text(relevant(calls)))
		}
	}
	return strings.Join(found, "\n\n")
}

// waitsAt describes where a goroutine waits, or returns "" if it does not matter.
func waitsAt(state string, calls []frame) string {
	first := slices.IndexFunc(calls, frame.users)
	if first < 0 || slices.ContainsFunc(calls[:first], func(f frame) bool { return strings.HasSuffix(f.function, "(*listener).Accept") }) {
		return ""
	}
	var text strings.Builder
	text.WriteString(state)
	if first > 0 { // such as http.(*Client).Do
		text.WriteString(" in " + path.Base(calls[first-1].function))
	}
	shown := 0
	for _, f := range calls[first:] {
		if f.users() && shown < shownCallers {
			shown++
			fmt.Fprintf(&text, "\n  %s  %s:%d", path.Base(f.function), path.Base(f.file), f.line)
		}
	}
	return text.String()
}
