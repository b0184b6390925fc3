package rpc_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

const tooOld = "node 2 runs a release before " + announce.PreviousRelease

func withHeaders(t *testing.T, pairs ...string) context.Context {
	return metadata.AppendToOutgoingContext(t.Context(), pairs...)
}

// greet opens a stream to node 1 as a process of node 2, and returns the error of the answer.
func greet(t *testing.T, address string, process uint64, headers ...string) error {
	t.Helper()
	stream, err := raftpb.NewRaftClient(clientOf(t, address)).RequestVote(withHeaders(t, headers...))
	if err != nil {
		t.Fatal(err)
	}
	hello := &raftpb.Hello{Cluster: 7, From: 2, To: 1, Session: 1, Process: process}
	if err := stream.Send(&raftpb.Envelope{Hello: hello}); err != nil {
		t.Fatal(err)
	}
	_, err = stream.Recv()
	return err
}

func TestOnlyPeersBeforeThePreviousReleaseAreRefused(t *testing.T) {
	features := func(newest announce.Feature) []string {
		return []string{"lockstep-features", fmt.Sprintf("%x", uint64(1)<<(newest+1)-1)}
	}
	for name, c := range map[string]struct {
		headers []string
		refused bool
	}{
		"0.7.0":                  {nil, true},
		"0.8.0":                  {[]string{"lockstep-cluster-token", "0"}, false},
		"lacks a released one":   {features(announce.LastReleased - 1), true},
		"has only released ones": {features(announce.LastReleased), false},
		"a later version":        {features(60), false},
	} {
		t.Run(name, func(t *testing.T) {
			listeners, peers := listen(t, 1, 2)
			one := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
			err := greet(t, peers[1], 5, c.headers...)
			told := status.Code(err) == codes.FailedPrecondition && strings.Contains(err.Error(), tooOld)
			logged := strings.Contains(one.log.String(), tooOld)
			if (err != nil) != c.refused || told != c.refused || logged != c.refused {
				t.Errorf("the answer is %v, and the log has:\n%s", err, one.log)
			}
		})
	}
}

// acceptor is the server of an old node, which accepts every stream.
type acceptor struct {
	raftpb.UnimplementedRaftServer
	hellos chan struct{}
	frames chan string
}

type inStream = grpc.BidiStreamingServer[raftpb.Envelope, raftpb.Accepted]

func (a acceptor) AppendEntries(s inStream) error   { return a.RequestVote(s) }
func (a acceptor) InstallSnapshot(s inStream) error { return a.RequestVote(s) }

func (a acceptor) RequestVote(s inStream) error {
	for {
		e, err := s.Recv()
		if err == nil && e.GetHello() != nil {
			a.hellos <- struct{}{}
			err = s.Send(&raftpb.Accepted{Process: 5})
		}
		if err != nil {
			return err
		}
		for _, frame := range e.GetFrames() {
			select {
			case a.frames <- string(frame):
			default:
			}
		}
	}
}

// TestAPeerThatIsTooOldGetsNoFramesUntilItIsUpgraded has a peer that accepts the session before it opens its own.
func TestAPeerThatIsTooOldGetsNoFramesUntilItIsUpgraded(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	old := acceptor{hellos: make(chan struct{}, 1000), frames: make(chan string, 1)}
	server := grpc.NewServer()
	raftpb.RegisterRaftServer(server, old)
	go func() { _ = server.Serve(listeners[2]) }()
	defer server.Stop()
	one := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	if !livetest.Eventually(func() bool { return one.network.Stats().Sessions == 1 }) {
		t.Fatal("node 1 has no session")
	}

	if err := greet(t, peers[1], 5); err == nil {
		t.Fatal("the old node is accepted")
	}
	one.log.wait("the peer runs a release before")
	for len(old.hellos) > 0 {
		<-old.hellos
	}
	for range 3 * env.Lanes { // node 1 tries again, because the peer may have been upgraded
		<-old.hellos
		one.loop.Call(func() { one.network.Send(2, env.Urgent, []byte("too new")) })
	}
	if sessions := one.network.Stats().Sessions; sessions != 1 || len(old.frames) > 0 {
		t.Errorf("node 1 has had %d sessions, and has sent %d frames", sessions, len(old.frames))
	}

	server.Stop()
	two := startNode(t, relisten(t, peers[2]), rpc.Config{Cluster: 7, Node: 2, Peers: peers})
	one.wait(&one.peers, "up 2")
	one.loop.Call(func() { one.network.Send(2, env.Urgent, []byte("welcome")) })
	two.wait(&two.frames, "1 urgent welcome")
}
