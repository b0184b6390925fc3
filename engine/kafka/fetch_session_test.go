package kafka_test

import (
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// sessionNode has partitions whose state the test sets. Odd and even partitions belong to different topics.
type sessionNode struct {
	kafka.Node
	state map[int32]engine.FetchResponse
	asked map[int32]int64 // the offsets of the last fetch
}

func (n *sessionNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	a := n.state[r.Partition]
	if n.asked[r.Partition] = r.Offset; r.Topic != topicOf(r.Partition) {
		a = engine.FetchResponse{Err: engine.UnknownTopicOrPartition}
	}
	if a.Err == engine.None && r.Offset < a.HighWatermark {
		b := record.NewBuilder(5)
		b.Add(5, nil, []byte("value"))
		a.Batches = b.Build()
	}
	done(a)
}

func topicOf(partition int32) string { return []string{"even", "odd"}[partition%2] }

// sessionClient is a consumer on one connection.
type sessionClient struct {
	server    *kafka.Server
	node      *sessionNode
	session   kafka.FetchSession
	id, epoch int32
	maxBytes  int32
	omit      bool // the records of the next answer are dropped, as for a quota
}

func newSessionClient() *sessionClient {
	n := &sessionNode{state: map[int32]engine.FetchResponse{}}
	return &sessionClient{server: kafka.NewServer(n, kafkatest.SteadyGuide{}), node: n, maxBytes: 1 << 20}
}

func firstPartitions(count int32) map[int32]int64 {
	offsets := map[int32]int64{}
	for p := range count {
		offsets[p] = 0
	}
	return offsets
}

func (c *sessionClient) request(offsets map[int32]int64, forgotten ...int32) *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.MaxBytes, r.SessionID, r.SessionEpoch = 12, c.maxBytes, c.id, c.epoch
	r.Topics = []kmsg.FetchRequestTopic{{Topic: topicOf(0)}, {Topic: topicOf(1)}}
	for _, p := range slices.Sorted(maps.Keys(offsets)) {
		t := &r.Topics[p%2]
		t.Partitions = append(t.Partitions, kmsg.FetchRequestTopicPartition{Partition: p, FetchOffset: offsets[p], PartitionMaxBytes: 1 << 20})
	}
	for _, p := range forgotten {
		r.ForgottenTopics = append(r.ForgottenTopics, kmsg.FetchRequestForgottenTopic{Topic: topicOf(p), Partitions: []int32{p}})
	}
	return r
}

// send returns the response, and what it says about each partition.
func (c *sessionClient) send(r *kmsg.FetchRequest) (out *kmsg.FetchResponse, answers map[int32]kmsg.FetchResponseTopicPartition) {
	c.node.asked, answers = map[int32]int64{}, map[int32]kmsg.FetchResponseTopicPartition{}
	c.server.Handle(&kafka.Request{Key: r.Key(), Version: r.Version, Body: r, Session: &c.session}, func(r *kafka.Response) {
		if out = r.Body.(*kmsg.FetchResponse); c.omit {
			r.OmitRecords()
		}
	})
	if c.id, c.epoch = out.SessionID, c.epoch+1; c.id == 0 {
		c.epoch = 0
	}
	for _, t := range out.Topics {
		for _, p := range t.Partitions {
			answers[p.Partition] = p
		}
	}
	return out, answers
}

// TestASessionTellsExactlyTheNews changes partitions and positions at random. The node must be asked for all
// partitions of the session, and the client must hear of a partition if and only if there is news.
func TestASessionTellsExactlyTheNews(t *testing.T) {
	c, random := newSessionClient(), rand.New(rand.NewPCG(1, 2))
	offsets, told := firstPartitions(80), map[int32][4]int64{}
	changed, forgotten := maps.Clone(offsets), []int32(nil)
	for round := range 500 {
		_, answers := c.send(c.request(changed, forgotten...))
		if c.id == 0 || !maps.Equal(c.node.asked, offsets) {
			t.Fatalf("round %d, session %d: the node was asked for %v instead of %v", round, c.id, c.node.asked, offsets)
		}
		for p, offset := range offsets {
			s := c.node.state[p]
			before, known := told[p]
			told[p] = [4]int64{int64(s.Err), s.HighWatermark, s.LogStart}
			news := !known || before != told[p] || s.Err != engine.None || s.ReadFrom != 0 || offset < s.HighWatermark
			if a, got := answers[p]; got != news || got && (a.HighWatermark != s.HighWatermark || a.ErrorCode != int16(s.Err)) {
				t.Fatalf("round %d, partition %d at offset %d, %+v after %v: answered %v with %+v", round, p, offset, s, before, got, a)
			}
		}
		changed, forgotten = map[int32]int64{}, nil
		for _, i := range random.Perm(100)[:20] {
			p := int32(i)
			s := c.node.state[p]
			switch random.IntN(12) {
			case 0:
				s.HighWatermark++
			case 1:
				s.LogStart++
			case 2:
				s.Err = engine.NotLeaderOrFollower
			case 3:
				s.ReadFrom = 2
			case 4:
				forgotten = append(forgotten, p)
				delete(offsets, p)
				delete(told, p)
			case 5, 6, 7:
				s.Err, s.ReadFrom = engine.None, 0
			default:
				offsets[p], changed[p] = s.HighWatermark+1, s.HighWatermark+1
			}
			if offsets[p] > 0 && random.IntN(10) == 0 {
				offsets[p], changed[p] = 0, 0
			}
			c.node.state[p] = s
		}
	}
}

// TestAllPartitionsOfASessionGetTheirTurn also drops the records of every other answer, as a quota may do.
func TestAllPartitionsOfASessionGetTheirTurn(t *testing.T) {
	for _, omitSome := range []bool{false, true} {
		c, offsets := newSessionClient(), firstPartitions(70)
		for p := range offsets {
			c.node.state[p] = engine.FetchResponse{HighWatermark: 1000}
		}
		c.maxBytes = 1 // room for the first batch only
		starved := maps.Clone(offsets)
		for i := range 2 * 70 {
			c.omit = omitSome && i%2 == 0
			_, answers := c.send(c.request(offsets))
			maps.DeleteFunc(starved, func(p int32, _ int64) bool { return len(answers[p].RecordBatches) > 0 })
			offsets = nil
		}
		if len(starved) > 0 {
			t.Errorf("dropping records: %t; no records of %v", omitSome, slices.Sorted(maps.Keys(starved)))
		}
	}
}

func TestHowSessionsBeginAndEnd(t *testing.T) {
	notFound := kerr.FetchSessionIDNotFound.Code
	for name, test := range map[string]struct {
		before  func(c *sessionClient, r *kmsg.FetchRequest)
		code    int16
		session bool
	}{
		"the next epoch":   {func(*sessionClient, *kmsg.FetchRequest) {}, 0, true},
		"another epoch":    {func(_ *sessionClient, r *kmsg.FetchRequest) { r.SessionEpoch++ }, kerr.InvalidFetchSessionEpoch.Code, false},
		"another id":       {func(_ *sessionClient, r *kmsg.FetchRequest) { r.SessionID++ }, notFound, false},
		"a new connection": {func(c *sessionClient, _ *kmsg.FetchRequest) { c.server.EndSession(&c.session) }, notFound, false},
		"a new session":    {func(_ *sessionClient, r *kmsg.FetchRequest) { r.SessionEpoch = 0 }, 0, true},
		"the last fetch":   {func(_ *sessionClient, r *kmsg.FetchRequest) { r.SessionEpoch = -1 }, 0, false},
		"few partitions":   {func(_ *sessionClient, r *kmsg.FetchRequest) { r.SessionEpoch, r.Topics = 0, r.Topics[:1] }, 0, true},
		"a long name":      {func(_ *sessionClient, r *kmsg.FetchRequest) { r.Topics[0].Topic = strings.Repeat("x", 250) }, notFound, false},
	} {
		c := newSessionClient()
		c.send(c.request(firstPartitions(64)))
		r := c.request(firstPartitions(64))
		test.before(c, r)
		if out, _ := c.send(r); out.ErrorCode != test.code || (out.SessionID != 0) != test.session {
			t.Errorf("%s: code %d, session %d", name, out.ErrorCode, out.SessionID)
		}
	}
}

func TestSessionsShareALimit(t *testing.T) {
	shorttest.Skip(t)
	first, many := newSessionClient(), firstPartitions(100_001)
	second := &sessionClient{server: first.server, node: first.node}
	first.send(first.request(many))
	if _, answers := second.send(second.request(many)); first.id == 0 || second.id != 0 || len(answers) != len(many) {
		t.Fatalf("sessions %d and %d, %d answers", first.id, second.id, len(answers))
	}
	first.send(first.request(nil, 0, 1))
	if second.send(second.request(many)); second.id == 0 {
		t.Error("forgotten partitions make no room")
	}
}

// TestForgottenPartitionsTakeNoMemory matters because the limit of a node does not count them.
func TestForgottenPartitionsTakeNoMemory(t *testing.T) {
	inUse := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	many, clients := firstPartitions(20_000), make([]*sessionClient, 8)
	forgotten, before := slices.Sorted(maps.Keys(many))[1:], inUse()
	for i := range clients {
		c := newSessionClient()
		c.send(c.request(many))
		c.send(c.request(nil, forgotten...))
		if _, answers := c.send(c.request(map[int32]int64{0: 7})); c.id == 0 || len(answers) > 0 || !maps.Equal(c.node.asked, map[int32]int64{0: 7}) {
			t.Fatalf("session %d has %d partitions, and %d with news", c.id, len(c.node.asked), len(answers))
		}
		clients[i] = c
	}
	if grown := inUse() - before; grown > 1<<20 {
		t.Errorf("%d sessions with one partition each take %d bytes", len(clients), grown)
	}
	runtime.KeepAlive([]any{many, forgotten, clients})
}
