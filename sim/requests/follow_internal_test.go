package requests

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// A mark is a request that sets one bit of the state. The mark 0 reads the state.
type mark uint64

// marks returns a load whose model takes the given time for each request.
func marks(pause time.Duration) *load[uint64, mark] {
	return &load[uint64, mark]{service: Service[uint64, mark]{Model: func(state uint64, q mark) (uint64, machine.Result) {
		time.Sleep(pause) //nolint:forbidigo // the time of the test with a slow model passes at once
		if q == 0 {
			return state, machine.Result{Data: []byte{byte(state)}}
		}
		return state | uint64(q), machine.Result{}
	}}}
}

// answered returns a request with an answer.
func answered(q mark, began, ended int64, index uint64, data ...byte) *call[uint64, mark] {
	return &call[uint64, mark]{
		client: &client[uint64, mark]{}, request: q, read: q == 0, began: began, ended: ended, index: index,
		outcome: checker.OK, answer: machine.Result{Data: data},
	}
}

// TestASlowMachineFindsNoViolation checks requests that only another order than that of the log
// explains. The result must be the same if the model takes long for each request.
func TestASlowMachineFindsNoViolation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The first two writes have the wrong order in the log, but they commute.
		calls := []*call[uint64, mark]{answered(1, 1, 2, 2), answered(2, 3, 4, 1)}
		for at := int64(5); at < 100; at += 2 {
			calls = append(calls, answered(0, at, at+1, 0, 3))
		}
		l := marks(time.Minute)
		if l.replay(calls) == nil {
			t.Fatal("the order of the log explains the answers")
		}
		if v, bad := l.follow(calls); bad {
			t.Error(v)
		}
	})
}

// TestALongSearchProvesNothing checks a wrong answer after so many simultaneous writes that porcupine
// cannot try all orders. The violation must say that it is not proven.
func TestALongSearchProvesNothing(t *testing.T) {
	shorttest.Skip(t)
	var calls []*call[uint64, mark]
	for i := range int64(40) {
		calls = append(calls, answered(1<<i, 1+i, 100+i, uint64(1+i)))
	}
	calls = append(calls, answered(0, 200, 201, 0, 7))
	v, bad := marks(0).follow(calls)
	if !bad || !strings.HasPrefix(v.Message, "not proven: ") {
		t.Errorf("%v, %v", bad, v)
	}
	// With few writes, porcupine tries all orders.
	v, bad = marks(0).follow(append(calls[:5:5], calls[40]))
	if !bad || !strings.HasPrefix(v.Message, "no order of the requests explains") {
		t.Errorf("%v, %v", bad, v)
	}
}
