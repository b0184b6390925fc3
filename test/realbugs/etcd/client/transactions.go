package main

import (
	"bytes"
	"cmp"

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
func (c *call) transact() {
	compare := c.newCompare()
	branch := func() []*pb.RequestOp {
		writes := c.newWrites()
		if c.chance(20) {
			writes = []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: writes}}}}
		}
		ops := append([]*pb.RequestOp{rangeOp(span{key: string(compare.Key)}, false)}, writes...)
		if c.chance(30) {
			ops = append(ops, rangeOp(c.anySpan(), false))
		}
		return ops
	}
	c.sendTransaction(&pb.TxnRequest{Compare: []*pb.Compare{compare}, Success: branch(), Failure: branch()}, false)
}

// readTogether sends a transaction that only reads.
func (c *call) readTogether() {
	compare, serializable := c.newCompare(), c.chance(30)
	branch := func() []*pb.RequestOp {
		ops := []*pb.RequestOp{rangeOp(span{key: string(compare.Key)}, serializable)}
		for range c.IntN(4) {
			ops = append(ops, rangeOp(c.anySpan(), serializable))
		}
		return ops
	}
	readTogether(c.sendTransaction(&pb.TxnRequest{Compare: []*pb.Compare{compare}, Success: branch(), Failure: branch()}, serializable))
}

func rangeOp(s span, serializable bool) *pb.RequestOp {
	request := newRange(s)
	request.Serializable = serializable
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: request}}
}

// newWrites draws up to four puts and deletes, each of another key.
func (c *call) newWrites() (ops []*pb.RequestOp) {
	var keys []string
	for _, i := range c.Perm(c.keys)[:min(c.keys, c.IntN(5))] {
		keys = append(keys, keyName(i))
	}
	value := c.history.newValue(c.valueBytes, keys...)
	for _, key := range keys {
		op := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value, PrevKv: c.chance(30)}}}
		if c.chance(30) {
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: newDelete(span{key: key})}
		}
		ops = append(ops, op)
	}
	return ops
}

// newCompare draws a comparison with what was last seen of a key.
func (c *call) newCompare() *pb.Compare {
	key := c.anyKey()
	last := c.history.lastPair(key)
	compare := &pb.Compare{Key: []byte(key), Result: pb.Compare_CompareResult(c.IntN(4))}
	switch c.IntN(4) {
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

// sendTransaction reports whether the transaction was answered.
func (c *call) sendTransaction(request *pb.TxnRequest, serializable bool) bool {
	m, before := c.anyMember(), c.history.bounds()
	response, err := ask(c.deadline(), m.Txn, request)
	if err != nil {
		return false
	}
	w := saw(m, "a transaction", response.Header.Revision)
	if serializable {
		before, w.source = bounds{}, "a serializable transaction"
	}
	steps := stepsOf(w, request, response)
	rightBranch.check(response.Succeeded == holds(request.Compare[0], steps[0].wasRead.Kvs), "%v answers %v with %v", w, request.Compare, response)
	succeeded(response.Succeeded)
	failed(!response.Succeeded)
	c.history.answered(before, w, steps)
	return true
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
