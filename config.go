package lockstep

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/embedded"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Config is the configuration of a node. Dir, Node and Nodes are required.
type Config struct {
	// Dir is the directory for the node's data. It is created if necessary, and may be where a disk is mounted.
	Dir string

	// Nodes has the addresses (host:port) of the nodes. When the cluster begins, the list must be the same on all
	// nodes. To grow the cluster, add addresses at the end, and start the new nodes. A shorter list removes no node.
	// The nodes use these ports only among themselves and for the command "adapter".
	// Three nodes get a copy of each state, or all if there are fewer. "adapter partition reassign" moves them.
	Nodes []string

	// Node is the number of this node: 1 for the first address in Nodes.
	Node int

	// Address is the address of a node that joins the cluster without being in Nodes. Its number is higher than those
	// in Nodes, and was never used before. Start waits until the node is announced with "adapter node add".
	Address string

	// Listen is the address at which the node listens, if it differs from the one that the others use.
	Listen string

	// Admin is an address at which the node serves its metrics, its probes and a console over HTTP.
	// Default: none.
	Admin string

	// OpenConsole shows the console and /status, which have no login, to everybody who reaches Admin.
	// Default: they answer only at a loopback address, unless TrustNetwork is set.
	OpenConsole bool

	// Partitions is how many states there are. The key of a request selects one of them. Each has its own
	// leader, so several of them use more processors and disks. The number is fixed when the cluster is
	// created. Default: 1.
	Partitions int

	// Version is the newest version of the state's rules that this program knows. Increase it by one when you
	// change what Apply does with a command, and update one node after the other. Until all nodes know the
	// version, Apply must follow the old rules, because the copies of the state would differ otherwise. Then
	// the method Upgrade(version int) of the state is called, for each new version in turn, and each copy changes
	// to the new rules after the same command. After that, a node with an older program cannot use its copy any
	// more. Default: 0.
	Version int

	// TLS encrypts the connections between the nodes, and admits only nodes and administrators that have a
	// certificate of its authority. A node that other machines can reach needs either TLS or TrustNetwork.
	// Default: connections are not encrypted.
	TLS adapter.TLSConfig

	// TrustNetwork lets everybody who reaches the node's port read the states and administer the cluster. Together
	// with TLS, administrators then need a certificate only if TLS.ClientCertAuth is set.
	TrustNetwork bool

	// Tuning changes limits and timeouts. Most programs do not need it.
	Tuning adapter.TuningConfig

	// Log gets messages about the node. Default: slog.Default, for warnings and errors only.
	Log *slog.Logger
}

// Local returns the configurations of a cluster whose nodes all run on this machine. Their data is in the
// directory dir. They use the ports from 9101 on, two for each node.
func Local(dir string, nodes int) []Config {
	all := make([]Config, nodes)
	var addresses []string
	loopback := func(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
	for i := range nodes {
		addresses = append(addresses, loopback(adapter.DefaultPort+i))
	}
	for i := range all {
		all[i] = Config{
			Dir: filepath.Join(dir, fmt.Sprintf("node-%d", i+1)), Nodes: addresses, Node: i + 1,
			Admin: loopback(adapter.DefaultPort + nodes + i),
		}
	}
	return all
}

// adapter returns the configuration for package adapter.
func (c *Config) adapter() (a adapter.Config, err error) {
	a = adapter.Config{
		Cluster: 1, Node: uint64(max(c.Node, 0)), Data: filepath.Join(c.Dir, replicated.DataDir), Listen: c.Listen, Admin: c.Admin, Log: "info",
		TLS: c.TLS, Tuning: c.Tuning, StateVersion: uint64(c.Version), StateTopic: replicated.Topic,
	}
	a.OpenConsole = c.OpenConsole
	if c.TrustNetwork {
		a.Security.Authentication = "none"
	} else if c.TLS.Certificate != "" && c.TLS.Authority != "" {
		a.TLS.ClientCertAuth = true // there are no logins, so nothing else protects the port
	}
	switch {
	case len(c.Nodes) == 0:
		return a, errors.New("Config.Nodes is empty; list the addresses of all nodes, or use lockstep.Local")
	case c.Dir == "":
		return a, errors.New("Config.Dir is empty; set the directory for the node's data")
	case c.Node < 1:
		return a, fmt.Errorf("Config.Node is %d; set the number of this node: 1 for the first one in Config.Nodes", c.Node)
	case c.Version < 0 || c.Partitions < 0:
		return a, errors.New("Config.Version and Config.Partitions must not be negative")
	case c.Node > len(c.Nodes) && c.Address == "":
		return a, fmt.Errorf("Config.Nodes has no node %d; add its address at the end, or set Config.Address", c.Node)
	}
	for i, address := range c.Nodes {
		a.Nodes = append(a.Nodes, adapter.NodeConfig{ID: uint64(i + 1), Address: address})
		a.FirstNodes = append(a.FirstNodes, uint64(i+1))
	}
	own := c.Address
	if c.Node > len(c.Nodes) {
		a.Nodes = append(a.Nodes, adapter.NodeConfig{ID: uint64(c.Node), Address: c.Address})
	} else {
		own = c.Nodes[c.Node-1]
	}
	if a.Listen == "" {
		a.Listen = own
	}
	return a, nil
}

// checked returns a valid configuration for package adapter.
func (c *Config) checked() (adapter.Config, error) {
	a, err := c.adapter()
	if err != nil {
		return a, err
	}
	return a, a.Validate()
}

// logger returns Config.Log or its default.
func (c *Config) logger() *slog.Logger {
	if c.Log != nil {
		return c.Log
	}
	return embedded.DefaultLog()
}
