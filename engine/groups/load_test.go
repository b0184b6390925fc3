package groups

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
)

// anyValues draws from few values, so that commands meet each other's groups, members and producers.
type anyValues struct{ *rand.Rand }

func (d anyValues) name() string { return []string{"", "a", "b"}[d.IntN(3)] }
func (d anyValues) flag() bool   { return d.IntN(2) == 0 }

func (d anyValues) number() int64 {
	return []int64{0, 0, 1, 1, 2, -1, math.MaxInt16 - 1, math.MaxInt64, math.MinInt64}[d.IntN(9)]
}

func several[T any](d anyValues, one func() T) (all []T) {
	for range d.IntN(3) {
		all = append(all, one())
	}
	return all
}

func (d anyValues) offset() Offset {
	return Offset{
		Topic: d.name(), TopicID: uint64(d.number()), Partition: d.Int32N(2), Offset: d.number(),
		LeaderEpoch: int32(d.number()), Metadata: d.name(), CommittedMs: d.number(), ExpiresMs: d.number(),
	}
}

func (d anyValues) member() Member {
	protocols := several(d, func() Protocol { return Protocol{d.name(), []byte(d.name())} })
	return Member{ID: d.name(), SessionMs: int32(d.number()), Protocols: protocols, Assignment: []byte(d.name())}
}

func (d anyValues) difference() difference {
	partition := func() Partition { return Partition{uint64(d.number()), int32(d.number())} }
	m := &Consumer{ID: d.name(), Target: several(d, partition)}
	m.Names = several(d, d.name)
	m.Epoch = int32(d.number())
	m.Assigned = several(d, partition)
	m.Revoking = several(d, partition)
	m.date(&Current{})
	return difference{byte(d.IntN(2 * gone)), m}
}

func (d anyValues) command() command {
	switch d.IntN(8) {
	case 0:
		members := several(d, d.member)
		return put{&Group{ID: d.name(), Protocol: d.name(), Generation: int32(d.number()), Members: members}}
	case 1:
		return commit{d.name(), d.number(), several(d, d.offset)}
	case 2:
		return forget{d.name(), several(d, d.offset)}
	case 3:
		return remove{d.name()}
	case 4:
		return depart{d.name(), d.name()}
	case 5:
		permit := producer.Permit{Coordinator: d.Uint64N(3), Index: d.Uint64N(50)}
		return hold{d.name(), Transactional{d.Int64N(2), 0, permit}, several(d, d.offset)}
	case 6:
		return mark{producer.Marker{
			Coordinator: d.Uint64N(3), Index: d.Uint64N(50), ProducerID: d.Int64N(2), Commit: d.flag(),
		}}
	default:
		return &reshape{group: d.name(), id: d.Uint64N(3), after: d.Uint64N(3), members: several(d, d.difference)}
	}
}

// transaction returns a command of the transaction coordinator, mostly from the producer that may write.
func (d anyValues) transaction(s *State) []byte {
	partition := func() transactions.Partition { return transactions.Partition{Topic: uint64(d.number())} }
	c := transactions.Command{
		Kind: transactions.Kind(1 + d.IntN(6)), ID: d.name(), Producer: transactions.Nobody, NowMs: d.number(),
		TimeoutMs: int32(d.number()), Commit: d.flag(), NewEpoch: d.flag(), Spare: d.number(),
		FirstEpoch: int16(d.number()), Partitions: several(d, partition),
	}
	if t := s.transactions.Find(c.ID); t != nil && d.IntN(5) > 0 {
		c.Producer = t.Producer
		c.Since = t.Since
	}
	return c.Encode()
}

// TestWhateverIsCommittedLoads applies commands for groups and transactions that no coordinator has checked, some
// with a byte changed. A state that is saved and loaded after every entry must stay equal to one that never is.
func TestWhateverIsCommittedLoads(t *testing.T) {
	versions := map[byte]bool{}
	for seed := range uint64(200) {
		d := anyValues{rand.New(rand.NewPCG(seed, 0))}
		kept := NewState()
		loaded := NewState()
		for index := range uint64(100) {
			entry, _ := encode([]change{{command: d.command()}}, math.MaxInt)
			if d.IntN(3) == 0 {
				entry = d.transaction(kept)
			}
			if d.IntN(4) == 0 {
				entry[d.IntN(len(entry))] = byte(d.IntN([]int{4, 256}[d.IntN(2)]))
			}
			e := machine.Entry{Index: index + 1, Data: entry}
			one := kept.Apply(e)
			other := loaded.Apply(e)
			saved := kept.Save(nil)
			if !bytes.Equal(one.Data, other.Data) || !bytes.Equal(loaded.Save(nil), saved) {
				t.Fatalf("seed %d: the states differ after the entry %x", seed, entry)
			}
			loaded = NewState()
			versions[saved[0]] = true
			err := loaded.Load(saved)
			if err != nil || !bytes.Equal(loaded.Save(nil), saved) || loaded.Fingerprint() != kept.Fingerprint() {
				t.Fatalf("seed %d: the state after the entry %x does not load as it was: %v", seed, entry, err)
			}
		}
	}
	if len(versions) != transactionalStateVersion {
		t.Errorf("only states of the versions %v were reached", versions)
	}
}
