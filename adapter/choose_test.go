package adapter_test

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
)

func TestOnlyOperatorsReadAndChooseStoppedReplicas(t *testing.T) {
	t.Parallel()
	all, root, _ := prepared(t, 1)
	alice := adapter.WithLogin(t.Context(), adapter.Login{User: "alice", Password: "alices-Password"})
	// Alice may only read and write the topic. The super user may do everything, but the replica serves.
	for want, ctx := range map[codes.Code]context.Context{codes.Unauthenticated: t.Context(), codes.PermissionDenied: alice, codes.FailedPrecondition: root} {
		conn, err := rpc.DialReplicas(ctx, all[0].Listen)
		if err != nil {
			t.Fatal(err)
		}
		_, read := conn.ReadStopped(ctx, &clientpb.ReadStoppedRequest{Topic: "own"})
		_, chosen := conn.Choose(ctx, &clientpb.ChooseRequest{Topic: "own"})
		conn.Close()
		if status.Code(read) != want || status.Code(chosen) != want {
			t.Errorf("got %v and %v, want %v", read, chosen, want)
		}
	}
}
