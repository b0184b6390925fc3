package harness

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/internal/stack"
)

// Assertions turns what programs and checks report to the testing.T into failures of their run. Otherwise a worker
// process would lose them, and nobody could shrink or explain them. Programs use the T of the test itself, and package
// testing has no way to watch one, so this reads its private fields.
type Assertions struct {
	name  string
	tests []*watched // the test and its parents
}

// watched has the fields of one test.
type watched struct {
	mu              *sync.RWMutex
	output          *[]byte
	failed, skipped *bool

	seen   int  // bytes of the output that belong to no further failure
	before bool // the test has failed outside of a run
}

// Watch begins to watch a test. Until stop is called, its output is kept back even with -v, and its context has no
// channel, which would belong to the first program that uses it.
func Watch(t *testing.T) (a *Assertions, stop func()) {
	t.Helper()
	a = &Assertions{name: t.Name()}
	ctx, original := typed[context.Context](t, reflect.ValueOf(t).Elem(), "ctx"), t.Context()
	undo := []func(){func() { *ctx = original }}
	for common := reflect.ValueOf(t).Elem(); common.IsValid(); common = field(t, common, "parent").Elem().Elem() {
		w := &watched{
			mu: typed[sync.RWMutex](t, common, "mu"), output: typed[[]byte](t, common, "output"),
			failed: typed[bool](t, common, "failed"), skipped: typed[bool](t, common, "skipped"),
		}
		printer := field(t, common, "chatty").Elem()
		old := reflect.ValueOf(printer.Interface())
		a.tests = append(a.tests, w)
		undo = append(undo, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			printer.Set(old)
			*w.failed = *w.failed || w.before
		})
		defer printer.SetZero() // when all fields have been found
	}
	*ctx = context.WithoutCancel(original)
	return a, func() {
		for _, f := range undo {
			f()
		}
	}
}

const unknownTesting = "this release of Go is not supported yet: testing.T has no field %s of the expected type"

// field returns a pointer to a private field.
func field(t *testing.T, of reflect.Value, name string) reflect.Value {
	t.Helper()
	f := of.FieldByName(name)
	if !f.IsValid() {
		t.Fatalf(unknownTesting, name)
	}
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer())
}

func typed[T any](t *testing.T, of reflect.Value, name string) *T {
	t.Helper()
	p, ok := reflect.TypeAssert[*T](field(t, of, name))
	if !ok {
		t.Fatalf(unknownTesting, name)
	}
	return p
}

// topOf returns the test that a subtest belongs to, or the test itself.
func topOf(t *testing.T) testing.TB {
	t.Helper()
	var top testing.TB = t
	for strings.Contains(top.Name(), "/") {
		parent, ok := reflect.TypeAssert[testing.TB](field(t, reflect.ValueOf(top).Elem(), "parent").Elem())
		if !ok {
			t.Fatalf(unknownTesting, "parent")
		}
		top = parent
	}
	return top
}

// Begin must be called when a run begins. Earlier failures still fail the test, but not the run.
func (a *Assertions) Begin() {
	for _, w := range a.tests {
		w.mu.Lock()
		w.before, *w.failed, w.seen = w.before || *w.failed, false, len(*w.output)
		w.mu.Unlock()
	}
}

// Take returns what was written to the test since the last call, and whether the test has failed meanwhile. The caller
// has to report a failure, because the test forgets it.
func (a *Assertions) Take() (text string, failed bool) {
	skipped := false
	for _, w := range a.tests {
		w.mu.Lock()
		text += string((*w.output)[w.seen:])
		if *w.failed || *w.skipped {
			failed, skipped = true, skipped || *w.skipped
			*w.output, *w.failed, *w.skipped = (*w.output)[:w.seen], false, false
		}
		w.seen = len(*w.output)
		w.mu.Unlock()
	}
	text = strings.TrimSpace(strings.ReplaceAll(text, "\n    ", "\n"))
	switch {
	case skipped:
		return strings.TrimSpace("a run cannot skip the test; call t.Skip before the simulation. " + text), true
	case failed || strings.Contains(text, "--- FAIL: "+a.name+"/"): // a subtest passes its text on when it ends
		return cmp.Or(text, "t.Fail or t.FailNow was called, or a subtest has failed that has not ended yet"), true
	default:
		return text, false
	}
}

// ErrGoexit is the error of a function that has neither returned nor panicked.
var ErrGoexit = errors.New("it has ended its goroutine, for example with t.FailNow")

// apart calls a function of the test on a goroutine of its own, so that t.FailNow does not end the simulation. A panic
// becomes an error.
func apart(f func() error) error {
	done := make(chan error)
	go func() {
		err := ErrGoexit
		defer func() {
			if v := recover(); v != nil {
				err = stack.Recovered(v)
			}
			done <- err
		}()
		err = f()
	}()
	return <-done
}

// Check calls a check of the test, and returns what is wrong, or nil.
func (a *Assertions) Check(f func() error) error {
	err := apart(f)
	if text, failed := a.Take(); failed {
		return errors.New(text)
	}
	return err
}
