package bench

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
)

// contender is one way to make records durable.
type contender interface {
	// produce writes n batches and returns when all are durable. The parameter inFlight is the
	// number of batches that are in flight at the same time.
	produce(n, inFlight int) error
}

// These are the names of the contenders that Compare measures.
const (
	Plain        = "plain loop"
	Kept         = "plain loop, all kept"
	Bare         = "no engine"
	Unreplicated = "unreplicated"
	Replicated   = "raft, 1 copy"
	RemoteAlone  = "unreplicated, gRPC"
	Remote       = "raft, 1 copy, gRPC"
	FranzAlone   = "unreplicated, franz-go"
	Franz        = "raft, 1 copy, franz-go"
)

// turn holds the measurements of one contender in all rounds, with a fixed number of requests in
// flight.
type turn struct {
	name     string
	inFlight int // 0 if the client decides
	contender
	stats func() osenv.DirStats // returns the contender's disk operations so far
	times []time.Duration       // duration of each round
	cpu   []time.Duration       // CPU time of the process in each round
	disk  osenv.DirStats        // the contender's disk operations in all rounds
}

// run measures the contender in one round.
func (t *turn) run(batches int) error {
	disk := t.stats() // before the time starts, because it may have to wait for the disk
	started, cpu := time.Now(), osenv.ProcessorTime()
	if err := t.produce(batches, t.inFlight); err != nil {
		if t.inFlight == 0 {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		return fmt.Errorf("%s, %d in flight: %w", t.name, t.inFlight, err)
	}
	t.times = append(t.times, time.Since(started))
	t.cpu = append(t.cpu, osenv.ProcessorTime()-cpu)
	after := t.stats()
	t.disk.Syncs += after.Syncs - disk.Syncs
	t.disk.SyncTime += after.SyncTime - disk.SyncTime
	t.disk.WriteBytes += after.WriteBytes - disk.WriteBytes
	return nil
}
