package kafka

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// closings lets clients with the same name ask ten times a second, and returns when the connections of the first were closed.
func closings(all *unhelped, name string, clients int, from, until time.Duration) (closed []time.Duration) {
	opened := make([]time.Duration, clients)
	for i := range opened {
		opened[i] = from
	}
	for now := from; now < until; now += 100 * time.Millisecond {
		for i := range opened {
			if all.note(&Request{Client: name}, now).closes(now-opened[i], now) {
				if i == 0 {
					closed = append(closed, now-from)
				}
				opened[i] = now
			}
		}
	}
	return closed
}

func TestConnectionsAreClosedWithAGrowingPause(t *testing.T) {
	const want = "[200ms 600ms 1.4s 3s 6.2s 12.6s 25.4s 51s 1m21s 1m51s]"
	var all unhelped
	for i, clients := range []int{1, 20} { // the second name must not inherit the pause of the first
		from := time.Duration(i) * 2 * time.Minute
		if got := fmt.Sprint(closings(&all, fmt.Sprint(clients), clients, from, from+2*time.Minute)); got != want {
			t.Errorf("%d clients: closed after %s, want %s", clients, got, want)
		}
	}
}

func TestPausesOfManyClientsTakeLimitedMemory(t *testing.T) {
	var all unhelped
	for i := range 2 * maxUnhelped {
		if noted := all.note(&Request{Client: fmt.Sprint(i)}, 0) != nil; noted != (i < maxUnhelped) {
			t.Fatalf("client %d: noted is %t", i, noted)
		}
	}
	if all.note(&Request{Client: "late"}, time.Hour) == nil || len(all) != 1 {
		t.Errorf("an hour later, %d clients are remembered", len(all))
	}
}

func TestOnlyAClientThatKeepsAskingInsists(t *testing.T) {
	var all unhelped
	for second := range 10 {
		now := time.Duration(second) * time.Second
		if insists := all.note(&Request{Client: "stuck"}, now).insists(); insists != (second >= 2) {
			t.Errorf("after %v, a client that asks each second insists: %t", now, insists)
		}
		if second%3 == 0 && all.note(&Request{Client: "monitor"}, now).insists() {
			t.Errorf("after %v, a client that asks every third second insists", now)
		}
	}
}

// cutOffNode is a node that has no contact with its cluster.
type cutOffNode struct {
	Node
	Guide
	env.Clock
	led int
}

func (cutOffNode) CutOff() bool             { return true }
func (n cutOffNode) Leading() int           { return n.led }
func (cutOffNode) Monotonic() time.Duration { return time.Minute }

// sentAway reports whether a server closes a connection of the given age instead of sending a response.
func sentAway(s *Server, body kmsg.Response, age time.Duration) bool {
	return s.sendsAway(&Request{Age: age}, body, replaceCodes(body))
}

func cutOffServer(led int) *Server {
	node := cutOffNode{led: led}
	return &Server{node: node, guide: node, Clock: node}
}

func TestACutOffNodeClosesWhatAnotherNodeCouldAnswer(t *testing.T) {
	const timedOut = int16(engine.RequestTimedOut)
	for _, c := range []struct {
		body   kmsg.Response
		closes bool
	}{
		{&kmsg.InitProducerIDResponse{ErrorCode: timedOut}, true},
		{&kmsg.InitProducerIDResponse{}, false},
		{&kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{}, {ErrorCode: timedOut}}}, true},
		{&kmsg.DescribeACLsResponse{ErrorCode: int16(engine.NotController)}, true},
		{&kmsg.DescribeACLsResponse{ErrorCode: int16(engine.ClusterAuthorizationFailed)}, false},
		{&kmsg.HeartbeatResponse{ErrorCode: int16(unavailable)}, false}, // the client looks for its coordinator next
	} {
		if closed := sentAway(cutOffServer(0), c.body, time.Second); closed != c.closes {
			t.Errorf("%T: closed is %t", c.body, closed)
		}
	}
}

func TestPausesGrowOnlyOnANodeThatLeads(t *testing.T) {
	for led, want := range []bool{true, false} {
		s := cutOffServer(led)
		refusal := &kmsg.InitProducerIDResponse{ErrorCode: int16(engine.RequestTimedOut)}
		first := sentAway(s, refusal, firstPause)
		if second := sentAway(s, refusal, firstPause); !first || second != want {
			t.Errorf("with %d partitions, the first connection is closed: %t, and the second: %t", led, first, second)
		}
	}
}

// deafNode is a node that hears neither node 1 nor node 3, and has no address of node 3.
type deafNode struct {
	Node
	Guide
	env.Clock
	now time.Duration
}

func (*deafNode) CutOff() bool                                          { return false }
func (*deafNode) Leading() int                                          { return 1 }
func (*deafNode) Hears(node env.NodeID) bool                            { return node == 2 }
func (*deafNode) LeaderForClients(p *engine.PartitionStatus) env.NodeID { return p.Leader }
func (*deafNode) Cluster() *metadata.State                              { return nil }
func (n *deafNode) Monotonic() time.Duration                            { return n.now }

func (*deafNode) MayMissReport(p *engine.PartitionStatus) bool { return p.State == "" && p.Leader == 2 }

func (*deafNode) ClientAddress(node env.NodeID) string {
	return map[env.NodeID]string{1: "node1:9092", 2: "node2:9092"}[node]
}

func TestAClientThatRejectsAnUnheardLeaderIsHelped(t *testing.T) {
	always := []int32{7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7}
	for _, c := range []struct {
		name   string
		leader env.NodeID
		state  engine.State
		epochs []int32 // of an answer each second, and of one after a pause
		closed bool
	}{
		{"the leader is heard", 2, engine.StateServing, always, false},
		{"the partition is offline", 3, "", always, false},
		{"no replica", 1, "", always, true},
		{"no replica, and another one than the leader is not heard", 2, "", always, true},
		{"a replica", 1, engine.StateServing, []int32{7, 7, 7, -1, -1, -1, 7, 7, 7, -1, 7}, true},
	} {
		node := &deafNode{}
		s := &Server{node: node, guide: node, Clock: node}
		var epochs []int32
		closed := false
		for _, second := range []time.Duration{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 15} {
			node.now = second * time.Second
			r := &Request{Age: time.Minute}
			status := engine.PartitionStatus{Topic: "t", Leader: c.leader, LeaderEpoch: 7, State: c.state}
			topic := s.describe(r, []engine.PartitionStatus{status})
			epochs = append(epochs, topic.Partitions[0].LeaderEpoch)
			closed = s.sendsAway(r, &kmsg.MetadataResponse{}, false) || closed
		}
		if !slices.Equal(epochs, c.epochs) || closed != c.closed {
			t.Errorf("%s: the epochs are %v, and closed is %t", c.name, epochs, closed)
		}
	}
}

// loneNode is a deafNode that is cut off and leads nothing.
type loneNode struct{ deafNode }

func (*loneNode) CutOff() bool { return true }
func (*loneNode) Leading() int { return 0 }

func (*loneNode) Metadata([]string) engine.MetadataResponse { return engine.MetadataResponse{Node: 2} }

// TestAClientThatTakesACutOffNodeForTheLeaderIsHelped plays a client that connects again whenever it is sent away.
func TestAClientThatTakesACutOffNodeForTheLeaderIsHelped(t *testing.T) {
	for _, c := range []struct {
		version  int16
		age      time.Duration
		answered []int // the seconds in which it gets an answer
	}{
		{12, time.Second, []int{4, 5, 6}},
		{12, 2 * time.Second, nil},
		{4, time.Second, nil},
	} {
		node := &loneNode{}
		s := &Server{node: node, guide: node, Clock: node}
		var answered []int
		for second := 1; second <= 7; second++ {
			node.now = time.Duration(second) * time.Second
			r := &Request{Version: c.version, Age: c.age}
			status := engine.PartitionStatus{Topic: "t", Leader: 1, LeaderEpoch: 7, State: engine.StateServing}
			topic := s.describe(r, []engine.PartitionStatus{status})
			if s.sendsAway(r, &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}, false) {
				continue
			}
			answered = append(answered, second)
			if epoch := topic.Partitions[0].LeaderEpoch; epoch != -1 {
				t.Errorf("the answer has the epoch %d", epoch)
			}
		}
		if !slices.Equal(answered, c.answered) {
			t.Errorf("version %d after %v: answers in the seconds %v, want %v", c.version, c.age, answered, c.answered)
		}
	}
}
