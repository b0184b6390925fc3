package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/durable"
)

// writePerMachine writes the configurations of several nodes on this machine. They are next to the given file,
// which has the configuration for one node on each machine.
func writePerMachine(cmd *cobra.Command, file string, count int) error {
	if full, err := filepath.Abs(file); err == nil && file != "" {
		file = full // then all paths in the configuration are absolute, and mean the same in the new files
	}
	c, err := loadConfig(file)
	if err != nil {
		return err
	}
	all, err := perMachine(&c, count)
	if err != nil {
		return err
	}
	extension := filepath.Ext(file)
	name := func(c *adapter.Config) string {
		return fmt.Sprintf("%s%d%s", strings.TrimSuffix(file, extension), c.Node, extension)
	}
	for i := range all {
		if _, err := os.Lstat(name(&all[i])); err == nil {
			return usage{fmt.Errorf("--per-machine: %s already exists; remove it if no node uses it", name(&all[i]))}
		}
	}
	for i := range all {
		var b bytes.Buffer
		if err := all[i].Write(&b); err != nil {
			return err
		}
		if err := durable.WriteFile(name(&all[i]), b.Bytes(), 0o644); err != nil {
			return usage{err}
		}
		fmt.Fprintf(cmd.OutOrStdout(), "wrote %s, for node %d of %d\n", name(&all[i]), all[i].Node, len(all[i].Nodes))
	}
	return nil
}

// perMachine returns the configurations of `count` nodes on the machine of c. Its list of nodes has one node for each
// machine of a new cluster. The result has equal lists of nodes on all machines.
func perMachine(c *adapter.Config, count int) (all []adapter.Config, err error) {
	if count < 1 || len(c.FirstNodes) == 0 || len(c.FirstNodes) != len(c.Nodes) {
		return nil, usage{errors.New("--per-machine needs a number above 0, and a configuration with one node for each machine of a new cluster, all of them in firstNodes")}
	}
	machines := slices.SortedFunc(slices.Values(c.Nodes), func(a, b adapter.NodeConfig) int { return cmp.Compare(a.ID, b.ID) })
	var nodes []adapter.NodeConfig
	var ids []uint64
	for _, m := range machines {
		host, _, _ := net.SplitHostPort(m.Address) // the address is valid, because the configuration is
		for i := range count {
			one := adapter.NodeConfig{ID: uint64(len(ids) + 1), Rack: cmp.Or(m.Rack, host)}
			if one.Address, err = addPort(m.Address, i); err != nil {
				return nil, err
			}
			nodes, ids = append(nodes, one), append(ids, one.ID)
		}
	}
	here := slices.IndexFunc(machines, func(m adapter.NodeConfig) bool { return m.ID == c.Node }) * count
	ports := map[string]bool{}
	for i := range count {
		one := *c
		one.Node, one.Nodes, one.FirstNodes = ids[here+i], nodes, ids
		one.Data = fmt.Sprintf("%s%d", c.Data, one.Node)
		one.KafkaListeners = slices.Clone(c.KafkaListeners)
		kafka, advertised := []*string{&one.Kafka}, []*string{&one.KafkaAdvertised}
		for k := range one.KafkaListeners {
			kafka, advertised = append(kafka, &one.KafkaListeners[k].Listen), append(advertised, &one.KafkaListeners[k].Advertised)
		}
		ofKafka := map[string]bool{} // the listeners of one node may have the same port at different addresses
		for _, address := range append([]*string{&one.Listen, &one.Admin}, kafka...) {
			if *address, err = addPort(*address, i); err != nil {
				return nil, err
			}
			_, port, _ := net.SplitHostPort(*address)
			if port != "" && ports[port] && !ofKafka[port] {
				return nil, usage{fmt.Errorf("--per-machine: two nodes would use port %s; leave %d ports free after each port in the configuration", port, count-1)}
			}
			ports[port], ofKafka[port] = true, slices.Contains(kafka, address)
		}
		for _, address := range advertised {
			if *address, err = addPort(*address, i); err != nil {
				return nil, err
			}
		}
		if err := one.Validate(); err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// addPort adds a number to the port of an address. An empty address stays empty.
func addPort(address string, by int) (string, error) {
	if address == "" {
		return "", nil
	}
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", err
	}
	port, err := strconv.Atoi(text)
	if err != nil || port+by > 65535 {
		return "", usage{fmt.Errorf("--per-machine: %s: there are not enough ports after this one", address)}
	}
	return net.JoinHostPort(host, strconv.Itoa(port+by)), nil
}
