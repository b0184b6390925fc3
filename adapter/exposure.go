package adapter

import (
	"net"
	"net/http"
	"slices"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/internal/input"
)

// This file decides what other machines get from the ports of a node. A port that they can reach needs logins, client
// certificates, or the explicit choice of neither. A port on a loopback address needs nothing.

// entrance is a port at which clients can read and change data: the node's own, or one for Kafka clients.
type entrance struct {
	key, listen string
	tls         TLSConfig // with all defaults filled in
	open        bool      // the configuration chooses neither logins nor certificates
	hasMode     bool      // the configuration says whether clients use TLS, instead of leaving it to the default
	own         bool      // the other nodes use this port, too
}

func (c *Config) entrances() []entrance {
	all := []entrance{{
		key: "listen", listen: c.Listen, tls: c.ownTLS(), own: true,
		open: c.trustsNetwork(), hasMode: c.TLS.Clients != "",
	}}
	for _, l := range c.listeners() {
		all = append(all, entrance{
			key: l.key, listen: l.listen, tls: l.tls, open: l.choosesNone || c.trustsNetwork(), hasMode: l.choosesMode,
		})
	}
	return all
}

// trustsNetwork reports whether the configuration lets everybody in. Beside tls.clientCertAuth, the value "none" only
// says that there are no logins.
func (c *Config) trustsNetwork() bool {
	return c.Security.Authentication == loginNone && !c.TLS.demandsCertificates()
}

// impliesCertificates reports whether TLS at an address demands client certificates without being told to. That is so
// where nothing else would keep strangers out, and nobody has chosen to let them in.
func (c *Config) impliesCertificates(listen string) bool {
	return !c.demandsLogin() && c.Security.Authentication != loginNone && !input.Loopback(listen)
}

// ownTLS returns the settings for TLS at the node's own port.
func (c *Config) ownTLS() TLSConfig {
	t := c.TLS.withDefaults()
	t.ClientCertAuth = t.ClientCertAuth || (t.Authority != "" && c.impliesCertificates(c.Listen))
	return t
}

// checkExposure returns an error if other machines could use a port, or read a password or the nodes' secret on the
// network, although the configuration does not choose that.
func (c *Config) checkExposure() error {
	for _, e := range c.entrances() {
		if input.Loopback(e.listen) {
			continue
		}
		if risk, remedy := c.risk(&e); risk != "" {
			return inputf("%s: %s can be reached from other machines, and %s; %s", e.key, e.listen, risk, remedy)
		}
	}
	remote := slices.ContainsFunc(c.Nodes, func(n NodeConfig) bool { return !input.Loopback(n.Address) })
	if remote && c.demandsLogin() && c.Security.NodeSecret != "" && c.TLS.Peers == "" && !c.TLS.used() {
		return inputf("security: nodeSecret: the secret would travel to other machines in the clear; %s", encryptOrNot)
	}
	return nil
}

const encryptOrNot = `set tls.certificate, tls.key and tls.authority, or write "tls: {clients: off, peers: off}" ` +
	"if nobody can listen in on the network"

// risk returns what other machines could do at a port, and what to write against it. Both are empty if the port is
// protected, or open by choice.
func (c *Config) risk(e *entrance) (risk, remedy string) {
	const everything = "everybody there could read and change everything"
	switch {
	case e.open:
		return "", ""
	case c.demandsLogin() && e.tls.Clients == secure.Off && !e.hasMode:
		return "passwords would travel in the clear", encryptOrNot
	case c.demandsLogin():
		return "", ""
	case !e.tls.demandsCertificates():
		return everything, c.closeOrOpen(e)
	case e.own && e.tls.Peers != secure.Require:
		return "everybody there could pose as a node", c.closeOrOpen(e)
	}
	return "", ""
}

// closeOrOpen says how to protect a port without logins, and how to leave it open.
func (c *Config) closeOrOpen(e *entrance) string {
	switch {
	case c.StateTopic != "":
		return "set Certificate, Key and Authority in Config.TLS, and leave its modes at require; " +
			"or set Config.TrustNetwork, without TLS.ClientCertAuth, if you trust the network"
	case !e.own && c.TLS.demandsCertificates():
		return `let it demand client certificates like the node's own port, or give it "authentication: none" ` +
			"if you trust its network"
	case c.TLS.demandsCertificates():
		return `set tls.peers to require, or replace tls.clientCertAuth with "security: {authentication: none}" ` +
			"if you trust the network"
	}
	return "set security.authentication to required for logins, or set tls.certificate, tls.key and tls.authority " +
		`with the modes at require for client certificates, or write "security: {authentication: none}" ` +
		"if you trust the network"
}

// guardConsole returns a handler for a page that shows topics, users or hosts. The admin port listens at the address
// `at`, and has neither TLS nor logins. So other machines get the page only by an explicit choice.
func (c *Config) guardConsole(at net.Addr, serve http.HandlerFunc) http.HandlerFunc {
	if c.OpenConsole || c.trustsNetwork() {
		return c.guardNames(at, serve)
	}
	key := `write "openConsole: true" in its configuration`
	if c.StateTopic != "" {
		key = "set Config.OpenConsole"
	}
	local := c.guardNames(&net.TCPAddr{IP: net.IPv6loopback}, serve)
	return func(w http.ResponseWriter, r *http.Request) {
		// A proxy beside the node may call from a loopback address for other machines, so both ends count.
		own, known := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
		if known && input.Loopback(own.String()) && input.Loopback(r.RemoteAddr) {
			local(w, r)
			return
		}
		http.Error(w, "This node shows its state only at a loopback address, because this port has no login. "+
			"To show topics, users and hosts to everybody who reaches it, "+key+".", http.StatusForbidden)
	}
}
