package client_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// TestTheLeadersStorageErrorIsTheResult lets node 1 refuse a batch because of its disk. The answers of other
// nodes must not hide that, unless they know of another leader.
func TestTheLeadersStorageErrorIsTheResult(t *testing.T) {
	full := refuse(engine.KafkaStorageError, 1, 4)
	for _, one := range []struct {
		next step
		want engine.Code
	}{
		{refuse(engine.NotLeaderOrFollower, 1, 4), engine.KafkaStorageError},
		{refuse(engine.NotLeaderOrFollower, 0, -1), engine.KafkaStorageError},
		{refuse(engine.NotLeaderOrFollower, 3, 5), engine.NotLeaderOrFollower},
	} {
		w := start(func(c *client.Config) { c.Retries = 2 }, full, full, one.next)
		if got := w.produce(t, time.Second); got.Err != one.want || got.Node != 2 {
			t.Errorf("after %+v: %+v, want %v", one.next.produce, got.Outcome, one.want)
		}
	}
}
