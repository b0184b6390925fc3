package differential

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// patience is how long a cluster may take to answer.
const patience = 30 * time.Second

// errClosed means that the node closed the connection instead of answering.
var errClosed = errors.New("the connection was closed")

// cluster has one connection to each node of a cluster. The nodes are numbered from 1 on. It is used by one
// goroutine at a time.
type cluster struct {
	name      string
	addresses []string
	conns     []net.Conn
	dir       string // directory in which the first node has its logs
	marker    string // topic whose settings show how far each node has followed the changes of the cluster
	marks     int    // how often they were changed
}

// startOurs starts a cluster of this project, and returns the addresses of its nodes.
func startOurs(t *testing.T, nodes int) []string {
	t.Helper()
	c, err := live.New(t.TempDir(), "", nodes)
	t.Cleanup(c.Kill)
	for i, n := range c {
		n.Config.Nodes[i].Rack = rackOf(i + 1) // the nodes share this list
	}
	if err == nil {
		err = c.Start(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return c.Kafka()
}

var markers atomic.Int64

func newCluster(t *testing.T, name string, addresses []string) *cluster {
	t.Helper()
	c := &cluster{name: name, addresses: addresses, conns: make([]net.Conn, len(addresses)), marker: fmt.Sprintf("marker-%d-%d", time.Now().Unix(), markers.Add(1))}
	t.Cleanup(func() {
		for i := range c.conns {
			c.disconnect(i)
		}
	})
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Version, r.TimeoutMillis = 4, 10_000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = c.marker, 1, 1
	r.Topics = append(r.Topics, topic)
	made := livetest.Eventually(func() bool {
		answer, err := c.ask(1, r)
		if err != nil {
			return false
		}
		code := answer.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode
		return code == 0 || code == topicAlreadyExists
	})
	if !made {
		t.Fatalf("%s does not create a topic", name)
	}
	for node := range addresses {
		if !livetest.Eventually(func() bool {
			answer, err := c.ask(node+1, kmsg.NewPtrInitProducerIDRequest())
			return err == nil && answer.(*kmsg.InitProducerIDResponse).ErrorCode == 0
		}) {
			t.Fatalf("node %d of %s gives no producer ids", node+1, name)
		}
	}
	dirs := kmsg.NewPtrDescribeLogDirsRequest()
	dirs.Version = 1
	answer, err := c.ask(1, dirs)
	if err != nil {
		t.Fatal(err)
	}
	c.dir = answer.(*kmsg.DescribeLogDirsResponse).Dirs[0].Dir
	return c
}

// These are error codes of Kafka.
const (
	requestTimedOut        = 7 // on a busy machine, the cluster may need longer than a request waits
	notEnoughReplicas      = 19
	topicAlreadyExists     = 36
	concurrentTransactions = 51
)

func (c *cluster) disconnect(i int) {
	if c.conns[i] != nil {
		_ = c.conns[i].Close() // no response is pending, so this error does not matter
		c.conns[i] = nil
	}
}

// ask sends a request to a node and returns the response. The response to a produce without
// acknowledgement is nil.
func (c *cluster) ask(node int, r kmsg.Request) (kmsg.Response, error) {
	i := node - 1
	if c.conns[i] == nil {
		conn, err := net.Dial("tcp", c.addresses[i])
		if err != nil {
			return nil, err
		}
		c.conns[i] = conn
	}
	answer, err := exchange(c.conns[i], r)
	if err != nil {
		c.disconnect(i)
	}
	return answer, err
}

func exchange(conn net.Conn, r kmsg.Request) (kmsg.Response, error) {
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	sent := r
	if produce, ok := r.(*kmsg.ProduceRequest); ok && produce.Acks == 0 {
		// This request must not get a response. To check this, send another request: the next response
		// must belong to that one.
		if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, r, 1)); err != nil {
			return nil, errClosed
		}
		sent = kmsg.NewPtrApiVersionsRequest()
	}
	const id = 2
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("differential")).AppendRequest(nil, sent, id)); err != nil {
		return nil, errClosed
	}
	answer, err := receive(conn, sent, id)
	if sent != r {
		answer = nil
	}
	return answer, err
}

// receive reads the response to the request with the given correlation id.
func receive(conn net.Conn, r kmsg.Request, id uint32) (kmsg.Response, error) {
	var size [4]byte
	if _, err := io.ReadFull(conn, size[:]); err != nil {
		if wait, ok := errors.AsType[net.Error](err); ok && wait.Timeout() {
			return nil, fmt.Errorf("no answer in %v", patience)
		}
		return nil, errClosed
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(conn, b); err != nil {
		return nil, errClosed
	}
	if got := binary.BigEndian.Uint32(b); got != id {
		return nil, fmt.Errorf("the response to request %d was expected, and %d was answered", id, got)
	}
	b = b[4:]
	answer := r.ResponseKind()
	if answer.IsFlexible() && answer.Key() != kmsg.ApiVersions.Int16() {
		b = b[1:] // skip the tagged fields of the header, which are empty
	}
	if err := answer.ReadFrom(b); err != nil {
		return nil, fmt.Errorf("malformed response: %w", err)
	}
	// If the response contained unknown fields, the encoded answer is shorter than the response.
	if again := answer.AppendTo(nil); !bytes.Equal(again, b) && len(again) != len(b) {
		return nil, fmt.Errorf("the response has %d bytes, and %d of them are known fields", len(b), len(again))
	}
	return answer, nil
}

// pass waits until all nodes have applied the changes that were acknowledged before the call. It
// changes the marker twice, because a node shows a new setting slightly before it has applied the
// change completely. Changes are applied in order. So a node that shows the second change has applied
// the first one, and all changes before it.
func (c *cluster) pass() error {
	for range 2 {
		c.marks++
		value := strconv.Itoa(1_000_000_000 + c.marks)
		r := kmsg.NewPtrIncrementalAlterConfigsRequest()
		r.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.marker,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: &value}},
		}}
		for started := time.Now(); ; pause() {
			answer, err := c.ask(1, r)
			if err != nil {
				return err
			}
			code := answer.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode
			if code == 0 {
				break
			}
			if code != requestTimedOut || time.Since(started) > patience {
				return fmt.Errorf("changing the marker: error %d", code)
			}
		}
		for node := range c.addresses {
			if err := c.await(node+1, value); err != nil {
				return err
			}
		}
	}
	return nil
}

// await waits until a node shows the given value as the retention.ms of the marker.
func (c *cluster) await(node int, value string) error {
	r := kmsg.NewPtrDescribeConfigsRequest()
	r.Version = 1
	r.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.marker, ConfigNames: []string{"retention.ms"},
	}}
	for started := time.Now(); time.Since(started) < patience; pause() {
		answer, err := c.ask(node, r)
		if err != nil {
			return err
		}
		one := answer.(*kmsg.DescribeConfigsResponse).Resources[0]
		if slices.ContainsFunc(one.Configs, func(s kmsg.DescribeConfigsResponseResourceConfig) bool {
			return s.Value != nil && *s.Value == value
		}) {
			return nil
		}
	}
	return fmt.Errorf("node %d does not follow the changes of the cluster", node)
}

// pause waits for a moment before a request is repeated.
func pause() { <-time.After(2 * time.Millisecond) }

// versions returns the requests that a cluster serves.
func (c *cluster) versions() (map[int16]kmsg.ApiVersionsResponseApiKey, error) {
	answer, err := c.ask(1, kmsg.NewPtrApiVersionsRequest())
	if err != nil {
		return nil, err
	}
	out := map[int16]kmsg.ApiVersionsResponseApiKey{}
	for _, one := range answer.(*kmsg.ApiVersionsResponse).ApiKeys {
		out[one.ApiKey] = one
	}
	return out, nil
}
