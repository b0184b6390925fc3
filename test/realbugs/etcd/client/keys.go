package main

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	keepsPast    promise = "a revision can be read until it is compacted, and no longer"
	rangeOptions promise = "a range is sorted, limited and counted as requested"
)

var (
	wasPut     = expect.Sometimes("a put is acknowledged")
	wasDeleted = expect.Sometimes("a key is deleted")
	wasRead    = expect.Sometimes("a range has keys")
	readPast   = expect.Sometimes("a past revision is read")
	wasLoaded  = expect.Sometimes("a bulk load is complete")
)

func keyName(i int) string { return fmt.Sprintf("key/%03d", i) }

func (c *call) anyKey() string { return keyName(c.IntN(c.keys)) }

// anySpan draws one of the shared keys, or several.
func (c *call) anySpan() span {
	first := c.IntN(c.keys)
	if c.chance(60) {
		return span{key: keyName(first)}
	}
	return span{keyName(first), keyName(first + int(c.between(1, float64(c.keys+1))))}
}

// pastRevision draws a revision that has existed. It prefers those near the two ends of what etcd still has.
func (c *call) pastRevision() int64 {
	b := c.history.bounds()
	oldest, newest := max(b.compacted, 1), max(b.latest.revision, b.compacted)
	choices := []int64{oldest - 1 + c.Int64N(3), newest - c.Int64N(3), oldest + c.Int64N(newest-oldest+1)}
	return min(max(choices[c.IntN(len(choices))], 1), b.latest.revision)
}

func (c *call) put() {
	request := c.newPut(c.anyKey())
	if c.chance(10) {
		request.Lease = c.lease.Load()
	}
	wasPut(c.sendPut(c.anyMember(), c.deadline(), request) == nil)
}

func (c *call) newPut(key string) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: c.history.newValue(c.valueBytes, key), PrevKv: c.chance(30)}
}

func (c *call) sendPut(m *member, deadline time.Duration, request *pb.PutRequest) error {
	before := c.history.bounds()
	response, err := ask(deadline, m.Put, request)
	if err == nil {
		c.history.answered(before, saw(m, "a put", response.Header.Revision), []step{{put: request, wasPut: response}})
	}
	return err
}

func newDelete(s span) *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: []byte(s.key), RangeEnd: []byte(s.end), PrevKv: true}
}

func (c *call) delete() {
	m, request, before := c.anyMember(), newDelete(c.anySpan()), c.history.bounds()
	if response, err := ask(c.deadline(), m.DeleteRange, request); err == nil {
		wasDeleted(response.Deleted > 0)
		c.history.answered(before, saw(m, "a delete", response.Header.Revision), []step{{delete: request, wasDeleted: response}})
	}
}

// load puts many values as fast as the cluster takes them.
func (c *call) load() {
	var left atomic.Int64
	left.Store(int64(c.between(100, 8000)))
	var callers sync.WaitGroup
	for i := range len(c.members) * int(c.between(4, 64)) {
		m, caller := c.members[i%len(c.members)], c.fork()
		callers.Go(func() {
			for c.faults.Err() == nil && left.Add(-1) >= 0 && c.loads.Add(-1) >= 0 {
				if caller.sendPut(m, c.patience, caller.newPut(caller.anyKey())) != nil {
					wait(c.faults, 500*time.Millisecond)
				}
			}
		})
	}
	callers.Wait()
	wasLoaded(left.Load() < 0)
}

func newRange(s span) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(s.key), RangeEnd: []byte(s.end)}
}

func (c *call) read() {
	request := newRange(c.anySpan())
	if c.chance(10) {
		request = newRange(everything)
	}
	request.Serializable = c.chance(20)
	if c.chance(20) {
		request.Revision = c.pastRevision()
	}
	if c.chance(20) {
		request.Limit = 1 + c.Int64N(5)
	}
	if c.chance(10) {
		request.SortOrder = pb.RangeRequest_DESCEND
	}
	pairs, _ := c.sendRange(c.anyMember(), c.deadline(), request)
	wasRead(len(pairs) > 0)
	readPast(len(pairs) > 0 && request.Revision != 0)
}

func (c *call) sendRange(m *member, deadline time.Duration, request *pb.RangeRequest) ([]*mvccpb.KeyValue, error) {
	before := c.history.bounds()
	response, err := ask(deadline, m.Range, request)
	if err != nil {
		w := saw(m, "a range", request.Revision)
		keepsPast.check(!errors.Is(err, rpctypes.ErrGRPCCompacted) || request.Revision < c.history.bounds().compacting, "%v is refused as compacted", w)
		linearizable.check(!errors.Is(err, rpctypes.ErrGRPCFutureRev) || request.Serializable, "%v is refused as a future one, after %v", w, before.latest)
		return nil, err
	}
	w := saw(m, "a range", response.Header.Revision)
	if request.Serializable {
		before, w.source = bounds{}, "a serializable range"
	}
	keepsPast.check(request.Revision == 0 || request.Revision >= before.compacted,
		"%v has read revision %d after a compaction at %d", w, request.Revision, before.compacted)
	c.history.answered(before, w, []step{{read: request, wasRead: response}})
	return response.Kvs, nil
}

// step is a request on keys with its response. A transaction has several.
type step struct {
	put        *pb.PutRequest
	wasPut     *pb.PutResponse
	delete     *pb.DeleteRangeRequest
	wasDeleted *pb.DeleteRangeResponse
	read       *pb.RangeRequest
	wasRead    *pb.RangeResponse
}

// answered checks and records the steps of a request that began when before was known. No two steps may write the same
// key, and no range may stand between two writes.
func (h *history) answered(before bounds, w witness, steps []step) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var changes []*change
	for _, s := range steps {
		if s.put != nil {
			changes = append(changes, h.putOf(w, s.put.Key, s.put.Value))
		}
		for _, pair := range s.wasDeleted.GetPrevKvs() {
			changes = append(changes, &change{witness: w, key: string(pair.Key)})
		}
	}
	found := w // the revision that the request has found
	if len(changes) > 0 {
		found.revision--
	}
	linearizable.check(found.revision >= before.latest.revision, "%v follows %v", w, before.latest)
	if len(changes) > 0 {
		h.learnAll(changes)
	}
	h.advance(w)
	current := found
	for _, s := range steps {
		switch {
		case s.read != nil:
			h.ranged(current, s.read, s.wasRead)
			continue
		case s.delete != nil:
			rangeOptions.check(int(s.wasDeleted.Deleted) == len(s.wasDeleted.PrevKvs), "%v answers %v", w, s.wasDeleted)
			h.read(found, span{string(s.delete.Key), string(s.delete.RangeEnd)}, s.wasDeleted.PrevKvs)
		case s.wasPut.PrevKv != nil:
			h.read(found, span{key: string(s.put.Key)}, []*mvccpb.KeyValue{s.wasPut.PrevKv})
		case s.put.PrevKv:
			h.read(found, span{key: string(s.put.Key)}, nil)
		}
		current = w
	}
}

func (h *history) ranged(w witness, request *pb.RangeRequest, response *pb.RangeResponse) {
	if request.Revision != 0 {
		w.revision = request.Revision
	}
	s, pairs, wanted := span{string(request.Key), string(request.RangeEnd)}, slices.Clone(response.Kvs), response.Count
	descending := request.SortOrder == pb.RangeRequest_DESCEND
	if descending {
		slices.Reverse(pairs)
	}
	if request.Limit != 0 {
		wanted = min(wanted, request.Limit)
	}
	sorted := slices.IsSortedFunc(pairs, func(a, b *mvccpb.KeyValue) int { return bytes.Compare(a.Key, b.Key) })
	rangeOptions.check(sorted && int64(len(pairs)) == wanted && response.More == (wanted < response.Count), "%v answers %v with %v", w, request, response)
	switch {
	case response.More && descending:
		s.key = string(pairs[0].Key)
	case response.More:
		s.end = string(pairs[len(pairs)-1].Key) + "\x00"
	}
	h.read(w, s, pairs)
}
