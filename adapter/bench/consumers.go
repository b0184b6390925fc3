package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/live"
)

// ConsumersConfig configures Consumers.
type ConsumersConfig struct {
	// Dir is where a temporary directory for the data is created.
	Dir string
	// Groups is the number of consumer groups; default 1,000.
	Groups int
	// Members is the number of consumers in each group; default 10.
	Members int
	// Heartbeat is the pause between two heartbeats of a consumer; default 300 ms.
	Heartbeat time.Duration
	// Turn is how long the heartbeats, and then the commits, are measured; default 10 s.
	Turn time.Duration
	// Rebalances is how many consumers join a group and leave it again; default 20.
	Rebalances int
	// Progress is called with a description of the next step; it may be nil.
	Progress func(what string)
}

// Targets of Consumers: the seconds that a rebalance may take, and the number of offset commits per
// second.
const (
	RebalanceTarget = 1.0
	CommitsTarget   = 20_000
)

// ConsumersReport is the result of Consumers.
type ConsumersReport struct {
	Groups  int `json:"groups"`
	Members int `json:"members"` // number of members in each group
	// Joined is the time in seconds until all groups had assigned their partitions.
	Joined float64 `json:"joined"`
	// Heartbeats is how many heartbeats are answered per second while the consumers send nothing else.
	Heartbeats float64 `json:"heartbeatsPerSecond"`
	// HeartbeatMicros is the CPU time of the consumers and all nodes for each heartbeat.
	HeartbeatMicros float64 `json:"processorMicrosPerHeartbeat"`
	// Quiet has the response times of heartbeats while no group rebalances, and Disturbed has those
	// while some groups rebalance.
	Quiet     Latency `json:"quiet"`
	Disturbed Latency `json:"disturbed"`
	// Rebalances has the times from a change of the members until all members have their partitions.
	Rebalances Latency `json:"rebalances"`
	// Commits is how many offset commits are answered per second while the consumers send nothing else.
	Commits      float64 `json:"commitsPerSecond"`
	CommitMicros float64 `json:"processorMicrosPerCommit"`
	// Moves is how often another node became the coordinator of a group.
	Moves int64 `json:"coordinatorMoves"`
}

// Consumers measures how three nodes in this process serve many consumer groups. The consumers are
// simulated, and speak Kafka's protocol over loopback. All members of a group share three
// connections, unlike real consumers.
func Consumers(ctx context.Context, c ConsumersConfig) (r ConsumersReport, err error) {
	c.setDefaults()
	if c.Groups < 1 || c.Members < 1 || c.Members > mostMembers || c.Heartbeat < time.Millisecond || c.Turn < time.Millisecond || c.Rebalances < 1 {
		return r, fmt.Errorf("%w: %d groups of %d consumers, %d rebalances; need at least 1 of each, and at most %d consumers in a group", adapter.ErrInput, c.Groups, c.Members, c.Rebalances, mostMembers)
	}
	dir, err := makeDir(c.Dir)
	if err != nil {
		return r, err
	}
	defer removeDir(dir, &err)
	b := &crowd{ConsumersConfig: c}
	defer b.close()
	if err := b.open(ctx, dir); err != nil {
		return r, err
	}
	return b.measure(ctx)
}

// mostMembers is the maximum number of members in a group. All members send their requests to join
// over the same connection, and the node answers them only when all have arrived. So the maximum is
// slightly below the number of unanswered requests that the node accepts on one connection.
const mostMembers = 60

func (c *ConsumersConfig) setDefaults() {
	c.Groups = cmp.Or(c.Groups, 1000)
	c.Members = cmp.Or(c.Members, 10)
	c.Rebalances = cmp.Or(c.Rebalances, 20)
	c.Heartbeat = cmp.Or(c.Heartbeat, 300*time.Millisecond)
	c.Turn = cmp.Or(c.Turn, 10*time.Second)
}

// phase is a part of the benchmark. It determines which requests the consumers send. Each phase has
// its own measurements.
type phase int32

const (
	starting phase = iota
	quiet
	disturbed
	committing
	phases
)

// crowd is the state of one call of Consumers.
type crowd struct {
	ConsumersConfig
	nodes  live.Cluster
	seed   string // address at which the consumers ask for the coordinators of their groups
	groups []*consumerGroup

	phase    atomic.Int32
	answered [phases]atomic.Int64 // heartbeats or commits that were answered
	moves    atomic.Int64         // how often another node became the coordinator of a group
	running  sync.WaitGroup
	failed   chan error
}

// workTopic is the topic that all groups consume. It has no records.
const workTopic = "work"

func (b *crowd) open(ctx context.Context, dir string) (err error) {
	if b.nodes, err = live.New(dir, "", 3); err != nil {
		return err
	}
	b.seed, b.failed = b.nodes[0].Config.Kafka, make(chan error, 1)
	if err = b.nodes.Start(ctx); err != nil {
		return err
	}
	admin, err := b.nodes.Admin(ctx)
	if err != nil {
		return err
	}
	return admin.CreateTopic(ctx, metadata.CreateTopic{Name: workTopic, Partitions: int32(b.Members), Factor: 3})
}

func (b *crowd) close() {
	for _, g := range b.groups {
		g.close()
	}
	b.running.Wait()
	b.nodes.Kill()
}

// fail ends the benchmark with an error, unless it has already failed with another one.
func (b *crowd) fail(err error) {
	select {
	case b.failed <- err:
	default:
	}
}

func (b *crowd) measure(ctx context.Context) (r ConsumersReport, err error) {
	r.Groups, r.Members = b.Groups, b.Members
	report(b.Progress, "%d consumers join %d groups", b.Groups*b.Members, b.Groups)
	started := time.Now()
	for i := range b.Groups {
		g := &consumerGroup{crowd: b, name: fmt.Sprintf("group-%d", i)}
		b.groups = append(b.groups, g)
		for range b.Members {
			g.add()
		}
	}
	for _, g := range b.groups {
		if err := b.settled(ctx, g, b.Members); err != nil {
			return r, err
		}
	}
	r.Joined = time.Since(started).Seconds()
	report(b.Progress, "all joined after %.1f s; measuring heartbeats", r.Joined)
	if r.Heartbeats, r.HeartbeatMicros, err = b.turn(ctx, quiet); err != nil {
		return r, err
	}
	report(b.Progress, "%.0f heartbeats a second; measuring rebalances", r.Heartbeats)
	b.phase.Store(int32(disturbed))
	times, err := b.rebalance(ctx)
	if err != nil {
		return r, err
	}
	r.Rebalances = LatencyOf(times)
	report(b.Progress, "measuring commits")
	if r.Commits, r.CommitMicros, err = b.turn(ctx, committing); err != nil {
		return r, err
	}
	b.phase.Store(int32(starting))
	r.Moves = b.moves.Load()
	r.Quiet, r.Disturbed = b.latencies(quiet), b.latencies(disturbed)
	return r, nil
}

// turn measures one phase, in which all consumers send the same kind of request. It returns how
// many requests were answered each second, and the CPU time for each of them.
func (b *crowd) turn(ctx context.Context, p phase) (rate, micros float64, err error) {
	b.phase.Store(int32(p))
	if err := b.pause(ctx, b.Turn/5); err != nil { // by then, all consumers have noticed the new phase
		return 0, 0, err
	}
	before, cpu, started := b.answered[p].Load(), osenv.ProcessorTime(), time.Now()
	n := 0.0
	for n == 0 { // on a slow machine, a short turn may end before the first answer
		if err := b.pause(ctx, b.Turn); err != nil {
			return 0, 0, err
		}
		n = float64(b.answered[p].Load() - before)
	}
	return n / time.Since(started).Seconds(), (osenv.ProcessorTime() - cpu).Seconds() * 1e6 / n, nil
}

func (b *crowd) pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case err := <-b.failed:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// settled waits until all members of a group have their partitions.
func (b *crowd) settled(ctx context.Context, g *consumerGroup, members int) error {
	for {
		select {
		case <-g.settled(members):
			return nil
		case err := <-b.failed:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// rebalance adds a consumer to a group, removes it again, and then does the same with the next group.
// Each addition and each removal causes a rebalance. The result is how long each rebalance took.
func (b *crowd) rebalance(ctx context.Context) (times []time.Duration, err error) {
	for i := range b.Rebalances {
		g := b.groups[i*len(b.groups)/b.Rebalances%len(b.groups)]
		started := time.Now()
		extra := g.add()
		if err := b.settled(ctx, g, b.Members+1); err != nil {
			return nil, err
		}
		times = append(times, time.Since(started))
		started = time.Now()
		extra.leave()
		if err := b.settled(ctx, g, b.Members); err != nil {
			return nil, err
		}
		times = append(times, time.Since(started))
	}
	return times, nil
}

// latencies summarizes how long the requests of a phase took. The phase must have ended.
func (b *crowd) latencies(p phase) Latency {
	var all []time.Duration
	for _, g := range b.groups {
		all = append(all, g.latencies(p)...)
	}
	if len(all) == 0 {
		return Latency{}
	}
	return LatencyOf(slices.Clip(all))
}

// ended reports whether an error only means that the benchmark is over.
func ended(err error) bool { return errors.Is(err, errClosed) }
