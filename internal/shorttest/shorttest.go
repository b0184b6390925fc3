// Package shorttest keeps "go test -short ./..." within two minutes on two cores. Without -short, it changes nothing.
package shorttest

import "testing"

// Skip skips a test with -short. It is for tests that take about a second of processor time or more, such as those
// that build programs, and for tests that wait for many seconds.
func Skip(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}

// Choose returns few with -short, and all otherwise: a number of seeds, for example, or a list of cases.
func Choose[T any](few, all T) T {
	if testing.Short() {
		return few
	}
	return all
}
