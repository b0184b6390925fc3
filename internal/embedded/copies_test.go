package embedded

import (
	"testing"
	"testing/synctest"
)

// TestAPanicEndsAFetch checks that reads go on after the state's own code has panicked in a program that recovers
// from panics, as net/http does.
func TestAPanicEndsAFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c copies[int]
		func() {
			defer func() { _ = recover() }()
			_, _, _ = c.get(t.Context(), 1, 1, func() (int, uint64, error) { panic("the code of a state") })
		}()
		if got, _, err := c.get(t.Context(), 1, 1, func() (int, uint64, error) { return 7, 1, nil }); got != 7 || err != nil {
			t.Errorf("%d, %v", got, err)
		}
	})
}
