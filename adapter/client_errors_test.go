package adapter_test

import (
	"errors"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
)

// endedWith reports whether both the code and the error of a request show the wanted outcome.
func endedWith(want, code engine.Code, err error) bool {
	if want == engine.None {
		return code == want && err == nil
	}
	return code == want && errors.Is(err, adapter.ErrRequestFailed)
}

// A program that checks only the error must not take a refusal for a success.
func TestARefusedRequestReturnsAnError(t *testing.T) {
	t.Parallel()
	c := singleNode(t, 1)
	ctx := t.Context()
	for topic, want := range map[string]engine.Code{"demo": engine.None, "misspelled": engine.UnknownTopicOrPartition} {
		if r, err := c.Produce(ctx, topic, 0, batchOf("x"), time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("Produce to %s: %v, %v", topic, r.Err, err)
		}
		if r, err := c.ProduceOnce(ctx, topic, 0, batchOf("y"), time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("ProduceOnce to %s: %v, %v", topic, r.Err, err)
		}
		if r, err := c.Fetch(ctx, engine.FetchRequest{Topic: topic}, time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("Fetch from %s: %v, %v", topic, r.Err, err)
		}
		if r, err := c.ListOffsets(ctx, topic, 0, engine.Latest, time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("ListOffsets of %s: %v, %v", topic, r.Err, err)
		}
		if r, err := c.DeleteRecords(ctx, topic, 0, 1, time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("DeleteRecords of %s: %v, %v", topic, r.Err, err)
		}
	}
	r, err := c.Fetch(ctx, engine.FetchRequest{Topic: "demo"}, time.Minute)
	if !endedWith(engine.OffsetOutOfRange, r.Err, err) || r.LogStart != 1 {
		t.Errorf("a deleted record: %v, %v, the log starts at %d", r.Err, err, r.LogStart)
	}
}
