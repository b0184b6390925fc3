package adapter

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/internal/durable"
	"github.com/lockstep-log/lockstep/internal/input"
)

// DevConfig configures a cluster that runs on loopback in one process.
type DevConfig struct {
	// Dir is the directory for the nodes' data directories and configuration files. It is created
	// if necessary. If it contains a cluster, that cluster is started. Serve can also run one of
	// the nodes alone, with the node's configuration file.
	Dir string

	// Nodes is the number of nodes. If it is 0, a new cluster gets 3 nodes, and an existing one
	// keeps its number of nodes.
	Nodes int

	// Topics are created if they do not exist. If none are given, a new cluster gets the topic
	// "demo" with one partition.
	Topics []TopicConfig

	// Port is the port of the first node. With n nodes, the nodes use the ports from Port to
	// Port+n-1, and their admin addresses use the n ports after these. 0 means 9101 for a new
	// cluster, or the ports of the existing one.
	Port int

	// KafkaPort is the port at which the first node of a new cluster serves Kafka clients. If this
	// port is in use, the node uses the next free one. Each further node uses the next free port. The
	// ports that the cluster uses for other purposes (see Port) are skipped. 0 means that Kafka clients
	// are not served. Otherwise they may create topics by using them (Config.AutoCreateTopics).
	KafkaPort int

	// TLS makes a new cluster use TLS for clients and between nodes, with certificates of its own.
	// They are in Dir, and are valid for clients on this machine.
	TLS bool

	// NewMachine creates the state machine of each partition, see Config. If NewMachine is set, a
	// new cluster is static: its nodes and topics are fixed by the configuration. If NewMachine is
	// set and Dir contains a cluster that was created without NewMachine, this cluster is refused,
	// because its partitions are logs of records.
	NewMachine NewMachine

	// Managed makes a new cluster with NewMachine a managed one, so nodes and topics can be added later.
	// Node.PrepareTopic creates the first topic. Without Managed, such a cluster is static, and a managed one
	// is refused. A cluster without NewMachine is always managed.
	Managed bool
}

// DefaultPort is the port of the first node of a development cluster.
const DefaultPort = 9101

// MaxDevNodes is the maximum number of nodes of a development cluster.
const MaxDevNodes = 15

// Dev runs a cluster until ctx ends or a node stops because of an error. Once all nodes serve, it
// calls the function `started` with the configurations of the nodes and the names of the topics.
// The process ignores SIGPIPE from the first call of Dev on, so the nodes keep running if the
// reader of their log exits.
func Dev(ctx context.Context, d DevConfig, logTo io.Writer, started func(nodes []Config, topics []string)) (err error) {
	configs, err := d.Prepare()
	if err != nil {
		return err
	}
	w := newLogWriter(logTo)
	defer w.Close()
	var nodes []*Node
	defer func() { err = errors.Join(err, stopAll(ctx, nodes)) }()
	for _, c := range configs {
		log, err := c.logger(w)
		if err != nil {
			return err
		}
		c.otherNodes = len(configs) - 1
		n, err := Start(c, log.With("node", c.Node))
		if err != nil {
			return err
		}
		nodes = append(nodes, n)
	}
	failed := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() {
			select {
			case err := <-n.Failed():
				failed <- err
			case <-n.loop.Done():
			}
		}()
	}
	for _, n := range nodes {
		select {
		case <-n.Ready():
		case err := <-failed:
			return err
		case <-ctx.Done():
			return nil
		}
	}
	topics, err := d.prepareTopics(ctx, configs)
	if err != nil && ctx.Err() == nil {
		return err
	}
	started(configs, topics)
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return nil
	}
}

// stopAll stops the nodes concurrently, so that each node can reach its peers for as long as
// possible while it stops.
func stopAll(ctx context.Context, nodes []*Node) error {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTime)
	defer cancel()
	return errors.Join(fromEach(nodes, func(n *Node) error { return n.Stop(limited) })...)
}

// prepareDev loads the cluster in the directory, or creates one. The configuration of the first
// node is written last, so its existence means that the cluster is complete.
func prepareDev(d DevConfig) ([]Config, error) {
	first, err := LoadConfig(d.file(1))
	if err == nil {
		return d.reopen(first)
	}
	if !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	configs, err := d.newConfigs()
	if err != nil {
		return nil, err
	}
	names, err := os.ReadDir(d.Dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, inputf("dev: %w", err)
	}
	if len(names) > 0 {
		return nil, inputf("dev: %s contains %s but not a complete cluster: choose another directory, or empty this one", d.Dir, names[0].Name())
	}
	if err := tryPorts(configs); err != nil {
		return nil, err
	}
	if err := input.NewDirectory(d.Dir); err != nil {
		return nil, inputf("dev: %w", err)
	}
	if err := durable.MkdirAll(d.Dir); err != nil {
		return nil, inputf("dev: %w", err)
	}
	if d.TLS {
		if err := d.certify(configs); err != nil {
			return nil, err
		}
	}
	for _, c := range slices.Backward(configs) {
		if err := d.make(c); err != nil {
			return nil, err
		}
	}
	return configs, nil
}

// tryPorts checks that all ports are free, before anything is written.
func tryPorts(configs []Config) error {
	for _, c := range configs {
		for _, address := range []string{c.Listen, c.Admin} {
			l, err := listen("dev", address)
			if err != nil {
				return err
			}
			_ = l.Close() // the port was only opened as a check
		}
	}
	return nil
}

func (d *DevConfig) file(node uint64) string {
	return filepath.Join(d.Dir, "node-"+strconv.FormatUint(node, 10)+".yaml")
}

// reopen loads the configurations of an existing cluster. It returns an error if the options do
// not match the cluster.
func (d *DevConfig) reopen(first Config) ([]Config, error) {
	if d.NewMachine != nil && first.managed() && !d.Managed {
		return nil, inputf("dev: the cluster in %s stores logs of records, and this program replicates its own state machine; choose another directory", d.Dir)
	}
	if d.Nodes != 0 && d.Nodes != len(first.Nodes) {
		return nil, inputf("dev: %s contains a cluster of %d nodes; leave out --nodes or choose another directory", d.Dir, len(first.Nodes))
	}
	if d.Port != 0 && first.Listen != loopback(d.Port) {
		return nil, inputf("dev: the first node of the cluster in %s has the address %s; leave out --port or choose another directory", d.Dir, first.Listen)
	}
	if d.TLS && !first.TLS.used() {
		return nil, inputf("dev: the cluster in %s was made without TLS; leave out --tls or choose another directory", d.Dir)
	}
	for _, t := range d.Topics {
		if first.managed() {
			break // in a managed cluster, prepareTopics creates the missing topics later
		}
		if !slices.ContainsFunc(first.Topics, func(have TopicConfig) bool {
			return have.Name == t.Name && have.Partitions == t.Partitions
		}) {
			return nil, inputf("dev: the cluster in %s has no topic %s:%d and its topics are fixed; leave out --topic or choose another directory", d.Dir, t.Name, t.Partitions)
		}
	}
	configs := []Config{first}
	for _, n := range first.Nodes[1:] {
		c, err := LoadConfig(d.file(n.ID))
		if err != nil {
			return nil, err
		}
		configs = append(configs, c)
	}
	return configs, nil
}

// newConfigs returns the configurations of a new cluster.
func (d *DevConfig) newConfigs() ([]Config, error) {
	nodes, port, topics := d.Nodes, d.Port, d.Topics
	if nodes == 0 {
		nodes = 3
	}
	if port == 0 {
		port = DefaultPort
	}
	if len(topics) == 0 {
		topics = []TopicConfig{demoTopic}
	}
	if nodes < 1 || nodes > MaxDevNodes {
		return nil, inputf("dev: %d nodes; use 1 to %d", nodes, MaxDevNodes)
	}
	if port < 1 || port+2*nodes-1 > 65535 {
		return nil, inputf("dev: port %d: the cluster needs %d consecutive ports between 1 and 65535", port, 2*nodes)
	}
	var all []NodeConfig
	var ids []uint64
	for i := range nodes {
		all = append(all, NodeConfig{ID: uint64(i + 1), Address: loopback(port + i)})
		ids = append(ids, uint64(i+1))
	}
	if d.NewMachine == nil || d.Managed {
		topics = nil // prepareTopics creates the topics once the nodes serve
	} else {
		ids = nil
	}
	kafka, err := freePorts(d.KafkaPort, nodes, port, port+2*nodes)
	if err != nil {
		return nil, err
	}
	cluster := uint64(time.Now().Unix())
	var configs []Config
	for i, n := range all {
		c := Config{
			Cluster: cluster, Node: n.ID, Data: filepath.Join(d.Dir, fmt.Sprintf("node-%d", n.ID)),
			Admin: loopback(port + nodes + i), Log: "warn", Nodes: all, FirstNodes: ids, Topics: slices.Clone(topics),
			NewMachine: d.NewMachine,
		}
		if len(kafka) > 0 {
			c.Kafka, c.AutoCreateTopics = loopback(kafka[i]), c.managed()
		}
		c.setDefaults()
		if err := c.Validate(); err != nil {
			return nil, err
		}
		configs = append(configs, c)
	}
	return configs, nil
}

// make formats the data directory of a node and then writes its configuration.
func (d *DevConfig) make(c Config) error {
	if err := Format(context.Background(), c, false); err != nil {
		return err
	}
	c.Data, c.TLS = filepath.Base(c.Data), c.TLS.below()
	var b bytes.Buffer
	if err := c.Write(&b); err != nil {
		return fmt.Errorf("dev: %w", err)
	}
	if err := durable.WriteFile(d.file(c.Node), b.Bytes(), 0o644); err != nil {
		return fmt.Errorf("dev: %w", err)
	}
	return nil
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// freePorts returns the lowest free loopback ports that are not below `first`. It skips the ports from
// `taken` up to, but not including, `end`: the cluster needs them, but does not listen there yet. If
// `first` is 0, it returns none.
func freePorts(first, count, taken, end int) (ports []int, err error) {
	if first == 0 {
		return nil, nil
	}
	for port := first; len(ports) < count; port++ {
		if port > 65535 {
			return nil, inputf("dev: there are no %d free ports from %d on for Kafka clients", count, first)
		}
		if port >= taken && port < end {
			continue
		}
		if l, err := net.Listen("tcp", loopback(port)); err == nil {
			_ = l.Close() // the port was only opened as a check
			ports = append(ports, port)
		}
	}
	return ports, nil
}
