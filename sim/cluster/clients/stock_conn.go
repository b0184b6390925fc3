package clients

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

var (
	errNoAnswer = errors.New("the client's timeout has passed")
	errHungUp   = errors.New("the client has closed the connection")
)

// stockConn is the TCP connection of a stock producer to a node. It also exists while it is closed, for the pause before
// the next attempt.
type stockConn struct {
	p          *stockProducer
	node       env.NodeID
	forBatches bool // set only by libraries that have separate connections for metadata

	tcp     *netmodel.Conn // nil while it is closed
	up      bool           // the node has accepted it
	stream  Stream
	pending []stockRequest
	timeout sim.Timer

	dialedNs, usedNs sim.Time
	failed           bool     // it has ended or was refused since the producer last connected to any node
	failures         int      // see library.reconnect
	redialNs         sim.Time // no attempt begins before it
}

// stockRequest is a request without an answer.
type stockRequest struct {
	body        kmsg.Request
	correlation int32
	sentNs      sim.Time
	attempt     *runs.Attempt
	done        func(kmsg.Response) // gets nil if the connection ends
}

// open reports whether requests can be sent. If the connection is closed, it dials, unless it has to pause.
func (c *stockConn) open() bool {
	if c.tcp == nil && !c.p.pauses(reconnectPause, c.redialNs) {
		c.dial()
	}
	return c.up
}

func (c *stockConn) dial() {
	p := c.p
	c.dialedNs = p.now()
	if memory := p.library.redialMemory; memory > 0 {
		if p.now() > c.redialNs+sim.Time(memory) {
			c.failures = 0
		}
		c.backOff()
	}
	attempt := p.c.Observe(p.client, c.node, p.library.name+" connects")
	var tcp *netmodel.Conn
	tcp = p.c.Dial(p.client, c.node, func(err error) {
		attempt.Ends(p.now(), err)
		switch {
		case c.tcp != tcp:
		case err != nil:
			c.fail(err)
		default:
			attempt.Answers(p.c, "accepted", true)
			c.accepted()
		}
	})
	c.tcp = tcp
	c.stream = Stream{}
	c.expect(p.now(), p.library.dialTimeout)
}

func (c *stockConn) backOff() {
	c.failures++
	c.redialNs = c.p.now() + sim.Time(c.p.library.reconnect.after(c.failures, c.p.draw))
}

// expect lets the connection fail if nothing happens on it in time.
func (c *stockConn) expect(sinceNs sim.Time, timeout time.Duration) {
	c.timeout.Stop()
	c.timeout = c.p.c.Scheduler().At(sinceNs+sim.Time(timeout), func() { c.fail(errNoAnswer) })
}

func (c *stockConn) accepted() {
	c.up = true
	c.usedNs = c.p.now()
	c.timeout.Stop()
	c.tcp.SetPatience(netmodel.Patience{}) // the producer's own timeouts come before those of keep-alive
	c.tcp.SetNotify(c.read)
	if c.p.library.redialMemory == 0 {
		c.failures = 0
	}
	for _, other := range c.p.conns {
		other.failed = false
	}
	c.p.step()
}

// send sends a request on an open connection, and returns what the observer of the run has got, or nil.
func (c *stockConn) send(body kmsg.Request, done func(kmsg.Response)) *runs.Attempt {
	p := c.p
	p.correlation++
	c.usedNs = p.now()
	if len(c.pending) == 0 {
		c.expect(p.now(), p.library.answerTimeout)
	}
	attempt := p.c.Observe(p.client, c.node, "")
	c.pending = append(c.pending, stockRequest{body: body, correlation: p.correlation, sentNs: p.now(), attempt: attempt, done: done})
	name := fmt.Sprintf("%s@client%d", SuperUser, p.client) // see SuperUser
	c.stream.Write(c.tcp, kmsg.NewRequestFormatter(kmsg.FormatterClientID(name)).AppendRequest(nil, body, p.correlation))
	return attempt
}

// read passes on the answers that have arrived.
func (c *stockConn) read() {
	for tcp := c.tcp; tcp != nil && c.tcp == tcp; {
		answer, err := c.stream.Next(tcp)
		if err != nil {
			c.fail(err)
		}
		if answer == nil {
			return
		}
		c.answered(answer)
		c.p.step()
	}
}

func (c *stockConn) answered(answer []byte) {
	p := c.p
	r := c.pending[0]
	c.pending = c.pending[1:]
	c.timeout.Stop()
	if len(c.pending) > 0 {
		c.expect(c.pending[0].sentNs, p.library.answerTimeout)
	}
	r.attempt.Ends(p.now(), nil)
	p.c.Findings().Count(clientside.OracleKafka, 1)
	response, err := readKafka(r.body, r.correlation, answer)
	if err != nil {
		p.c.Findings().Violate(clientside.OracleKafka, fmt.Sprintf(
			"node %d answered a request (%s) of client %d: %v",
			c.node, kmsg.NameForKey(r.body.Key()), p.client, err))
		response = nil
	}
	r.done(response)
}

// fail is called when the connection has ended against the producer's will, or was refused.
func (c *stockConn) fail(err error) {
	wasUp := c.up
	c.failed = true
	c.p.note(c.node, err.Error())
	if c.p.library.redialMemory == 0 {
		c.backOff()
	}
	c.close(err)
	c.p.disconnected(c, wasUp)
	c.p.step()
}

// close ends the connection and its requests.
func (c *stockConn) close(err error) {
	if c.tcp == nil {
		return
	}
	tcp := c.tcp
	pending := c.pending
	c.tcp = nil
	c.up = false
	c.pending = nil
	c.timeout.Stop()
	tcp.SetNotify(func() {})
	tcp.Abort()
	for _, r := range pending {
		r.attempt.Ends(c.p.now(), err)
		r.done(nil)
	}
}

// Stream carries the messages of Kafka's protocol at one end of a TCP connection. Each begins with its length.
type Stream struct{ in, out []byte }

// Write sends a message. What the connection does not take now is sent by later calls of Next.
func (s *Stream) Write(tcp *netmodel.Conn, message []byte) {
	s.out = append(s.out, message...)
	if len(s.out) > 0 {
		n, _ := tcp.Write(s.out) // Next finds the end of a broken connection
		s.out = s.out[n:]
	}
}

// Next returns the next message with its length, or nil if it has not arrived completely.
func (s *Stream) Next(tcp *netmodel.Conn) ([]byte, error) {
	s.Write(tcp, nil)
	for {
		if len(s.in) >= 4 {
			if end := 4 + int(binary.BigEndian.Uint32(s.in)); end <= len(s.in) {
				message := s.in[:end:end]
				s.in = s.in[end:]
				return message, nil
			}
		}
		more := make([]byte, tcp.Available())
		n, err := tcp.Read(more)
		if n == 0 {
			return nil, err
		}
		s.in = append(s.in, more[:n]...)
	}
}
