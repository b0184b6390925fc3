package sweep

import "fmt"

// Shard is a part of a sweep's seeds. A seed belongs to the shard if seed % Of == Index. The zero
// value stands for all seeds.
type Shard struct {
	Index uint64 `json:"index"` // from 0 to Of-1
	Of    uint64 `json:"of"`
}

// MaxShards is the largest value of Shard.Of.
const MaxShards = 1 << 16

// String returns the shard in the form of the option --shard.
func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Index, s.of()) }

func (s Shard) of() uint64 { return max(s.Of, 1) }

// Valid returns an error if the numbers cannot be those of a shard.
func (s Shard) Valid() error {
	if s != (Shard{}) && (s.Of > MaxShards || s.Index >= s.Of) {
		return fmt.Errorf("shard %d/%d: the first number must be less than the second, and that at most %d", s.Index, s.Of, MaxShards)
	}
	return nil
}

// first returns the lowest seed of the shard in a range that begins with the seed "from". If this
// seed would be 2^64 or more, the addition overflows, and the result is less than "from".
func (s Shard) first(from uint64) uint64 {
	return from + (s.Index+s.of()-from%s.of())%s.of()
}

// Count returns how many seeds of a range, both ends included, belong to the shard.
func (s Shard) Count(from, to uint64) uint64 {
	first := s.first(from)
	if first < from || first > to {
		return 0
	}
	return (to-first)/s.of() + 1
}
