package adapter

import (
	"strings"
	"testing"
)

func TestEachKindOfDifferenceHasItsAdvice(t *testing.T) {
	for _, c := range []struct {
		difference DifferenceStatus
		do, link   string
	}{
		{DifferenceStatus{Topic: "orders", Stopped: true}, "adapter partition choose orders 0", aboutDifferences},
		{DifferenceStatus{Topic: "state"}, "find the cause", aboutDifferences},
		{DifferenceStatus{Topic: "__consumer_offsets"}, "find the cause", aboutOwnState},
		{DifferenceStatus{Topic: metadataTopic}, "adapter recover", aboutOwnState},
	} {
		s := Status{DifferingReplicas: []DifferenceStatus{c.difference}}
		if all := s.differenceProblems(); len(all) != 1 || !strings.Contains(all[0].Do, c.do) || all[0].Link != c.link {
			t.Errorf("%+v: %+v", c.difference, all)
		}
	}
}
