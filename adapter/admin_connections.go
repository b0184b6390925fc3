package adapter

import (
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
)

// httpConnections limits the connections to the admin port. A new one replaces the one on which nothing has
// happened for the longest time. If new ones were refused, idle or slow clients could make the probes fail.
type httpConnections struct {
	evicted atomic.Uint64

	mu   sync.Mutex
	open []net.Conn // in the order in which their states have changed
}

// changed is the function http.Server.ConnState.
func (h *httpConnections) changed(c net.Conn, state http.ConnState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = slices.DeleteFunc(h.open, func(o net.Conn) bool { return o == c })
	if state == http.StateClosed || state == http.StateHijacked {
		return
	}
	if h.open = append(h.open, c); state == http.StateNew && len(h.open) > adminConnections {
		h.evicted.Add(1)
		_ = h.open[0].Close() // an error means that it has ended by itself
		h.open = slices.Delete(h.open, 0, 1)
	}
}
