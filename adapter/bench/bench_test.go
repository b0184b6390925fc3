package bench_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/bench"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// small has settings with which a node creates small files.
var small = adapter.TuningConfig{
	JournalFileBytes: 4 << 20, JournalRetainBytes: 8 << 20, SegmentBytes: 4 << 20, CheckpointBytes: 4 << 20, JournalMaxBytes: 32 << 20,
}

// TestCompare checks that the report of Compare has all contenders, which are a node and the programs
// with which it is compared. It also checks that Compare removes its files.
func TestCompare(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r, err := bench.Compare(t.Context(), bench.Config{
		Dir: dir, BatchBytes: 8 << 10, TurnBytes: 256 << 10, InFlight: []int{1, 4}, Rounds: 2, WarmBytes: 1 << 20, RPC: true, Tuning: small,
		Partitions: []int{1, 3},
	})
	if err != nil {
		t.Fatal(err)
	}
	// Compare measures 7 contenders with one request in flight, but only 6 with four requests in flight.
	// The contender bench.Kept is omitted there, because it cannot have more than one request in flight.
	// Each number of partitions adds two contenders with franz-go and one without an engine, and their ratios.
	if len(r.Speeds) != 19 || len(r.Ratios) != 26 {
		t.Fatalf("%d speeds and %d ratios", len(r.Speeds), len(r.Ratios))
	}
	for _, s := range r.Speeds {
		if s.Bytes.Min <= 0 || s.Bytes.Min > s.Bytes.Median || s.Bytes.Median > s.Bytes.Max {
			t.Errorf("%s: %+v", s.Name, s.Bytes)
		}
		right := s.Written >= 1 && s.Syncs > 0
		switch s.Name {
		case bench.Plain:
			right = right && s.Syncs == 1 && s.Written < 1.1
		case bench.Kept: // it also writes 4 MiB of zeros in each turn
			right = right && s.Syncs == 1 && s.Written > 16
		case bench.Bare: // one sync covers all requests in flight, and each batch is written twice
			right = right && (s.InFlight == 0 || s.Syncs == 1/float64(s.InFlight)) && s.Written > 2
		}
		if !right {
			t.Errorf("%s, %d in flight: %.2f bytes written per byte, %.2f syncs per batch", s.Name, s.InFlight, s.Written, s.Syncs)
		}
	}
	for _, x := range r.Ratios {
		if x.Ratio.Median <= 0 || x.Met != (x.Ratio.Median >= x.Target) {
			t.Errorf("%+v", x)
		}
	}
	if x := r.Ratios[25]; x.Name != bench.Franz || x.Against != bench.FranzAlone || x.Partitions != 3 || x.Target != 0.8 {
		t.Errorf("the last ratio: %+v", x)
	}
	left, err := os.ReadDir(dir)
	if err != nil || len(left) > 0 {
		t.Errorf("remaining files: %v, %v", left, err)
	}
}

func TestCompareRefuses(t *testing.T) {
	for name, c := range map[string]bench.Config{
		"large batches":  {BatchBytes: 2 << 20},
		"no partitions":  {Partitions: []int{0}},
		"empty turns":    {TurnBytes: 1},
		"none in flight": {InFlight: []int{0}},
	} {
		c.Dir = t.TempDir()
		if _, err := bench.Compare(t.Context(), c); !errors.Is(err, adapter.ErrInput) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestStartReadsNoSegments checks that a starting node reads the journal, but only the names
// and lengths of the logs' files. Otherwise the time of a start would depend on the size of the
// logs.
func TestStartReadsNoSegments(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const log = 24 << 20
	r, err := bench.Start(t.Context(), bench.StartConfig{Dir: t.TempDir(), SegmentBytes: log, JournalBytes: 40 << 20, Starts: 1, Tuning: small})
	if err != nil {
		t.Fatal(err)
	}
	if r.LogBytes < log/2 || r.JournalBytes < 16<<20 || len(r.Killed) != 1 || len(r.Full) != 1 {
		t.Fatalf("%+v", r)
	}
	for _, s := range append(r.Killed, r.Full...) {
		if s.Ready <= 0 || s.Serves < s.Ready || s.ReadMiB <= 0 {
			t.Errorf("%+v", s)
		}
		if s.Logs > 1 {
			t.Errorf("a start read %.1f MiB of the logs", s.Logs)
		}
	}
	if r.Full[0].ReadMiB < 16 {
		t.Errorf("the journal was not full: %.1f MiB read", r.Full[0].ReadMiB)
	}
}

// TestCluster checks that Cluster measures three nodes and removes its files.
func TestCluster(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r, err := bench.Cluster(t.Context(), bench.ClusterConfig{
		Dir: dir, Partitions: 2, TurnBytes: 256 << 10, Rounds: 2, WarmBytes: 1 << 20, Singles: 10, Tuning: small,
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Bytes.Min <= 0 || r.Plain.Min <= 0 || r.Ratio.Min <= 0 || r.SyncsPerMiB <= 0 || r.Met != (r.Bytes.Median >= r.Target) {
		t.Errorf("%+v", r)
	}
	if s := r.Single; s.Count != 10 || s.P50 <= 0 || s.P50 > s.P99 || s.P99 > s.Max {
		t.Errorf("%+v", s)
	}
	left, err := os.ReadDir(dir)
	if err != nil || len(left) > 0 {
		t.Errorf("remaining files: %v, %v", left, err)
	}
	if _, err := bench.Cluster(t.Context(), bench.ClusterConfig{Dir: dir, Rounds: -1}); !errors.Is(err, adapter.ErrInput) {
		t.Errorf("no rounds: %v", err)
	}
}

// TestConsumers checks that Consumers can measure small consumer groups, and that its report is
// complete.
func TestConsumers(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	r, err := bench.Consumers(t.Context(), bench.ConsumersConfig{
		Dir: t.TempDir(), Groups: 4, Members: 3, Heartbeat: 20 * time.Millisecond, Turn: 300 * time.Millisecond, Rebalances: 2,
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Rebalances.Count != 4 || r.Rebalances.P50 <= 0 || r.Joined <= 0 || r.Heartbeats <= 0 || r.Commits <= 0 || r.Quiet.Count == 0 || r.Disturbed.Count == 0 {
		t.Errorf("%+v", r)
	}
}
