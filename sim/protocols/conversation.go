package protocols

const (
	maxHeadBytes = 64 << 10 // of a line or a block of headers, which must be read whole
	maxNameBytes = 64
	maxEntries   = 16 << 10 // unanswered requests, streams or prepared statements of a connection
)

// Message is a request, an answer, or something that a side sends unasked.
type Message struct {
	// Name is empty for TLS and unknown protocols. A later part of a stream has the name of its request with " (more)".
	Name string
	// Answer is true if the message answers a request, whose name it then has. In an unknown protocol, the server's first
	// write after one of the client is an answer.
	Answer bool
	// Offset is where the message begins in the write, or 0 if it began in an earlier one.
	Offset int
}

// Conversation reads both directions of one connection from its first byte. The zero value is ready for use.
type Conversation struct {
	reader         reader // nil until the protocol is known
	opaque         bool   // the rest of the connection cannot be read
	clientWasLast  bool
	client, server direction
	out            output
}

// A reader follows one protocol. Its methods get the bytes that have come so far from the start of a unit, such as a
// line or a frame, and at least one. They return the size of the unit, which may exceed these bytes, or unreadable, or
// incomplete. After incomplete they are called again for the same unit, so they must not have reported anything.
type reader interface {
	client(head []byte, out *output) int
	server(head []byte, out *output) int
}

const (
	incomplete = 0
	unreadable = -1
)

// direction is the state of the bytes that one side writes.
type direction struct {
	written int    // bytes before the current write
	unit    int    // position of the next unit; the bytes before it are skipped
	held    []byte // the beginning of that unit, if it is split over writes
}

// Read takes the next write of a side and returns the messages that begin in it, in order. A message that is split
// before its name is known is returned with the write that completes the name. Read does not keep or change data.
func (c *Conversation) Read(fromClient bool, data []byte) []Message {
	if len(data) == 0 {
		return nil
	}
	side := &c.server
	if fromClient {
		side = &c.client
	}
	c.out = output{write: side.written, unit: side.written}
	if c.opaque || !c.readUnits(fromClient, side, data) {
		c.out.add("", !fromClient && c.clientWasLast, c.out.unit)
		*c = Conversation{opaque: true, out: c.out}
	}
	side.written += len(data)
	c.clientWasLast = fromClient
	messages := c.out.messages
	c.out.messages = nil
	return messages
}

// readUnits hands the units in data to the reader, and reports whether they were readable.
func (c *Conversation) readUnits(fromClient bool, side *direction, data []byte) bool {
	for side.unit < side.written+len(data) {
		head := data[side.unit+len(side.held)-side.written:]
		left := 0
		if len(side.held) > 0 {
			// The held bytes grow step by step, so that the body behind a split header is not copied.
			taken := min(len(head), max(len(side.held), 64), maxHeadBytes-len(side.held))
			left = len(head) - taken
			side.held = append(side.held, head[:taken]...)
			head = side.held
		}
		c.out.unit = side.unit
		size := c.readUnit(fromClient, head[:min(len(head), maxHeadBytes)])
		switch {
		case size > 0:
			side.unit += size
			if side.unit < side.written {
				side.held = side.held[size:]
			} else {
				side.held = side.held[:0]
			}
		case size < 0 || len(head) >= maxHeadBytes:
			return false
		case left == 0:
			if len(side.held) == 0 {
				side.held = append(side.held, head...)
			}
			return true
		}
	}
	return true
}

func (c *Conversation) readUnit(fromClient bool, head []byte) int {
	if c.reader == nil {
		if c.client.written+c.server.written > 0 && fromClient != c.clientWasLast {
			return unreadable // The other side has understood what is too short for any known protocol.
		}
		var undecided bool
		c.reader, undecided = recognize(fromClient, head)
		if undecided {
			return incomplete
		}
		if c.reader == nil {
			return unreadable
		}
	}
	if fromClient {
		return c.reader.client(head, &c.out)
	}
	return c.reader.server(head, &c.out)
}

// output collects the messages of one write.
type output struct {
	write, unit int // where the write and the current unit begin among all bytes of their side
	messages    []Message
}

// send reports a message that begins with the current unit and answers nothing.
func (o *output) send(name string) { o.add(name, false, o.unit) }

// answer reports that the answer to the named request begins with the current unit.
func (o *output) answer(name string) { o.add(name, true, o.unit) }

// more reports a later part of a streamed request or answer.
func (o *output) more(name string, answer bool) {
	const suffix = " (more)"
	o.add(name[:min(len(name), maxNameBytes-len(suffix))]+suffix, answer, o.unit)
}

func (o *output) add(name string, answer bool, position int) {
	o.messages = append(o.messages, Message{Name: name[:min(len(name), maxNameBytes)], Answer: answer, Offset: max(position-o.write, 0)})
}

// queue holds the requests that wait for their answers, oldest first.
type queue[T any] []T

func (q *queue[T]) push(request T) { *q = append(*q, request) }

func (q *queue[T]) full() bool { return len(*q) >= maxEntries }

func (q *queue[T]) pop() T {
	first := (*q)[0]
	if len(*q) == 1 {
		*q = (*q)[:0] // Without pipelining, one allocation serves all requests.
	} else {
		*q = (*q)[1:]
	}
	return first
}

// remember stores the name of a prepared statement. A client that never closes them loses the names of the older ones.
func remember[K comparable](names map[K]string, key K, name string) {
	if len(names) >= maxEntries {
		clear(names)
	}
	names[key] = name
}
