package rpc_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// oldNode has one batch for each offset, and ignores read_committed as a node of 0.8.0 does.
type oldNode struct {
	clientpb.UnimplementedClientServer
	address string
	batches [][]byte
}

func (n *oldNode) Status(context.Context, *clientpb.StatusRequest) (*clientpb.StatusResponse, error) {
	m := &clientpb.MetadataResponse{Cluster: 1, Node: 1, Nodes: []*clientpb.Node{{Id: 1, Address: n.address}}}
	return &clientpb.StatusResponse{Ready: true, Metadata: m}, nil
}

func (n *oldNode) Fetch(_ context.Context, r *clientpb.FetchRequest) (*clientpb.FetchResponse, error) {
	batches := slices.Concat(n.batches[r.GetOffset():]...)
	return &clientpb.FetchResponse{Leader: 1, HighWatermark: int64(len(n.batches)), Batches: batches}, nil
}

// TestAnOldNodeGivesNoUndecidedRecords checks that a client reads from an old node up to the first
// transaction, and further only if it asks for all records.
func TestAnOldNodeGivesNoUndecidedRecords(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	node := &oldNode{address: l.Addr().String()}
	for offset := range int64(2) {
		b := record.NewBuilder(1)
		b.Add(1, nil, []byte("value"))
		node.batches = append(node.batches, record.AppendStamped(nil, b.Build(), offset, 0))
	}
	record.SetTransactional(node.batches[1])
	server := grpc.NewServer()
	clientpb.RegisterClientServer(server, node)
	go func() { _ = server.Serve(l) }() // it ends with Stop
	defer server.Stop()
	c, err := adapter.Connect(t.Context(), []string{node.address}, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	request := engine.FetchRequest{Topic: "t"}
	if r, err := c.Fetch(t.Context(), request, time.Minute); err != nil || record.End(r.Batches) != 1 {
		t.Errorf("before the transaction: batches up to %d, %v, %v", record.End(r.Batches), r.Err, err)
	}
	request.Offset = 1
	if r, err := c.Fetch(t.Context(), request, time.Minute); !errors.Is(err, adapter.ErrInput) || len(r.Batches) > 0 {
		t.Errorf("at the transaction: %d bytes, %v, %v", len(r.Batches), r.Err, err)
	}
	if r, err := c.Uncommitted().Fetch(t.Context(), request, time.Minute); err != nil || record.End(r.Batches) != 2 {
		t.Errorf("all records: batches up to %d, %v, %v", record.End(r.Batches), r.Err, err)
	}
}
