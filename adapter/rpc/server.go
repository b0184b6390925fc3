package rpc

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"
)

// maxStreams is the maximum number of concurrent requests on one connection. Further requests
// of the client wait.
const maxStreams = 4096

// headerBytes limits the headers of a request, which no budget counts. gRPC's default is 16 MiB.
const headerBytes = 64 << 10

// handshakeTime is how long a new connection may take to complete the HTTP/2 handshake.
const handshakeTime = 20 * time.Second

// windowBytes limits the data that a client or a peer has sent but the server has not read yet. By
// default, gRPC determines this limit itself, by measurements with pings. These measurements take
// more than half of the processor time of a small produce request.
//
// The value must not be too large for slow links. While a client sends a large request, the server
// often sends nothing except window updates: one after each quarter of windowBytes. If none arrives
// for 10 seconds (keepaliveTime), the client sends a ping. The ping waits behind the data, so its
// answer may take longer than keepaliveTimeout, and then the client closes the connection. So a
// link must be able to transmit a quarter of windowBytes in 10 seconds.
const windowBytes = 4 << 20

// NewServer returns a gRPC server for a Network and a ClientService. frameBytes is the size of the
// largest frame (Config.FrameBytes; 0 selects its default). It also limits the size of a client's
// request. b must be the same budgets that the client service uses.
func NewServer(frameBytes int, b *Budgets) *grpc.Server { return NewServerTLS(frameBytes, b, nil) }

// NewServerTLS is like NewServer, for a port that is secured with TLS.
func NewServerTLS(frameBytes int, b *Budgets, t *TLS) *grpc.Server {
	frameBytes = Config{FrameBytes: frameBytes}.WithDefaults().FrameBytes
	largest := frameBytes + messageBytes + envelopeSlack
	creds, options := t.serverOptions()
	return grpc.NewServer(append(options,
		grpc.Creds(countingCredentials{TransportCredentials: creds, budget: b.incoming, dropped: &b.connections.dropped, messageBytes: largest}),
		grpc.ReadBufferSize(0), // the type incoming has the buffer
		grpc.MaxRecvMsgSize(largest),
		grpc.MaxHeaderListSize(headerBytes),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.StaticStreamWindowSize(windowBytes),
		grpc.StaticConnWindowSize(windowBytes),
		grpc.ConnectionTimeout(handshakeTime),
		grpc.InTapHandle(b.beginArrival),
		grpc.ChainUnaryInterceptor(b.connections.unary),
		grpc.ChainStreamInterceptor(b.connections.stream),
		grpc.ForceServerCodecV2(newCodec(b)),
		experimental.BufferPool(buffers),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: keepaliveTime, Timeout: keepaliveTimeout}),
		// Peers and clients may send a ping every 10 seconds (keepaliveTime). Without this policy,
		// the server would disconnect them for sending too many pings.
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime: keepaliveTime / 2, PermitWithoutStream: true,
		}),
	)...)
}
