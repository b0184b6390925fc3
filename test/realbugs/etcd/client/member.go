package main

import (
	"context"
	"log"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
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

func anyMember() *member { return expect.OneOf(members...) }

// request is load.Repeat with a member that is drawn for each attempt. Unlike a cancellation, a short deadline is
// something that the member knows of in advance.
func request(attempt func(context.Context, *member) error) error {
	return load.Repeat(func(ctx context.Context) error {
		deadline := patience
		if chance(hasty) {
			deadline = duration(time.Millisecond, patience)
		}
		ctx, cancel := context.WithTimeout(ctx, deadline)
		defer cancel()
		return attempt(ctx, anyMember())
	})
}

// ask is request for a single message. It returns the result of the last attempt, and the member that was asked.
func ask[Request, Response any](
	method func(*member, context.Context, Request, ...grpc.CallOption) (Response, error), message Request,
) (response Response, asked *member, err error) {
	err = request(func(ctx context.Context, m *member) error {
		asked = m
		response, err = method(m, ctx, message)
		return err
	})
	return response, asked, err
}
