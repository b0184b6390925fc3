package wal_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
)

// anyCommand returns a command that no leader has checked. `usual` is one for batches and settings.
func anyCommand(rng *rand.Rand, l *wal.Log, usual []byte) []byte {
	id := rng.Int64N(3)
	ms := []int64{0, 1, 5000, math.MaxInt64}[rng.IntN(4)]
	switch rng.IntN(12) {
	case 0, 1:
		permit := producer.Permit{Coordinator: 1, Index: l.AppliedIndex()}
		return wal.AppendTransactionalCommand(nil, permit, transactional(id, 0, rng.Int32N(3), batch(1, 1, 10)))
	case 2, 3:
		m := producer.Marker{
			Coordinator: rng.Uint64N(2), Index: l.AppliedIndex(), ProducerID: id, Commit: ms < 2, TimeMs: ms,
		}
		return wal.AppendMarkerCommand(nil, m)
	case 4:
		return wal.AppendTimeCommand(nil, producer.Time{EarliestMs: ms / 2, LatestMs: ms})
	case 5:
		return wal.AppendTrimCommand(nil, rng.Int64N(l.EndOffset()+3))
	case 6:
		s := small
		s.SegmentBytes = rng.Int64N(2000)
		s.MaxProducers = id
		s.ProducerExpiryMs = ms
		s.RetentionMs = ms
		return wal.AppendSettingsCommand(nil, s)
	case 7, 8:
		return l.NextCompaction(1, max(ms, 1), wal.CompactionSettings{Plain: id > 0, Whole: id > 1})
	default:
		return usual
	}
}

// TestWhateverIsCommittedLoads applies commands of all kinds, valid or not, and opens the log from its checkpoint
// again and again. The state must be what it was.
func TestWhateverIsCommittedLoads(t *testing.T) {
	for seed := range uint64(30) {
		k := sim.New(seed)
		rng := rand.New(rand.NewPCG(seed, 0))
		m := boot(t, k, diskmodel.New(k, 1, diskmodel.DefaultConfig()))
		must := func(err error) {
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
		m.await(func(done func()) { m.log.Format(nil, func(err error) { must(err); done() }) })
		m.open()
		for _, e := range makeHistory(seed, 150) {
			e.Data = anyCommand(rng, m.log, e.Data)
			if m.log.Apply(e); rng.IntN(3) > 0 {
				continue
			}
			was := m.log.Fingerprint()
			m.await(func(done func()) {
				m.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) { must(err); done() })
			})
			if rng.IntN(2) == 0 {
				continue // a compaction has had time to go on
			}
			m.tasks.Stop()
			m.disk.Crash()
			m.restart()
			if c := m.open(); c.Index != e.Index || m.log.Fingerprint() != was {
				t.Fatalf("seed %d: the log of entry %d has opened at %d, or has changed", seed, e.Index, c.Index)
			}
		}
	}
}
