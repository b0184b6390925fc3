// Package shorttest keeps "go test -short ./..." within two minutes on two cores. It leaves long sweeps to CI, and the
// most expensive cases to ".ci/run --long".
package shorttest

import (
	"flag"
	"os"
	"testing"
)

// Skip skips a test with -short. It is for tests that take about a second of processor time or more, such as those
// that build programs, and for tests that wait for many seconds.
func Skip(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}

// Sweep skips a test unless -run has chosen it, or LOCKSTEP_SWEEPS or LOCKSTEP_LONG is set. CI sets LOCKSTEP_SWEEPS for each
// change. It is for tests that take five seconds of processor time or more, because they make many runs or compile the
// simulator for them.
func Sweep(t testing.TB) {
	t.Helper()
	Skip(t)
	chosen := flag.Lookup("test.run").Value.String() != ""
	if !chosen && os.Getenv("LOCKSTEP_SWEEPS") == "" && !Long() {
		t.Skip("it makes many simulated runs; set LOCKSTEP_SWEEPS=1, as CI does")
	}
}

// Choose returns few with -short, and all otherwise: a number of seeds, for example, or a list of cases.
func Choose[T any](few, all T) T {
	if testing.Short() {
		return few
	}
	return all
}

// Long reports whether LOCKSTEP_LONG asks for all cases, and -short does not object.
func Long() bool { return os.Getenv("LOCKSTEP_LONG") != "" && !testing.Short() }

// OnlyLong skips a test unless Long is true. The reason says what the test costs.
func OnlyLong(t testing.TB, reason string) {
	t.Helper()
	if !Long() {
		t.Skip(reason + "; set LOCKSTEP_LONG=1")
	}
}

// ChooseLong returns all if Long is true, and usual otherwise.
func ChooseLong[T any](usual, all T) T {
	if Long() {
		return all
	}
	return usual
}
