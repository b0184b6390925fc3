package adapter

import (
	"log/slog"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/input"
)

// Limits of a configuration.
const (
	maxNodes      = 1000
	maxPartitions = 100_000 // maximum number of partitions of all topics together
)

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func (c *Config) setDefaults() {
	for i := range c.Topics {
		t := &c.Topics[i]
		if t.Partitions == 0 {
			t.Partitions = 1
		}
		if t.Replicas == 0 && t.Unreplicated {
			t.Replicas = 1
		}
		if t.Replicas == 0 {
			t.Replicas = min(3, len(c.Nodes))
		}
		if t.MinISR == 0 {
			t.MinISR = t.Replicas/2 + 1
		}
	}
	if c.Listen == "" {
		c.Listen = c.address(c.Node)
	}
	if c.Log == "" {
		c.Log = "info"
	}
	if c.TLS.used() {
		c.TLS = c.TLS.withDefaults()
	}
}

// address returns the address of a node, or "" if the node is not listed.
func (c *Config) address(node uint64) string {
	for _, n := range c.Nodes {
		if n.ID == node {
			return n.Address
		}
	}
	return ""
}

// Validate checks the configuration. Its error describes the first problem and what to do about
// it, and matches ErrInput.
func (c *Config) Validate() error {
	switch {
	case c.Cluster == 0:
		return inputf("cluster: set the id of the cluster: any number except 0, the same on all nodes")
	case c.Node == 0:
		return inputf("node: set the id of this node, one of those in nodes")
	case c.Data == "":
		return inputf("data: set the data directory")
	}
	if err := c.checkNodes(); err != nil {
		return err
	}
	if err := c.checkFirstNodes(); err != nil {
		return err
	}
	if err := c.checkTopics(); err != nil {
		return err
	}
	if err := checkAddress("listen", c.Listen); err != nil {
		return err
	}
	if c.Admin != "" {
		if err := checkAddress("admin", c.Admin); err != nil {
			return err
		}
	}
	if err := c.checkAdminNames(); err != nil {
		return err
	}
	if err := c.checkKafka(); err != nil {
		return err
	}
	if err := c.TLS.validate(); err != nil {
		return err
	}
	if err := c.checkSecurity(); err != nil {
		return err
	}
	if err := c.checkListeners(); err != nil {
		return err
	}
	if err := c.checkExposure(); err != nil {
		return err
	}
	if _, err := c.logLevel(); err != nil {
		return err
	}
	return c.checkTuning()
}

func (c *Config) checkKafka() error {
	switch {
	case c.Kafka == "" && c.KafkaAdvertised != "":
		return inputf("kafkaAdvertised: set kafka as well, the address at which the node listens")
	case !c.servesKafka():
		return nil
	case c.NewMachine != nil:
		return errKafkaMachine()
	}
	for _, n := range c.Nodes {
		// The ids of a managed cluster are checked in checkFirstNodes, and when a node is announced.
		if !c.managed() && n.ID > metadata.MaxNodeID {
			return inputf("kafka: Kafka clients can only use node ids up to %d, and a node has the id %d; leave out kafka, or create another cluster with smaller ids", metadata.MaxNodeID, n.ID)
		}
	}
	if c.Kafka == "" {
		return nil
	}
	if err := checkAddress("kafka", c.Kafka); err != nil {
		return err
	}
	if err := input.Dialable(c.kafkaAddress()); err != nil {
		return inputf("kafkaAdvertised: %w; set the address (host:port) at which clients reach this node", err)
	}
	return nil
}

func errKafkaMachine() error {
	return inputf("kafka: this program replicates its own state machine, and Kafka clients need logs of records; leave out kafka and kafkaListeners")
}

func (c *Config) checkNodes() error {
	if len(c.Nodes) == 0 || len(c.Nodes) > maxNodes {
		return inputf("nodes: list all nodes of the cluster, 1 to %d", maxNodes)
	}
	ids, addresses := map[uint64]bool{}, map[string]bool{}
	for _, n := range c.Nodes {
		if n.ID == 0 || ids[n.ID] {
			return inputf("nodes: id %d is 0 or listed twice; give each node its own number", n.ID)
		}
		if err := checkAddress("nodes: address of "+strconv.FormatUint(n.ID, 10), n.Address); err != nil {
			return err
		}
		if addresses[n.Address] {
			return inputf("nodes: address %s is listed twice", n.Address)
		}
		ids[n.ID], addresses[n.Address] = true, true
	}
	if !ids[c.Node] {
		return inputf("node: %d is not listed in nodes; add it there, or use one of the ids in nodes", c.Node)
	}
	return nil
}

// managed reports whether the cluster is managed: topics, nodes and placement are replicated
// state and can change at run time.
func (c *Config) managed() bool { return len(c.FirstNodes) > 0 }

// isFirstNode reports whether this node is one of the nodes that the managed cluster started with.
func (c *Config) isFirstNode() bool { return slices.Contains(c.FirstNodes, c.Node) }

func (c *Config) checkFirstNodes() error {
	if !c.managed() {
		return nil
	}
	if len(c.Topics) > 0 {
		return inputf("topics: a cluster with firstNodes has no topics in its configuration; remove them here and create them with \"adapter topic create\"")
	}
	for i, id := range c.FirstNodes {
		switch {
		case id == 0 || id > metadata.MaxNodeID || slices.Contains(c.FirstNodes[:i], id):
			return inputf("firstNodes: %d is listed twice or is not an id from 1 to %d", id, metadata.MaxNodeID)
		case c.isFirstNode() && c.address(id) == "":
			return inputf("firstNodes: node %d is not listed in nodes; add it there, because each of the first nodes needs the addresses of all of them", id)
		}
	}
	if c.Node > metadata.MaxNodeID {
		return inputf("node: %d is not an id from 1 to %d", c.Node, metadata.MaxNodeID)
	}
	if !c.isFirstNode() && len(c.Nodes) < 2 {
		return inputf("nodes: list at least one other node; this node joins the cluster through it")
	}
	return nil
}

func (c *Config) checkTopics() error {
	if c.AutoCreateTopics && !c.managed() {
		return inputf("autoCreateTopics: a cluster without firstNodes is static, and has only the topics in its configuration; leave out autoCreateTopics")
	}
	names, partitions := map[string]bool{}, 0
	for _, t := range c.Topics {
		switch {
		case !topicName.MatchString(t.Name) || t.Name == "." || t.Name == "..":
			return inputf("topics: name %q: use 1 to 249 letters, digits, dots, underscores and hyphens", t.Name)
		case names[t.Name]:
			return inputf("topics: %s is listed twice", t.Name)
		case t.Partitions < 1 || t.Partitions > maxPartitions:
			return inputf("topics: %s: partitions is %d; use 1 to %d", t.Name, t.Partitions, maxPartitions)
		case t.Replicas < 1 || t.Replicas > len(c.Nodes):
			return inputf("topics: %s: replicas is %d; use 1 to the number of nodes, %d", t.Name, t.Replicas, len(c.Nodes))
		case t.Unreplicated && t.Replicas != 1:
			return inputf("topics: %s: unreplicated with replicas %d; remove one of the two", t.Name, t.Replicas)
		case t.MinISR < 1 || t.MinISR > t.Replicas:
			return inputf("topics: %s: minISR is %d; use 1 to the number of replicas, %d", t.Name, t.MinISR, t.Replicas)
		}
		if t.RetentionBytes < 0 || t.Retention < 0 {
			return inputf("topics: %s: retention is negative; leave it out to keep records forever", t.Name)
		}
		names[t.Name] = true
		partitions += t.Partitions
	}
	if partitions > maxPartitions {
		return inputf("topics: %d partitions in all; use at most %d", partitions, maxPartitions)
	}
	return nil
}

func (c *Config) checkTuning() error {
	for f, v := range reflect.ValueOf(c.Tuning).Fields() {
		key, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case !v.CanInt() || v.Int() >= 0 || key == "scrubBytes": // a negative scrubBytes turns the scrub off
		case key != "zeroBytes":
			return inputf("tuning: %s is negative; leave it out for the default", key)
		case v.Int() < -1:
			return inputf("tuning: zeroBytes is %d; use -1 to disable it, or leave it out for the default", v.Int())
		}
	}
	e := c.Engine()
	for _, part := range []struct {
		name string
		err  error
	}{{"journal", e.Journal.Validate()}, {"", e.Log.Validate()}, {"", e.Validate()}} {
		if part.err != nil {
			return inputf("tuning: %s", inKeys(part.name, part.err))
		}
	}
	return nil
}

// checkAddress checks that the value of a key has the form host:port.
func checkAddress(key, address string) error {
	if err := input.HostPort(address); err != nil {
		return inputf("%s: %w", key, err)
	}
	return nil
}

// checkDialable refuses addresses that do not name a single machine, such as 0.0.0.0. It is
// only called when a node is formatted: an existing cluster on one machine works with such
// addresses and must keep working.
func (c *Config) checkDialable() error {
	for _, n := range c.Nodes {
		if err := input.Dialable(n.Address); err != nil {
			return inputf("nodes: address of %d: %w; to listen on all interfaces, set \"listen\" instead", n.ID, err)
		}
	}
	return nil
}

// checkRacks refuses racks with which a managed cluster does not register a node. It is only called when a
// node is formatted. A node that takes part already works, but stays in its former rack.
func (c *Config) checkRacks() error {
	for _, n := range c.Nodes {
		if err := metadata.ValidateRack(n.Rack); err != nil && c.managed() {
			return inputf("nodes: node %d: %w", n.ID, err)
		}
	}
	return nil
}

func (c *Config) logLevel() (slog.Level, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.Log)); err != nil {
		return 0, inputf("log: %q is not a log level; use debug, info, warn or error", c.Log)
	}
	return level, nil
}
