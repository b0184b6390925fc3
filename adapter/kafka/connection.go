package kafka

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/internal/drops"
	"github.com/lockstep-log/lockstep/internal/memory"
)

const (
	// pipelined is how many requests of one connection may be in progress.
	pipelined = 64
	// unsentAnswers is how many answers may pile up that can be much larger than their requests.
	unsentAnswers = 4
	// lengthBytes is the size of the length field before each request.
	lengthBytes = 4
	// closeTime is how long a connection may take to send its last answers once the listener closes.
	closeTime = time.Second
	// partingTime is how long the client may take to close the connection after the node's last answer.
	// It is short, because a longer wait would rarely help: many clients do not notice that the node has
	// ended the connection until they send the next request.
	partingTime = 100 * time.Millisecond
)

type connection struct {
	listener *Listener
	port     *port
	socket   net.Conn
	opened   time.Time
	reader   *bufio.Reader // only used by the goroutine that reads
	client   secure.Identity
	session  session
	requests memory.Connection // its part of Listener.requests
	largest  int               // size of the largest request that has arrived; only used by the goroutine that reads

	fetches kafka.FetchSession // only used on the event loop
	fetched bool               // a fetch has arrived; only used by the goroutine that reads

	mu       sync.Mutex
	changed  sync.Cond // signalled when one of the fields below has changed
	owed     []*answer // one element for each request whose answer was not sent yet, oldest first
	writing  bool      // a goroutine sends answers
	ordered  bool      // the next request waits until the node has answered an earlier one
	beyond   bool      // a small request is in progress for which Listener.requests had no room
	broken   bool      // no more answers can be sent
	stopping bool      // the listener closes, so the node gives no more answers
	paused   time.Time // no request is handled before this time, because the client exceeds a quota
}

// errUnread means that a client does not read its answers.
var errUnread = errors.New("the client does not read its answers")

// errRefused ends the connection of a client that wants no acknowledgements, after some of its
// records were refused. Such a client gets no answer that could report the refusal. When its
// connection ends, it asks which nodes lead the partitions now.
var errRefused = errors.New("records that need no acknowledgement were refused")

func newConnection(s *Listener, p *port, socket net.Conn) *connection {
	c := &connection{listener: s, port: p, socket: socket, opened: time.Now(), reader: bufio.NewReader(socket)}
	c.changed.L = &c.mu
	return c
}

// serve handles the requests of the connection until it ends.
func (c *connection) serve() {
	defer c.listener.remove(c)
	err := c.secure()
	for err == nil {
		err = c.next()
	}
	if !errors.Is(err, errEnded) {
		c.report(err)
	}
	c.finish(errors.Is(err, errGone))
	_ = c.socket.Close()
	if s := c.listener; c.fetched {
		s.loop.Submit(func() { s.server.EndSession(&c.fetches) })
	}
}

// secure waits for the first byte of the client, and completes the handshake if the client uses
// TLS. Config.StallTime limits the time for the handshake.
func (c *connection) secure() error {
	if !c.readWithin(c.listener.cfg.IdleTime) {
		return errEnded
	}
	secured, client, err := c.port.TLS.Accept(c.socket, func() { c.readWithin(c.listener.cfg.StallTime) })
	switch {
	case err == nil:
	case secure.Ended(err):
		return errGone
	default:
		c.listener.counters.add(func(s *Stats) { s.Broken++ })
		c.listener.dropped.Add(drops.ConnectionHandshake)
		c.listener.refusals.Add(c.socket.RemoteAddr(), err)
		return errEnded
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.client, c.reader = client, bufio.NewReader(secured)
	// A plain connection keeps the original socket, which can write several buffers at once.
	if client.Encrypted {
		c.socket = secured
	}
	return nil
}

var (
	// errEnded means that a connection ended for a normal reason.
	errEnded = errors.New("the connection has ended")
	// errGone means that the client has closed the connection. Nobody waits for the remaining answers.
	errGone = fmt.Errorf("%w: the client has closed it", errEnded)
)

// report counts and logs why a connection is closed.
func (c *connection) report(err error) {
	c.listener.counters.add(func(s *Stats) { s.Broken++ })
	c.listener.dropped.Add(dropReason(err))
	if c.listener.warnings.Allows() {
		c.listener.cfg.Log.Warn("the connection of a Kafka client was closed", "client", c.socket.RemoteAddr(), "listener", c.port.shown(), "reason", err)
	}
}

func dropReason(err error) drops.Reason {
	switch {
	case errors.Is(err, errUnread):
		return drops.ConnectionUnread
	case errors.Is(err, errRefused):
		return drops.ConnectionRefusedRecords
	case errors.Is(err, errMidRequest), errors.Is(err, errSlow):
		return drops.ConnectionCutOff
	}
	return drops.ConnectionBadRequest
}

// next receives a request and passes it to the node.
func (c *connection) next() error {
	if c.session.raw {
		return c.nextRaw()
	}
	size, key, err := c.await()
	if err != nil {
		return err
	}
	if err := c.admits(key, size); err != nil {
		return err
	}
	if !c.waitForTurn(key) {
		return errEnded
	}
	s, held := c.listener, &share{c: c}
	request, err := c.receive(held, key, size)
	if err != nil {
		held.release()
		return err
	}
	name, received := kmsg.NameForKey(key), time.Now()
	s.counters.add(func(s *Stats) { s.Requests[name]++ })
	if s.cfg.Login != nil && isLogin(key) {
		held.release()
		return c.logIn(request)
	}
	if key == kmsg.Produce.Int16() {
		opener := <-s.openers
		began := time.Now()
		request.Open(opener)
		request.Spent += time.Since(began)
		s.openers <- opener
	}
	return c.submit(request, held, received)
}

// submit passes a request to the node, and releases its memory when it is answered.
func (c *connection) submit(request *kafka.Request, held *share, received time.Time) error {
	s, a := c.listener, &answer{key: request.Key}
	if request.Key == kmsg.Fetch.Int16() {
		request.Session, c.fetched = &c.fetches, true
		// With half of what is free, answers get smaller when memory gets short, and seldom have to be dropped.
		use := s.answers.Use()
		request.LimitRecords(max((use.Limit-use.Bytes)/2, smallBytes))
		// The client chooses how long a fetch waits for records, but not at the cost of other requests.
		a.endWait = func() { s.loop.Submit(request.EndWait) }
		held.body.AwaitClient(a.endWait)
		held.fields.AwaitClient(a.endWait)
	}
	grant := c.session.grant
	if !c.owe(a) || !s.loop.Submit(func() {
		if s.revoked(grant) {
			held.release()
			a.revoked = true
			c.answered(a, &kafka.Response{Close: true})
			return
		}
		if waitsForMembers(request.Key) {
			held.release() // otherwise there might be no room for the requests of the other members
		}
		s.server.Handle(request, func(response *kafka.Response) {
			answered := func() {
				held.release()
				if response != nil {
					s.counters.measured(kmsg.NameForKey(request.Key), time.Since(received))
				}
				c.answered(a, response)
			}
			if response == nil || !response.Unfinished() {
				answered()
				return
			}
			go func() {
				opener := <-s.openers // limits how many batches are decompressed at once
				response.Finish()
				s.openers <- opener
				answered()
			}()
		})
	}) {
		held.release()
		return errEnded
	}
	return nil
}

// waitsForMembers reports whether a request may have to wait until the other members of a consumer group have
// sent the same request.
func waitsForMembers(key int16) bool {
	return key == kmsg.JoinGroup.Int16() || key == kmsg.SyncGroup.Int16()
}

// await waits for the beginning of a request. It returns the request's size and API key, and leaves
// both in the buffer.
func (c *connection) await() (size int, key int16, err error) {
	const begin = lengthBytes + 2
	for {
		if !c.readWithin(c.listener.cfg.IdleTime) {
			return 0, 0, errEnded
		}
		b, err := c.reader.Peek(begin)
		switch {
		case err == nil:
			size, key = int(int32(binary.BigEndian.Uint32(b))), int16(binary.BigEndian.Uint16(b[lengthBytes:]))
			return size, key, kafka.CheckSize(key, size)
		case len(b) > 0:
			return 0, 0, cutOff(err)
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return 0, 0, errGone
		case !c.owes():
			return 0, 0, errEnded // the connection was idle for too long
		}
	}
}

var errMidRequest = errors.New("in the middle of a request")

// cutOff returns the reason why a connection ended in the middle of a request.
func cutOff(err error) error {
	switch {
	case errors.Is(err, net.ErrClosed):
		return errEnded // the socket was closed because an answer could not be sent
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("the client stopped %w", errMidRequest)
	}
	return fmt.Errorf("the connection ended %w: %w", errMidRequest, err)
}

// readWithin limits how long the next reads may take. It returns false if the listener closes.
func (c *connection) readWithin(limit time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.stopping && c.socket.SetReadDeadline(time.Now().Add(limit)) == nil
}

// waitForTurn waits until the connection may handle its next request. While the client has to pause
// because it exceeded a quota, no request is handled. waitForTurn returns false if the connection has
// ended.
func (c *connection) waitForTurn(key int16) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for (c.mustWait(key) || time.Now().Before(c.paused)) && !c.broken && !c.stopping {
		c.changed.Wait()
	}
	return !c.broken && !c.stopping
}

// mustWait reports whether a request has to wait for earlier ones: for those whose effects it could
// overtake, and for any one while the number of unsent answers is at the limit `pipelined`. A fetch
// waits until all earlier answers are sent. The caller must hold mu.
func (c *connection) mustWait(key int16) bool {
	if key == kmsg.Fetch.Int16() {
		return len(c.owed) > 0
	}
	c.ordered = slices.ContainsFunc(c.owed, func(a *answer) bool { return !a.ready && !kafka.Overlaps(a.key, key) })
	return c.ordered || len(c.owed) >= pipelined || key != kmsg.Produce.Int16() && c.pilesUp(key)
}

// pilesUp reports whether a request has to wait because its answer may be large, no budget counts it, and
// the client has not taken the earlier ones yet. The caller must hold mu.
func (c *connection) pilesUp(key int16) bool {
	same := 0
	for _, a := range c.owed {
		if a.key == key {
			same++
		}
	}
	// Metadata requests overlap, so they would all be under way before the first answer is written.
	return same >= unsentAnswers && (c.writing || key == kmsg.Metadata.Int16())
}

// stop makes the connection end. It is called when the node has stopped.
func (c *connection) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopping = true
	_ = c.socket.SetDeadline(time.Now().Add(closeTime)) // an error means that the connection has ended
	_ = c.socket.SetReadDeadline(time.Now())
	c.changed.Broadcast()
}

// finish sends the remaining answers. If `gone` is true, the client has closed the connection, and
// the remaining answers are dropped instead. In both cases, the method returns only after the
// goroutine that writes answers has ended.
func (c *connection) finish(gone bool) {
	c.mu.Lock()
	if gone {
		c.abandon()
	}
	for c.writing || len(c.owed) > 0 && !c.broken && !c.stopping {
		c.changed.Wait()
	}
	c.abandon()
	c.mu.Unlock()
	if half, ok := c.socket.(interface{ CloseWrite() error }); ok && !gone && half.CloseWrite() == nil {
		// The node reads the client's remaining input before it closes the socket. If a socket is
		// closed with unread data, the client may lose the last answers.
		_ = c.socket.SetReadDeadline(time.Now().Add(partingTime))
		_, _ = io.Copy(io.Discard, c.socket)
	}
}

// hostOf returns an address without its port.
func hostOf(a net.Addr) string {
	host, _, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	return host
}
