package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func partitionCommand() *cobra.Command {
	return group("partition", "Show and change the placement of replicas and leaders",
		partitionListCommand(), partitionReassignCommand(), partitionTransferCommand(),
		partitionCompareCommand(), partitionChooseCommand(),
		partitionRecoverCommand())
}

func partitionListCommand() *cobra.Command {
	moving := false
	cmd := administer("list [TOPIC]", "List partitions, their replicas and leaders", "", cobra.MaximumNArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			s, err := a.Cluster(ctx)
			if err != nil {
				return err
			}
			if len(args) > 0 {
				if _, _, err := a.topic(ctx, args[0]); err != nil {
					return err
				}
			}
			live, all := a.Status(ctx), []adapter.PlacementInfo{}
			for t := range s.Topics() {
				if !t.Deleting && (len(args) == 0 || t.Name == args[0]) {
					all = append(all, adapter.DescribePartitions(s, t, &live)...)
				}
			}
			all = slices.DeleteFunc(all, func(p adapter.PlacementInfo) bool { return moving && !p.Moving })
			return a.print(all, func(w io.Writer) { printPlacement(w, s, all) })
		})
	cmd.Flags().BoolVar(&moving, "moving", false, "list only partitions whose replicas are moving")
	return cmd
}

func printPlacement(w io.Writer, s *metadata.State, all []adapter.PlacementInfo) {
	fmt.Fprintln(w, "TOPIC\tPARTITION\tLEADER\tREPLICAS\tIN SYNC\tNOTE")
	for i := range all {
		p := &all[i]
		leader := strconv.FormatUint(p.Leader, 10)
		if p.Leader == 0 {
			leader = "none"
		}
		fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\t%s\n", p.Topic, p.Partition, leader, list(p.Replicas), list(p.ISR), cmp.Or(movement(p), crowded(s, p)))
	}
}

// crowded names two replicas that are in one rack, although there are enough racks. This happens if a topic is created
// while nodes do not respond.
func crowded(s *metadata.State, p *adapter.PlacementInfo) string {
	racks, used := map[string]bool{}, map[string]uint64{}
	for n := range s.Nodes() {
		if n.State == metadata.Active {
			racks[n.Rack] = true
		}
	}
	for _, id := range p.Replicas {
		n, _ := s.Node(env.NodeID(id))
		if other := used[n.Rack]; other != 0 && len(racks) >= len(p.Replicas) {
			return fmt.Sprintf("nodes %d and %d are in one rack: reassign it", other, id)
		}
		used[n.Rack] = id
	}
	return ""
}

// movement describes the progress of a change of replicas.
func movement(p *adapter.PlacementInfo) string {
	if !p.Moving {
		return ""
	}
	parts := []string{"moving from " + list(p.From)}
	for _, id := range p.Replicas {
		if slices.Contains(p.LacksRoom, id) {
			parts = append(parts, fmt.Sprintf("node %d waits for room on its disk", id))
		} else if done, joining := p.Caught[id]; joining {
			parts = append(parts, fmt.Sprintf("node %d has %d%%", id, done))
		}
	}
	if p.Waits != "" {
		parts = append(parts, p.Waits)
	}
	return strings.Join(parts, ", ")
}

// reassignment holds the flags of "partition reassign".
type reassignment struct {
	to     string
	cancel bool
	noWait bool
}

func partitionReassignCommand() *cobra.Command {
	var r reassignment
	cmd := administer("reassign TOPIC [PARTITION] --to NODES", "Move replicas to other nodes", `Move the replicas of one partition, or of all partitions of a topic, to other
nodes.

The old replicas are only removed after the new ones have caught up, and those
that stay have verified and repaired their copies. Clients can produce and
consume all the time. The command reports progress and waits until the move is
complete; an interrupt ends the command but not the move. With --cancel, the
replicas move back to where they were.`, cobra.RangeArgs(1, 2),
		func(ctx context.Context, a *administration, args []string) error {
			if r.to == "" && !r.cancel || r.to != "" && r.cancel {
				return usage{fmt.Errorf("partition reassign: use either --to with the target nodes, as in --to 2,3,4, or --cancel")}
			}
			s, t, err := a.topic(ctx, args[0])
			if err != nil {
				return err
			}
			partitions, err := pickPartitions(s, t, args[1:])
			if err != nil {
				return err
			}
			command, err := r.command(partitions)
			if err != nil {
				return err
			}
			if _, err := a.Do(ctx, command); err != nil {
				return err
			}
			if !r.noWait {
				if err := a.awaitMoves(ctx, t, partitions); err != nil {
					return err
				}
			}
			return a.showPartitions(ctx, args[0], partitions)
		})
	cmd.Flags().StringVar(&r.to, "to", "", "target `nodes` of the replicas, as in 2,3,4, the preferred leader first; if all partitions move, the nodes lead them in turn")
	cmd.Flags().BoolVar(&r.cancel, "cancel", false, "move the replicas back to where they were")
	cmd.Flags().BoolVar(&r.noWait, "no-wait", false, "do not wait until the move is complete")
	cmd.Flag("timeout").DefValue = "1h"
	_ = cmd.Flags().Set("timeout", "1h") // Set cannot fail, because 1h is a valid duration
	return cmd
}

// pickPartitions returns the partition with the given number, or all partitions of the topic if
// `number` is empty.
func pickPartitions(s *metadata.State, t *metadata.Topic, number []string) (all []*metadata.Partition, err error) {
	for p := range s.Partitions(t) {
		if len(number) == 0 || number[0] == strconv.Itoa(int(p.Number)) {
			all = append(all, p)
		}
	}
	if len(all) == 0 {
		return nil, usage{fmt.Errorf("topic %s has no partition %s; it has partitions 0 to %d", t.Name, strings.Join(number, " "), t.Partitions()-1)}
	}
	return all, nil
}

func (r *reassignment) command(partitions []*metadata.Partition) (metadata.Command, error) {
	if r.cancel {
		var c metadata.CancelReassign
		for _, p := range partitions {
			c.Groups = append(c.Groups, p.Group)
		}
		return c, nil
	}
	nodes, err := parseNodes(r.to)
	if err != nil {
		return nil, err
	}
	var c metadata.Reassign
	for i, p := range partitions {
		turn := i % len(nodes)
		c.Moves = append(c.Moves, metadata.Move{Group: p.Group, Nodes: slices.Concat(nodes[turn:], nodes[:turn])})
	}
	return c, nil
}

// progressPause is the time between two checks of an operation's progress.
const progressPause = 500 * time.Millisecond

// awaitMoves waits until the partitions have reached their target replicas, and reports each
// change on the way.
func (a *administration) awaitMoves(ctx context.Context, t *metadata.Topic, partitions []*metadata.Partition) error {
	for reported := ""; ; {
		s, err := a.Cluster(ctx)
		if err != nil {
			return err
		}
		now, live := s.TopicByID(t.ID), a.Status(ctx)
		if now == nil || now.Deleting {
			return fmt.Errorf("topic %s has been deleted", t.Name)
		}
		var moving []string
		for _, p := range adapter.DescribePartitions(s, now, &live) {
			if p.Moving && slices.ContainsFunc(partitions, func(one *metadata.Partition) bool { return one.Number == p.Partition }) {
				moving = append(moving, fmt.Sprintf("%s/%d %s", p.Topic, p.Partition, movement(&p)))
			}
		}
		if len(moving) == 0 {
			return nil
		}
		text := fmt.Sprintf("%d of %s done: %s", len(partitions)-len(moving), plural(len(partitions), "partition"), strings.Join(moving[:min(len(moving), 3)], "; "))
		if text != reported {
			fmt.Fprintln(a.errs, text)
			reported = text
		}
		if err := a.pauseFor(ctx, `"adapter partition list --moving" shows the progress`); err != nil {
			return err
		}
	}
}

// pauseFor waits for the duration progressPause. If ctx ends first, it returns an error which says
// that the operation continues. The error ends with the text `hint`, which names the command that
// shows the operation's progress.
func (a *administration) pauseFor(ctx context.Context, hint string) error {
	select {
	case <-time.After(progressPause):
		return nil
	case <-ctx.Done():
		return fmt.Errorf("not complete yet; the operation continues without this command, and %s", hint)
	}
}

func (a *administration) showPartitions(ctx context.Context, topic string, partitions []*metadata.Partition) error {
	s, t, err := a.topic(ctx, topic)
	if err != nil {
		return err
	}
	live := a.Status(ctx)
	all := slices.DeleteFunc(adapter.DescribePartitions(s, t, &live), func(p adapter.PlacementInfo) bool {
		return !slices.ContainsFunc(partitions, func(one *metadata.Partition) bool { return one.Number == p.Partition })
	})
	return a.print(all, func(w io.Writer) { printPlacement(w, s, all) })
}

func partitionTransferCommand() *cobra.Command {
	return administer("transfer TOPIC PARTITION NODE", "Make another in-sync replica the leader of a partition", `Make another in-sync replica the leader of a partition.

After a while, the cluster returns the leadership to the preferred leader, which
is the first of the replicas. To change the preferred leader, use "adapter
partition reassign" with the same nodes in another order.`, cobra.ExactArgs(3),
		func(ctx context.Context, a *administration, args []string) error {
			s, t, err := a.topic(ctx, args[0])
			if err != nil {
				return err
			}
			partitions, err := pickPartitions(s, t, args[1:2])
			if err != nil {
				return err
			}
			var to env.NodeID
			if to, err = parseNode(args[2]); err != nil {
				return err
			}
			if err := a.TransferLeader(ctx, t.Name, partitions[0].Number, to); err != nil {
				return err
			}
			return a.showPartitions(ctx, t.Name, partitions)
		})
}
