package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/internal/input/flags"
)

// explainCode explains an error code to a user: what happened and what to do.
func explainCode(code engine.Code) string {
	var text string
	switch code {
	case engine.NotLeaderOrFollower, engine.LeaderNotAvailable:
		text = "no node leads the partition: more than half of its replicas are down, or an election is in progress; " +
			`"adapter status" shows which nodes are missing`
	case engine.NotEnoughReplicas, engine.NotEnoughReplicasAfterAppend:
		text = `fewer replicas are in sync than the topic's minISR; "adapter status" shows which nodes are missing`
	case engine.RequestTimedOut:
		text = `no answer in time: nodes are down or cannot reach each other; "adapter status" shows which nodes are missing`
	case engine.KafkaStorageError:
		text = `disks are full or too slow, or the replica has stopped serving; "adapter status" shows why, and ` +
			`"adapter delete-records" or "adapter topic delete" frees space`
	case engine.MessageTooLarge:
		text = "the batch is larger than the topic's max.message.bytes, or than one of the nodes accepts; use a smaller --batch-bytes, or raise " +
			`tuning.maxBatchBytes on every node: the smallest one applies, and "adapter status" shows where it differs`
	case engine.ThrottlingQuotaExceeded:
		text = "too many requests are waiting already; send fewer at once"
	case engine.UnknownTopicOrPartition:
		text = `the node does not have this partition; "adapter status" lists the existing ones`
	case engine.InvalidRecord:
		text = `the topic does not accept these records; if it is compacted ("adapter topic describe"), it needs records with a key, which only Kafka clients send`
	default:
		return code.String()
	}
	return fmt.Sprintf("%s (%v)", text, code)
}

// describeAttempts describes how often and how long a client tried before it gave up.
func describeAttempts(out client.Outcome, since time.Time) string {
	attempts := "1 attempt"
	if out.Attempts != 1 {
		attempts = fmt.Sprintf("%d attempts", out.Attempts)
	}
	return fmt.Sprintf("gave up after %s in %v", attempts, time.Since(since).Round(100*time.Millisecond))
}

// oneTopic checks that produce and consume have exactly one argument.
func oneTopic(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return fmt.Errorf(`%s takes one topic, as in "adapter %s demo"; %d were given`, cmd.Name(), cmd.Name(), len(args))
	}
	return nil
}

// flagError adds a hint to an error about a flag. The hint is the command line that prints the
// help.
func flagError(cmd *cobra.Command, err error) error {
	return fmt.Errorf(`%w; see "%s --help"`, flags.Suggest(cmd, flags.Explain(err)), cmd.CommandPath())
}

// withUsage adds the syntax of a command to errors about the command's arguments.
func withUsage(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return fmt.Errorf("%w; usage: %s", err, cmd.UseLine())
		}
		return nil
	}
}
