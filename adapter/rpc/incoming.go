package rpc

import (
	"bufio"
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/lockstep-log/lockstep/adapter/internal/dropping"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/internal/drops"
	"github.com/lockstep-log/lockstep/internal/memory"
)

// gRPC keeps the bytes of a message until it is complete and a handler reads it, and offers no way to count them.
// Flow control is no limit either: it allows megabytes for each of thousands of streams. So a server reads each
// connection through the type incoming, which follows the HTTP/2 frames (RFC 9113, section 4.1) and passes data on to
// gRPC only when there is memory for it. arrival.go counts the messages of one stream.

const (
	clientPreface    = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	prefaceBytes     = len(clientPreface)
	frameHeaderBytes = 9
	largestFrame     = 16 << 10 // gRPC ends a connection with a larger frame

	dataFrame    = 0
	headersFrame = 1
	paddedFlag   = 0x8
	// noStream is the id of a stream that never exists, because those of clients are odd.
	noStream = 2
)

// countingCredentials wrap each connection after its handshake, so that the frames are not encrypted any more.
type countingCredentials struct {
	credentials.TransportCredentials
	budget       *memory.Budget
	dropped      *dropping.Counters
	messageBytes int // gRPC refuses larger messages
}

// ServerHandshake implements credentials.TransportCredentials.
func (c countingCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secured, info, err := c.TransportCredentials.ServerHandshake(conn)
	if err != nil {
		if !secure.Ended(err) && !errors.Is(err, credentials.ErrConnDispatched) {
			c.dropped.Add(drops.ConnectionHandshake)
		}
		return nil, nil, err
	}
	from := info.(authInfo)
	from.incoming = &incoming{
		Conn: secured, socket: conn, budget: c.budget, dropped: c.dropped, messageBytes: c.messageBytes,
		reader: bufio.NewReaderSize(secured, 2*largestFrame), left: prefaceBytes, streams: map[uint32]*arrival{},
	}
	return from.incoming, from, nil
}

// Clone implements credentials.TransportCredentials.
func (c countingCredentials) Clone() credentials.TransportCredentials { return c }

// incoming is a connection whose messages are counted as they arrive.
type incoming struct {
	net.Conn
	socket       net.Conn // without TLS, so that closing it never waits for the client
	budget       *memory.Budget
	dropped      *dropping.Counters
	messageBytes int

	// Only gRPC's reading goroutine uses these fields. It also calls beginArrival, after it has read the headers of
	// a stream and before it reads on.
	reader  *bufio.Reader
	begun   bool          // the preface was looked at
	left    int           // what gRPC has not read yet of the present frame
	opening uint32        // the stream of the last headers
	blocked time.Duration // how much of blockingTime is used up

	mu         sync.Mutex
	streams    map[uint32]*arrival
	beyond     int // bytes of messages that have no claim; at most smallBytes
	incomplete int // how many messages have a claim and lack bytes
}

// Read implements net.Conn. It never reads past the end of a frame.
func (c *incoming) Read(p []byte) (int, error) {
	if !c.begun {
		c.begun = true
		preface, err := c.reader.Peek(prefaceBytes)
		if string(preface) != clientPreface[:len(preface)] {
			c.dropped.Add(drops.ConnectionHandshake) // gRPC ends the connection
		}
		if err != nil {
			return 0, err
		}
	}
	if c.left == 0 {
		if err := c.nextFrame(); err != nil {
			return 0, err
		}
	}
	n, err := c.reader.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

// nextFrame looks at the next frame, and waits until there is memory for its data. It leaves invalid frames to gRPC.
func (c *incoming) nextFrame() error {
	header, err := c.reader.Peek(frameHeaderBytes)
	if err != nil {
		return err
	}
	length, kind := int(binary.BigEndian.Uint32(header)>>8), header[3]
	stream := binary.BigEndian.Uint32(header[5:]) &^ (1 << 31)
	if kind == headersFrame {
		c.opening = stream
	}
	if kind == dataFrame && stream != 0 && length <= largestFrame {
		wanted, err := c.countData(stream, length, header[4]&paddedFlag != 0)
		if err != nil {
			return err
		}
		if !wanted {
			// gRPC would keep the data of a stream that has ended for as long as the client does not read the status.
			// It drops that of an unknown stream, and still counts it for the flow control of the connection.
			header, _ = c.reader.Peek(frameHeaderBytes) // it is in the buffer, but may have moved
			binary.BigEndian.PutUint32(header[5:], noStream)
		}
	}
	c.left = frameHeaderBytes + length
	return nil
}

// countData counts the next frame, which has data. It returns false if the stream has ended.
func (c *incoming) countData(stream uint32, length int, padded bool) (wanted bool, err error) {
	c.mu.Lock()
	a := c.streams[stream]
	c.mu.Unlock()
	switch {
	case a == nil:
		return false, nil
	case a.fromPeer.Load():
		return true, nil
	case a.last != nil && !padded && length > 0 && length <= a.last.missing:
		return a.add(length, 0), nil // no prefix is in the frame, and to look at it would cost a copy
	}
	frame, err := c.reader.Peek(frameHeaderBytes + length)
	if err != nil {
		return false, err
	}
	data := frame[frameHeaderBytes:]
	if padded && length > 0 {
		data = data[1:max(1, length-int(data[0]))]
	}
	return a.count(data, length-len(data)), nil
}
