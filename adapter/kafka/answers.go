package kafka

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/drops"
	"github.com/lockstep-log/lockstep/internal/memory"
)

// answer is an element of the queue connection.owed. Answers are sent in the order of the requests. So
// each request gets a place in the queue before the node has answered it.
type answer struct {
	key      int16 // API key of the request
	ready    bool
	revoked  bool            // the login had ended, so the connection is closed in place of an answer
	response *kafka.Response // nil if the request gets no response
	records  int             // size of the records in the response
	claim    *memory.Claim   // counts the records in Listener.answers
	endWait  func()          // makes the node answer a fetch without waiting for records; nil for other requests
	// omitted is the size of the first batch, if the records were removed from the response because
	// Listener.answers had no room for them. The rest of the response is held back until there is
	// room for this batch. If the response were sent at once, the client would repeat its request
	// immediately, again and again.
	omitted int
}

// owe reserves a place for the answer to a request. It returns false if no more answers can be sent.
func (c *connection) owe(a *answer) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.broken {
		c.owed = append(c.owed, a)
	}
	return !c.broken
}

// owes reports whether a request has not been answered yet.
func (c *connection) owes() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.owed) > 0
}

// answered is called when the node has answered a request. The call comes from the event loop or,
// if the request belongs to a login, from the goroutine that reads the connection's requests. The
// answer is sent once all earlier ones are sent.
func (c *connection) answered(a *answer, r *kafka.Response) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken {
		return
	}
	if r != nil && r.Pause > 0 {
		c.pause(r.Pause)
		if r.Body == nil {
			r = nil
		}
	}
	a.ready, a.response = true, r
	if r != nil {
		a.records = r.RecordBytes()
		if a.claim = c.listener.answers.Claim(a.records); !a.claim.TryFill() && a.records > smallBytes {
			a.records, a.omitted = 0, firstBatchBytes(r)
			c.listener.dropped.Add(drops.AnswerNoRoom)
			r.OmitRecords()
			r.Release()
		}
	}
	if !c.writing && c.owed[0].ready {
		c.writing = true
		go c.write()
	}
	if c.ordered {
		c.changed.Broadcast()
	}
}

// firstBatchBytes returns the least that the client gets if it repeats a fetch.
func firstBatchBytes(r *kafka.Response) int {
	for _, topic := range r.Body.(*kmsg.FetchResponse).Topics {
		for i := range topic.Partitions {
			if first, _, err := record.Split(topic.Partitions[i].RecordBatches); err == nil {
				return len(first)
			}
		}
	}
	return r.RecordBytes()
}

// pause makes the client wait: its next request is handled only after the duration d. The caller must
// hold mu.
func (c *connection) pause(d time.Duration) {
	c.listener.counters.add(func(s *Stats) { s.Throttled++ })
	if until := time.Now().Add(d); until.After(c.paused) {
		c.paused = until
		time.AfterFunc(d, c.changed.Broadcast)
	}
}

// abandon drops all answers that are not sent yet. The caller must hold mu.
func (c *connection) abandon() {
	for _, a := range c.owed {
		if a.claim.Release(); !a.ready && a.endWait != nil {
			go a.endWait() // the event loop may be waiting for mu
		}
	}
	c.owed, c.broken = nil, true
	c.changed.Broadcast()
}

// buffers holds buffers for answers, so that they can be reused.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// keptBytes is the size of the largest buffer that is reused. Answers without records are combined
// into one write until they reach this size.
const keptBytes = 64 << 10

// write sends the answers that are ready.
func (c *connection) write() {
	b := buffers.Get().(*[]byte)
	for sent := 0; ; {
		ready := c.ready(sent)
		if len(ready) == 0 {
			break
		}
		var pieces net.Buffers
		pieces, sent = c.encode(ready, b)
		err := c.send(pieces, ready[0].claim)
		if last := ready[sent-1].response; err == nil && last != nil && last.Close {
			err = errRefused
			if last.Elsewhere || ready[sent-1].revoked {
				err = errEnded // the cause is a broken link between nodes or an operator, and no mistake of the client
			}
		}
		if err != nil {
			c.fail(err)
			sent = 0
		} else if ready[0].records > 0 {
			// Submit does nothing if the event loop has ended. Then nobody needs the memory any more.
			c.listener.loop.Submit(ready[0].response.Release)
		}
	}
	if cap(*b) <= keptBytes {
		buffers.Put(b)
	}
}

// encode returns the bytes of the answers that can be sent together, and the number of these
// answers. It begins with the first answer in the list `ready`. An answer with records is always
// sent alone. Its records are not copied, so the method `write` releases them only after they were
// sent. The result may use the memory of b. If an answer demands that the connection is closed, the
// result contains no bytes for this answer, and the answers after it are ignored.
func (c *connection) encode(ready []*answer, b *[]byte) (pieces net.Buffers, count int) {
	*b = (*b)[:0]
	for _, a := range ready {
		if a.records > 0 && count > 0 || len(*b) >= keptBytes {
			break
		}
		count++
		if a.omitted > 0 {
			c.listener.answers.Room(a.omitted, c.listener.closing)
		}
		switch {
		case a.response == nil:
		case a.response.Close:
			return net.Buffers{*b}, count
		case a.records > 0:
			return a.response.Pieces(*b), count
		default:
			*b = a.response.AppendTo(*b)
		}
	}
	return net.Buffers{*b}, count
}

// fail closes the connection, because its answers cannot be sent or its memory is needed.
func (c *connection) fail(err error) {
	if errors.Is(err, errUnread) || errors.Is(err, errRefused) || errors.Is(err, errSlow) {
		c.report(err)
	}
	c.mu.Lock()
	c.abandon()
	c.mu.Unlock()
	_ = c.socket.Close() // ends the goroutine that reads
}

// ready removes the first `sent` answers from the queue, and returns the next answers that can be
// sent. If it returns none, the goroutine that writes must end, because the method `answered` will
// start a new one for the next answer.
func (c *connection) ready(sent int) []*answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	sent = min(sent, len(c.owed))
	for i, a := range c.owed[:sent] {
		a.claim.Release()
		c.owed[i] = nil // frees the response
	}
	c.owed = c.owed[sent:]
	n := 0
	for n < len(c.owed) && c.owed[n].ready {
		n++
	}
	c.writing = n > 0
	if c.changed.Broadcast(); len(c.owed) == 0 {
		c.owed = nil
	}
	return c.owed[:n:n]
}

// send writes to the socket, in parts of partBytes. It returns errUnread if the client does not read. The
// claim is that of the records in the pieces.
func (c *connection) send(pieces net.Buffers, claim *memory.Claim) error {
	for len(pieces) > 0 {
		claim.AwaitClient(func() {
			c.fail(fmt.Errorf("%w, and other answers wait for the memory (tuning.answerBytes)", errUnread))
		})
		c.mu.Lock()
		if !c.stopping {
			_ = c.socket.SetWriteDeadline(time.Now().Add(c.listener.cfg.StallTime)) // if this fails, WriteTo fails too
		}
		c.mu.Unlock()
		var part net.Buffers
		part, pieces = cut(pieces, partBytes)
		if err := c.writeAll(part); err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				return errUnread
			}
			return err
		}
	}
	return nil
}

// writers is a pool of buffers that collect small pieces of an answer before they are encrypted.
var writers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, keptBytes) }}

// writeAll writes to the socket. A plain socket takes all pieces at once. With TLS, each write would
// make a TLS record of its own, so small pieces are combined.
func (c *connection) writeAll(pieces net.Buffers) error {
	if !c.client.Encrypted {
		_, err := pieces.WriteTo(c.socket)
		return err
	}
	w := writers.Get().(*bufio.Writer)
	w.Reset(c.socket)
	defer func() {
		w.Reset(nil)
		writers.Put(w)
	}()
	for _, p := range pieces {
		if _, err := w.Write(p); err != nil {
			return err
		}
	}
	return w.Flush()
}

// cut splits pieces after n bytes.
func cut(pieces net.Buffers, n int) (first, rest net.Buffers) {
	for i, p := range pieces {
		if len(p) > n {
			first = append(pieces[:i:i], p[:n])
			pieces[i] = p[n:]
			return first, pieces[i:]
		}
		n -= len(p)
	}
	return pieces, nil
}
