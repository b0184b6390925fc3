package adapter

import (
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// waitingAdmin serves the admin port while a node waits before it formats its directory. There is no node yet, so all
// paths answer with status 503 and the reason. The zero value serves nothing.
type waitingAdmin struct {
	why    atomic.Pointer[string]
	server *http.Server
	serves sync.WaitGroup
}

// say sets the reason, and opens the port unless it is open. If the port is in use, the next call tries again: the node
// may be waiting for the end of the process that has it.
func (a *waitingAdmin) say(c *Config, log *slog.Logger, why string) {
	a.why.Store(new("the node waits before it formats its empty data directory: " + why))
	if a.server != nil || c.Admin == "" {
		return
	}
	l, err := net.Listen("tcp", c.Admin)
	if err != nil {
		return
	}
	answer := func(w http.ResponseWriter, _ *http.Request) { answerProbe(w, *a.why.Load()) }
	mux := http.NewServeMux()
	mux.HandleFunc("GET /", c.guardConsole(l.Addr(), answer))
	for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
		mux.HandleFunc("GET "+path, answer)
	}
	a.server = newAdminServer(mux, new(httpConnections), log)
	// The error of Serve does not matter, because it only says that the server was closed.
	a.serves.Go(func() { _ = a.server.Serve(l) })
}

// close leaves the port to the node.
func (a *waitingAdmin) close() {
	if a.server != nil {
		_ = a.server.Close() // Serve closes the listener in any case
		a.serves.Wait()
	}
}
