package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
)

// consumer prints the records of a topic's partitions.
type consumer struct {
	topic     string
	servers   []string
	partition int32
	beginning bool
	since     moment
	toEnd     bool
	offsets   bool
	timeout   time.Duration
	// givesUp means that the consumer stops if no node answers within the time `timeout`, even
	// after reading has started.
	givesUp bool
	history string // name of the file for the recorded history, or ""

	uncommitted bool         // the records of open and aborted transactions are printed, too
	missed      atomic.Int64 // number of offsets that were deleted or lost while the command ran

	client   *adapter.Client
	recorder *recorder // nil without --history
	screen   *screen
	started  atomic.Bool // the cluster has answered
}

const consumeHelp = `Print the records of a topic, one per line. The command waits for new records
until it is interrupted. Records are in order within a partition.

Partitions that are added later are read from their first record. If records are
deleted before they could be read, a message on standard error gives their
offsets, and the command continues, but its exit code will be 1. If the topic is
deleted and created again, the new topic is read from its first record. If
standard error is a terminal, its last line shows the number of records, the
rate, and how many records are still to be read.

Only committed records are printed, as with Kafka's read_committed. A partition
seems to end before its first open transaction: the command waits there, or
stops there with --to-end. --uncommitted also prints the records of open and
aborted transactions. The end of a transaction has an offset of its own, for
which nothing is printed.

Without --timeout, the command waits up to 30s for the cluster at the start, and
with --to-end also later. If the cluster becomes unreachable while the command
waits for new records, it keeps trying until it is interrupted. With --timeout,
it always gives up once the cluster has not answered for that long.

With --history, the command also records what it was given. At the end, also
after an interrupt, it reads the same records once more and writes everything to
a file that "sim check FILE" judges. It keeps all records in memory until then.
It exits if the topic is deleted.`

func consumeCommand() *cobra.Command {
	c := &consumer{}
	cmd := &cobra.Command{
		Use:   "consume TOPIC",
		Short: "Print the records of a topic, one per line",
		Long:  consumeHelp,
		Args:  oneTopic,
		RunE: func(cmd *cobra.Command, args []string) error {
			if c.beginning && !c.since.IsZero() {
				return flagError(cmd, errors.New("--from-beginning and --from-time are two places to start; give only one of them"))
			}
			run := interruptible
			if c.history != "" {
				// The function `interruptible` is not used with --history, because it could end the
				// command after an interrupt, before the history is saved.
				run = working
			}
			err := run(func(cmd *cobra.Command, args []string) error {
				c.topic, c.screen = args[0], newScreen(cmd.OutOrStdout(), cmd.ErrOrStderr())
				c.givesUp = c.toEnd || cmd.Flags().Changed("timeout")
				return c.run(cmd.Context())
			})(cmd, args)
			if c.started.Load() && cmd.Context().Err() != nil && errors.Is(err, context.Canceled) {
				err = nil // an interrupt is the normal end of this command
			}
			if n := c.missed.Load(); n > 0 && err == nil {
				return failure{fmt.Errorf("%s deleted or lost while the topic was being read", wereDeleted(n))}
			}
			return err
		},
	}
	f := cmd.Flags()
	serverFlag(cmd, &c.servers)
	f.Int32Var(&c.partition, "partition", -1, "the partition; -1 for all")
	f.BoolVar(&c.beginning, "from-beginning", false, "start with the oldest record instead of the next new one")
	f.Var(&c.since, "from-time", "start with the first record whose timestamp is at or after this `time`, such as 2026-12-31T23:59:00Z, or 90m for 90 minutes ago")
	f.BoolVar(&c.toEnd, "to-end", false, "stop at the offsets at which the partitions ended when the command started")
	f.BoolVar(&c.offsets, "offsets", false, "print PARTITION:OFFSET and a tab before each record")
	f.BoolVar(&c.uncommitted, "uncommitted", false, "also print the records of open and aborted transactions")
	f.DurationVar(&c.timeout, "timeout", 30*time.Second, "give up when the cluster has not answered for this `duration`")
	f.StringVar(&c.history, "history", "", "record what was read in this new `file`, to be judged by sim check")
	return cmd
}

// Timeouts of a consumer.
const (
	// askTimeout is the initial timeout of a request. When a fetch exceeds it, the consumer prints
	// a message and fetches again with a longer timeout.
	askTimeout = 10 * time.Second
	answerTime = 2 * time.Minute        // maximum timeout of a request to one node
	fetchWait  = 500 * time.Millisecond // how long a fetch waits for new records
)

// firstPatience returns the initial timeout of a request.
func (c *consumer) firstPatience() time.Duration {
	if c.givesUp {
		return c.timeout
	}
	return min(askTimeout, c.timeout)
}

// longPoll returns how long a fetch may wait for new records. It is a small part of the
// request's timeout, so that a partition without new records is not mistaken for one that does
// not answer.
func (c *consumer) longPoll() time.Duration { return min(fetchWait, c.firstPatience()/8) }

func (c *consumer) run(ctx context.Context) (err error) {
	limited, cancel, err := limit(ctx, c.timeout)
	if err != nil {
		return err
	}
	defer cancel()
	if c.client, err = adapter.Connect(limited, c.servers, clientConfig(answerTime)); err != nil {
		return err
	}
	defer c.client.Close()
	topic, err := c.client.Topic(ctx, c.topic, left(limited))
	if err != nil {
		return err
	}
	var numbers []int32
	for i := range topic.Partitions {
		numbers = append(numbers, topic.Partitions[i].Partition)
	}
	if _, err := choosePartitions(numbers, c.partition, c.topic); err != nil {
		return err
	}
	if c.history != "" {
		return c.record(ctx, &topic)
	}
	return c.read(newReading(ctx, c, &topic))
}

// read prints records until the reading ends.
func (c *consumer) read(r *reading) error {
	c.started.Store(true)
	stop := c.screen.showProgress(r.lag)
	defer stop()
	return errors.Join(r.wait(), c.screen.flush())
}

// record reads the partitions like the method `read`, and also saves a history of its requests for
// "sim check". It saves the history after a failure, too, because then the history is most useful.
func (c *consumer) record(ctx context.Context, topic *engine.MetadataResponse) error {
	file, err := createHistory(c.history)
	if err != nil {
		return err
	}
	c.recorder = newRecorder(c.client, checker.Meta{Source: "live cluster, adapter consume " + c.topic})
	c.recorder.reader = c.reader()
	r := newReading(ctx, c, topic)
	failed := c.read(r)
	attempt := c.timeout
	if ctx.Err() != nil {
		// After an interrupt, nodes that are down must not delay the end of the command for long.
		attempt = min(attempt, readBackTime)
		if errors.Is(failed, context.Canceled) {
			failed = nil // an interrupt is the normal end of this command
		}
	}
	if r.deleted {
		return errors.Join(failed, discard(file), errors.New("no history: the topic was deleted"))
	}
	partitions := slices.Sorted(maps.Keys(c.recorder.consumed))
	return errors.Join(failed, c.recorder.finish(ctx, c.topic, partitions, c.timeout, attempt, file))
}

// reader returns the reader for the isolation level that the user has chosen.
func (c *consumer) reader() adapter.Reader {
	if c.uncommitted {
		return c.client.Uncommitted()
	}
	return c.client.Committed()
}

// wants reports whether a partition is to be read.
func (c *consumer) wants(p *engine.PartitionStatus) bool {
	return c.partition == -1 || c.partition == p.Partition
}
