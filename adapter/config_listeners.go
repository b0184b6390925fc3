package adapter

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/internal/input"
)

// KafkaListenerConfig describes one port for Kafka clients.
type KafkaListenerConfig struct {
	// Name connects the listeners of different nodes: a client gets the addresses of those with the same name.
	// It has up to 64 letters, digits, underscores and hyphens, and the letter case does not matter. The
	// listener in the key `kafka` has the name "default".
	Name string `yaml:"name"`

	// Listen is the address (host:port) at which the listener accepts connections.
	Listen string `yaml:"listen"`

	// Advertised is the address (host:port) that clients of this listener get for this node. They must be able
	// to reach it. Default: the address in `listen`.
	Advertised string `yaml:"advertised,omitempty"`

	// Authentication is "required" or "none". With "none" on a node that otherwise requires logins, clients of
	// this listener need none. They are then the user ANONYMOUS, to whom the access rules apply. Default: the
	// value of security.authentication.
	Authentication string `yaml:"authentication,omitempty"`

	// MaxConnections limits the open connections of this listener, so that its clients cannot use up those of
	// the others. Default: 0, only the limit for all listeners together applies.
	MaxConnections int `yaml:"maxConnections,omitempty"`

	// TLS has what differs from the node's section tls.
	TLS ListenerTLSConfig `yaml:"tls,omitempty"`
}

// ListenerTLSConfig is the section tls of a listener. Its files are read again after they have changed.
type ListenerTLSConfig struct {
	// Certificate is the file with the certificate that this listener shows, followed by those of intermediate
	// authorities. It must be valid for the advertised host. Default: that of the node.
	Certificate string `yaml:"certificate,omitempty"`

	// Key is the file with the private key of the listener's certificate. Default: that of the node.
	Key string `yaml:"key,omitempty"`

	// Authority is the file with the certificates of the authorities that sign the certificates of this
	// listener's clients. Such a certificate replaces a login, under whatever name it has. Default: that of the node.
	Authority string `yaml:"authority,omitempty"`

	// Clients says whether clients of this listener use TLS: off, accept or require. Default: require, if the
	// listener has a certificate of its own; otherwise the value of the node.
	Clients secure.Mode `yaml:"clients,omitempty"`

	// ClientCertAuth requires each client that uses TLS to show a certificate. Default: the value of the node.
	ClientCertAuth *bool `yaml:"clientCertAuth,omitempty"`
}

// maxListeners limits the listeners of a node, because it repeats their addresses in each announcement.
const maxListeners = 16

var listenerName = regexp.MustCompile(`^[a-zA-Z0-9_-]{1,64}$`)

// listener is a port for Kafka clients, with all defaults filled in.
type listener struct {
	name               string // empty for the default listener, as in the engine
	key                string // how messages name it
	listen, advertised string
	authentication     string // empty if neither the listener nor the node has a value
	choosesNone        bool   // the listener itself has the value "none"
	choosesMode        bool   // the listener or the node has the key tls.clients
	connections        int
	tls                TLSConfig
}

// listeners returns all ports for Kafka clients. The one in the key kafka is the first.
func (c *Config) listeners() (all []listener) {
	if c.Kafka != "" {
		all = append(all, c.listener(&KafkaListenerConfig{Name: kafka.DefaultListener, Listen: c.Kafka, Advertised: c.KafkaAdvertised}))
		all[0].key = "kafka"
	}
	for i := range c.KafkaListeners {
		all = append(all, c.listener(&c.KafkaListeners[i]))
	}
	return all
}

func (c *Config) listener(l *KafkaListenerConfig) listener {
	name := strings.ToLower(l.Name)
	if name == kafka.DefaultListener {
		name = ""
	}
	all := listener{
		name: name, key: "kafkaListeners: " + l.Name, listen: l.Listen, advertised: cmp.Or(l.Advertised, l.Listen),
		authentication: strings.ToLower(cmp.Or(l.Authentication, c.Security.Authentication)),
		connections:    l.MaxConnections, tls: l.TLS.over(c.TLS),
		choosesNone: strings.EqualFold(l.Authentication, loginNone),
		choosesMode: cmp.Or(l.TLS.Clients, c.TLS.Clients) != "",
	}
	if l.TLS.ClientCertAuth == nil && !all.choosesNone && all.tls.Authority != "" && c.impliesCertificates(l.Listen) {
		all.tls.ClientCertAuth = true
	}
	return all
}

// over returns the node's settings, with those replaced that the listener sets.
func (l *ListenerTLSConfig) over(node TLSConfig) TLSConfig {
	t := node.withDefaults()
	t.Peers = secure.Off
	if l.Certificate != "" || l.Key != "" {
		t.Certificate, t.Key, t.Clients = l.Certificate, l.Key, secure.Require
	}
	set(&t.Authority, l.Authority)
	set(&t.Clients, l.Clients)
	if l.ClientCertAuth != nil {
		t.ClientCertAuth = *l.ClientCertAuth
	}
	return t
}

// servesKafka reports whether the node has a port for Kafka clients.
func (c *Config) servesKafka() bool { return c.Kafka != "" || len(c.KafkaListeners) > 0 }

// kafkaAddress returns the address that stands for this node in its status: that of its first listener.
func (c *Config) kafkaAddress() string {
	if all := c.listeners(); len(all) > 0 {
		return all[0].advertised
	}
	return ""
}

// announcedAddresses returns the advertised address of the default listener, and those of the others.
func (c *Config) announcedAddresses() (usual string, named []announce.Listener) {
	for _, l := range c.listeners() {
		if l.name == "" {
			usual = l.advertised
		} else {
			named = append(named, announce.Listener{Name: l.name, Address: l.advertised})
		}
	}
	return usual, named
}

func (c *Config) checkListeners() error {
	if len(c.KafkaListeners) > maxListeners {
		return inputf("kafkaListeners: there are %d; use at most %d", len(c.KafkaListeners), maxListeners)
	}
	for i := range c.KafkaListeners {
		l := &c.KafkaListeners[i]
		if !listenerName.MatchString(l.Name) {
			return inputf("kafkaListeners: name %q: use 1 to 64 letters, digits, underscores and hyphens", l.Name)
		}
		if err := c.checkListener(l); err != nil {
			return inputf("kafkaListeners: %s: %w", l.Name, err)
		}
	}
	all := c.listeners()
	for i := range all {
		for k := range i {
			if err := all[i].checkBeside(&all[k]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Config) checkListener(in *KafkaListenerConfig) error {
	l := c.listener(in)
	if err := checkAddress("listen", l.listen); err != nil {
		return err
	}
	if err := input.Dialable(l.advertised); err != nil {
		return fmt.Errorf("advertised: %w; set the address (host:port) at which the clients of this listener reach the node", err)
	}
	switch {
	case !slices.Contains([]string{"", loginRequired, loginNone}, l.authentication):
		return inputf("authentication is %q; use required or none", in.Authentication)
	case l.authentication == loginRequired && !c.demandsLogin():
		return inputf("authentication: a login here would protect nothing, because the node's other ports are open to everybody; " +
			"set security.authentication to required, and authentication to none at each listener that needs no login")
	case l.connections < 0:
		return inputf("maxConnections is negative; leave it out for no limit")
	case (in.TLS.Certificate == "") != (in.TLS.Key == ""):
		return inputf("tls: set both certificate and key, or neither to use those of the node")
	case l.tls.Clients == secure.Off && in.TLS.Clients == "" && in.TLS.Authority != "",
		l.tls.Clients == secure.Off && in.TLS.ClientCertAuth != nil && *in.TLS.ClientCertAuth:
		return inputf("tls: clients cannot show certificates, because the listener does not use TLS; set clients to require")
	}
	return l.tls.validate()
}

// checkBeside returns an error if a node cannot have both listeners. As in Kafka, two of them may advertise the
// same address, which leads to different ports in different networks.
func (l *listener) checkBeside(earlier *listener) error {
	switch {
	case l.name == earlier.name && earlier.key == "kafka":
		return inputf("%s: this is the name of the listener in the key kafka; choose another name, or remove the key kafka", l.key)
	case l.name == earlier.name:
		return inputf("%s is listed twice", l.key)
	case samePort(l.listen, earlier.listen):
		return inputf("%s: listen: %s is taken by %s (%s); give each listener its own port", l.key, l.listen, earlier.key, earlier.listen)
	}
	return nil
}

// samePort reports whether a process cannot listen at both of two valid addresses.
func samePort(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	all := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	return portA == portB && (strings.EqualFold(hostA, hostB) || all(hostA) || all(hostB))
}

// shown returns the name of the listener for the log.
func (l *listener) shown() string { return cmp.Or(l.name, kafka.DefaultListener) }
