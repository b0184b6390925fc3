package expect

import (
	"math"
	"math/rand" //nolint:depguard // this module asks for a release of Go that has no math/rand/v2
	"time"
)

// OneOf returns one of the values. Like all random numbers in a simulation, the choice comes from the seed.
func OneOf[T any](values ...T) T { return values[rand.Intn(len(values))] }

// OneIn returns true with the probability 1/n.
func OneIn(n int) bool { return rand.Intn(n) == 0 }

// upTo returns a number from 1 to most.
func upTo[T ~int | ~int64](most T) T {
	if most < 1 {
		return most
	}
	return T(rand.Int63n(int64(most))) + 1
}

// anyScale returns a time from least to most, for which each order of magnitude is equally likely.
func anyScale(least, most time.Duration) time.Duration {
	return time.Duration(float64(least) * math.Pow(float64(most)/float64(least), rand.Float64()))
}
