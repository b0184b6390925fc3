package runs

import (
	"slices"
	"strconv"
	"time"
)

// Thousandths is a number with three decimals: the value 12345 means 12.345.
type Thousandths int64

// String returns the number in decimal notation, such as "12.345".
func (t Thousandths) String() string {
	sign, v := "", int64(t)
	if v < 0 {
		sign, v = "-", -v
	}
	return sign + strconv.FormatInt(v/1000, 10) + "." + strconv.FormatInt(1000+v%1000, 10)[1:]
}

// MarshalJSON returns the same as String.
func (t Thousandths) MarshalJSON() ([]byte, error) { return []byte(t.String()), nil }

// Quantiles are quantiles of a set of times, in milliseconds.
type Quantiles struct {
	P50     Thousandths `json:"p50"`
	P99     Thousandths `json:"p99"`
	Max     Thousandths `json:"max"`
	Samples int         `json:"samples"`
}

// QuantilesOf returns the quantiles of times in nanoseconds, or nil if there
// are none.
func QuantilesOf(ns []int64) *Quantiles {
	if len(ns) == 0 {
		return nil
	}
	sorted := slices.Sorted(slices.Values(ns))
	at := func(percent int) Thousandths {
		rank := (len(sorted)*percent + 99) / 100
		return Thousandths(sorted[max(rank-1, 0)] / int64(time.Microsecond))
	}
	return &Quantiles{P50: at(50), P99: at(99), Max: at(100), Samples: len(sorted)}
}
