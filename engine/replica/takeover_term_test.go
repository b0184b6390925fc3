package replica

import (
	"errors"
	"math"
	"testing"
	"time"
)

// TestTheLaterTakeOverHasTheHigherTerm takes over twice from the same state. The second replica has missed elections,
// and the first has elected leaders in between.
func TestTheLaterTakeOverHasTheHigherTerm(t *testing.T) {
	year := func(y int) int64 { return time.Date(y, 3, 1, 0, 0, 0, 0, time.UTC).UnixNano() }
	yesterday, _ := termAfter(7, year(2027)-int64(24*time.Hour))
	minuteAgo, _ := termAfter(7, year(2027)-int64(time.Minute))
	tooFar, _ := termAfter(7, year(2050))
	for name, c := range map[string]struct {
		known  uint64
		wallNs int64
	}{
		"a right clock":            {20, year(2027)},
		"a takeover yesterday":     {yesterday + 20, year(2027)},
		"a takeover a minute ago":  {minuteAgo + 20, year(2027)},
		"a clock in 1970":          {yesterday, int64(time.Hour)},
		"a clock in 2200":          {yesterday, year(2200)},
		"a clock that was ahead":   {tooFar, year(2027)},
		"a clock that begins anew": {20, termOrigin + int64(time.Minute)},
	} {
		first, err := termAfter(c.known, c.wallNs)
		second, again := termAfter(c.known-10, c.wallNs+int64(5*time.Second+TakeOverPause))
		if err != nil || again != nil || first <= c.known || second <= first+10 || second > math.MaxInt32-1<<27 {
			t.Errorf("%s: term %d, then %d (%v), then %d (%v)", name, c.known, first, err, second, again)
		}
	}
}

func TestTermsNeverLeave31Bits(t *testing.T) {
	term := uint64(lastClockTerm)
	for count := 0; ; count++ {
		next, err := termAfter(term, termOrigin+(termLap-1)*int64(termEvery))
		if errors.Is(err, errTermsUsedUp) && count >= 500 {
			return
		}
		if next <= term || next > math.MaxInt32-unseenTerms {
			t.Fatalf("takeover %d: term %d is followed by %d (%v)", count, term, next, err)
		}
		term = next
	}
}
