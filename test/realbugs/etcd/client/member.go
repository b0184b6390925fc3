package main

import (
	"context"
	"log"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// member is a connection to one member of the cluster.
type member struct {
	pb.KVClient
	pb.LeaseClient
	pb.MaintenanceClient
	pb.WatchClient

	name, address string
	connection    *grpc.ClientConn
}

// dial connects in the background. It tries again sooner than gRPC usually does, or it would miss most of the time between two faults.
func dial(address string) *member {
	const windowBytes = 64 << 10 // a fixed window lets the member feel a slow reader
	soon := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1, MaxDelay: 100 * time.Millisecond}
	connection, err := grpc.Dial(address,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: soon, MinConnectTimeout: time.Second}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithInitialWindowSize(windowBytes), grpc.WithInitialConnWindowSize(16*windowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)),
		grpc.WithDisableRetry())
	if err != nil {
		log.Fatal(err)
	}
	name, _, _ := strings.Cut(address, ":")
	return &member{
		pb.NewKVClient(connection), pb.NewLeaseClient(connection), pb.NewMaintenanceClient(connection), pb.NewWatchClient(connection),
		name, address, connection,
	}
}

func (m *member) close() { _ = m.connection.Close() } // it only fails if it is closed already

func (c *call) anyMember() *member { return c.members[c.IntN(len(c.members))] }

// deadline draws how long a request may take.
func (c *call) deadline() time.Duration {
	if c.chance(c.hasty) {
		return c.duration(time.Millisecond, c.patience)
	}
	return c.patience
}

// ask sends a request once.
func ask[Request, Response any](
	deadline time.Duration, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request,
) (Response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	return method(ctx, request)
}
