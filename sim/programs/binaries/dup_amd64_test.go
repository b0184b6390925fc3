//go:build linux

package binaries

import "testing"

func TestDup2(t *testing.T) {
	if got := runProgram(t, endCases, "dup2"); got != "<nil> <nil> bad file descriptor\nseven\n" {
		t.Error(got)
	}
}
