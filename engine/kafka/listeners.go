package kafka

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// DefaultListener is the name that people see for the listener with the empty name, which is the only one of
// most nodes.
const DefaultListener = "default"

// Listener describes a port of this node for Kafka's tools.
type Listener struct {
	Name               string // as in Request.Listener
	Listen, Advertised string // host:port
	Protocol           string // PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
}

// lookUp returns a node's address for the client of a request. `lacks` reports that the node is up, but does
// not have the client's listener.
func (s *Server) lookUp(r *Request, id env.NodeID) (address string, lacks bool) {
	switch {
	case s.ListenerAddress != nil:
		return s.ListenerAddress(r.Listener, id)
	case r.Listener == "":
		return s.node.ClientAddress(id), false
	}
	return "", false
}

// address returns the host and the port at which the client of a request reaches a node: those of the node's
// listener that has the same name as the one that received the request.
func (s *Server) address(r *Request, id env.NodeID) (host string, port int32, ok bool) {
	address, _ := s.lookUp(r, id)
	colon := strings.LastIndexByte(address, ':')
	if colon < 1 {
		return "", 0, false
	}
	n, err := strconv.ParseUint(address[colon+1:], 10, 16)
	return strings.Trim(address[:colon], "[]"), int32(n), err == nil
}

// listenerNotFound is Kafka's error code LISTENER_NOT_FOUND, which Metadata has from this version on.
const listenerNotFound, firstWithListenerNotFound = 72, 6

// whyUnreachable returns the error code, in the answer to Metadata, of a partition whose leader has no address.
func (s *Server) whyUnreachable(r *Request, leader env.NodeID) int16 {
	if _, lacks := s.lookUp(r, leader); lacks && r.Version >= firstWithListenerNotFound {
		return listenerNotFound
	}
	return int16(engine.LeaderNotAvailable)
}

// listenerConfigs returns the settings that describe this node's listeners. As in Kafka, each client sees all
// of them.
func (s *Server) listenerConfigs() []config {
	if len(s.Listeners) == 0 {
		return nil
	}
	var advertised, protocols, listen []string
	for _, l := range s.Listeners {
		name := strings.ToUpper(cmp.Or(l.Name, DefaultListener))
		advertised = append(advertised, name+"://"+l.Advertised)
		protocols = append(protocols, name+":"+l.Protocol)
		listen = append(listen, name+"://"+l.Listen)
	}
	return []config{
		configured("advertised.listeners", advertised, kmsg.ConfigTypeList),
		configured("listener.security.protocol.map", protocols, kmsg.ConfigTypeString),
		configured("listeners", listen, kmsg.ConfigTypeList),
	}
}

// configured returns a setting whose values are from the node's configuration file.
func configured(name string, values []string, kind kmsg.ConfigType) config {
	c := byDefault(name, strings.Join(values, ","), kind)
	c.IsDefault, c.Source = false, kmsg.ConfigSourceStaticBrokerConfig
	c.ConfigSynonyms[0].Source = c.Source
	return c
}
