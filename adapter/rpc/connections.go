package rpc

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/internal/dropping"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// A process has a limited number of file descriptors, and needs some of them for its files. So the
// number of client connections is limited. Other nodes connect to the same port, and only the first
// request on a connection shows whether it comes from a client or from another node. Therefore
// connections beyond the limit are handled as follows:
//
//   - A few connections beyond the limit are accepted for a short time. If a peer opens its
//     streams on one of them, the connection stays open and does not count as a client's.
//     Requests for the node's status and for the list of nodes are answered. All other requests are
//     refused with a reason.
//   - Further connections are closed as soon as they are accepted.

const (
	// extraConnections is the number of connections that are accepted beyond Limits.Connections.
	extraConnections = 16
	// extraTime is the time after which a connection beyond Limits.Connections is closed, unless it
	// comes from another node, or enough other connections have ended by then.
	extraTime = 3 * time.Second
	// refusedEvery is the minimum time between two calls of connections.onRefused.
	refusedEvery = 10 * time.Second
)

// connections are the open connections of a server.
type connections struct {
	dropped dropping.Counters

	guard     *Guard // nil if clients need not log in
	limit     int    // maximum number of client connections; 0 means no limit
	onRefused func()
	extras    atomic.Int64 // number of open client connections beyond the limit

	mu       sync.Mutex
	clients  int                  // open client connections, including those beyond the limit
	open     map[string]*accepted // all open connections by remote address
	refused  uint64
	last     time.Time // time at which a connection or a request was last refused
	reported time.Time // time at which onRefused was last called
}

// accepted is a connection that was accepted by a listener. connections.mu guards its flags.
type accepted struct {
	net.Conn
	budgets *Budgets
	extra   bool // whether this is a client connection beyond Limits.Connections
	peer    bool
	closed  bool
}

// add registers a new connection. It returns nil if the connection must be closed.
func (a *connections) add(c net.Conn, budgets *Budgets) *accepted {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.limit > 0 && a.clients >= a.limit+extraConnections {
		a.refuse()
		return nil
	}
	one := &accepted{Conn: c, budgets: budgets, extra: a.limit > 0 && a.clients >= a.limit}
	a.clients++
	a.open[c.RemoteAddr().String()] = one
	if one.extra {
		a.extras.Add(1)
		time.AfterFunc(extraTime, func() {
			a.mu.Lock()
			a.review(one)
			extra := one.extra
			a.mu.Unlock()
			if extra {
				_ = one.Close()
			}
		})
	}
	return one
}

// close closes the connection with a remote address, if it is still open.
func (a *connections) close(address string) {
	a.mu.Lock()
	c := a.open[address]
	a.mu.Unlock()
	if c != nil {
		a.dropped.Add(drops.ConnectionUnread)
		_ = c.Close() // an error means that it was closed meanwhile
	}
}

// refuse counts a refusal. The caller must hold mu.
func (a *connections) refuse() {
	a.refused++
	a.last = time.Now()
	if a.onRefused != nil && a.last.Sub(a.reported) > refusedEvery {
		a.reported = a.last
		go a.onRefused()
	}
}

// review checks a connection that was accepted beyond the limit. If other connections have ended in the
// meantime and left room, it becomes a normal connection.
func (a *connections) review(c *accepted) {
	if a.clients <= a.limit {
		a.settle(c)
	}
}

// settle turns an extra connection (one beyond the limit) into a normal one.
func (a *connections) settle(c *accepted) {
	if c.extra {
		c.extra = false
		a.extras.Add(-1)
	}
}

// Close implements net.Conn.
func (c *accepted) Close() error {
	err := c.Conn.Close()
	address, a := c.RemoteAddr().String(), &c.budgets.connections
	a.mu.Lock()
	first := !c.closed
	if first {
		c.closed = true
		a.settle(c)
		if !c.peer {
			a.clients--
		}
		if a.open[address] == c {
			delete(a.open, address)
		}
	}
	a.mu.Unlock()
	if first {
		c.budgets.release(address)
	}
	return err
}

// admit returns an error for most requests on a connection beyond the limit (see the top of this
// file). A request that opens a stream for frames comes from another node. Its connection then no
// longer counts as a client's.
func (a *connections) admit(ctx context.Context, method string) error {
	peers := strings.HasPrefix(method, "/"+raftpb.Raft_ServiceDesc.ServiceName+"/")
	if !peers && a.extras.Load() == 0 {
		return nil
	}
	from, ok := grpcpeer.FromContext(ctx)
	if !ok {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.open[from.Addr.String()]
	if c == nil {
		return nil
	}
	if peers {
		a.setPeer(c)
		return nil
	}
	if a.review(c); !c.extra || method == clientpb.Client_Status_FullMethodName || method == clientpb.Client_Nodes_FullMethodName {
		return nil
	}
	a.refuse()
	return status.Error(codes.ResourceExhausted, fmt.Sprintf("%s: %d are open", tooManyConnections, a.limit))
}

// fromPeer registers that a connection comes from another node.
func (a *connections) fromPeer(c *accepted) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setPeer(c)
}

func (a *connections) setPeer(c *accepted) {
	if a.settle(c); !c.peer {
		c.peer = true
		a.clients--
	}
}

// tooManyConnections is the beginning of the message with which a node refuses requests on
// connections beyond the limit. Clients recognize the refusal by this text, so it must not change.
const tooManyConnections = "the node takes no more connections"

// connectionRefused reports whether a request failed because the node accepts no more
// connections. Such a request was not executed.
func connectionRefused(err error) bool {
	s, ok := status.FromError(err)
	return ok && s.Code() == codes.ResourceExhausted && strings.HasPrefix(s.Message(), tooManyConnections)
}

func (a *connections) unary(ctx context.Context, r any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	arrived(ctx)
	if err := a.admit(ctx, info.FullMethod); err != nil {
		return nil, err
	}
	ctx, err := a.identify(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	return handle(ctx, r)
}

func (a *connections) stream(service any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	ctx, err := a.identify(s.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	// The guard must check the sender first, because a.admit assumes that every stream with frames
	// comes from another node.
	if err := a.admit(ctx, info.FullMethod); err != nil {
		return err
	}
	if a.guard != nil {
		s = guardedStream{s, ctx}
	}
	return handle(service, countedStream{s})
}

// Connections returns the number of open client connections and their limit, which is
// Limits.Connections.
func (b *Budgets) Connections() (open, limit int) {
	b.connections.mu.Lock()
	defer b.connections.mu.Unlock()
	return b.connections.clients, b.connections.limit
}

// OnRefused sets a function that is called when a connection or a request is refused because of
// Limits.Connections. The function is called at most every 10 seconds, on any goroutine. OnRefused
// must be called before the server serves.
func (b *Budgets) OnRefused(f func()) { b.connections.onRefused = f }

// Refused returns how many connections and requests were refused because of Limits.Connections, and
// the time of the last refusal.
func (b *Budgets) Refused() (n uint64, last time.Time) {
	b.connections.mu.Lock()
	defer b.connections.mu.Unlock()
	return b.connections.refused, b.connections.last
}

// Listener returns a listener that limits the connections of a server. When a connection is
// closed, its share of the budgets is released.
func (b *Budgets) Listener(l net.Listener) net.Listener { return listener{l, b} }

type listener struct {
	net.Listener
	budgets *Budgets
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if one := l.budgets.connections.add(c, l.budgets); one != nil {
			return one, nil
		}
		_ = c.Close() // the connection is closed at once, so that the client notices the refusal
	}
}

// identify is Guard.admit, and counts the senders that it does not recognize.
func (a *connections) identify(ctx context.Context, method string) (context.Context, error) {
	ctx, err := a.guard.admit(ctx, method)
	if status.Code(err) == codes.Unauthenticated {
		a.dropped.Add(drops.RequestUnauthenticated)
	}
	return ctx, err
}
