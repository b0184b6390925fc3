package rpc

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/memory"
)

// A message through gRPC passes four goroutines on each side, which takes several times as long as sending it
// over loopback. So the frames of the urgent and of the append lane have a TCP connection of their own, beside
// the stream of their lane. The event loop writes small frames to it without waking another goroutine.
//
// The stream stays open: it has identified the peer, and ends when the peer dies. When a node accepts a
// stream, it sends a ticket, a random number, in the header of its answer. The peer opens a connection to the
// same port, and proves with the ticket that both belong together:
//
//	peer  1 byte    directPreface; an HTTP/2 connection begins with another byte
//	      16 bytes  ticket
//	node  1 byte    directPreface
//	peer  frames, each with its length before it (4 bytes, little endian)
//	node  8 bytes   only if a frame was too large: the size of the largest one that it accepts
//
// If one of the two nodes uses TLS, or if there is no such connection for another reason, the frames are sent on the
// stream.

const (
	directPreface = 0x01
	ticketBytes   = 16
	directHeader  = "lockstep-ticket-bin"
	// directTime is how long a direct connection may take to open. The session waits for it.
	directTime = time.Second
	// inlineBytes is the size of the largest frame that the event loop writes itself.
	inlineBytes = 16 << 10
)

// tickets has a chan net.Conn for each ticket of this process that can be used now.
var tickets sync.Map

// plainCredentials are those of a server without TLS. They recognize direct connections.
type plainCredentials struct {
	credentials.TransportCredentials
}

func newPlainCredentials() credentials.TransportCredentials {
	return plainCredentials{insecure.NewCredentials()}
}

// ServerHandshake implements credentials.TransportCredentials. gRPC has set a deadline for the connection.
func (plainCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	first, again, err := secure.Peek(conn)
	if err != nil || first != directPreface {
		return again, authInfo{}, err
	}
	var preface [1 + ticketBytes]byte
	if _, err := io.ReadFull(again, preface[:]); err != nil {
		return nil, nil, err
	}
	waits, known := tickets.LoadAndDelete([ticketBytes]byte(preface[1:]))
	if !known {
		return nil, nil, errors.New("the stream of a direct connection has ended")
	}
	if a, ok := conn.(*accepted); ok {
		a.budgets.connections.fromPeer(a)
	}
	waits.(chan net.Conn) <- conn
	return nil, nil, credentials.ErrConnDispatched
}

// Clone implements credentials.TransportCredentials.
func (c plainCredentials) Clone() credentials.TransportCredentials { return c }

// directReceiver receives the frames of a stream on a direct connection, if the peer opens one.
type directReceiver struct {
	ticket [ticketBytes]byte
	conns  chan net.Conn

	mu    sync.Mutex // held while a frame is added to the inbox
	ended bool       // the stream has ended, so no more frames may arrive
}

// offerDirect makes a ticket for a stream, and returns the header that contains it.
func offerDirect() (*directReceiver, metadata.MD) {
	d := &directReceiver{conns: make(chan net.Conn, 1)}
	_, _ = rand.Read(d.ticket[:]) // never fails
	tickets.Store(d.ticket, d.conns)
	return d, metadata.Pairs(directHeader, string(d.ticket[:]))
}

// end makes sure that no frame reaches the inbox any more.
func (d *directReceiver) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ended = true
}

// run calls put with the frames that arrive on the direct connection, until ctx ends. A further connection with the
// same ticket replaces the earlier one, unless put has returned false.
func (d *directReceiver) run(ctx context.Context, maxBytes int, count *counters, put func(frames [][]byte, bytes int) bool) {
	ctx, refuse := context.WithCancel(ctx)
	defer refuse()
	var reading sync.WaitGroup
	replace := func() {}
	for conn := d.await(ctx); conn != nil; conn = d.await(ctx) {
		replace()
		reading.Wait()
		current, cancel := context.WithCancel(ctx)
		replace = cancel
		reading.Go(func() {
			readDirect(current, conn, maxBytes, count, func(frames [][]byte, bytes int) bool {
				if !put(frames, bytes) {
					refuse()
				}
				return ctx.Err() == nil
			})
		})
		tickets.Store(d.ticket, d.conns)
	}
	replace()
}

// await returns the next connection with the ticket. If ctx ends first, it withdraws the ticket and returns nil.
func (d *directReceiver) await(ctx context.Context) net.Conn {
	select {
	case conn := <-d.conns:
		return conn
	case <-ctx.Done():
		if _, unused := tickets.LoadAndDelete(d.ticket); !unused {
			_ = (<-d.conns).Close() // it has just arrived
		}
		return nil
	}
}

// readDirect accepts a direct connection, and calls put with its frames until put returns false or ctx ends.
func readDirect(ctx context.Context, conn net.Conn, maxBytes int, count *counters, put func([][]byte, int) bool) {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := conn.Write([]byte{directPreface}); err != nil {
		return
	}
	r := bufio.NewReaderSize(conn, 64<<10)
	for {
		frames, bytes, err := readFrames(r, maxBytes)
		if errors.Is(err, errLargeFrame) {
			count.oversized.Add(1)
			// If the connection were closed with unread data, the peer might lose the answer.
			_ = conn.SetDeadline(time.Now().Add(keepaliveTimeout))
			if _, err := conn.Write(binary.LittleEndian.AppendUint64(nil, uint64(maxBytes))); err == nil {
				_, _ = io.Copy(io.Discard, r)
			}
		}
		if err != nil || !put(frames, bytes) {
			return
		}
	}
}

var errLargeFrame = errors.New("a frame is too large")

// readFrames waits for a frame, and returns it with those that have arrived after it.
func readFrames(r *bufio.Reader, maxBytes int) (frames [][]byte, bytes int, err error) {
	for {
		head, err := r.Peek(4)
		if err != nil {
			return nil, 0, err
		}
		size := int(binary.LittleEndian.Uint32(head))
		if size < 0 || size > maxBytes { // a 32-bit system has a very large size as a negative number
			return nil, 0, errLargeFrame
		}
		_, _ = r.Discard(len(head))
		frame := memory.Uncleared(size)
		if _, err := io.ReadFull(r, frame); err != nil {
			return nil, 0, err
		}
		frames, bytes = append(frames, frame), bytes+size
		if r.Buffered() < 4 || bytes >= messageBytes {
			return frames, bytes, nil
		}
		if head, _ = r.Peek(4); r.Buffered() < 4+int(binary.LittleEndian.Uint32(head)) {
			return frames, bytes, nil
		}
	}
}

// directSender sends frames on a direct connection.
type directSender struct {
	conn   net.Conn
	raw    syscall.RawConn
	buffer []byte // reused for small frames
}

// openDirect opens the direct connection of a stream that a peer has accepted. It returns nil if there is none.
func (n *Network) openDirect(ctx context.Context, address string, s stream) *directSender {
	if n.cfg.TLS != nil {
		return nil
	}
	header, err := s.Header()
	given := header.Get(directHeader)
	if err != nil || len(given) != 1 || len(given[0]) != ticketBytes {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, directTime)
	defer cancel()
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	_, err = conn.Write(append([]byte{directPreface}, given[0]...))
	var answer [1]byte
	if err == nil {
		_, err = io.ReadFull(conn, answer[:])
	}
	tcp, ok := conn.(*net.TCPConn)
	if !stop() || err != nil || answer[0] != directPreface || !ok {
		_ = conn.Close()
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		_ = conn.Close()
		return nil
	}
	limitSilence(raw, keepaliveTime+keepaliveTimeout)
	return &directSender{conn: conn, raw: raw}
}

// sendNow writes a small frame without blocking. It returns how many bytes of the frame and its length were
// written.
func (d *directSender) sendNow(frame outgoing) int {
	d.buffer = binary.LittleEndian.AppendUint32(d.buffer[:0], uint32(frame.size))
	d.buffer = append(d.buffer, frame.first...)
	for _, piece := range frame.rest {
		d.buffer = append(d.buffer, piece...)
	}
	return writeNow(d.raw, d.buffer)
}

// sendDirect sends the frames of a lane on its direct connection, and returns why the session has to end.
//
// On a path that loses large packets, the connection of the append lane times out again and again. That one is replaced
// with `reopen`, because the end of a session would make the peer's followers elect another leader each time.
func (n *Network) sendDirect(ctx context.Context, q *laneQueue, d *directSender, reopen func() *directSender) error {
	for {
		err := n.useDirect(ctx, q, d)
		if q.lane != env.Append || !errors.Is(err, syscall.ETIMEDOUT) {
			return err
		}
		q.setOpen(false, nil)
		if d = reopen(); d == nil {
			return err
		}
		q.setOpen(true, d)
	}
}

// useDirect writes to a connection until it fails or ctx ends, and closes it.
func (n *Network) useDirect(ctx context.Context, q *laneQueue, d *directSender) error {
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { _ = d.conn.Close() })
	written := make(chan error, 1)
	go func() { written <- n.writeDirect(ctx, q, d) }()
	err := d.watch()
	cancel()
	if failed := <-written; errors.Is(failed, syscall.ETIMEDOUT) { // the system tells only one of the two
		return failed
	}
	return err
}

// writeDirect sends the frames that the event loop has left in the queue of a lane, until ctx ends.
func (n *Network) writeDirect(ctx context.Context, q *laneQueue, d *directSender) error {
	var frames []outgoing
	for {
		var sent int // bytes of the first frame that are sent already
		if frames, sent = q.take(ctx, frames[:0]); len(frames) == 0 {
			return ctx.Err()
		}
		heads, buffers := make([]byte, 0, 4*len(frames)), make(net.Buffers, 0, 2*len(frames))
		size := 0
		for _, f := range frames {
			heads = binary.LittleEndian.AppendUint32(heads, uint32(f.size))
			buffers = append(buffers, heads[len(heads)-4:], f.first)
			buffers = append(buffers, f.rest...)
			size += f.size
		}
		for i := 0; sent > 0; i++ {
			cut := min(sent, len(buffers[i]))
			buffers[i] = buffers[i][cut:]
			sent -= cut
		}
		if _, err := buffers.WriteTo(d.conn); err != nil {
			n.counters.down.Add(uint64(len(frames)))
			<-ctx.Done() // as for a stream, another goroutine returns the reason
			return err
		}
		n.counters.sent[q.lane].Add(uint64(len(frames)))
		n.counters.sentBytes[q.lane].Add(uint64(size))
		clear(frames)
	}
}

// watch waits until the connection ends, and returns the reason.
func (d *directSender) watch() error {
	var answer [8]byte
	if _, err := io.ReadFull(d.conn, answer[:]); err != nil {
		return err
	}
	// This is the error of gRPC, from which frameLimit takes the limit.
	return status.Errorf(codes.ResourceExhausted, largeMessage, 0, int64(binary.LittleEndian.Uint64(answer[:]))+messageOverhead)
}

// hasDirect reports whether the frames of a lane may have a direct connection.
func hasDirect(lane env.Lane) bool { return lane != env.Bulk }
