package stack

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestPanicNamesItsLine checks that the error of a panic names the line that panicked, even if a
// deferred function has recovered the panic and raised it again.
func TestPanicNamesItsLine(t *testing.T) {
	report := func(f func()) (p *Panic) {
		defer func() { p = Recovered(recover()) }()
		defer func() {
			if v := recover(); v != nil {
				panic(v)
			}
		}()
		f()
		return nil
	}
	var none []int
	for _, c := range []struct {
		f    func()
		want string
		line int // the line of this file at which the stack begins
	}{
		{func() { panic("mine") }, "panic: mine, at stack/panic_test.go:29", 29},
		{func() { none[len("abc")]++ }, "panic: runtime error: index out of range [3] with length 0, at stack/panic_test.go:30", 30},
		{func() { _ = strings.Repeat("x", len(none)-1) }, "panic: strings: negative Repeat count, at strings/strings.go:", 31},
	} {
		p := report(c.f)
		if !strings.HasPrefix(p.Error(), c.want) {
			t.Errorf("got %s\nwant %s", p, c.want)
		}
		first, _, _ := strings.Cut(Of(fmt.Errorf("wrapped: %w", p)), "\n")
		if !strings.Contains(first, fmt.Sprintf("/panic_test.go:%d  stack.TestPanicNamesItsLine.func", c.line)) {
			t.Errorf("%s: the stack begins with %q", c.want, first)
		}
	}
}

// TestPanicNamesTheCallers checks that the error of a panic names the lines from the panic up to
// the user's code that the engine called.
func TestPanicNamesTheCallers(t *testing.T) {
	const engine = module + "engine/"
	for _, c := range []struct {
		functions []string
		want      int
	}{
		{[]string{"strings.Repeat", "my/store.(*Store).Apply", engine + "memstate.(*M).Apply", "main.main"}, 2},
		{[]string{engine + "replica.f", engine + "replica.g"}, 1},
		{[]string{"a", "a", "a", "a", "a"}, 4},
	} {
		var all []frame
		var want []string
		for i, f := range c.functions {
			all = append(all, frame{f, "/x/s", i})
			if i < c.want {
				want = append(want, fmt.Sprintf("x/s:%d", i))
			}
		}
		if got := linesBeforeEngine(all); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", c.functions, got, want)
		}
	}
}
