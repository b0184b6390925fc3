package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
)

func parsePartition(text string) (int32, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 0 {
		return 0, usage{fmt.Errorf(`%q is not the number of a partition; "adapter status" shows the numbers`, text)}
	}
	return int32(n), nil
}

func partitionCompareCommand() *cobra.Command {
	var records uint64
	cmd := administer("compare TOPIC PARTITION", "Show where the replicas of a stopped partition differ", `Show where the replicas of a partition differ, and what each has there.

A partition stops when its replicas differ, until "adapter partition choose"
names the one to continue with. This command changes nothing. With --records,
it prints what one replica has from the place where they part, so that you can
save it before you choose another one.`, cobra.ExactArgs(2),
		func(ctx context.Context, a *administration, args []string) error {
			number, err := parsePartition(args[1])
			if err != nil {
				return err
			}
			p, err := a.CompareReplicas(ctx, args[0], number)
			switch {
			case err != nil:
				return err
			case a.given("records"):
				return a.printStopped(ctx, &p, records)
			}
			return a.print(p, func(w io.Writer) { printParting(w, &p) })
		})
	cmd.Flags().Uint64Var(&records, "records", 0, "print the values on this `node` from where the replicas part, one a line; with --json, whole records")
	cmd.Flag("timeout").DefValue = "1h"
	_ = cmd.Flags().Set("timeout", "1h") // Set cannot fail, because 1h is a valid duration
	return cmd
}

func (a *administration) printStopped(ctx context.Context, p *adapter.Parting, node uint64) error {
	out := bufio.NewWriter(a.out)
	err := a.ReadStopped(ctx, p.Topic, p.Partition, node, p.Offset, func(r *adapter.StoredRecord) (err error) {
		switch {
		case a.json:
			err = json.NewEncoder(out).Encode(r)
		case !r.Marker:
			_, err = fmt.Fprintf(out, "%s\n", r.Value)
		}
		return err
	})
	return errors.Join(err, out.Flush())
}

func printParting(w io.Writer, p *adapter.Parting) {
	if p.Conflict {
		fmt.Fprintf(w, "The replicas of %s/%d part at offset %d.\n\n", p.Topic, p.Partition, p.Offset)
	} else {
		fmt.Fprintf(w, "The replicas of %s/%d have the same records wherever they overlap. The shortest one ends at offset %d.\n\n", p.Topic, p.Partition, p.Offset)
	}
	fmt.Fprintln(w, "NODE\tSTART\tEND\tAGREES WITH\tOFFSET\tTERM\tTIME\tKEY\tVALUE")
	for _, one := range p.Replicas {
		fmt.Fprintf(w, "%d\t%d\t%d\t%s\t", one.Node, one.LogStart, one.LogEnd, cmp.Or(list(one.AgreesWith), "-"))
		r := one.Record
		if r == nil {
			fmt.Fprintln(w, "-\t-\t-\t-\tno record")
			continue
		}
		value := excerpt(r.Value)
		if r.Marker {
			value = "the end of a transaction"
		}
		fmt.Fprintf(w, "%d\t%d\t%s\t%s\t%s\n", r.Offset, r.LeaderEpoch, time.UnixMilli(r.TimestampMs).UTC().Format("2006-01-02T15:04:05.000Z"), excerpt(r.Key), value)
	}
	if len(p.Missing) > 0 {
		fmt.Fprintf(w, "\nNot compared, because no stopped replica answers there: node %s.\n", list(p.Missing))
	}
	fmt.Fprintf(w, "\nA minority may have the records that were acknowledged. To save those of a node, add --records NODE.\n"+
		"To continue with one replica and give up the others: adapter partition choose %s %d NODE\n", p.Topic, p.Partition)
}

// excerpt quotes the beginning of a key or a value.
func excerpt(b []byte) string {
	const most = 40
	switch {
	case b == nil:
		return "-"
	case len(b) > most:
		return fmt.Sprintf("%q...", b[:most])
	}
	return fmt.Sprintf("%q", b)
}

func partitionChooseCommand() *cobra.Command {
	force := false
	cmd := administer("choose TOPIC PARTITION NODE", "Continue a stopped partition with one of its differing replicas", `Let a partition whose replicas differ continue with the replica on NODE.

The other replicas become copies of it, and lose the records that it lacks.
"adapter partition compare" shows these records, and can save them first.`, cobra.ExactArgs(3),
		func(ctx context.Context, a *administration, args []string) error {
			number, err := parsePartition(args[1])
			if err != nil {
				return err
			}
			node, err := parseNode(args[2])
			if err != nil {
				return err
			}
			if err := a.ChooseReplica(ctx, args[0], number, uint64(node), force); err != nil {
				return err
			}
			return a.report(map[string]any{"topic": args[0], "partition": number, "node": node},
				`%s/%d continues with the replica on node %d; "adapter status" shows when the others are in sync again`, args[0], number, node)
		})
	cmd.Flags().BoolVar(&force, "force", false, "choose although some replicas do not answer; none of them may have been chosen before")
	return cmd
}

// differenceError returns the error with which "adapter status" ends if replicas differ, or nil.
func differenceError(s *adapter.Status) error {
	if len(s.DifferingReplicas) == 0 {
		return nil
	}
	return fmt.Errorf("the replicas of %s differ", plural(len(s.DifferingReplicas), "partition"))
}
