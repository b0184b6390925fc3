package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
)

func partitionRecoverCommand() *cobra.Command {
	accepted := false
	cmd := administer("recover TOPIC PARTITION", "Continue a partition that has lost too many copies", `Let a partition that cannot elect a leader any more continue with the newest
copy that is left. If none is left, it begins empty. The cluster keeps running.

Without --accept-data-loss, this only says what would be lost.`, cobra.ExactArgs(2),
		func(ctx context.Context, a *administration, args []string) error {
			number, err := parsePartition(args[1])
			if err != nil {
				return err
			}
			return a.recoverPartition(ctx, args[0], number, accepted)
		})
	cmd.Flags().BoolVar(&accepted, "accept-data-loss", false,
		"recover the partition, and give up what only the lost copies had")
	cmd.Flag("timeout").DefValue = "1h" // the node reads the whole copy first
	_ = cmd.Flags().Set("timeout", "1h")
	return cmd
}

func (a *administration) recoverPartition(ctx context.Context, topic string, number int32, accepted bool) error {
	s, err := adapter.AskStatus(ctx, a.servers)
	if err != nil {
		return err
	}
	r, err := s.RecoveryOf(topic, number)
	if err != nil {
		return err
	}
	if err := a.report(r, "%s", lossOf(r)); err != nil {
		return err
	}
	if !accepted {
		return usage{errors.New("nothing was changed; to accept this loss, repeat the command with --accept-data-loss")}
	}
	if err := s.Recover(ctx, r); err != nil || a.json {
		return err
	}
	return a.report(nil, `%s/%d is recovered; "adapter status" shows when its other replicas are in sync`,
		topic, number)
}

// lossOf says what a recovery keeps, and what it may lose.
func lossOf(r *adapter.PartitionRecovery) string {
	begin := fmt.Sprintf("%s/%d can continue on node %d", r.Topic, r.Partition, r.Node)
	switch {
	case r.LogEnd < 0:
		return begin + ", with what that node has.\nLater changes, which only the lost copies had, are lost."
	case r.LogEnd == r.LogStart:
		return begin + ", which is not sure to have any record.\n" +
			"All records may be lost, and new ones reuse their offsets."
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s, whose copy has the offsets %d to %d.\n", begin, r.LogStart, r.LogEnd-1)
	for _, d := range r.Damaged {
		fmt.Fprintf(&text, "Among the offsets %d to %d, records are damaged. Unless another copy has them, "+
			"they are lost, and no new replica can be made until they are deleted.\n", d.Base, d.End-1)
	}
	fmt.Fprintf(&text, "Records from offset %d on may be lost, and new ones reuse their offsets.", r.LogEnd)
	return text.String()
}
