package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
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

	loads atomic.Int64 // the writes that are left for bulk loads
)

func keyName(i int) string { return fmt.Sprintf("key/%03d", i) }

// spanFrom draws one of the shared keys, or several.
func spanFrom(first int) span {
	if chance(60) {
		return span{key: keyName(first)}
	}
	return span{keyName(first), keyName(first + int(between(1, float64(keys+1))))}
}

// pastRevision draws a revision that has existed. It prefers those near the two ends of what etcd still has.
func pastRevision() int64 {
	b := known.bounds()
	oldest, newest := max(b.compacted, 1), max(b.latest.revision, b.compacted)
	choice := expect.OneOf(oldest-1+rand.Int64N(3), newest-rand.Int64N(3), oldest+rand.Int64N(newest-oldest+1))
	return min(max(choice, 1), b.latest.revision)
}

// put draws a new value for each attempt, because all of them may be applied.
func (c call) put() {
	var lease int64
	if chance(10) {
		lease = lastLease.Load()
	}
	err := request(func(ctx context.Context, m *member) error { return sendPut(ctx, m, keyName(c.key), lease) })
	if wasPut(err == nil); err == nil {
		c.wrote(known.bounds().latest.revision)
	}
}

func sendPut(ctx context.Context, m *member, key string, lease int64) error {
	put := &pb.PutRequest{Key: []byte(key), Value: known.newValue(key), Lease: lease, PrevKv: chance(30)}
	before := known.bounds()
	response, err := m.Put(ctx, put)
	if err == nil {
		known.answered(before, saw(m, "a put", response.Header.Revision), []step{{put: put, wasPut: response}})
	}
	return err
}

func newDelete(s span) *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: []byte(s.key), RangeEnd: []byte(s.end), PrevKv: true}
}

func (c call) delete() {
	deletion, before := newDelete(spanFrom(c.key)), known.bounds()
	response, m, err := ask((*member).DeleteRange, deletion)
	if wasDeleted(response.GetDeleted() > 0); err == nil {
		known.answered(before, saw(m, "a delete", response.Header.Revision), []step{{delete: deletion, wasDeleted: response}})
		c.wrote(response.Header.Revision)
	}
}

// load puts many values as fast as the cluster takes them. Each caller keeps to one member, or all would soon wait for
// the one that does not answer.
func (call) load() {
	var left atomic.Int64
	left.Store(int64(between(100, 8000)))
	var callers sync.WaitGroup
	for i := range len(members) * int(between(4, 64)) {
		m := members[i%len(members)]
		callers.Go(func() {
			for faults.Err() == nil && left.Add(-1) >= 0 && loads.Add(-1) >= 0 {
				err := load.Try(func(ctx context.Context) error { return sendPut(ctx, m, keyName(rand.N(keys)), 0) })
				if err != nil && status.Code(err) != codes.Canceled {
					wait(faults, 500*time.Millisecond)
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

func (c call) read() {
	r := newRange(spanFrom(c.key))
	if chance(10) {
		r = newRange(everything)
	}
	r.Serializable = chance(20)
	if chance(20) {
		r.Revision = c.revision
	}
	if chance(20) {
		r.Limit = 1 + rand.Int64N(5)
	}
	if chance(10) {
		r.SortOrder = pb.RangeRequest_DESCEND
	}
	pairs, _ := requestRange(r)
	wasRead(len(pairs) > 0)
	readPast(len(pairs) > 0 && r.Revision != 0)
}

func requestRange(r *pb.RangeRequest) (pairs []*mvccpb.KeyValue, err error) {
	err = request(func(ctx context.Context, m *member) error { pairs, err = sendRange(ctx, m, r); return err })
	return pairs, err
}

func sendRange(ctx context.Context, m *member, request *pb.RangeRequest) ([]*mvccpb.KeyValue, error) {
	before := known.bounds()
	response, err := m.Range(ctx, request)
	if err != nil {
		w := saw(m, "a range", request.Revision)
		keepsPast.check(!errors.Is(err, rpctypes.ErrGRPCCompacted) || request.Revision < known.bounds().compacting, "%v is refused as compacted", w)
		linearizable.check(!errors.Is(err, rpctypes.ErrGRPCFutureRev) || request.Serializable, "%v is refused as a future one, after %v", w, before.latest)
		return nil, err
	}
	w := saw(m, "a range", response.Header.Revision)
	if request.Serializable {
		before, w.source = bounds{}, "a serializable range"
	}
	keepsPast.check(request.Revision == 0 || request.Revision >= before.compacted,
		"%v has read revision %d after a compaction at %d", w, request.Revision, before.compacted)
	known.answered(before, w, []step{{read: request, wasRead: response}})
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
