package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc/tap"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
)

// arrivalTime is how long a client may take to send a request that it has begun. Until then, gRPC keeps the bytes
// that have arrived, and no budget counts them.
const arrivalTime = 2 * time.Minute

// singleRequests has the full names of the client methods that are no streams.
var singleRequests = func() map[string]bool {
	all, service := map[string]bool{}, &clientpb.Client_ServiceDesc
	for _, m := range service.Methods {
		all["/"+service.ServiceName+"/"+m.MethodName] = true
	}
	return all
}()

// arrivalKey is the key of the timer that limitArrival stores in a context.
type arrivalKey struct{}

// limitArrival is called when a request begins. The request is canceled unless `arrived` is called in time.
func (b *Budgets) limitArrival(ctx context.Context, info *tap.Info) (context.Context, error) {
	if !singleRequests[info.FullMethodName] {
		return ctx, nil
	}
	ctx, cancel := context.WithCancel(ctx) // it also ends with its parent, when the request is answered
	return context.WithValue(ctx, arrivalKey{}, time.AfterFunc(b.arrivalTime, cancel)), nil
}

// arrived is called when a request has been read.
func arrived(ctx context.Context) {
	if timer, ok := ctx.Value(arrivalKey{}).(*time.Timer); ok {
		timer.Stop()
	}
}
