package steps

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/protocols"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

const (
	// namedTurns is how many turns of an unknown protocol have their own names. They cover a handshake and a request.
	namedTurns = 4
	// firstRandomPort is where the ports begin that the operating system chooses.
	firstRandomPort = 32768
	// longestFirstLine is the usual limit of HTTP servers for the line of a request.
	longestFirstLine = 8 << 10
	// more ends the name of a later part of a message, as in package protocols.
	more = " (more)"
)

// connection names the messages of one connection. It implements netmodel.Tap.
type connection struct {
	t            *Tracker
	number       int
	client       *netmodel.Conn
	conversation protocols.Conversation
	closed       bool

	lastWriter *netmodel.Conn
	last       protocols.Message // of the last write, if one began in it
	turn       int               // how often the client has begun to speak in an unknown protocol
	turnName   string
}

func (t *Tracker) connected(client *netmodel.Conn) netmodel.Tap {
	if client.Local().Addr == client.Remote().Addr {
		return nil
	}
	t.connections++
	c := &connection{t: t, number: t.connections, client: client}
	c.pass(protocols.Message{Name: "connect"}, &occurrence{moment: atConnect, end: client})
	return c
}

// Wrote implements netmodel.Tap.
func (c *connection) Wrote(end *netmodel.Conn, position int64, data []byte) {
	if c.t.Sent != nil {
		c.t.Sent(end.Local().Addr, end.Remote().Addr)
	}
	messages := c.conversation.Read(end == c.client, data)
	previous := c.last
	c.last = protocols.Message{}
	if len(messages) > 0 {
		c.last = messages[len(messages)-1]
	} else if end == c.lastWriter && previous.Name != "" { // such as a body that follows its headers
		messages = []protocols.Message{{Name: strings.TrimSuffix(previous.Name, more) + more, Answer: previous.Answer}}
	}
	for i, m := range messages {
		next := len(data)
		if i+1 < len(messages) {
			next = messages[i+1].Offset
		}
		o := occurrence{moment: atMessage, end: end, position: position + int64(m.Offset), bytes: int64(max(next-m.Offset, 0)), framed: m.Name != ""}
		o.headBytes = headBytes(data[min(m.Offset, next):next])
		if m.Name == "" {
			m = c.byTurn(end)
		}
		c.pass(m, &o)
	}
	c.lastWriter = end
}

// headBytes returns how many bytes of a message are headers of HTTP/1.
func headBytes(message []byte) int64 {
	line, _, _ := bytes.Cut(message[:min(len(message), longestFirstLine)], []byte("\r\n"))
	if !bytes.Contains(line, []byte("HTTP/1.")) {
		return 0
	}
	_, body, _ := bytes.Cut(message, []byte("\r\n\r\n"))
	return int64(len(message) - len(body))
}

// byTurn names a write in an unknown protocol.
func (c *connection) byTurn(end *netmodel.Conn) protocols.Message {
	begins := end != c.lastWriter || c.turnName == ""
	if begins && c.turn <= namedTurns {
		if end == c.client {
			c.turn++
		}
		c.turnName = turnName(c.turn, c.client.Remote().Port)
	}
	m := protocols.Message{Name: c.turnName, Answer: end != c.client && c.turn > 0}
	if !begins {
		m.Name += more
	}
	return m
}

func turnName(turn int, port uint16) string {
	name := fmt.Sprint("message ", turn)
	switch {
	case turn == 0:
		name = "greeting"
	case turn > namedTurns:
		name = "later message"
	}
	if port < firstRandomPort {
		name += fmt.Sprint(" on port ", port)
	}
	return name
}

// Closed implements netmodel.Tap. Only a server that closes first makes a step, because that may surprise its client.
func (c *connection) Closed(end *netmodel.Conn, position int64) {
	if !c.closed && end != c.client {
		c.pass(protocols.Message{Name: "close"}, &occurrence{moment: atClose, end: end, position: position})
	}
	c.closed = true
}

func (c *connection) pass(m protocols.Message, o *occurrence) {
	t := c.t
	o.from = o.end.Local().Addr
	o.to = o.end.Remote().Addr
	o.step = t.find(timeline.Step{From: t.config.Groups.Of(o.from), To: t.config.Groups.Of(o.to), What: m.Name, Answer: m.Answer})
	o.step.Seen++
	o.step.Request = o.framed && t.server(o.from) == nil && !m.Answer && !strings.HasSuffix(m.Name, more)
	if t.server(o.from) != nil && o.moment == atMessage {
		o.process = diskmodel.OriginOf(t.w.Machines[o.from-1].Device()).Process
	}
	o.message = t.log.add(timeline.Message{Step: &o.step.Step, AtNs: t.w.Now(), From: o.from, To: o.to, Connection: c.number})
	t.pass(o)
}
