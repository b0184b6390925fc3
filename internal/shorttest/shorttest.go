// Package shorttest keeps a plain "go test" quick, by making expensive tests opt-in. There are three levels:
//
//	go test                     the quick tests, with few cases
//	LOCKSTEP_SWEEPS=1 go test   also the expensive tests and all usual cases, as in CI for each change
//	LOCKSTEP_LONG=1 go test     also the most expensive cases, as in ".ci/run --long"
//
// A test that -run chooses runs as with LOCKSTEP_SWEEPS. The flag -short always means the first level.
package shorttest

import (
	"flag"
	"os"
	"strings"
	"testing"
)

// Sweeps reports whether the expensive tests are wanted. The flags must have been parsed.
func Sweeps() bool {
	chosen := flagText("test.run") != "" || flagText("test.bench") != "" || flagText("test.fuzz") != ""
	return !testing.Short() && (chosen || os.Getenv("LOCKSTEP_SWEEPS") != "" || Long())
}

func flagText(name string) string { return flag.Lookup(name).Value.String() }

// Skip skips a test unless Sweeps is true. It is for tests that take about a second of processor time or more, that
// build programs, or that wait for many seconds.
func Skip(t testing.TB) {
	t.Helper()
	if !Sweeps() {
		t.Skip("it is expensive; set LOCKSTEP_SWEEPS=1, as CI does")
	}
}

// OnlyByName skips a test unless -run contains its whole name. It is for tests that need installed packages, and have a
// step of CI that installs them. The reason says what the test needs.
func OnlyByName(t testing.TB, reason string) {
	t.Helper()
	if !strings.Contains(flagText("test.run"), t.Name()) {
		t.Skip(reason + "; add -run " + t.Name())
	}
}

// Choose returns all if Sweeps is true, and few otherwise: a number of seeds, for example, or a list of cases.
func Choose[T any](few, all T) T {
	if Sweeps() {
		return all
	}
	return few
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
