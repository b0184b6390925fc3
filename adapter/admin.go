package adapter

import (
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// serveAdmin serves the console, /healthz, /readyz, /metrics and /status until the node is stopped.
func (n *Node) serveAdmin(l net.Listener) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(newMetrics(n), collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(n.cfg.Metrics...)
	mux := http.NewServeMux()
	n.console = newConsole(n)
	mux.HandleFunc("GET /{$}", n.cfg.guardConsole(l.Addr(), n.console.page))
	mux.HandleFunc("GET /overview", n.cfg.guardConsole(l.Addr(), n.console.data))
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", n.health)
	mux.HandleFunc("GET /readyz", n.readiness)
	mux.HandleFunc("GET /status", n.cfg.guardConsole(l.Addr(), n.statusPage))
	n.admin = newAdminServer(mux, &n.adminConns, n.log)
	// The error of Serve does not matter, because it only says that the server was closed.
	n.serves.Go(func() { _ = n.admin.Serve(l) })
}

func newAdminServer(h http.Handler, open *httpConnections, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: h, ReadTimeout: 10 * time.Second, WriteTimeout: time.Minute, IdleTimeout: 2 * time.Minute,
		ConnState: open.changed,
		ErrorLog:  slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

func (n *Node) statusPage(w http.ResponseWriter, r *http.Request) {
	s, ok := n.clusterStatus(r.Context())
	if !ok {
		http.Error(w, "the node has stopped", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	_ = e.Encode(s) // an error means that the client has disconnected
}
