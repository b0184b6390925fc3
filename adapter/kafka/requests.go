package kafka

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/internal/memory"
)

const (
	// smallBytes is the size of a request, and of the records in an answer, that each connection may have in
	// progress although the budgets are used up.
	smallBytes = 64 << 10
	// growth is the factor by which the buffer of a request grows when it is full. A smaller factor would
	// copy more.
	growth = 4
	// usualBytes is the size of the largest request whose buffer may be allocated before its bytes arrive.
	usualBytes = 2 << 20
	// partBytes is how much of a request or an answer must get through in Config.StallTime.
	partBytes = 1 << 20
	// requestStalls is the time for a whole request, as a multiple of Config.StallTime.
	requestStalls = 4
)

// errSlow ends the connection of a client whose unfinished request takes memory that others wait for.
var errSlow = errors.New("the client sends its request slowly, and other requests wait for the memory (tuning.requestBytes)")

// share is the memory of one request.
type share struct {
	c      *connection
	body   *memory.Claim // of Listener.requests
	fields *memory.Claim // of Listener.fields
	beyond bool          // the request is the one that connection.beyond is about
}

// release returns the memory. Further calls do nothing, but two must not run at the same time.
func (s *share) release() {
	s.body.Release()
	s.fields.Release()
	if s.beyond {
		s.c.mu.Lock()
		defer s.c.mu.Unlock()
		s.beyond, s.c.beyond = false, false
		s.c.changed.Broadcast()
	}
}

// takeSmall counts a small request that has arrived. If there is no room, the request only waits for earlier
// ones of its own connection. takeSmall returns false if the connection has ended.
func (s *share) takeSmall(size int) bool {
	c := s.c
	if s.body = c.listener.requests.ClaimFor(&c.requests, size); s.body.TryFill() {
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.beyond && !c.broken && !c.stopping {
		c.changed.Wait()
	}
	if c.beyond {
		return false
	}
	c.beyond, s.beyond = true, true
	return true
}

// receive reads the rest of a request and decodes it. The caller must release the share, also after an error.
func (c *connection) receive(s *share, key int16, size int) (*kafka.Request, error) {
	if size > smallBytes {
		s.body = c.listener.requests.ClaimFor(&c.requests, size)
	}
	b, err := c.read(s.body, size)
	if err != nil {
		return nil, err
	}
	if size <= smallBytes && !s.takeSmall(size) {
		return nil, errEnded
	}
	decoded := kafka.Memory(key, size) - size + kafka.FieldsMemory(b)
	if s.fields = c.listener.fields.Claim(decoded); !s.fields.Grow(decoded, c.listener.closing) {
		return nil, errEnded
	}
	began := time.Now()
	request, err := kafka.ReadRequest(b)
	if err == nil {
		request.Spent = time.Since(began)
		request.Host = "/" + login.Host(hostOf(c.socket.RemoteAddr())) // Kafka also writes a slash before the address
		request.Listener = c.port.Name
		request.Age = began.Sub(c.opened)
		request.Principal, request.Former = c.session.principal, c.session.former
	}
	return request, err
}

// bufferBytes returns the size of the next buffer for a request of which `arrived` bytes were read. The sizes are
// fractions of the request, so that the last step is not a small one that copies nearly everything.
func bufferBytes(size, arrived int) int {
	for size > smallBytes && size/growth > arrived {
		size /= growth
	}
	return size
}

// read reads the bytes of a request. The claim is nil for a small one. The buffer of a larger one grows as its bytes
// arrive. But a producer that sends one full batch after the other gets the whole buffer at once if there is room,
// because growing it would cost a copy each time.
func (c *connection) read(claim *memory.Claim, size int) (b []byte, err error) {
	if _, err := c.reader.Discard(lengthBytes); err != nil {
		return nil, err
	}
	next, limit := bufferBytes(size, 0), newDeadlines(c.listener.cfg.StallTime)
	if size <= min(2*c.largest, usualBytes) && claim.TryFill() {
		next = size
	}
	for n := 0; ; next = bufferBytes(size, n) {
		began := time.Now()
		if !claim.Grow(next, c.listener.closing) { // after the last bytes, this only ends AwaitClient
			return nil, errEnded
		}
		if n == size {
			c.largest = max(c.largest, size)
			return b, nil
		}
		limit.extend(time.Since(began))
		larger := memory.Uncleared(next)
		copy(larger, b)
		b = larger
		if n, err = c.fill(b, n, claim, &limit); err != nil {
			return nil, limit.explain(err, n, size)
		}
	}
}

// fill reads into b from the position n on, and returns the new position.
func (c *connection) fill(b []byte, n int, claim *memory.Claim, limit *deadlines) (int, error) {
	for renew := n; n < len(b); {
		if claim != nil && n >= renew { // the client makes progress
			claim.AwaitClient(func() { c.fail(errSlow) })
			renew = n + smallBytes
		}
		if c.reader.Buffered() == 0 && !c.readWithin(limit.left(n)) {
			return n, errEnded
		}
		more, err := c.reader.Read(b[n:])
		if n += more; err != nil && n < len(b) {
			return n, err
		}
	}
	return n, nil
}

// deadlines limits the time for a request, and for each of its parts.
type deadlines struct {
	stall       time.Duration
	parts       int // the parts that have arrived
	part, whole time.Time
}

func newDeadlines(stall time.Duration) deadlines {
	now := time.Now()
	return deadlines{stall: stall, part: now.Add(stall), whole: now.Add(requestStalls * stall)}
}

// left returns how long the next read may take, now that n bytes have arrived.
func (d *deadlines) left(n int) time.Duration {
	if n/partBytes > d.parts {
		d.parts, d.part = n/partBytes, time.Now().Add(d.stall)
	}
	return min(time.Until(d.part), time.Until(d.whole))
}

// extend adds a time in which the node has not read.
func (d *deadlines) extend(by time.Duration) { d.part, d.whole = d.part.Add(by), d.whole.Add(by) }

// explain returns the reason why a connection ends after n bytes of a request.
func (d *deadlines) explain(err error, n, size int) error {
	switch {
	case errors.Is(err, errEnded):
		return err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%w, or sends too slowly: %d of %d bytes have arrived, but each MiB may take only %v, and a request %v",
			cutOff(err), n, size, d.stall, requestStalls*d.stall)
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF
	}
	return cutOff(err)
}
