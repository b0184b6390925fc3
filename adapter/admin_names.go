package adapter

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
)

// Any web page can let its own host name point to 127.0.0.1, and then read what a browser finds there (DNS
// rebinding). The header Host has that foreign name, so the console checks it.

// localNames are the names of a machine for itself and for its containers. No web page can have them.
var localNames = []string{"localhost", "host.docker.internal", "host.containers.internal"}

// guardNames returns a handler that refuses requests for foreign host names. The admin port listens at the address
// `at`. If other machines can reach it, they may know it by any name, so only Config.AdminNames turns the check on.
func (c *Config) guardNames(at net.Addr, serve http.HandlerFunc) http.HandlerFunc {
	if tcp, ok := at.(*net.TCPAddr); ok && !tcp.IP.IsLoopback() && len(c.AdminNames) == 0 {
		return serve
	}
	own, _ := os.Hostname() // without it, the other names still work
	known := slices.Concat(localNames, c.AdminNames, []string{own, c.Admin, c.Listen, c.KafkaAdvertised, c.address(c.Node)})
	for _, l := range c.listeners() {
		known = append(known, l.listen, l.advertised)
	}
	for i := range known {
		known[i] = hostName(known[i])
	}
	return func(w http.ResponseWriter, r *http.Request) {
		name := hostName(r.Host)
		if _, err := netip.ParseAddr(name); err == nil || name == "" || strings.HasSuffix(name, ".localhost") || slices.Contains(known, name) {
			serve(w, r)
			return
		}
		http.Error(w, fmt.Sprintf("This node does not show its state under the host name %q, because a foreign web page could use such a name. "+
			"Use localhost or an IP address, or add the name to \"adminNames\" in the node's configuration and restart the node.", name), http.StatusForbidden)
	}
}

// hostName returns the host of an address, which need not have a port, in the form in which names are compared.
func hostName(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return strings.ToLower(strings.TrimSuffix(strings.Trim(address, "[]"), "."))
}

func (c *Config) checkAdminNames() error {
	for _, name := range c.AdminNames {
		if hostName(name) == "" || strings.ContainsAny(name, "/*@, ") {
			return inputf("adminNames: %q is not a host name; write each name in full and without http://, such as [console.example.com]", name)
		}
	}
	return nil
}
