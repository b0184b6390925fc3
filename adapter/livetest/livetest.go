// Package livetest helps tests that run real nodes on this machine. It finds free ports, and waits
// until other goroutines or processes have reached a state.
package livetest

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/freeport"
)

// Listen opens listeners on consecutive free loopback ports. It never returns a port twice.
func Listen(t testing.TB, ports int) []net.Listener {
	t.Helper()
	all, err := freeport.Listen(ports)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Port returns the first of several consecutive free loopback ports.
func Port(t testing.TB, ports int) int {
	t.Helper()
	addresses, err := freeport.Addresses(ports)
	if err != nil {
		t.Fatal(err)
	}
	return int(netip.MustParseAddrPort(addresses[0]).Port())
}

// Address returns a loopback address with a free port.
func Address(t testing.TB) string {
	t.Helper()
	return fmt.Sprintf("127.0.0.1:%d", Port(t, 1))
}

// patience is how long Eventually waits. It is long because on a busy machine, a step that normally
// takes milliseconds may take minutes.
const patience = 2 * time.Minute

// Eventually calls a condition repeatedly until it is true. It returns false if that takes more
// than two minutes.
func Eventually(condition func() bool) bool {
	for started := time.Now(); time.Since(started) < patience; <-time.After(10 * time.Millisecond) {
		if condition() {
			return true
		}
	}
	return false
}
