package sim

import (
	"math/bits"
	"time"
)

// Rand is a stream of random numbers. Each number is a hash of the stream's key (seed, component,
// entity) and of a counter. Streams with different keys are independent. Streams with the same key
// return the same numbers.
type Rand struct {
	key     uint64
	counter uint64
}

// Rand returns the random numbers of one entity, such as a node or a link, in one component. A
// second call with the same arguments starts again with the same numbers, so callers must keep the
// result.
func (k *Scheduler) Rand(component string, entity uint64) *Rand {
	return NewRand(k.seed, component, entity)
}

// NewRand returns the same stream as Scheduler.Rand. It needs no scheduler, so that a
// schedule can be drawn before the run begins.
func NewRand(seed uint64, component string, entity uint64) *Rand {
	return &Rand{key: Mix(seed, Sum([]byte(component)), entity)}
}

// Uint64 returns 64 uniformly distributed bits.
func (r *Rand) Uint64() uint64 {
	r.counter++
	return finish(fold(r.key+r.counter*mixA, mixB))
}

// Read implements io.Reader: it fills p with random bytes and never fails. Tests set
// crypto/rand.Reader to a Rand, because raft draws its election timeouts from this Reader.
func (r *Rand) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(r.Uint64())
	}
	return len(p), nil
}

// Key returns 64 bits that depend only on the stream's key and on `parts`. It draws no number from
// the stream, so the result stays the same when other draws are added or removed.
func (r *Rand) Key(parts ...uint64) uint64 {
	return Mix(r.key, Mix(parts...))
}

// Below returns a number in [0, n). n must not be zero. The bias is at most
// n/2^64.
func (r *Rand) Below(n uint64) uint64 {
	if n == 0 {
		panic("sim: Rand.Below(0)")
	}
	high, _ := bits.Mul64(r.Uint64(), n)
	return high
}

// Between returns a number in [lo, hi], both included.
func (r *Rand) Between(lo, hi int64) int64 {
	if lo > hi {
		panic("sim: Rand.Between with lo above hi")
	}
	span := uint64(hi) - uint64(lo) + 1
	if span == 0 {
		return int64(r.Uint64())
	}
	return int64(uint64(lo) + r.Below(span))
}

// Duration returns a duration in [lo, hi], both included.
func (r *Rand) Duration(lo, hi time.Duration) time.Duration {
	return time.Duration(r.Between(int64(lo), int64(hi)))
}

// Chance returns true with the probability num/den. If num is zero it returns false and draws no
// number. If num is den or more it always returns true.
func (r *Rand) Chance(num, den uint64) bool {
	return num > 0 && r.Below(den) < num
}

// PPM returns true with a probability in parts per million. All fault probabilities have this unit.
func (r *Rand) PPM(partsPerMillion uint64) bool { return r.Chance(partsPerMillion, 1_000_000) }

// Pick returns the index of one of n elements.
func (r *Rand) Pick(n int) int {
	if n <= 0 {
		panic("sim: Rand.Pick from nothing")
	}
	return int(r.Below(uint64(n)))
}

// Shuffle puts n elements in random order by calling the function `swap`.
func (r *Rand) Shuffle(n int, swap func(i, j int)) {
	for i := n - 1; i > 0; i-- {
		swap(i, r.Pick(i+1))
	}
}

// tailSixteenths defines the distribution of the values that Tail returns, as multiples of base/16.
// One draw in 2^k is larger than tailSixteenths[k], and the last element is the upper limit. The
// elements grow as 2^(k*2/3), which gives a Pareto distribution of index 1.5.
var tailSixteenths = [...]uint64{16, 25, 40, 64, 102, 161, 256, 406, 645, 1024, 1625}

// Tail returns a duration from a heavy-tailed distribution whose smallest value
// is base. Half of the draws are below 1.6 times base, one in 64 is above 16
// times base, and none is above 102 times base. The mean is about 2.5 times
// base.
func (r *Rand) Tail(base time.Duration) time.Duration {
	if base <= 0 {
		return 0
	}
	word := r.Uint64()
	k := min(bits.TrailingZeros64(word), len(tailSixteenths)-2)
	lo, hi := tailSixteenths[k], tailSixteenths[k+1]
	within, _ := bits.Mul64(finish(word), (hi-lo)*256)
	scaled := lo*256 + within
	high, low := bits.Mul64(uint64(base), scaled)
	if high >= 1<<11 {
		return 1<<63 - 1
	}
	return time.Duration(high<<52 | low>>12)
}
