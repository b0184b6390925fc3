package processes

import (
	"testing"
	"time"
)

func TestAStallLeavesOutWhatTheMachineCauses(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct{ passed, ran, waited, want time.Duration }{
		"blocked":                {passed: 10 * s, want: 10 * s},
		"computing":              {passed: 10 * s, ran: 10 * s, want: 10 * s},
		"on several processors":  {passed: 10 * s, ran: 40 * s, want: 10 * s},
		"on a busy machine":      {passed: 10 * s, ran: s, waited: 9 * s, want: s},
		"many threads that wait": {passed: 10 * s, ran: s, waited: 50 * s, want: s},
		"a thread has ended":     {passed: 10 * s, ran: -s, waited: -s, want: 10 * s},
		"suspended":              {passed: time.Hour, want: 20 * s},
	} {
		stall := Stall{Every: 10 * s}
		began := time.Unix(1, 0)
		stall.add(usage{at: began})
		if got := stall.add(usage{at: began.Add(c.passed), ran: c.ran, waited: c.waited}); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
