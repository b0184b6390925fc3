package kafka

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/kafka"
)

// Port has the settings of one of the ports at which a Listener accepts connections. Kafka and the node's
// configuration call each such port a listener.
type Port struct {
	// Name selects the addresses of the nodes that clients of this port get (see Config.ListenerAddress).
	Name string
	// Listen and Advertised are the port's addresses, which Kafka's tools show.
	Listen, Advertised string
	// Connections limits the open connections of this port, within Config.Connections. 0 means no limit of its own.
	Connections int
	// TLS makes the port accept clients that use TLS. If it is nil, connections are not encrypted.
	TLS *secure.Server
	// Anonymous admits clients without a login, although Config.Login demands one. They are the user
	// ANONYMOUS, and may do only what the access rules allow this user.
	Anonymous bool
}

// Anonymous is the principal of a client that has not logged in, as in Kafka.
const Anonymous = "User:ANONYMOUS"

// port is a Port with its state, which Listener.mu protects.
type port struct {
	Port
	open     int
	refused  uint64
	reported time.Time // time of the last log message about refused connections
}

// shown returns the name of the port for logs and metrics.
func (p *Port) shown() string { return cmp.Or(p.Name, kafka.DefaultListener) }

// describe returns the port as Kafka's tools show it. What clients may choose, they do not see.
func (p *Port) describe(demandsLogin bool) kafka.Listener {
	protocol := "PLAINTEXT"
	if p.TLS.Requires() {
		protocol = "SSL"
	}
	if demandsLogin && !p.Anonymous {
		protocol = "SASL_" + protocol
	}
	return kafka.Listener{Name: p.Name, Listen: p.Listen, Advertised: p.Advertised, Protocol: protocol}
}

// PortStats has the load of one port.
type PortStats struct {
	Name    string
	Open    int    // open connections
	Refused uint64 // connections that were closed because too many were open, here or over all ports
}

// refusedEvery is how often the log repeats that connections are refused.
const refusedEvery = 10 * time.Second

// hasRoom reports whether a port may have another connection. If not, it counts and logs the refusal. The caller
// must hold mu.
func (s *Listener) hasRoom(p *port) bool {
	limit, remedy := s.cfg.Connections, "raise the process's limit of open files"
	switch {
	case p.Connections > 0 && p.open >= p.Connections:
		limit, remedy = p.Connections, "raise maxConnections of the listener"
	case limit == 0 || len(s.open) < limit:
		return true
	}
	p.refused++
	s.counters.add(func(s *Stats) { s.Refused++ })
	if time.Since(p.reported) > refusedEvery {
		p.reported = time.Now()
		s.cfg.Log.Warn("connections of Kafka clients are refused because too many are open; "+remedy+", or find the clients that do not close their connections",
			"limit", limit, "listener", p.shown())
	}
	return false
}
