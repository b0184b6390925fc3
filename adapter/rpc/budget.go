package rpc

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc/mem"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/internal/memory"
)

// Limits bounds the memory and the file descriptors that all clients together may use on a node.
// Without it, a client that sends too many requests, or does not read the answers, could harm
// others. A zero value selects the default.
type Limits struct {
	// RequestBytes limits the produced batches that are not acknowledged yet. Messages that are still
	// arriving have a limit of their own with the same size, but at least 16 MiB. Default: 256 MiB.
	RequestBytes int64
	// AnswerBytes limits the fetched batches that are not written to a socket yet. Default: 256
	// MiB.
	AnswerBytes int64
	// Connections is the maximum number of client connections. Default: no limit.
	Connections int
}

// answerShare limits a single connection to a quarter of AnswerBytes, so that a client that does
// not read its answers leaves room for other clients.
const answerShare = 4

// leastIncomingBytes is the smallest limit of the messages that are arriving. They do not share the budget of
// requests, because a request must be able to arrive in order to be refused with an error that clients understand.
const leastIncomingBytes = 16 << 20

// Budgets counts how much of the Limits is in use. The gRPC server and the ClientService of a node
// must use the same Budgets.
type Budgets struct {
	requests, answers *memory.Budget
	incoming          *memory.Budget
	connections       connections
	arrivalTime       time.Duration

	mu      sync.Mutex
	peers   map[string]map[*answer]bool         // answers that are being sent, by connection
	pending map[*clientpb.FetchResponse]*answer // answers that wait to be encoded by the codec
}

// NewBudgets returns Budgets for these limits, with nothing in use.
func NewBudgets(l Limits) *Budgets {
	b := &Budgets{requests: memory.NewBudget(l.RequestBytes), answers: memory.NewBudget(l.AnswerBytes), peers: map[string]map[*answer]bool{}, pending: map[*clientpb.FetchResponse]*answer{}}
	b.incoming, b.arrivalTime = memory.NewBudget(max(b.requests.Use().Limit, leastIncomingBytes)), arrivalTime
	b.connections.limit, b.connections.open = l.Connections, map[string]*accepted{}
	return b
}

// Use is how much of a limit is in use, in bytes.
type Use struct{ Bytes, Limit int64 }

// Requests returns the current use of Limits.RequestBytes.
func (b *Budgets) Requests() Use { return Use(b.requests.Use()) }

// Incoming returns the memory of messages that are incomplete, or that no handler has read yet.
func (b *Budgets) Incoming() Use { return Use(b.incoming.Use()) }

// Answers returns the current use of Limits.AnswerBytes.
func (b *Budgets) Answers() Use { return Use(b.answers.Use()) }

// Memory returns the budgets behind Limits.RequestBytes and Limits.AnswerBytes, for other ports of the
// same node.
func (b *Budgets) Memory() (requests, answers *memory.Budget) { return b.requests, b.answers }

// roomTime is how long a produce request waits until there is room for it.
const roomTime = time.Second

// takeSoon takes n bytes for a request. If they are not free, it waits for its turn, because Kafka
// clients wait too and would otherwise take all memory that becomes free. After roomTime, it returns
// false. Otherwise the caller must release the claim.
func (b *Budgets) takeSoon(ctx context.Context, stream *memory.Connection, n int) (*memory.Claim, bool) {
	claim := b.requests.ClaimFor(stream, n)
	if claim.TryFill() {
		return claim, true
	}
	ctx, cancel := context.WithTimeout(ctx, roomTime)
	defer cancel()
	return claim, claim.Grow(n, ctx.Done())
}

// halfUsed reports whether more than half of the memory for requests is in use.
func (b *Budgets) halfUsed() bool {
	use := b.requests.Use()
	return use.Bytes > use.Limit/2
}

// answer counts the memory of a fetch response until gRPC's transport releases the buffer of the
// response. It implements mem.BufferPool, because the transport releases a buffer by calling Put of
// the buffer's pool.
type answer struct {
	b     *Budgets
	peer  string
	bytes int
	claim *memory.Claim
}

var _ mem.BufferPool = (*answer)(nil)

// send must be called before a fetch response is sent on a connection. It adds the size of the
// response to the bytes in use, or returns false if there is no room for it. If the client leaves the
// response unread while others need the memory, its connection is closed.
func (b *Budgets) send(peer string, r *clientpb.FetchResponse) bool {
	n := len(r.GetBatches())
	if n == 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	held := int64(0)
	for a := range b.peers[peer] {
		held += int64(a.bytes)
	}
	claim := b.answers.Claim(n)
	if held > 0 && held+int64(n) > b.answers.Use().Limit/answerShare || !claim.TryFill() {
		return false
	}
	claim.AwaitClient(func() { b.connections.close(peer) })
	if b.peers[peer] == nil {
		b.peers[peer] = map[*answer]bool{}
	}
	a := &answer{b: b, peer: peer, bytes: n, claim: claim}
	b.peers[peer][a], b.pending[r] = true, a
	return true
}

// release is called when a connection is closed. It subtracts the answers on this connection from the
// bytes in use.
func (b *Budgets) release(peer string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for a := range b.peers[peer] {
		a.claim.Release()
	}
	delete(b.peers, peer)
}

// takePending is called when the codec encodes a fetch response. It removes the response from
// b.pending, and returns the `answer` that counts its memory, or nil if its memory is not counted.
func (b *Budgets) takePending(r *clientpb.FetchResponse) *answer {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.pending[r]
	delete(b.pending, r)
	return a
}

func (a *answer) done() {
	a.b.mu.Lock()
	defer a.b.mu.Unlock()
	mine := a.b.peers[a.peer]
	if !mine[a] {
		return // the connection was closed, and the method `release` has subtracted the bytes
	}
	a.claim.Release()
	if delete(mine, a); len(mine) == 0 {
		delete(a.b.peers, a.peer)
	}
}

// Get implements mem.BufferPool. It is never called.
func (*answer) Get(n int) *[]byte {
	b := make([]byte, n)
	return &b
}

// Put implements mem.BufferPool.
func (a *answer) Put(*[]byte) { a.done() }
