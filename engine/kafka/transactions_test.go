package kafka_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// transactingNode is an openNode with transactions. It remembers the calls that could change something.
type transactingNode struct {
	openNode
	ids   transactions.State
	code  transactions.Code // the answer to all commands
	calls []any
}

// newTransactingNode returns a node with two transactional ids: "a" of producer 1 has written to the topics "a"
// and "b" since 1000 ms, and "b" of producer 2 has no transaction.
func newTransactingNode(t rapid.TB) *transactingNode {
	n := &transactingNode{openNode: openNode{newMetadataNode(t)}}
	for i, c := range []transactions.Command{
		{Kind: transactions.Init, ID: "a", Producer: transactions.Nobody, Spare: 1},
		{Kind: transactions.Init, ID: "b", Producer: transactions.Nobody, Spare: 2},
		{Kind: transactions.Add, ID: "a", Producer: transactions.Producer{ID: 1}, NowMs: 1000, Partitions: []transactions.Partition{n.partition("a"), n.partition("b")}},
	} {
		n.ids.Apply(machine.Entry{Index: uint64(i + 1), Data: c.Encode()})
	}
	return n
}

func (n *transactingNode) partition(topic string) transactions.Partition {
	return transactions.Partition{Topic: uint64(n.state.Topic(topic).ID), Group: n.state.Topic(topic).Group(0)}
}

func (n *transactingNode) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	n.calls = append(n.calls, r)
	done(engine.ProduceResponse{})
}

func (n *transactingNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	a := engine.FetchResponse{HighWatermark: 9, LastStable: 5}
	if r.ReadCommitted {
		a.Aborted = []wal.Aborted{{ProducerID: 1, First: 2, Marker: 3}}
	}
	done(a)
}

func (n *transactingNode) FindTransactionCoordinator(_ string, _ time.Duration, done func(env.NodeID)) {
	done(2)
}

func (n *transactingNode) Transact(c transactions.Command, done func(transactions.Answer)) {
	n.calls = append(n.calls, c)
	done(transactions.Answer{Code: n.code})
}

func (n *transactingNode) Permit(r engine.PermitRequest, done func(producer.Permit, transactions.Code)) {
	n.calls = append(n.calls, r)
	done(producer.Permit{Coordinator: 9, Index: 1}, n.code)
}

func (n *transactingNode) OffsetsPartition(string) (transactions.Partition, bool) {
	return transactions.Partition{Topic: 99, Group: 99}, true
}

func (n *transactingNode) DescribeTransaction(id string, done func(*transactions.Transaction, transactions.Code)) {
	done(n.ids.Find(id), n.code)
}

func (n *transactingNode) TransactionCoordinators() []*transactions.Coordinator {
	return []*transactions.Coordinator{transactions.New(transactions.Host{
		State: func() *transactions.State { return &n.ids }, NowMs: func() int64 { return 1500 },
	})}
}

func (n *transactingNode) Producers(_ string, _ int32, done func([]engine.ActiveProducer, engine.Code)) {
	done([]engine.ActiveProducer{{ID: 1}}, engine.None)
}

func (n *transactingNode) AbortTransaction(topic string, _ int32, _ int64, _ int16, done func(engine.Code)) {
	n.calls = append(n.calls, topic)
	done(engine.None)
}

// filled returns a request in which each list has one element, and each text is "a".
func filled[R kmsg.Request](r R, version int16) R {
	r.SetVersion(version)
	once(reflect.ValueOf(r).Elem())
	return r
}

// codes returns the error codes in a response that are not 0.
func codes(v reflect.Value) (all []int16) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name == "ErrorCode" && v.Field(i).Int() != 0 {
				all = append(all, int16(v.Field(i).Int()))
			}
			all = append(all, codes(v.Field(i))...)
		}
	case reflect.Slice:
		for i := range v.Len() {
			all = append(all, codes(v.Index(i))...)
		}
	default:
	}
	return all
}

func hasCodes(t *testing.T, a kmsg.Response, want ...int16) {
	t.Helper()
	if got := codes(reflect.ValueOf(a)); !slices.Equal(got, want) {
		t.Errorf("%T version %d has the codes %v, want %v", a, a.GetVersion(), got, want)
	}
}

func transactionalProduce(version int16, id *string) *kmsg.ProduceRequest {
	b := record.NewBuilder(1000)
	b.Add(1000, nil, nil)
	r := filled(kmsg.NewPtrProduceRequest(), version)
	r.Acks, r.TransactionID, r.Topics[0].Partitions[0].Records = -1, id, b.Build()
	record.SetTransactional(r.Topics[0].Partitions[0].Records)
	return r
}

// TestTransactionalIDsNeedRights is like TestRequestsNeedRights, for requests that may name a transactional id.
func TestTransactionalIDsNeedRights(t *testing.T) {
	produce := func(id string) kmsg.Request { return transactionalProduce(12, &id) }
	initialize := func(id string) kmsg.Request {
		return &kmsg.InitProducerIDRequest{Version: 5, TransactionalID: &id}
	}
	find := func(version int16) kmsg.Request {
		r := filled(kmsg.NewPtrFindCoordinatorRequest(), version)
		r.CoordinatorType = 1
		return r
	}
	all := []need{writeID, writeTopic}
	for _, one := range []struct {
		request kmsg.Request
		rights  []need
		want    []int16
	}{
		{produce("a"), all, nil},
		{produce("b"), all, []int16{53}},
		{produce("a"), []need{writeTopic}, []int16{53}},
		{produce("a"), []need{writeID}, []int16{29}},
		{transactionalProduce(12, nil), all, []int16{53}},
		{initialize("a"), []need{writeID}, nil},
		{initialize("b"), all, []int16{53}},
		{initialize("a"), []need{writeTopic, describeID}, []int16{53}},
		{find(3), []need{describeID}, nil},
		{find(3), []need{readGroup}, []int16{53}},
		{find(4), []need{describeID}, nil},
		{find(4), []need{readGroup}, []int16{53}},
	} {
		n := newTransactingNode(t)
		if hasCodes(t, n.answerAs(t, one.request, one.rights), one.want...); one.want != nil && len(n.calls) > 0 {
			t.Errorf("a refused request has led to %+v", n.calls)
		}
	}
}

func TestTransactionsOfOthersAreHidden(t *testing.T) {
	rights := []need{describeID, {access.Describe, access.Topic}}
	listed := newTransactingNode(t).answerAs(t, kmsg.NewPtrListTransactionsRequest(), rights).(*kmsg.ListTransactionsResponse)
	if all := listed.TransactionStates; len(all) != 1 || all[0].TransactionalID != "a" {
		t.Errorf("the list has %+v", all)
	}
	described := newTransactingNode(t).answerAs(t, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{"b", "a", "none"}}, rights)
	hasCodes(t, described, 53, 53)
	if a := described.(*kmsg.DescribeTransactionsResponse).TransactionStates[0]; a.State != "Ongoing" || len(a.Topics) != 1 || a.Topics[0].Topic != "a" {
		t.Errorf("the description is %+v", a)
	}
}

func TestAllPartitionsJoinATransactionOrNone(t *testing.T) {
	adding := func(topics ...string) *kmsg.AddPartitionsToTxnRequest {
		r := &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "a"}
		for _, name := range topics {
			r.Topics = append(r.Topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: name, Partitions: []int32{0}})
		}
		return r
	}
	n := newTransactingNode(t)
	n.do(t, metadata.CreateTopic{Name: engine.GroupTopic, Partitions: 1, Factor: 1, Groups: true})
	n.do(t, metadata.CreateTopic{Name: "alone", Partitions: 1, Factor: 1, Unreplicated: true})
	hasCodes(t, ask[kmsg.Response](t, n, adding("a", "none", engine.GroupTopic, "alone")), 55, 3, metadata.InvalidTopic, metadata.PolicyViolation)
	hasCodes(t, n.answerAs(t, adding("a", "b"), []need{writeID, writeTopic}), 55, 29)
	hasCodes(t, ask[kmsg.Response](t, n, adding("a", "b")))
	want := transactions.Command{Kind: transactions.Add, ID: "a", Partitions: []transactions.Partition{n.partition("a"), n.partition("b")}}
	if !reflect.DeepEqual(n.calls, []any{want}) {
		t.Errorf("the node has got %+v", n.calls)
	}
}

func TestTheVersionSelectsTheProtocolOfTransactions(t *testing.T) {
	n := newTransactingNode(t)
	for _, r := range []kmsg.Request{
		transactionalProduce(11, new("x")), transactionalProduce(12, new("x")), &kmsg.EndTxnRequest{Version: 4}, &kmsg.EndTxnRequest{Version: 5},
	} {
		hasCodes(t, ask[kmsg.Response](t, n, r))
	}
	for i, kip890 := range []bool{false, true} {
		if r := n.calls[i].(engine.ProduceRequest); r.AddsPartition != kip890 || r.TransactionalID != "x" {
			t.Errorf("%+v", r)
		}
		if c := n.calls[2+i].(transactions.Command); c.NewEpoch != kip890 {
			t.Errorf("%+v", c)
		}
	}
}

func TestOlderClientsLearnInTheirOwnWayThatTheyAreFenced(t *testing.T) {
	n := newTransactingNode(t)
	n.code = transactions.ProducerFenced
	for r, first := range map[kmsg.Request]int16{
		&kmsg.InitProducerIDRequest{TransactionalID: new("a")}: 4,
		filled(kmsg.NewPtrAddPartitionsToTxnRequest(), 0):      2,
		kmsg.NewPtrAddOffsetsToTxnRequest():                    2,
		kmsg.NewPtrEndTxnRequest():                             2,
	} {
		r.SetVersion(first - 1)
		hasCodes(t, ask[kmsg.Response](t, n, r), 47)
		r.SetVersion(first)
		hasCodes(t, ask[kmsg.Response](t, n, r), 90)
	}
}

// coordinatingNode is a transactingNode that also coordinates all consumer groups.
type coordinatingNode struct {
	*transactingNode
	groups *groups.Coordinator
}

func (n coordinatingNode) Coordinator(string) *groups.Coordinator { return n.groups }

func (n coordinatingNode) GroupBarrier(_ string, _ time.Duration, done func(groups.Code)) {
	done(groups.OK)
}

func TestOffsetsAreUnstableUntilTheirMarker(t *testing.T) {
	state := groups.NewState()
	n := coordinatingNode{newTransactingNode(t), groups.New(groups.Host{
		Clock: eventloop.New(sim.New(1)), State: func() *groups.State { return state },
		NowMs: func() int64 { return 1 }, MaxBytes: func() int { return 1 << 20 },
		Propose: func(entry []byte, done func(groups.Code)) {
			state.Apply(machine.Entry{Data: entry})
			done(groups.OK)
		},
	})}
	fetches := func(stable bool, offset int64, code int16) {
		t.Helper()
		r := filled(kmsg.NewPtrOffsetFetchRequest(), 7)
		r.RequireStable = stable
		if p := ask[*kmsg.OffsetFetchResponse](t, n, r).Topics[0].Partitions[0]; p.Offset != offset || p.ErrorCode != code {
			t.Errorf("%+v, want offset %d and code %d", p, offset, code)
		}
	}
	commit := filled(kmsg.NewPtrTxnOffsetCommitRequest(), 5)
	commit.Generation, commit.Topics[0].Partitions[0].Offset = 1, 7
	for code, want := range map[transactions.Code]int16{
		transactions.ProducerFenced: 47, transactions.InvalidTxnState: 120, transactions.ConcurrentTransactions: 14,
		transactions.CoordinatorNotAvailable: 14, transactions.OK: int16(groups.IllegalGeneration),
	} {
		n.code = code
		hasCodes(t, ask[kmsg.Response](t, n, commit), want)
	}
	fetches(true, -1, 0)
	n.code, commit.Generation, commit.MemberID, commit.InstanceID = transactions.OK, -1, "", nil
	hasCodes(t, ask[kmsg.Response](t, n, commit))
	fetches(false, -1, 0)
	fetches(true, -1, 88)
	state.Apply(machine.Entry{Data: groups.MarkerEntry(producer.Marker{Coordinator: 9, Index: 2, Commit: true})})
	fetches(true, 7, 0)
}

func TestOperatorsCannotCommit(t *testing.T) {
	n, r := newTransactingNode(t), filled(kmsg.NewPtrWriteTxnMarkersRequest(), 1)
	r.Markers[0].Committed = true
	if hasCodes(t, ask[kmsg.Response](t, n, r), metadata.InvalidRequest); len(n.calls) > 0 {
		t.Errorf("the node has got %+v", n.calls)
	}
	r.Markers[0].Committed = false
	if hasCodes(t, ask[kmsg.Response](t, n, r)); len(n.calls) != 1 {
		t.Errorf("the node has got %+v", n.calls)
	}
}

func TestTransactionsAreFiltered(t *testing.T) {
	type request = kmsg.ListTransactionsRequest
	for i, one := range []struct {
		filter func(*request)
		want   string
	}{
		{func(*request) {}, "ab"},
		{func(r *request) { r.StateFilters = []string{"Ongoing", "Dead"} }, "a"},
		{func(r *request) { r.StateFilters = []string{"nonsense"} }, ""},
		{func(r *request) { r.ProducerIDFilters = []int64{3, 2} }, "b"},
		{func(r *request) { r.StateFilters, r.DurationFilterMillis = []string{"Ongoing"}, 499 }, "a"},
		{func(r *request) { r.StateFilters, r.DurationFilterMillis = []string{"Ongoing"}, 500 }, ""},
		{func(r *request) { r.TransactionalIDPattern = new("b|c") }, "b"},
		{func(r *request) { r.TransactionalIDPattern = new("a)|(b") }, ""},
	} {
		r, got := kmsg.NewPtrListTransactionsRequest(), ""
		r.Version = 2
		one.filter(r)
		for _, s := range ask[*kmsg.ListTransactionsResponse](t, newTransactingNode(t), r).TransactionStates {
			got += s.TransactionalID
		}
		if got != one.want {
			t.Errorf("filter %d lists %q, want %q", i, got, one.want)
		}
	}
}

func TestFetchesNameAbortedTransactions(t *testing.T) {
	for level, want := range [][]kmsg.FetchResponseTopicPartitionAbortedTransaction{nil, {{ProducerID: 1, FirstOffset: 2}}} {
		r := filled(kmsg.NewPtrFetchRequest(), 12)
		r.IsolationLevel = int8(level)
		p := ask[*kmsg.FetchResponse](t, newTransactingNode(t), r).Topics[0].Partitions[0]
		if p.HighWatermark != 9 || p.LastStableOffset != 5 || !reflect.DeepEqual(p.AbortedTransactions, want) {
			t.Errorf("isolation level %d: %+v", level, p)
		}
	}
}
