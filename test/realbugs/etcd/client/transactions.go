package main

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

const rightBranch promise = "a transaction carries out the branch that its comparison chooses"

var (
	succeeded    = expect.Sometimes("the comparison of a transaction holds")
	failed       = expect.Sometimes("the comparison of a transaction does not hold")
	readTogether = expect.Sometimes("a read-only transaction is answered")
)

// transact sends a transaction that writes. Each branch begins by reading the compared key, which shows whether it is the right one.
func (c call) transact() {
	c.requestTransaction(false, func() []*pb.RequestOp {
		writes := newWrites()
		if chance(20) {
			writes = []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: writes}}}}
		}
		ops := append([]*pb.RequestOp{rangeOp(span{key: keyName(c.key)}, false)}, writes...)
		if chance(30) {
			ops = append(ops, rangeOp(spanFrom(rand.N(keys)), false))
		}
		return ops
	})
}

// readTogether sends a transaction that only reads.
func (c call) readTogether() {
	serializable := chance(30)
	readTogether(c.requestTransaction(serializable, func() []*pb.RequestOp {
		ops := []*pb.RequestOp{rangeOp(span{key: keyName(c.key)}, serializable)}
		for range rand.N(4) {
			ops = append(ops, rangeOp(spanFrom(rand.N(keys)), serializable))
		}
		return ops
	}))
}

func rangeOp(s span, serializable bool) *pb.RequestOp {
	request := newRange(s)
	request.Serializable = serializable
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: request}}
}

// newWrites draws up to four puts and deletes, each of another key.
func newWrites() (ops []*pb.RequestOp) {
	var names []string
	for _, i := range rand.Perm(keys)[:min(keys, rand.N(5))] {
		names = append(names, keyName(i))
	}
	value := known.newValue(names...)
	for _, key := range names {
		op := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value, PrevKv: chance(30)}}}
		if chance(30) {
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: newDelete(span{key: key})}
		}
		ops = append(ops, op)
	}
	return ops
}

// newCompare draws a comparison with what was last seen of a key.
func newCompare(key string) *pb.Compare {
	last := known.lastPair(key)
	compare := &pb.Compare{Key: []byte(key), Result: pb.Compare_CompareResult(rand.N(4))}
	switch rand.N(4) {
	case 0:
		compare.Target, compare.TargetUnion = pb.Compare_MOD, &pb.Compare_ModRevision{ModRevision: last.ModRevision}
	case 1:
		compare.Target, compare.TargetUnion = pb.Compare_CREATE, &pb.Compare_CreateRevision{CreateRevision: last.CreateRevision}
	case 2:
		compare.Target, compare.TargetUnion = pb.Compare_VERSION, &pb.Compare_Version{Version: last.Version}
	default:
		compare.Target, compare.TargetUnion = pb.Compare_VALUE, &pb.Compare_Value{Value: last.Value}
	}
	return compare
}

func (h *history) lastPair(key string) *mvccpb.KeyValue {
	h.mu.Lock()
	defer h.mu.Unlock()
	changes := h.changes[key]
	if len(changes) == 0 {
		return &mvccpb.KeyValue{}
	}
	last := changes[len(changes)-1]
	return cmp.Or(last.pair, &mvccpb.KeyValue{ModRevision: last.revision, Value: []byte(h.writes[last.write].value)})
}

// holds evaluates a comparison. A missing key has zeros, but no value that could be compared.
func holds(compare *pb.Compare, pairs []*mvccpb.KeyValue) bool {
	pair := &mvccpb.KeyValue{}
	if len(pairs) > 0 {
		pair = pairs[0]
	} else if compare.Target == pb.Compare_VALUE {
		return false
	}
	order := map[pb.Compare_CompareTarget]int{
		pb.Compare_MOD:     cmp.Compare(pair.ModRevision, compare.GetModRevision()),
		pb.Compare_CREATE:  cmp.Compare(pair.CreateRevision, compare.GetCreateRevision()),
		pb.Compare_VERSION: cmp.Compare(pair.Version, compare.GetVersion()),
		pb.Compare_VALUE:   bytes.Compare(pair.Value, compare.GetValue()),
	}[compare.Target]
	return map[pb.Compare_CompareResult]bool{
		pb.Compare_EQUAL: order == 0, pb.Compare_NOT_EQUAL: order != 0, pb.Compare_LESS: order < 0, pb.Compare_GREATER: order > 0,
	}[compare.Result]
}

// requestTransaction reports whether a transaction was answered. Its attempts have one comparison, but branches of their own.
func (c call) requestTransaction(serializable bool, branch func() []*pb.RequestOp) bool {
	compare := newCompare(keyName(c.key))
	return request(func(ctx context.Context, m *member) error {
		txn, before := &pb.TxnRequest{Compare: []*pb.Compare{compare}, Success: branch(), Failure: branch()}, known.bounds()
		response, err := m.Txn(ctx, txn)
		if err != nil {
			return err
		}
		w := saw(m, "a transaction", response.Header.Revision)
		if serializable {
			before, w.source = bounds{}, "a serializable transaction"
		}
		steps := stepsOf(w, txn, response)
		rightBranch.check(response.Succeeded == holds(compare, steps[0].wasRead.Kvs), "%v answers %v with %v", w, compare, response)
		succeeded(response.Succeeded)
		failed(!response.Succeeded)
		known.answered(before, w, steps)
		return nil
	}) == nil
}

func stepsOf(w witness, request *pb.TxnRequest, response *pb.TxnResponse) (steps []step) {
	ops := request.Failure
	if response.Succeeded {
		ops = request.Success
	}
	rightBranch.check(len(ops) == len(response.Responses), "%v has %d responses for %d requests", w, len(response.Responses), len(ops))
	for i, op := range ops {
		r := response.Responses[i]
		if nested := op.GetRequestTxn(); nested != nil {
			steps = append(steps, stepsOf(w, nested, r.GetResponseTxn())...)
			continue
		}
		steps = append(steps, step{
			op.GetRequestPut(), r.GetResponsePut(), op.GetRequestDeleteRange(), r.GetResponseDeleteRange(), op.GetRequestRange(), r.GetResponseRange(),
		})
	}
	return steps
}
