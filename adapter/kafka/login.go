package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/kafka"
)

// Login contains the rules for the logins of clients. Unless Optional is set, clients must log in before
// they may use a listener.
type Login struct {
	Checker *login.Checker
	// Optional lets clients use the listener with or without a login. This helps when an operator
	// changes a cluster so that its nodes demand logins. The nodes are changed one after the other.
	// Clients that log in can use all nodes during this time.
	Optional bool
	// Lifetime is how long a login is valid (Kafka's connections.max.reauth.ms). Clients then log in
	// again on the same connection. 0 means no limit. A login also ends with the password that it has used.
	Lifetime time.Duration
}

const (
	// loginBytes limits the size of a request before the login. The limit is low because the sender
	// is not known yet.
	loginBytes = 64 << 10
	// loginTime is how long this node may take to answer one message of a login.
	loginTime = 30 * time.Second
)

// Kafka's error codes for logins.
const (
	unsupportedMechanism = 33
	illegalState         = 34
	loginFailed          = 58
)

// session is the login of a connection. It is used only by the goroutine that reads the
// connection's requests.
type session struct {
	principal  string         // "" until the client has logged in
	former     string         // see access.Who
	byPassword bool           // the client has logged in with a password, and not by its certificate
	grant      login.Grant    // zero unless byPassword is set and the node demands logins
	expires    time.Time      // zero if the login does not expire
	attempt    *login.Attempt // nil if no login is in progress
	raw        bool           // the next messages of the login come without the header of a request
}

func (c *Config) demandsLogin() bool { return c.Login != nil && !c.Login.Optional }

// isLogin reports whether a request belongs to a login.
func isLogin(key int16) bool {
	return key == kmsg.SASLHandshake.Int16() || key == kmsg.SASLAuthenticate.Int16()
}

// admits returns an error if the client is not allowed to send this request now. A client that has
// shown a certificate needs no password, because `admits` takes the user's name from the
// certificate. Any other client of a port with Port.Anonymous is the user ANONYMOUS until it logs in.
func (c *connection) admits(key int16, size int) error {
	if !c.listener.cfg.demandsLogin() || isLogin(key) && size <= loginBytes {
		return nil
	}
	s := &c.session
	if name := c.client.Principal(); s.principal == "" && (name != "" || c.port.Anonymous) {
		ctx, cancel := context.WithTimeout(context.Background(), loginTime)
		defer cancel()
		if err := c.listener.cfg.Login.Checker.Current(ctx); err != nil {
			return err // this ends the connection, and the client tries again with a new one
		}
		s.principal = Anonymous
		if name != "" { // the client has shown a certificate instead of a password
			s.principal, s.former = access.UserPrefix+name, access.UserPrefix+c.client.FormerPrincipal()
		}
	}
	switch {
	case s.principal == "" && size > loginBytes:
		return fmt.Errorf("a request of %d bytes before the login", size)
	case s.principal == "" && key != kmsg.ApiVersions.Int16():
		return fmt.Errorf("the client has sent %s before it has logged in", kmsg.NameForKey(key))
	case !s.expires.IsZero() && time.Now().After(s.expires) && key != kmsg.ApiVersions.Int16():
		return errors.New("the client has not logged in again in time")
	}
	return nil
}

// revoked reports whether a login has ended, because its user was removed or has another password. It must be
// called on the event loop.
func (s *Listener) revoked(g login.Grant) bool {
	if g == (login.Grant{}) {
		return false
	}
	state := s.node.Cluster()
	return state != nil && g.Revoked(state.Users())
}

// logIn answers a request that belongs to a login.
func (c *connection) logIn(r *kafka.Request) error {
	var body kmsg.Response
	var err error
	switch request := r.Body.(type) {
	case *kmsg.SASLHandshakeRequest:
		body = c.handshake(request)
	case *kmsg.SASLAuthenticateRequest:
		body, err = c.authenticate(request)
	}
	if body != nil {
		if a := (&answer{key: r.Key}); c.owe(a) {
			c.answered(a, &kafka.Response{Correlation: r.Correlation, Body: body})
		}
	}
	return err
}

func (c *connection) handshake(r *kmsg.SASLHandshakeRequest) kmsg.Response {
	out := r.ResponseKind().(*kmsg.SASLHandshakeResponse)
	out.SupportedMechanisms = login.Mechanisms()
	if c.session.attempt = c.listener.cfg.Login.Checker.Begin(r.Mechanism); c.session.attempt == nil {
		out.ErrorCode = unsupportedMechanism
	}
	// After a SaslHandshake request of version 0, the client sends the messages of the login
	// without the header of a Kafka request.
	c.session.raw = r.Version == 0 && c.session.attempt != nil
	return out
}

// authenticate handles a message of a login. After a failed login, the connection ends.
func (c *connection) authenticate(r *kmsg.SASLAuthenticateRequest) (kmsg.Response, error) {
	out := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	if c.session.attempt == nil {
		out.ErrorCode, out.ErrorMessage = illegalState, new("send SaslHandshake first")
		return out, errors.New("the client has sent SaslAuthenticate without SaslHandshake")
	}
	answer, err := c.step(r.SASLAuthBytes)
	switch {
	case errors.Is(err, login.ErrRefused):
		out.ErrorCode, out.ErrorMessage = loginFailed, new("Authentication failed: "+login.ErrRefused.Error())
		return out, err
	case err != nil:
		return nil, err // this ends the connection, and the client tries again with a new one
	}
	out.SASLAuthBytes = answer
	if out.SASLAuthBytes == nil {
		out.SASLAuthBytes = []byte{}
	}
	if !c.session.expires.IsZero() {
		out.SessionLifetimeMillis = c.listener.cfg.Login.Lifetime.Milliseconds()
	}
	return out, nil
}

// step passes a message to the current attempt to log in.
func (c *connection) step(message []byte) (answer []byte, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), loginTime)
	defer cancel()
	s := &c.session
	answer, err = s.attempt.Step(ctx, message)
	if err != nil {
		if user := s.attempt.User; user != "" && errors.Is(err, login.ErrRefused) {
			err = fmt.Errorf("%w (user %q)", err, user)
		}
		return nil, err
	}
	if !s.attempt.Done {
		return answer, nil
	}
	principal := access.UserPrefix + s.attempt.User
	if s.byPassword && s.principal != principal {
		return nil, errors.New("the client has logged in again as another user")
	}
	if c.listener.cfg.demandsLogin() {
		s.grant = s.attempt.Grant
	}
	s.principal, s.former, s.byPassword, s.attempt, s.raw = principal, "", true, nil, false
	if lifetime := c.listener.cfg.Login.Lifetime; lifetime > 0 {
		s.expires = time.Now().Add(lifetime)
	}
	return answer, nil
}

// nextRaw receives a login message that has no request header, only a length before it. It answers
// in the same form.
func (c *connection) nextRaw() error {
	if !c.readWithin(c.listener.cfg.StallTime) {
		return errEnded
	}
	var length [lengthBytes]byte
	if _, err := io.ReadFull(c.reader, length[:]); err != nil {
		return cutOff(err)
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > loginBytes {
		return fmt.Errorf("a message of %d bytes before the login", size)
	}
	message := make([]byte, size)
	if _, err := io.ReadFull(c.reader, message); err != nil {
		return cutOff(err)
	}
	answer, err := c.step(message)
	if err != nil {
		return err
	}
	c.waitUntilSent()
	return c.send(net.Buffers{append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...)}, nil)
}

func (c *connection) waitUntilSent() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for (c.writing || len(c.owed) > 0) && !c.broken && !c.stopping {
		c.changed.Wait()
	}
}
