package bench

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/processes"
)

// FailoverConfig configures Failover.
type FailoverConfig struct {
	// Dir is where a temporary directory for the data is created.
	Dir string
	// Kills is how often the leader is killed with SIGKILL; default 50, -1 for none.
	Kills int
	// Pauses is how often the leader is paused with SIGSTOP; default 20, -1 for none.
	Pauses int
	// Program is the path of the program that runs the nodes. It must have the command "serve". The
	// default is the running program.
	Program string
	// Client configures the client; the zero value selects the defaults.
	Client client.Config
	// Tuning changes the nodes' settings, for experiments.
	Tuning adapter.TuningConfig
	// Progress is called after each fault; it may be nil.
	Progress func(done, total int)
}

// These are the targets of Failover: how long a partition may be without a leader after its leader was
// killed or paused. killMedianTarget applies to the median, the other two apply to the 99th percentile.
const (
	killMedianTarget = 200 * time.Millisecond
	killTarget       = time.Second
	pauseTarget      = 2 * time.Second
)

// FailoverReport is the result of Failover. Durations are measured from the signal that kills or
// pauses the leader to the first acknowledgement by another node.
type FailoverReport struct {
	Killed *Outage `json:"killed,omitempty"`
	Paused *Outage `json:"paused,omitempty"`
	// Acknowledged is the number of acknowledged records. Lost is how many of them are missing in
	// the log at the end. Repeated is how many of them are in the log more than once.
	Acknowledged int `json:"acknowledged"`
	Lost         int `json:"lost"`
	Repeated     int `json:"repeated"`
}

// Outage has the results for one kind of fault. Each time is measured from the fault until another
// node acknowledged a record.
type Outage struct {
	Times        Latency   `json:"times"`
	Each         []float64 `json:"eachMillis"`
	MedianTarget float64   `json:"medianTargetMillis"` // 0 if there is no target
	P99Target    float64   `json:"p99TargetMillis"`
	Met          bool      `json:"met"`
}

func outageOf(times []time.Duration, median, p99 time.Duration) *Outage {
	o := &Outage{MedianTarget: float64(median.Milliseconds()), P99Target: float64(p99.Milliseconds())}
	for _, d := range times {
		o.Each = append(o.Each, float64(d.Microseconds())/1e3)
	}
	o.Times = LatencyOf(times)
	o.Met = (median == 0 || o.Times.P50/1e3 < o.MedianTarget) && o.Times.P99/1e3 < o.P99Target
	return o
}

func (c *FailoverConfig) setDefaults() (err error) {
	c.Kills = cmp.Or(c.Kills, 50)
	c.Pauses = cmp.Or(c.Pauses, 20)
	if c.Client.AttemptTimeout == 0 {
		c.Client = adapter.ClientConfig()
	}
	if c.Program == "" {
		c.Program, err = os.Executable()
	}
	return err
}

// Failover repeatedly kills or pauses the leader of three nodes, each in its own process, while
// a client sends one record after the other.
func Failover(ctx context.Context, c FailoverConfig) (r FailoverReport, err error) {
	if err := c.setDefaults(); err != nil {
		return r, err
	}
	dir, err := makeDir(c.Dir)
	if err != nil {
		return r, err
	}
	defer removeDir(dir, &err)
	f := &failoverRun{FailoverConfig: c}
	if f.nodes, err = newCluster(dir, 1, c.Tuning); err != nil {
		return r, err
	}
	defer f.nodes.Kill()
	for _, n := range f.nodes {
		if err = n.Format(ctx); err != nil { // in this process, because Program may only know "serve"
			return r, err
		}
		n.Program = c.Program
	}
	if err = f.nodes.Start(ctx); err != nil {
		return r, err
	}
	if err = f.nodes.AwaitWhole(ctx); err != nil {
		return r, err
	}
	if f.client, err = adapter.Connect(ctx, f.nodes.Servers()[:1], c.Client); err != nil {
		return r, err
	}
	defer f.client.Close()
	return f.run(ctx)
}

type failoverRun struct {
	FailoverConfig
	nodes  live.Cluster
	client *adapter.Client
	sent   uint64
	acked  []uint64 // numbers of the acknowledged records, in the order of their acknowledgement
	done   int
}

func (f *failoverRun) run(ctx context.Context) (r FailoverReport, err error) {
	// Pause only fails if the process has already ended. The method `revive` then starts it again.
	pause := func(n *live.Node) { _ = processes.Pause(n.Process().Process) }
	times, err := f.repeat(ctx, f.Kills, (*live.Node).Kill)
	if err != nil {
		return r, err
	}
	if len(times) > 0 {
		r.Killed = outageOf(times, killMedianTarget, killTarget)
	}
	if times, err = f.repeat(ctx, f.Pauses, pause); err != nil {
		return r, err
	}
	if len(times) > 0 {
		r.Paused = outageOf(times, 0, pauseTarget)
	}
	return r, f.readBack(ctx, &r)
}

// beforeFault is the minimum number of records that are acknowledged between two faults.
const beforeFault = 20

// repeat applies a fault to the leader n times.
func (f *failoverRun) repeat(ctx context.Context, n int, fault func(*live.Node)) (times []time.Duration, err error) {
	for range n {
		var leader env.NodeID
		for range beforeFault {
			if leader, err = f.send(ctx); err != nil {
				return nil, err
			}
		}
		outage, err := f.outage(ctx, leader, fault)
		if err != nil {
			return nil, err
		}
		times = append(times, outage)
		if err := f.revive(ctx, f.nodes[leader-1]); err != nil {
			return nil, err
		}
		f.done++
		if f.Progress != nil {
			f.Progress(f.done, max(f.Kills, 0)+max(f.Pauses, 0))
		}
	}
	return times, nil
}

// outage applies a fault to the leader, and returns the time until another node has acknowledged a
// record.
func (f *failoverRun) outage(ctx context.Context, leader env.NodeID, fault func(*live.Node)) (time.Duration, error) {
	started := time.Now()
	var applied sync.WaitGroup
	applied.Go(func() { fault(f.nodes[leader-1]) }) // the fault is applied while a record is being sent
	// The caller revives the old leader when this method returns. So the method waits until the
	// fault has been applied completely, even if another node becomes the leader earlier.
	defer applied.Wait()
	for {
		// Acknowledgements by the old leader do not count, because it may have sent them before the
		// fault.
		if by, err := f.send(ctx); err != nil || by != leader {
			return time.Since(started), err
		}
	}
}

// settleTime is the pause between the moment at which all replicas are in sync again and the next fault.
// Without it, some followers might not be connected yet to the node that was just restarted or
// continued. The next fault would then make a second node unavailable.
const settleTime = 300 * time.Millisecond

// revive resumes a paused node or restarts a killed one, and waits until all replicas are in sync
// again.
func (f *failoverRun) revive(ctx context.Context, n *live.Node) error {
	if n.Process().Running() {
		_ = processes.Continue(n.Process().Process) // as for Pause, an error means that the process has ended
	} else if err := n.Start(ctx); err != nil {
		return err
	}
	if err := f.nodes.AwaitWhole(ctx); err != nil {
		return err
	}
	<-time.After(settleTime)
	return nil
}

// send sends the next record and returns the node that acknowledged it.
func (f *failoverRun) send(ctx context.Context) (env.NodeID, error) {
	f.sent++
	b := record.NewBuilder(time.Now().UnixMilli())
	b.Add(time.Now().UnixMilli(), nil, binary.BigEndian.AppendUint64(nil, f.sent))
	r, err := f.client.ProduceOnce(ctx, clusterTopic, 0, b.Build(), patience)
	switch {
	case errors.Is(err, adapter.ErrRequestFailed):
		return 0, fmt.Errorf("record %d: %v after %d attempts; output of the nodes: %s", f.sent, r.Err, r.Attempts, f.nodes.Output())
	case err != nil:
		return 0, err
	}
	f.acked = append(f.acked, f.sent)
	return r.Node, nil
}

// readBack counts the acknowledged records that are missing or duplicated in the log.
func (f *failoverRun) readBack(ctx context.Context, r *FailoverReport) error {
	end, err := f.client.ListOffsets(ctx, clusterTopic, 0, engine.Latest, patience)
	if err != nil {
		return err
	}
	count := map[uint64]int{}
	for next := int64(0); next < end.Offset; {
		a, err := f.client.Fetch(ctx, engine.FetchRequest{Topic: clusterTopic, Offset: next, MaxBytes: 1 << 20}, patience)
		if err != nil {
			return err
		}
		for rec, err := range record.RecordsFrom(next, a.Batches) {
			if err != nil {
				return err
			}
			count[binary.BigEndian.Uint64(rec.Value)]++
			next = rec.Offset + 1
		}
	}
	r.Acknowledged = len(f.acked)
	for _, n := range slices.Compact(f.acked) {
		switch count[n] {
		case 0:
			r.Lost++
		case 1:
		default:
			r.Repeated++
		}
	}
	return nil
}
