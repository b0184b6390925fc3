package clients_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// keyed has the values of each key of a topic, in the order of their offsets.
type keyed map[string][]string

// compare returns an error if got has a value that is not in its place in want. Otherwise, `whole`
// reports whether it has all of them.
func compare(got, want keyed) (whole bool, err error) {
	for _, key := range slices.Sorted(maps.Keys(got)) {
		for i, value := range got[key] {
			if i >= len(want[key]) {
				return false, fmt.Errorf("the key %q has %q after all of its %d records", key, value, i)
			}
			if value != want[key][i] {
				return false, fmt.Errorf("record %d of the key %q is %q instead of %q", i+1, key, value, want[key][i])
			}
		}
	}
	return got.covers(want), nil
}

// covers reports whether each key has at least as many values as in other.
func (k keyed) covers(other keyed) bool {
	for key, values := range other {
		if len(k[key]) < len(values) {
			return false
		}
	}
	return true
}

func (k keyed) records() (n int) {
	for _, values := range k {
		n += len(values)
	}
	return n
}

// output reads a topic from its beginning, until the test ends.
type output struct {
	mu   sync.Mutex
	got  keyed
	next map[int32]int64 // for each partition, the offset behind the last record or marker
}

func (c *cluster) output(topic string, level kgo.IsolationLevel) *output {
	c.t.Helper()
	o := &output{got: keyed{}, next: map[int32]int64{}}
	client := c.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(level), kgo.KeepControlRecords())
	go func() {
		for ctx := c.t.Context(); ctx.Err() == nil; {
			client.PollFetches(ctx).EachRecord(o.add) // the client repeats a fetch that has failed
		}
	}()
	return o
}

func (o *output) add(r *kgo.Record) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.next[r.Partition] = r.Offset + 1
	if !r.Attrs.IsControl() {
		o.got[string(r.Key)] = append(o.got[string(r.Key)], string(r.Value))
	}
}

// read returns what was read so far.
func (o *output) read() keyed {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.got)
}

// has reports whether a record was read, which is given as its key, a space and its value.
func (o *output) has(record string) bool {
	key, value, _ := strings.Cut(record, " ")
	return slices.Contains(o.read()[key], value)
}

// reached reports whether a partition was read up to an offset.
func (o *output) reached(partition int32, offset int64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.next[partition] >= offset
}

// TestWrongOutputIsFound checks that only the right output passes the tests of transactions.
func TestWrongOutputIsFound(t *testing.T) {
	want := keyed{"a": {"1", "2"}, "b": {"1"}}
	for name, got := range map[string]keyed{
		"lost":              {"a": {"2"}, "b": {"1"}},
		"lost at the end":   {"a": {"1"}, "b": {"1"}},
		"lost with its key": {"a": {"1", "2"}},
		"twice":             {"a": {"1", "1", "2"}, "b": {"1"}},
		"twice at the end":  {"a": {"1", "2", "2"}, "b": {"1"}},
		"in another order":  {"a": {"2", "1"}, "b": {"1"}},
		"never sent":        {"a": {"1", "2"}, "b": {"1"}, "c": {"1"}},
	} {
		if whole, _ := compare(got, want); whole {
			t.Errorf("%s: the output passes", name)
		}
	}
	if whole, err := compare(want, want); !whole || err != nil {
		t.Errorf("the right output does not pass: %v", err)
	}
}
