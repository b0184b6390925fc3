package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// producer sends the lines of standard input, one batch at a time.
type producer struct {
	topic      string
	servers    []string
	partition  int32
	batchLines int
	batchBytes int
	timeout    time.Duration
	attempt    time.Duration
	noRetry    bool
	history    string // name of the file for the recorded history, or ""
	raw        bool

	client     *adapter.Client
	partitions []int32
	nextTurn   int
	recorder   *recorder      // nil without --history
	seen       map[string]int // line number of each line that was sent; nil without --history

	text *inputLines // nil until reading starts

	// These counters are for the summary. `acked` and `batches` count the acknowledged lines and
	// batches. `doubtful` counts the batches with at least one attempt whose outcome is unknown,
	// and `repeated` counts those of them that were sent again.
	acked, batches, doubtful, repeated int
}

func produceCommand() *cobra.Command {
	p := &producer{}
	cmd := &cobra.Command{
		Use:   "produce TOPIC",
		Short: "Append the lines of standard input to a topic",
		Long: `Append the lines of standard input to a topic, each line as a record.

A line is sent byte for byte, without its line ending, with three exceptions:
text in UTF-16 with a byte-order mark is sent as UTF-8, the byte-order mark
itself is removed, and so is the carriage return of a Windows line ending.
The command reports such changes at the end. With --raw, it changes nothing.

Lines that are waiting are sent together, one batch at a time. If the outcome of
a batch is unknown, for example because the node died before it answered, the
batch is sent again without creating duplicates. The summary at the end gives
the number of such batches.

The command exits at the end of the input, at the first interrupt, or when the
cluster has not acknowledged a batch within --timeout. It then reports how many
lines were acknowledged, and which lines may or may not have been written. A
second interrupt kills it.

With --history, the command also records each request and its result, reads the
partitions back at the end, and writes everything to a file that "sim check
FILE" judges. All lines must be different from each other and from the records
that the topic already contains.`,
		Args: oneTopic,
		RunE: working(func(cmd *cobra.Command, args []string) error {
			p.topic = args[0]
			err := p.run(cmd.Context(), cmd.InOrStdin())
			if err != nil && p.acked == 0 && p.batches == 0 && p.doubtful == 0 {
				return err // no summary is needed, because nothing was sent
			}
			for _, change := range p.text.changes() {
				fmt.Fprintln(cmd.ErrOrStderr(), change)
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "records acknowledged: %d, batches: %d, batches sent again after an unknown outcome: %d\n",
				p.acked, p.batches, p.repeated)
			return err
		}),
	}
	f := cmd.Flags()
	serverFlag(cmd, &p.servers)
	f.Int32Var(&p.partition, "partition", -1, "the partition; -1 distributes batches over all partitions in turn")
	f.IntVar(&p.batchLines, "batch", 500, "maximum number of lines in a batch")
	f.IntVar(&p.batchBytes, "batch-bytes", 512<<10, "maximum size of a batch, and of a line, in bytes")
	f.DurationVar(&p.timeout, "timeout", time.Minute, "how long to keep trying to send one batch")
	f.DurationVar(&p.attempt, "attempt-timeout", 30*time.Second, "how long to wait for the answer of a node that is reachable")
	f.BoolVar(&p.noRetry, "no-retry-unknown", false, "fail if the outcome of a batch is unknown, instead of sending it again")
	f.BoolVar(&p.raw, "raw", false, "send each line exactly as it is, with its encoding and its carriage return")
	f.StringVar(&p.history, "history", "", "record the requests and results in this new `file`, to be judged by sim check")
	return cmd
}

func (p *producer) check() error {
	for _, flag := range []struct {
		name  string
		value int64
	}{
		{"batch", int64(p.batchLines)},
		{"batch-bytes", int64(p.batchBytes)},
		{"timeout", int64(p.timeout)},
		{"attempt-timeout", int64(p.attempt)},
	} {
		if flag.value < 1 {
			return usage{fmt.Errorf("--%s must be more than 0", flag.name)}
		}
	}
	return nil
}

func (p *producer) run(ctx context.Context, in io.Reader) (err error) {
	if err := p.check(); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	if p.client, err = adapter.Connect(limited, p.servers, clientConfig(p.attempt)); err != nil {
		return err
	}
	defer p.client.Close()
	all, err := p.client.Partitions(ctx, p.topic, left(limited))
	if err != nil {
		return err
	}
	if p.partitions, err = choosePartitions(all, p.partition, p.topic); err != nil {
		return err
	}
	if p.history == "" {
		return p.sendAll(ctx, in)
	}
	file, err := createHistory(p.history)
	if err != nil {
		return err
	}
	return p.record(ctx, in, file)
}

// choosePartitions returns the partition `wanted` if the topic has it, or all partitions if
// `wanted` is -1.
func choosePartitions(all []int32, wanted int32, topic string) ([]int32, error) {
	if wanted == -1 {
		return all, nil
	}
	for _, n := range all {
		if n == wanted {
			return []int32{n}, nil
		}
	}
	return nil, usage{fmt.Errorf("topic %s has no partition %d; it has partitions 0 to %d", topic, wanted, len(all)-1)}
}

// readBackTime is a time limit that applies after an interrupt, when a command with --history reads
// the partitions back. In "produce", it limits the total time. In "consume", it limits the time for
// each answer.
const readBackTime = 5 * time.Second

// record sends the lines in the same way as sendAll, and also saves a history of its requests for
// "sim check". It saves the history after a failure, too, because then the history is most useful.
func (p *producer) record(ctx context.Context, in io.Reader, file *os.File) error {
	p.seen = map[string]int{}
	p.recorder = newRecorder(p.client, checker.Meta{Source: "live cluster, adapter produce " + p.topic})
	p.recorder.once = !p.noRetry
	failed := p.sendAll(ctx, in)
	timeout := p.timeout
	if ctx.Err() != nil {
		timeout = min(timeout, readBackTime)
	}
	return errors.Join(failed, p.recorder.finish(ctx, p.topic, p.partitions, timeout, timeout, file))
}

func (p *producer) sendAll(ctx context.Context, in io.Reader) error {
	readCtx, stop := context.WithCancel(ctx)
	defer stop()
	p.text = readLines(readCtx, in, p.raw, p.batchLines, p.batchBytes)
	g := gatherer{lines: p.text.lines, maxLines: p.batchLines, maxBytes: p.batchBytes}
	for {
		batch := g.next(ctx)
		if len(batch) == 0 {
			break
		}
		if err := p.send(ctx, batch); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return errors.New("interrupted before the end of the input")
	}
	return p.text.failed
}

func (p *producer) send(ctx context.Context, batch [][]byte) error {
	partition := p.partitions[p.nextTurn%len(p.partitions)]
	p.nextTurn++
	if err := p.unique(batch); err != nil {
		return err
	}
	started := time.Now()
	var r client.ProduceResult
	var err error
	if p.recorder != nil {
		r, err = p.recorder.produce(ctx, p.topic, partition, batch, p.timeout)
	} else {
		r, err = deliver(ctx, p.client, !p.noRetry, p.topic, partition, build(batch), p.timeout)
	}
	if err != nil {
		return err
	}
	if r.UnknownAttempts > 0 {
		p.doubtful++
	}
	if r.Repeated {
		p.repeated++
	}
	if r.Err == engine.None {
		p.batches++
		p.acked += len(batch)
		return nil
	}
	if ctx.Err() != nil {
		return p.interrupted(len(batch), r.Unknown)
	}
	state := "none of it was written"
	if r.Unknown {
		state = "it may have been written"
	}
	return fmt.Errorf("lines %d to %d: %s; %s; %s", p.acked+1, p.acked+len(batch), explainCode(r.Err), describeAttempts(r.Outcome, started), state)
}

// interrupted returns the error for an interrupt that came before the last batch was answered. The
// error says which lines were written.
func (p *producer) interrupted(sent int, unknown bool) error {
	if !unknown {
		return fmt.Errorf("interrupted: lines acknowledged: %d; no later line was written", p.acked)
	}
	return fmt.Errorf("interrupted: lines acknowledged: %d; lines that may or may not have been written: %d (%d to %d); no later line was sent",
		p.acked, sent, p.acked+1, p.acked+sent)
}

// deliver sends a batch. If `once` is set, the batch is sent idempotently, and sent again after an
// unknown outcome. Otherwise deliver gives up after an unknown outcome. If the user interrupts the
// program, deliver returns no error. The result then says whether the batch may have been written.
func deliver(ctx context.Context, c *adapter.Client, once bool, topic string, partition int32, batch []byte, timeout time.Duration) (client.ProduceResult, error) {
	produce := c.Produce
	if once {
		produce = c.ProduceOnce
	}
	r, err := produce(ctx, topic, partition, batch, timeout)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		err = nil
	}
	return r, exceptCode(err)
}

// unique returns an error if a history is recorded and a line is equal to an earlier one. The
// history could not distinguish the two.
func (p *producer) unique(batch [][]byte) error {
	if p.recorder == nil {
		return nil
	}
	for i, line := range batch {
		n := p.acked + i + 1
		if first := p.seen[string(line)]; first > 0 {
			return usage{fmt.Errorf("--history: line %d is the same as line %d; number the lines, as with nl", n, first)}
		}
		p.seen[string(line)] = n
	}
	return nil
}
