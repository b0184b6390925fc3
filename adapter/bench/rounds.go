package bench

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/live"
)

// Config configures Compare.
type Config struct {
	// Dir is where a temporary directory for the data is created. It should be on the disk that is
	// to be measured. Default: the system's directory for temporary files.
	Dir string
	// BatchBytes is the size of a batch; default 64 KiB.
	BatchBytes int
	// TurnBytes is how much each contender writes in one round; default 256 MiB, which is four times the
	// amount between two checkpoints. With less, a node appears faster than it is in the long run,
	// because it may write a part of the data to the disk only after the measurement.
	TurnBytes int64
	// InFlight lists how many requests are in flight at a time. Each of these numbers is measured
	// separately. Default: 1 and 16.
	InFlight []int
	// Rounds is the number of rounds; default 5. In each round, every contender is measured once.
	Rounds int
	// WarmBytes is how much is produced before the measurement starts. The journal then already reuses
	// its files, as on a node that has run for a long time. Default: 512 MiB.
	WarmBytes int64
	// RPC enables measuring a client over gRPC as well.
	RPC bool
	// Partitions lists numbers of partitions. For each, franz-go with its defaults produces to topics
	// of that size. If it is empty, franz-go is not measured.
	Partitions []int
	// Tuning changes the node's settings, for experiments.
	Tuning adapter.TuningConfig
	// Progress is called after each round; it may be nil.
	Progress func(done, total int)
}

// The background work of one measurement must not slow down the next one. So the next measurement
// only starts when the node's disk has been idle for a while. restQuiet is this idle time, and
// restMost is the maximum time to wait for it.
const (
	restQuiet = 20 * time.Millisecond
	restMost  = time.Second
)

func (c *Config) setDefaults() {
	c.BatchBytes = cmp.Or(c.BatchBytes, 64<<10)
	c.TurnBytes = cmp.Or(c.TurnBytes, 256<<20)
	if len(c.InFlight) == 0 {
		c.InFlight = []int{1, 16}
	}
	c.Rounds = cmp.Or(c.Rounds, 5)
	c.WarmBytes = cmp.Or(c.WarmBytes, 512<<20)
}

// validate returns an error if a value is out of range.
func (c *Config) validate() error {
	if c.BatchBytes < 1 || c.BatchBytes > 1<<20-1<<10 {
		return fmt.Errorf("%w: batches of %d bytes; use 1 to %d", adapter.ErrInput, c.BatchBytes, 1<<20-1<<10)
	}
	if c.TurnBytes < int64(c.BatchBytes) || c.Rounds < 1 {
		return fmt.Errorf("%w: %d rounds of %d bytes; need at least 1 of one batch", adapter.ErrInput, c.Rounds, c.TurnBytes)
	}
	for _, n := range c.InFlight {
		if n < 1 || n > 1024 {
			return fmt.Errorf("%w: %d requests in flight; use 1 to 1024", adapter.ErrInput, n)
		}
	}
	for _, n := range c.Partitions {
		if n < 1 || n > 1024 {
			return fmt.Errorf("%w: %d partitions; use 1 to 1024", adapter.ErrInput, n)
		}
	}
	return nil
}

// Compare measures how fast a node writes to a replicated and to an unreplicated partition. For
// comparison, it also measures simple loops that only write and sync. It deletes old data, so more
// rounds do not need more disk space. If ctx ends, it returns an error.
func Compare(ctx context.Context, c Config) (r Report, err error) {
	c.setDefaults()
	if err := c.validate(); err != nil {
		return r, err
	}
	r = Report{BatchBytes: c.BatchBytes, TurnBytes: c.TurnBytes, Rounds: c.Rounds}
	batch := randomBatch(c.BatchBytes)
	b := &comparison{Config: c, batch: batch, partitions: 1}
	if err := b.measure(ctx, b.open, &r); err != nil {
		return Report{}, err
	}
	// Each number of partitions gets a node of its own. On a shared node, the checkpoints of one
	// topic would fall into the turns of another.
	for i, partitions := range c.Partitions {
		b := &comparison{Config: c, batch: batch, partitions: partitions, roundsBefore: (i + 1) * c.Rounds}
		if err := b.measure(ctx, b.openFranz, &r); err != nil {
			return Report{}, err
		}
	}
	return r, nil
}

// measure lets open create contenders in a new directory, and adds their results to r.
func (b *comparison) measure(ctx context.Context, open func(context.Context, string) error, r *Report) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	dir, err := makeDir(b.Dir)
	if err != nil {
		return err
	}
	defer removeDir(dir, &err)
	defer b.close()
	if err := open(ctx, dir); err != nil {
		return err
	}
	if err := b.takeRounds(ctx); err != nil {
		return err
	}
	b.report(r)
	return nil
}

// comparison has one node, and the contenders that take turns while it runs.
type comparison struct {
	Config
	partitions   int // of each topic
	roundsBefore int // rounds of earlier comparisons, for Progress

	batch   []byte
	plain   *plain
	kept    *plain
	bare    *bare
	node    *adapter.Node
	client  *adapter.Client
	kafka   *kgo.Client
	warming contender // produces WarmBytes
	// groups contains the contenders for each number of requests in flight.
	groups [][]*turn
}

// randomBatch returns a batch with one record of random bytes, which a disk cannot compress.
func randomBatch(size int) []byte {
	b := record.NewBuilder(time.Now().UnixMilli())
	b.Add(0, nil, randomBytes(size))
	return b.Build()
}

func randomBytes(size int) []byte {
	p := make([]byte, size)
	_, _ = rand.Read(p) // Read never fails
	return p
}

// open creates the contenders that keep a fixed number of batches in flight.
func (b *comparison) open(ctx context.Context, dir string) (err error) {
	if b.plain, err = openPlain(dir, b.batch); err != nil {
		return err
	}
	if b.kept, err = openKept(dir, b.batch); err != nil {
		return err
	}
	if b.bare, err = openBare(dir, b.batch, slices.Max(b.InFlight), 1); err != nil {
		return err
	}
	n, err := b.startNode(ctx, dir)
	if err != nil {
		return err
	}
	b.warming = &inProcess{node: b.node, topic: raftTopic, batch: b.batch}
	if b.RPC {
		if b.client, err = connect(ctx, n); err != nil {
			return err
		}
	}
	for _, inFlight := range b.InFlight {
		group := []*turn{
			{name: Plain, contender: b.plain, stats: b.plain.stats},
			{name: Unreplicated, contender: &inProcess{node: b.node, topic: aloneTopic, batch: b.batch}},
			{name: Replicated, contender: &inProcess{node: b.node, topic: raftTopic, batch: b.batch}},
			{name: Bare, contender: b.bare, stats: b.bare.stats},
		}
		if inFlight == 1 { // the contender Kept writes only one batch at a time
			group = append(group, &turn{name: Kept, contender: b.kept, stats: b.kept.stats})
		}
		if b.RPC {
			group = append(group,
				&turn{name: RemoteAlone, contender: &remote{client: b.client, topic: aloneTopic, batch: b.batch}},
				&turn{name: Remote, contender: &remote{client: b.client, topic: raftTopic, batch: b.batch}})
		}
		for _, t := range group {
			t.inFlight = inFlight
			if t.stats == nil {
				t.stats = b.nodeStats
			}
		}
		b.groups = append(b.groups, group)
	}
	return nil
}

func (b *comparison) startNode(ctx context.Context, dir string) (*live.Node, error) {
	n, err := newNode(dir, b.partitions, b.Tuning)
	if err != nil {
		return nil, err
	}
	if err := (live.Cluster{n}).Start(ctx); err != nil {
		return nil, err
	}
	b.node = n.Local
	return n, awaitLeader(ctx, b.node, b.batch)
}

func (b *comparison) close() {
	if b.kafka != nil {
		b.kafka.Close()
	}
	if b.client != nil {
		b.client.Close()
	}
	if b.node != nil {
		b.node.Kill()
	}
	if b.plain != nil {
		b.plain.close()
	}
	if b.kept != nil {
		b.kept.close()
	}
	if b.bare != nil {
		b.bare.close()
	}
}

// rest waits until the node's disk is idle.
func (b *comparison) rest() {
	before, quiet := b.nodeStats(), time.Duration(0)
	for elapsed := time.Duration(0); elapsed < restMost && quiet < restQuiet; elapsed += restQuiet / 4 {
		<-time.After(restQuiet / 4)
		quiet += restQuiet / 4
		if after := b.nodeStats(); after != before {
			before, quiet = after, 0
		}
	}
}

// settle is called after each measurement. It waits until the background work is done, and deletes the
// batches of the contenders Kept and Bare. The next measurement then reuses the same disk space, as on a
// machine that has run for a long time. On some machines, disk space that has never been used is slower.
func (b *comparison) settle() error {
	b.rest()
	if b.kept == nil {
		return b.bare.forget()
	}
	return errors.Join(b.kept.forget(), b.bare.forget())
}

// warmUp produces until the node's journal reuses its files instead of creating new ones. A node
// that has run for a while is in the same state.
func (b *comparison) warmUp() error {
	for done := int64(0); done < b.WarmBytes; {
		n := 4 << 20 / b.BatchBytes
		err := b.warming.produce(max(n, 1), 16)
		switch {
		case errors.Is(err, errRefused): // the disk cannot keep up, so wait before the next attempt
			b.rest()
		case err != nil:
			return err
		default:
			done += int64(max(n, 1) * b.BatchBytes)
		}
	}
	b.rest()
	return nil
}

// takeRounds measures all contenders in each round. Each round starts with a different
// contender. The first round is not counted.
func (b *comparison) takeRounds(ctx context.Context) error {
	if err := b.warmUp(); err != nil {
		return err
	}
	batches := int(b.TurnBytes / int64(b.BatchBytes))
	for round := range b.Rounds + 1 {
		for _, group := range b.groups {
			for i := range group {
				t := group[(i+round)%len(group)]
				if err := t.run(batches); err != nil {
					return err
				}
				if err := b.settle(); err != nil {
					return err
				}
				if ctx.Err() != nil {
					return ctx.Err()
				}
			}
		}
		if b.Progress != nil {
			b.Progress(b.roundsBefore+round, (1+len(b.Partitions))*b.Rounds)
		}
	}
	for _, group := range b.groups {
		for _, t := range group {
			t.times, t.cpu = t.times[1:], t.cpu[1:]
		}
	}
	return nil
}

// nodeStats returns the sum of the node's disk operations so far.
func (b *comparison) nodeStats() osenv.DirStats { return total(b.node.DiskStats()) }

// total returns the sum of the disk operations in all directories.
func total(dirs map[string]osenv.DirStats) (sum osenv.DirStats) {
	for _, s := range dirs { //lockstep:unordered a sum
		sum.Writes += s.Writes
		sum.Syncs += s.Syncs
		sum.SyncTime += s.SyncTime
		sum.WriteBytes += s.WriteBytes
	}
	return sum
}
