package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func deleteRecordsCommand() *cobra.Command {
	var servers []string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "delete-records TOPIC PARTITION OFFSET",
		Short: "Delete the oldest records of a partition",
		Long: `Delete all records of a partition before OFFSET, on all replicas. "end" or -1 as OFFSET
deletes all records. It is safe to repeat the command with the same offset, but "end"
then also deletes the records that were written in between.`,
		Args: withUsage(cobra.ExactArgs(3)),
		RunE: asking(func(cmd *cobra.Command, args []string) error {
			partition, err := strconv.ParseInt(args[1], 10, 32)
			if err != nil || partition < 0 {
				return usage{fmt.Errorf("partition %q is not a valid number; use 0 or more", args[1])}
			}
			offset := engine.AllRecords
			if args[2] != "end" && args[2] != "-1" {
				if offset, err = strconv.ParseInt(args[2], 10, 64); err != nil || offset < 0 {
					return usage{fmt.Errorf("offset %q is not a valid number; use 0 or more, or \"end\" to delete all records", args[2])}
				}
			}
			ctx, cancel, err := limit(cmd.Context(), timeout)
			if err != nil {
				return err
			}
			defer cancel()
			c, err := adapter.Connect(ctx, servers, clientConfig(timeout))
			if err != nil {
				return err
			}
			defer c.Close()
			r, err := c.DeleteRecords(cmd.Context(), args[0], int32(partition), offset, left(ctx))
			// Such as after a change of leader. Repeating "end" would also delete records that are newer than the command.
			for r.Unknown && offset != engine.AllRecords && ctx.Err() == nil {
				r, err = c.DeleteRecords(cmd.Context(), args[0], int32(partition), offset, left(ctx))
			}
			switch {
			case r.Unknown && offset == engine.AllRecords:
				return fmt.Errorf("delete-records %s/%d: %v: the records may or may not have been deleted; "+
					`"end" would now delete newer records, too, so repeat the command with an offset`,
					args[0], partition, r.Err)
			case r.Unknown:
				return fmt.Errorf("delete-records %s/%d: %v: the records may or may not have been deleted; repeat the command", args[0], partition, r.Err)
			case errors.Is(err, adapter.ErrRequestFailed):
				return deletionRefused(r.Err, args[0], partition, args[2])
			case err != nil:
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s/%d starts at offset %d\n", args[0], partition, r.LogStart)
			return nil
		}),
	}
	serverFlag(cmd, &servers)
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Second, "give up after this `duration`")
	return cmd
}

// deletionRefused returns an error that says why the deletion was refused and how the user can
// solve the problem.
func deletionRefused(code engine.Code, topic string, partition int64, offset string) error {
	what := fmt.Sprintf("delete-records %s/%d, offset %s: %v", topic, partition, offset, code)
	if code == engine.OffsetOutOfRange {
		return fmt.Errorf(`%s: use an offset up to the high watermark, which "adapter status" shows, or "end" to delete all records`, what)
	}
	if code == engine.Code(metadata.PolicyViolation) {
		return fmt.Errorf("%s: the cleanup.policy of the topic is compact, so records can only be deleted by their key; add delete to the policy to delete old ones", what)
	}
	if code == engine.UnknownTopicOrPartition {
		return fmt.Errorf(`%s: "adapter status" shows the topics and their partitions`, what)
	}
	return fmt.Errorf("delete-records %s/%d, offset %s: %s", topic, partition, offset, explainCode(code))
}

// negativeOffset lets users pass the offset -1 to delete-records. As in Kafka's tools, -1 means the
// end of the log. The flag parser would take -1 for a flag, so negativeOffset moves it to the end
// of the command line, after "--".
func negativeOffset(args []string) []string {
	i := slices.Index(args, "-1")
	if i < 1 || strings.HasPrefix(args[i-1], "--") || !slices.Contains(args, "delete-records") || slices.Contains(args, "--") {
		return args
	}
	return append(slices.Delete(slices.Clone(args), i, i+1), "--", "-1")
}
