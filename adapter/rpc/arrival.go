package rpc

import (
	"context"
	"encoding/binary"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/tap"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/internal/drops"
	"github.com/lockstep-log/lockstep/internal/memory"
)

const (
	// arrivalTime is how long a client may take to send a request that it has begun outside of a stream.
	arrivalTime = 2 * time.Minute
	// smallBytes is what the messages of each connection may take beyond the budget, so that small requests never
	// wait. It is also how much counts as progress of a client while others wait for its memory.
	smallBytes = 64 << 10
	// prefixBytes is the size of what precedes each message: a flag, and its length.
	prefixBytes = 5
	// pieceBytes is about what it takes to keep a piece of a message, however small it is.
	pieceBytes = 128
	// spareBytes is how much a message may take for its pieces, in addition to its own length once more.
	spareBytes = 32 << 10
	// blockingTime is how long messages may wait for memory while they hold up others of their connection. It is
	// less than memory.Patience, after which those would lose their memory.
	blockingTime = time.Second
)

// singleRequests has the full names of the client methods that are no streams.
var singleRequests = func() map[string]bool {
	all, service := map[string]bool{}, &clientpb.Client_ServiceDesc
	for _, m := range service.Methods {
		all["/"+service.ServiceName+"/"+m.MethodName] = true
	}
	return all
}()

// arrival counts the messages of one stream from their first bytes until a handler has read them.
type arrival struct {
	conn     *incoming
	ctx      context.Context // ends when the stream has ended or was canceled
	cancel   context.CancelFunc
	timer    *time.Timer // cancels a single request after arrivalTime; nil for a stream
	fromPeer atomic.Bool // the stream is not counted
	dropped  atomic.Bool // countDrop has counted the stream

	// Only gRPC's reading goroutine uses these fields.
	prefix     [prefixBytes]byte
	prefixRead int
	last       *message // the incomplete message; nil between messages

	// incoming.mu guards these fields.
	messages []*message // oldest first
	taken    int        // what the handler has read since the time `progress`
	progress time.Time  // when it had last read another smallBytes
}

// message is the memory of one message. incoming.mu guards its fields.
type message struct {
	missing int           // bytes that have not arrived
	bytes   int           // memory that its pieces take
	most    int           // the limit of `bytes`
	claim   *memory.Claim // nil while incoming.beyond counts it
	held    int           // what the claim has
}

// incomplete reports whether a message has memory of the budget, and needs more bytes from its connection.
func (m *message) incomplete() bool { return m.claim != nil && m.missing > 0 }

// arrivalKey is the key of the *arrival in the context of a stream.
type arrivalKey struct{}

// beginArrival is called when a client opens a stream, which it also does for a single request.
func (b *Budgets) beginArrival(ctx context.Context, info *tap.Info) (context.Context, error) {
	from, _ := grpcpeer.FromContext(ctx) // gRPC always sets it, with the result of countingCredentials
	c := from.AuthInfo.(authInfo).incoming
	ctx, cancel := context.WithCancel(ctx) // it also ends with its parent, when the request is answered
	a, id := &arrival{conn: c, ctx: ctx, cancel: cancel}, c.opening
	if singleRequests[info.FullMethodName] {
		a.timer = time.AfterFunc(b.arrivalTime, a.drop)
	}
	c.mu.Lock()
	c.streams[id] = a
	c.mu.Unlock()
	context.AfterFunc(ctx, func() { a.end(id) })
	return context.WithValue(ctx, arrivalKey{}, a), nil
}

// count counts the data of a frame, and waits for memory if necessary. It returns false if the stream has ended.
func (a *arrival) count(data []byte, padding int) bool {
	for len(data) > 0 {
		if a.last == nil {
			n := copy(a.prefix[a.prefixRead:], data)
			if data, a.prefixRead = data[n:], a.prefixRead+n; a.prefixRead < prefixBytes {
				break
			}
			announced := uint64(binary.BigEndian.Uint32(a.prefix[1:]))
			if announced > uint64(a.conn.messageBytes) {
				a.countDrop(drops.RequestTooLarge) // gRPC refuses it
			}
			size := int(min(announced, uint64(a.conn.messageBytes)))
			a.last, a.prefixRead = &message{missing: size, most: 2*size + spareBytes}, 0
		}
		n := min(len(data), a.last.missing)
		if !a.add(n, padding) {
			return false
		}
		data, padding = data[n:], 0
	}
	return true
}

// add counts n more bytes of the incomplete message. It returns false if the stream has ended.
func (a *arrival) add(n, padding int) bool {
	m := a.last
	if n == m.missing {
		a.last = nil
	}
	grow, ok := a.note(m, n, n+padding+pieceBytes)
	if !ok || grow == 0 {
		return ok
	}
	if !a.grow(m, grow) {
		a.drop()
	}
	if a.ended() {
		m.claim.Release() // the method end may have come first
		return false
	}
	a.awaitClient(m)
	return true
}

// grow waits until the claim of a message holds the given bytes. It returns false if the stream has to end.
//
// Meanwhile the connection is not read, so its other incomplete messages cannot finish, and they may have the very
// memory that is missing. Then the wait is short, and until one of them is complete there is no further one.
func (a *arrival) grow(m *message, bytes int) bool {
	c := a.conn
	c.mu.Lock()
	others := c.incomplete
	if m.incomplete() {
		others--
	}
	c.mu.Unlock()
	if others == 0 {
		c.blocked = 0
		return m.claim.Grow(bytes, a.ctx.Done())
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(a.ctx, blockingTime-c.blocked)
	defer cancel()
	ok := m.claim.Grow(bytes, ctx.Done())
	c.blocked += time.Since(began)
	return ok
}

// drop cancels a stream whose request does not arrive.
func (a *arrival) drop() {
	a.countDrop(drops.RequestStalled)
	a.cancel()
}

// countDrop counts the first reason for which the node gives up a stream that has not ended by itself.
func (a *arrival) countDrop(why drops.Reason) {
	if !a.ended() && !a.dropped.Swap(true) {
		a.conn.dropped.Add(why)
	}
}

// ended reports whether the stream has ended or was canceled. Only then may a frame be dropped, and all later ones
// are dropped, too. So a handler never gets a message with a gap.
func (a *arrival) ended() bool {
	return a.ctx.Err() != nil
}

// note adds a piece to a message. It returns what the message's claim has to hold now, or 0 if it has enough.
func (a *arrival) note(m *message, n, bytes int) (grow int, ok bool) {
	c := a.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.ended() || m.bytes+bytes > m.most {
		a.drop()
		return 0, false
	}
	if m.bytes == 0 {
		a.messages = append(a.messages, m)
	}
	if m.incomplete() {
		c.incomplete--
	}
	if m.claim == nil && c.beyond+bytes > smallBytes {
		c.beyond -= m.bytes
		m.claim = c.budget.Claim(m.most)
	}
	m.missing -= n
	m.bytes += bytes
	if m.incomplete() {
		c.incomplete++
	} else if m.claim != nil {
		c.blocked = 0
	}
	switch {
	case m.claim == nil:
		c.beyond += bytes
	case m.bytes > m.held:
		// Each step restarts the budget's patience with the client, so a few bytes must not cause one.
		m.held = m.bytes + min(m.missing, m.bytes, smallBytes)
		return m.held, true
	}
	return 0, true
}

// awaitClient lets the budget take the memory of a message back if others need it, and the client makes no progress.
func (a *arrival) awaitClient(m *message) {
	m.claim.AwaitClient(func() {
		a.conn.mu.Lock()
		moves := time.Since(a.progress) < memory.Patience
		unread := len(a.messages) > 0 && a.messages[0].missing == 0
		a.conn.mu.Unlock()
		switch {
		case moves:
			a.awaitClient(m) // the handler works through earlier messages
		case unread:
			// The client probably reads no answers. gRPC would then keep the messages of a canceled stream.
			a.countDrop(drops.ConnectionUnread)
			_ = a.conn.socket.Close() // an error means that it was closed meanwhile
			a.cancel()
		default:
			a.drop()
		}
	})
}

// release returns the memory of a message. The caller must hold mu.
func (c *incoming) release(m *message) {
	if m.claim == nil {
		c.beyond -= m.bytes
	}
	if m.incomplete() {
		c.incomplete--
	}
	m.claim.Release()
}

// end is called when the stream has ended.
func (a *arrival) end(id uint32) {
	if a.timer != nil {
		a.timer.Stop()
	}
	c := a.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range a.messages {
		c.release(m)
	}
	a.messages = nil
	delete(c.streams, id)
}

// arrived is called when a handler has got the next message of its stream.
func arrived(ctx context.Context) {
	a := ctx.Value(arrivalKey{}).(*arrival)
	if a.timer != nil {
		a.timer.Stop()
	}
	a.conn.mu.Lock()
	defer a.conn.mu.Unlock()
	if len(a.messages) == 0 {
		return
	}
	m := a.messages[0]
	a.messages[0], a.messages = nil, a.messages[1:]
	a.conn.release(m)
	if a.taken += m.bytes; a.taken >= smallBytes {
		a.taken, a.progress = 0, time.Now()
	}
}

// arrivesFromPeer stops counting a stream once it is known to come from another node, which must never wait behind
// clients. A peer sends nothing between its first message and the answer.
func arrivesFromPeer(ctx context.Context) {
	if a, ok := ctx.Value(arrivalKey{}).(*arrival); ok {
		a.fromPeer.Store(true)
	}
}

// countedStream tells its arrival about the messages that the handler has read.
type countedStream struct{ grpc.ServerStream }

// RecvMsg implements grpc.ServerStream.
func (s countedStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if err == nil {
		arrived(s.Context())
	}
	return err
}
