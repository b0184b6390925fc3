// Package freeport chooses loopback ports for nodes that run on this machine for a short time, such as
// those of a test or a benchmark. Several processes that use it at the same time get different ports, also for nodes
// that have not started yet.
package freeport

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// Operating systems by default choose the local ports of outgoing connections above last. So no
// connection takes a port from first to last while its node does not listen there.
const (
	first = 10_000
	last  = 29_999
)

// blockPorts is the number of ports that are reserved at once. A caller can get fewer than that in a row.
const blockPorts = 200

// reserved describes ports that only this process uses.
var reserved struct {
	sync.Mutex
	next, end int            // range of the unused ports in the newest block
	held      []net.Listener // the first port of each block, which stays open and so reserves the block
}

// Listen opens listeners on n consecutive free loopback ports. It never returns a port twice.
func Listen(n int) ([]net.Listener, error) {
	reserved.Lock()
	defer reserved.Unlock()
	for range 1000 {
		if reserved.next+n > reserved.end {
			reserve()
			continue
		}
		from := reserved.next
		reserved.next += n
		if all := listenFrom(from, n); all != nil {
			return all, nil
		}
	}
	return nil, fmt.Errorf("found no %d consecutive free ports from %d to %d", n, first, last)
}

// reserve tries to reserve a random block of ports.
func reserve() {
	from := first + rand.IntN((last+1-first)/blockPorts)*blockPorts
	if held := listenFrom(from, 1); held != nil {
		reserved.held = append(reserved.held, held...)
		reserved.next, reserved.end = from+1, from+blockPorts
	}
}

// listenFrom listens on n consecutive ports. It returns nil if one of them is in use.
func listenFrom(from, n int) (all []net.Listener) {
	for i := range n {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", from+i))
		if err != nil {
			closeAll(all)
			return nil
		}
		all = append(all, l)
	}
	return all
}

func closeAll(all []net.Listener) {
	for _, l := range all {
		_ = l.Close() // the port was only opened as a check
	}
}

// Addresses returns n loopback addresses whose ports are consecutive and free.
func Addresses(n int) (addresses []string, err error) {
	all, err := Listen(n)
	for _, l := range all {
		addresses = append(addresses, l.Addr().String())
	}
	closeAll(all)
	for _, address := range addresses {
		awaitClosed(address)
	}
	return addresses, err
}

// awaitClosed waits until a listener that this process has closed is gone. While another goroutine starts a program,
// the new process has a copy of every socket for a moment, so the port is still in use.
func awaitClosed(address string) {
	c, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return
	}
	// Nobody accepts the connection, so it is reset when the last copy of the listener is closed.
	_ = c.SetReadDeadline(time.Now().Add(5 * time.Second))
	_, _ = c.Read(make([]byte, 1))
	_ = c.Close()
}
