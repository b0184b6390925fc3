package wal

import (
	"math/rand/v2"
	"testing"
)

// TestAReadTakesLittleMoreFromTheDiskThanItReturns checks for each offset of random segments that the window has
// all batches that fit, and no large one beyond them.
func TestAReadTakesLittleMoreFromTheDiskThanItReturns(t *testing.T) {
	const interval, perBatch = 100, 2
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		x, starts := new(index), []int64{0}
		for i := range int64(30) {
			x.add(i*perBatch, starts[i], interval)
			starts = append(starts, starts[i]+1+rng.Int64N([]int64{40, 1000}[rng.IntN(2)]))
		}
		batches := int64(len(starts) - 1)
		for offset := range batches * perBatch {
			first, maxBytes := offset/perBatch, rng.Int64N(2000)
			end := first + 1
			for end < batches && starts[end+1]-starts[first] <= maxBytes {
				end++
			}
			from, to := x.window(offset, maxBytes, starts[batches], interval)
			if from.Pos > starts[first] || to < starts[end] {
				t.Fatalf("seed %d, offset %d: %d to %d lacks a part of %d to %d", seed, offset, from.Pos, to, starts[first], starts[end])
			}
			if from.Offset == offset && starts[first+1]-starts[first] >= interval && to > starts[end]+interval {
				t.Fatalf("seed %d, offset %d: %d to %d is read for %d to %d", seed, offset, from.Pos, to, starts[first], starts[end])
			}
		}
	}
}
