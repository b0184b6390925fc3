package secure

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"time"
)

// Server accepts the connections of a port. A nil Server accepts only connections without TLS.
type Server struct {
	mode   Mode
	config *tls.Config
}

// NewServer returns a server that uses TLS according to the mode. If `certificates` is set, each
// client that uses TLS must show a certificate that is signed by an authority in Files.Authority.
// Otherwise a client may show one. `protocols` has the names of the protocols that clients can choose
// from.
func (k *Keys) NewServer(mode Mode, certificates bool, protocols ...string) *Server {
	config := base(protocols)
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		c, now := base(protocols), k.current()
		c.Certificates = []tls.Certificate{*now.pair}
		if now.roots != nil {
			c.ClientCAs, c.ClientAuth = now.roots, tls.VerifyClientCertIfGiven
		}
		if certificates {
			c.ClientAuth = tls.RequireAndVerifyClientCert
		}
		return c, nil
	}
	return &Server{mode, config}
}

// Requires reports whether the server refuses clients without TLS.
func (s *Server) Requires() bool { return s != nil && s.mode == Require }

// errHalf is the error of CloseWrite for a connection whose sending side cannot be closed
// separately.
var errHalf = errors.New("the connection has no separate sending side")

var (
	errClientPlain = errors.New("the client does not use TLS, which this port requires")
	errClientTLS   = errors.New("the client uses TLS, but this port does not")
)

// Peek waits for the first byte of a connection. The connection that it returns begins with this byte again.
func Peek(c net.Conn) (first byte, again net.Conn, err error) {
	p := make([]byte, 1)
	if _, err := io.ReadFull(c, p); err != nil {
		return 0, nil, err
	}
	return p[0], &begun{Conn: c, first: p}, nil
}

// Accept waits until a client has sent its first byte. Then it calls the function `begins`, so that the
// caller can change the deadline of c; `begins` may be nil. If the client uses TLS, Accept completes the
// handshake. It returns the connection to use from then on. Accept refuses the client if the mode of the
// server does not allow its kind of connection. If Accept returns an error, the caller must close c.
func (s *Server) Accept(c net.Conn, begins func()) (net.Conn, Identity, error) {
	first, again, err := Peek(c)
	if err != nil {
		return nil, Identity{}, err
	}
	if begins != nil {
		begins()
	}
	switch encrypted := first == handshakeRecord; {
	case encrypted && (s == nil || s.mode == Off):
		return nil, Identity{}, errClientTLS
	case !encrypted && s != nil && s.mode == Require:
		return nil, Identity{}, errClientPlain
	case !encrypted:
		return again, Identity{}, nil
	}
	t := tls.Server(again, s.config)
	if err := t.Handshake(); err != nil {
		return nil, Identity{}, explain(err)
	}
	state := t.ConnectionState()
	return t, identify(&state), nil
}

// refusalTime limits how long Refuse waits for the client to read the answer and close the connection.
const refusalTime = time.Second

// Refuse tells a plain client that the port requires TLS, if that is why Accept has failed. Call it
// only for clients of package rpc, which understand the answer. A Kafka client would take the answer
// for the length of a message.
func Refuse(c net.Conn, err error) {
	if !errors.Is(err, errClientPlain) {
		return
	}
	_ = c.SetDeadline(time.Now().Add(refusalTime))
	// These bytes are a fatal alert of TLS 1.2, with the description "unexpected message".
	if _, err := c.Write([]byte{alertRecord, 3, 3, 0, 2, 2, 10}); err == nil {
		// If the connection were closed with unread data, the client might lose the answer.
		_, _ = io.Copy(io.Discard, c)
	}
}
