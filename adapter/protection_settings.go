package adapter

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/internal/input"
)

// A cluster is only as well protected as its most open node. So each node reports how it protects its port. The status
// shows differences, and the configuration of a new node is made from these reports.

const (
	authenticationKey = "security.authentication"
	nodeSecretKey     = "security.nodeSecret"
	clientsKey        = "tls.clients"
	peersKey          = "tls.peers"
	certificatesKey   = "tls.clientCertAuth"

	keySet    = "set"
	keyNotSet = "not set"
)

// protectionSettings returns the settings that decide who may use the node.
func (c *Config) protectionSettings() []rpc.Setting {
	t := c.TLS.withDefaults()
	all := []rpc.Setting{
		{Key: authenticationKey, Value: cmp.Or(c.Security.Authentication, keyNotSet)},
		{Key: clientsKey, Value: string(t.Clients)},
		{Key: peersKey, Value: string(t.Peers)},
		{Key: certificatesKey, Value: strconv.FormatBool(t.ClientCertAuth)},
	}
	if !c.demandsLogin() {
		return all
	}
	secret := keyNotSet
	if c.Security.NodeSecret != "" {
		secret = keySet
	}
	names, _ := json.Marshal(slices.Sorted(slices.Values(c.Security.SuperUsers))) // strings can always be encoded
	return append(all,
		rpc.Setting{Key: nodeSecretKey, Value: secret}, rpc.Setting{Key: rpc.SuperUsersKey, Value: string(names)})
}

// Protect fills in the sections security and tls of a new node, so that it demands what the other nodes demand. If they
// differ, it follows one that demands logins. The files that the sections name are next to the configuration.
//
// It returns false if no node reports its protection, as in release 0.8.0. The sections then have only what the
// connection of the Admin shows, and the user has to complete them.
func (a *Admin) Protect(ctx context.Context, c *Config) (complete bool) {
	name := fmt.Sprintf("node-%d", c.Node)
	files := TLSConfig{Certificate: name + ".crt", Key: name + ".key", Authority: "ca.crt"}
	reported := a.strictest(ctx)
	if reported == nil {
		if secure.FromContext(ctx) != nil {
			c.TLS = files
		}
		if rpc.UserOf(ctx) != "" {
			c.Security.Authentication = loginRequired
		}
		return false
	}
	if value := reported[authenticationKey]; value != keyNotSet {
		c.Security.Authentication = value
	}
	if reported[nodeSecretKey] == keySet || (c.demandsLogin() && secure.Mode(reported[peersKey]) != secure.Require) {
		c.Security.NodeSecret = "nodes.secret"
	}
	files.Clients = secure.Mode(reported[clientsKey])
	files.Peers = secure.Mode(reported[peersKey])
	files.ClientCertAuth = reported[certificatesKey] == "true"
	switch {
	case files.used():
		c.TLS = files
	case c.demandsLogin() && c.hasRemoteOthers(): // so the other nodes have made this choice
		c.TLS = TLSConfig{Clients: secure.Off, Peers: secure.Off}
	}
	return !c.demandsLogin() || json.Unmarshal([]byte(reported[rpc.SuperUsersKey]), &c.Security.SuperUsers) == nil
}

// hasRemoteOthers reports whether other machines can reach one of the other nodes.
func (c *Config) hasRemoteOthers() bool {
	return slices.ContainsFunc(c.Nodes, func(n NodeConfig) bool { return n.ID != c.Node && !input.Loopback(n.Address) })
}

// strictest returns the settings of the node with the strictest value of security.authentication, or nil if no node
// reports that key.
func (a *Admin) strictest(ctx context.Context) map[string]string {
	answers := statusWithin(ctx, a.nodes, a.statusLimit, rpc.Status)
	for _, value := range []string{loginRequired, keyNotSet, loginNone} {
		for _, n := range a.nodes {
			settings := answers[n.ID].Settings
			if !slices.Contains(settings, rpc.Setting{Key: authenticationKey, Value: value}) {
				continue
			}
			all := map[string]string{}
			for _, s := range settings {
				all[s.Key] = s.Value
			}
			return all
		}
	}
	return nil
}
