package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/internal/shell"
)

func nodeCommand() *cobra.Command {
	return group("node", "Add, drain and remove nodes",
		nodeListCommand(), nodeAddCommand(), nodeDrainCommand(), nodeDecommissionCommand(), nodeRemoveCommand())
}

func nodeListCommand() *cobra.Command {
	return administer("list", "List the nodes and the number of replicas on them", "", cobra.NoArgs,
		func(ctx context.Context, a *administration, _ []string) error { return a.showNodes(ctx, 0) })
}

// showNodes prints the node with the id `only`, or all nodes if the id is 0.
func (a *administration) showNodes(ctx context.Context, only env.NodeID) error {
	s, err := a.Cluster(ctx)
	if err != nil {
		return err
	}
	live := a.Status(ctx)
	all := adapter.DescribeNodes(s, &live)
	if only != 0 {
		for i := range all {
			if all[i].ID == uint64(only) {
				all = all[i : i+1]
				break
			}
		}
	}
	return a.print(all, func(w io.Writer) {
		fmt.Fprintln(w, "NODE\tADDRESS\tRACK\tSTATE\tANSWERS\tREPLICAS\tLEADS\tNOTE")
		for _, n := range all {
			answers, note := "yes", ""
			if !n.Up {
				answers = "no"
			}
			if n.Controller {
				note = "controller"
			}
			fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%d\t%d\t%s\n", n.ID, n.Address, n.Rack, n.State, answers, n.Replicas, n.Leads, note)
		}
	})
}

// newNode holds the flags of "node add".
type newNode struct {
	id         uint32
	rack       string
	file, data string
	admin      string
}

func nodeAddCommand() *cobra.Command {
	var n newNode
	cmd := administer("add ADDRESS", "Allow a new node to join", `Allow a new node to join the cluster. Peers and clients reach it at ADDRESS
(host:port).

With --write, the command also writes the configuration file of the new node. On
the new machine, run "adapter format" and then "adapter serve" with this file.
The file demands the same logins and TLS as the other nodes, and names the
certificate and the secret that the new node needs. Copy the keys kafka,
kafkaAdvertised, kafkaListeners, autoCreateTopics and tuning from the file of
another node, and change the addresses.
The node then receives replicas of new topics; "adapter partition reassign"
moves existing ones to it. If the node was already added, the command changes
its address and rack.`, oneAddress,
		func(ctx context.Context, a *administration, args []string) error {
			s, err := a.Cluster(ctx)
			if err != nil {
				return err
			}
			id, err := n.number(s, args[0])
			if err != nil {
				return err
			}
			n.chooseRack(a.errs, s, id, args[0])
			c, err := n.config(a, s, id, args[0])
			if err != nil {
				return err
			}
			if n.file != "" && !a.Protect(ctx, &c) {
				fmt.Fprintf(a.errs, "the nodes do not report their protection: "+
					"replace the sections security and tls in %s with those of another node\n", n.file)
			}
			f, err := n.create()
			if err != nil {
				return err
			}
			if _, err := a.Do(ctx, metadata.RegisterNode{Node: id, Address: args[0], Rack: n.rack}); err != nil {
				if f != nil {
					// Remove the file, which is still empty.
					_ = errors.Join(f.Close(), os.Remove(n.file))
				}
				return err
			}
			if f != nil {
				if err := errors.Join(c.Write(f), f.Close()); err != nil {
					return err
				}
			}
			if a.json {
				return a.showNodes(ctx, id)
			}
			fmt.Fprintf(a.out, "node %d may join, at %s\n", id, args[0])
			if n.file != "" {
				n.printSteps(a.out, &c)
			}
			return nil
		})
	f := cmd.Flags()
	f.Uint32Var(&n.id, "id", 0, "`id` of the node (default: the next unused one)")
	f.StringVar(&n.rack, "rack", "", "`name` of the node's failure domain (default: that of other nodes on its machine)")
	f.StringVar(&n.file, "write", "", "write the node's configuration to this new `file`")
	f.StringVar(&n.data, "data", "", "data `directory` for --write (default: node-N next to the file)")
	f.StringVar(&n.admin, "admin", "", "`host:port` of /status and /metrics for --write (default: none)")
	return cmd
}

// printSteps says what is left to do with the configuration that --write has written.
func (n *newNode) printSteps(w io.Writer, c *adapter.Config) {
	if t := c.TLS; t.Certificate != "" {
		fmt.Fprintf(w, "\nThe cluster uses TLS: put %s, %s and %s next to the configuration.\n",
			t.Certificate, t.Key, t.Authority)
	}
	if secret := c.Security.NodeSecret; secret != "" {
		fmt.Fprintf(w, "\nThe cluster demands logins: put the nodes' secret next to the configuration, as %s.\n",
			secret)
	}
	fmt.Fprintf(w, "\nIf the other nodes have the keys kafka, kafkaAdvertised, kafkaListeners, autoCreateTopics, "+
		"tuning or security.sessionLifetime in their files, copy them to %s, and change the addresses.\n", n.file)
	fmt.Fprintf(w, "\nOn its machine:\n\n  adapter format --config %[1]s\n  adapter serve --config %[1]s\n",
		shell.Quote(n.file))
}

// oneAddress checks that "node add" has one argument: an address at which other nodes can reach the
// new node.
func oneAddress(cmd *cobra.Command, args []string) error {
	if err := cobra.ExactArgs(1)(cmd, args); err != nil {
		return err
	}
	return input.Dialable(args[0])
}

// number returns the id of the new node. If the command is repeated with the same address before
// the node has joined, the method returns the same id again.
func (n *newNode) number(s *metadata.State, address string) (env.NodeID, error) {
	id, last := env.NodeID(n.id), env.NodeID(0)
	for one := range s.Nodes() {
		last = max(last, one.ID)
		switch there := one.State != metadata.Gone && one.Address == address; {
		case there && one.Disk != 0, one.ID == id && one.Disk != 0:
			return 0, usage{fmt.Errorf("node %d is already part of the cluster, at %s; to add a new node, choose another address and leave out --id", one.ID, one.Address)}
		case there && id == 0:
			id = one.ID
		}
	}
	if id == 0 {
		id = last + 1
	}
	return id, nil
}

// chooseRack sets the rack to that of the other nodes on the same machine, unless the user has named one. If they
// have none, it warns the user. Nodes in different racks are on different machines, although they share an address.
func (n *newNode) chooseRack(warnings io.Writer, s *metadata.State, id env.NodeID, address string) {
	host, _, _ := net.SplitHostPort(address) // oneAddress has checked the address
	var here []metadata.Node
	for one := range s.Nodes() {
		if there, _, _ := net.SplitHostPort(one.Address); there == host && one.ID != id && one.State != metadata.Gone {
			here = append(here, one)
		}
	}
	switch {
	case n.rack != "" || len(here) == 0:
	case slices.ContainsFunc(here, func(one metadata.Node) bool { return one.Rack != here[0].Rack }):
		fmt.Fprintf(warnings, "the nodes at %s are in different racks, and node %d is in none: name its rack with --rack\n", host, id)
	case here[0].Rack == "":
		fmt.Fprintf(warnings, "node %d is on the same machine, and has no rack: a partition may get several replicas there, unless each machine has a rack of its own\n", here[0].ID)
	default:
		n.rack = here[0].Rack
	}
}

// config returns the configuration with which the new node finds the others.
func (n *newNode) config(a *administration, s *metadata.State, id env.NodeID, address string) (adapter.Config, error) {
	c := adapter.Config{Cluster: s.Cluster(), Node: uint64(id), Data: n.data, Listen: address, Admin: n.admin, Log: "info", FirstNodes: a.FirstNodes()}
	if c.Data == "" {
		c.Data = fmt.Sprintf("node-%d", id)
	}
	for one := range s.Nodes() {
		if one.ID != id && one.State != metadata.Gone {
			c.Nodes = append(c.Nodes, adapter.NodeConfig{ID: uint64(one.ID), Address: one.Address, Rack: one.Rack})
		}
	}
	c.Nodes = append(c.Nodes, adapter.NodeConfig{ID: uint64(id), Address: address, Rack: n.rack})
	// The protection is added later, and checked when the new node starts.
	completed := c
	completed.Security.Authentication = "none"
	return c, completed.Validate()
}

// create creates the file for --write. This happens before the cluster is changed, so the cluster
// stays as it is if the file cannot be created. Without --write, create returns nil.
func (n *newNode) create() (*os.File, error) {
	if n.file == "" {
		return nil, nil
	}
	f, err := os.OpenFile(n.file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return nil, usage{fmt.Errorf("--write: %s already exists; choose another name", n.file)}
	} else if err != nil {
		return nil, usage{fmt.Errorf("--write: %w", err)}
	}
	return f, nil
}

func nodeDrainCommand() *cobra.Command {
	cancel := false
	cmd := administer("drain NODE", "Move everything off a node", `Move all replicas off a node, and place no new ones on it.

The node serves its replicas until they have moved. "adapter node list" shows
how many are left.`, cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			id, err := parseNode(args[0])
			if err != nil {
				return err
			}
			var c metadata.Command = metadata.DrainNode{Node: id}
			if cancel {
				c = metadata.UndrainNode{Node: id}
			}
			if _, err := a.Do(ctx, c); err != nil {
				return err
			}
			return a.showNodes(ctx, id)
		})
	cmd.Flags().BoolVar(&cancel, "cancel", false, "stop draining; replicas that have moved stay where they are")
	return cmd
}

func nodeDecommissionCommand() *cobra.Command {
	cmd := administer("decommission NODE", "Drain a node, wait, and remove it permanently", `Drain a node, wait until it has no replicas, and remove it permanently.

An interrupt ends the command but not the draining. Run the command again to
continue, or stop the draining with "adapter node drain --cancel".`, cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			id, err := parseNode(args[0])
			if err != nil {
				return err
			}
			if s, err := a.Cluster(ctx); err != nil {
				return err
			} else if n, _ := s.Node(id); n.State == metadata.Gone {
				// The node was already removed, for example by an earlier run of this command.
				return a.reportRemoved(id)
			}
			if _, err := a.Do(ctx, metadata.DrainNode{Node: id}); err != nil {
				return err
			}
			if err := a.awaitEmpty(ctx, id); err != nil {
				return err
			}
			return a.remove(ctx, id)
		})
	cmd.Flag("timeout").DefValue = "24h"
	_ = cmd.Flags().Set("timeout", "24h") // Set cannot fail, because 24h is a valid duration
	return cmd
}

// awaitEmpty waits until a node has no replicas. It prints on standard error how many are left, and
// why a replica cannot be moved.
func (a *administration) awaitEmpty(ctx context.Context, id env.NodeID) error {
	for said := ""; ; {
		s, err := a.Cluster(ctx)
		if err != nil {
			return err
		}
		left := s.Load(id).Held
		if left == 0 {
			return nil
		}
		text := fmt.Sprintf("node %d has %s%s", id, plural(left, "replica"), stuckOn(s, id))
		text += waitingOn(s, id, a.Status(ctx).Partitions)
		if text != said {
			fmt.Fprintln(a.errs, text)
			said = text
		}
		if err := a.pauseFor(ctx, `"adapter node list" shows how much is left`); err != nil {
			return err
		}
	}
}

// waitingOn names the first move away from the node that waits for a copy. It returns an empty text if there is none.
func waitingOn(s *metadata.State, id env.NodeID, live []adapter.PartitionStatus) string {
	for i := range live {
		p := &live[i]
		placed := s.Partition(env.GroupID(p.Group))
		if p.MoveWaits != "" && placed != nil && slices.Contains(placed.Holders(), id) {
			return fmt.Sprintf("; %s/%d waits: %s", p.Topic, p.Partition, p.MoveWaits)
		}
	}
	return ""
}

// stuckOn names a partition that cannot leave the node, and gives the reason. It names only one
// such partition, because the others usually have the same problem. If every partition can leave,
// it returns an empty text.
func stuckOn(s *metadata.State, id env.NodeID) string {
	_, stuck := s.Evacuate(1, metadata.None)
	for _, one := range stuck { // includes partitions on other nodes that drain
		if p := one.Partition; slices.Contains(p.Targets, id) {
			return fmt.Sprintf("; %s/%d cannot leave: %s", s.TopicByID(p.Topic).Name, p.Number, one.Why)
		}
	}
	return ""
}

func nodeRemoveCommand() *cobra.Command {
	force, anyway := false, false
	cmd := administer("remove NODE", "Permanently remove a node that is empty or lost", `Permanently remove a node. Its id is never used again.

The node must have no replicas; "adapter node decommission" moves them first.
With --force, a lost node is removed, and its replicas are replaced on other
nodes. --force is refused if the node still answers, because records that exist
only there would be lost; --even-if-it-answers removes it anyway.`, cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			id, err := parseNode(args[0])
			if err != nil {
				return err
			}
			if !force && anyway {
				return usage{errors.New("--even-if-it-answers requires --force; a node without replicas is removed without either")}
			}
			if force {
				return a.removeLost(ctx, id, anyway)
			}
			return a.remove(ctx, id)
		})
	cmd.Flags().BoolVar(&force, "force", false, "the node is lost, with all its data")
	cmd.Flags().BoolVar(&anyway, "even-if-it-answers", false, "with --force: remove the node although it works, and lose the records that exist only there")
	return cmd
}

func (a *administration) remove(ctx context.Context, id env.NodeID) error {
	if _, err := a.Do(ctx, metadata.RemoveNode{Node: id}); err != nil {
		return err
	}
	return a.reportRemoved(id)
}

func (a *administration) removeLost(ctx context.Context, id env.NodeID, anyway bool) error {
	only, err := a.RemoveLost(ctx, id, anyway)
	if err != nil {
		return err
	}
	if only != "" {
		fmt.Fprintf(a.errs, "no other node that answers has a copy of %s: unless such a node comes back, its records are lost; delete the topic to use its name again\n", only)
	}
	return a.reportRemoved(id)
}

func (a *administration) reportRemoved(id env.NodeID) error {
	return a.report(map[string]any{"id": uint64(id), "state": metadata.Gone.String()}, "node %d is removed; its process can be stopped", id)
}
