package tutorial_test

import (
	"os/exec"
	"testing"
)

func TestOutsideAPI(t *testing.T) {
	r := newReader(t, `^(PASS|FAIL) seeds|^shop exits with code `)
	const installed = `/usr/bin/python3 -c 'import ssl' && /usr/bin/curl --rate 1/s -V && openssl version`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", installed).CombinedOutput(); err != nil {
		t.Skipf("a program that the page uses is missing: %s", out)
	}
	r.run(`go -C "$LOCKSTEP" install ./cmd/sim`, "")
	r.follow("outside-api.md")
	r.patch("cluster.yaml", "-faults: reset\n+faults: none\n")
	r.run("sim run cluster.yaml --seed 1", "") // only the fault makes the client repeat a charge
}
