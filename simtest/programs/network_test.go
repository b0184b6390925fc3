package programs_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// network is what programs use of a network.
type network struct {
	listen func(network, address string) (net.Listener, error)
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

// conforms compares the behaviour of connections with what programs expect. The real network passes it, too.
func conforms(n network, errorf func(format string, args ...any)) {
	l, err := n.listen("tcp", "127.0.0.1:0")
	if err != nil {
		errorf("%v", err)
		return
	}
	defer func() { _ = l.Close() }()
	pair := func() (client, server net.Conn) {
		client, err := n.dial(context.Background(), "tcp", l.Addr().String())
		if err == nil {
			server, err = l.Accept()
		}
		if err != nil {
			errorf("a new connection: %v", err)
			return nil, nil
		}
		return client, server
	}
	expect := func(what string, err, want error) {
		if !errors.Is(err, want) {
			errorf("%s: %v, want %v", what, err, want)
		}
	}

	c, s := pair()
	if c == nil {
		return
	}
	if c.LocalAddr().String() != s.RemoteAddr().String() || c.RemoteAddr().String() != l.Addr().String() {
		errorf("addresses: %v, %v, %v, %v", c.LocalAddr(), c.RemoteAddr(), s.LocalAddr(), s.RemoteAddr())
	}
	data := bytes.Repeat([]byte("0123456789abcdef"), 200_000) // more than the buffers hold
	var both sync.WaitGroup
	both.Go(func() {
		if _, err := c.Write(data); err != nil {
			errorf("write: %v", err)
		}
		expect("half-close", c.(interface{ CloseWrite() error }).CloseWrite(), nil)
		if rest, err := io.ReadAll(c); err != nil || string(rest) != "bye" {
			errorf("after a half-close the other direction had %q, %v", rest, err)
		}
	})
	got, err := io.ReadAll(s)
	if err != nil || !bytes.Equal(got, data) {
		errorf("%d of %d bytes arrived: %v", len(got), len(data), err)
	}
	_, err = io.WriteString(s, "bye")
	expect("write after the end of the other direction", err, nil)
	expect("close", s.Close(), nil)
	both.Wait()
	expect("close", c.Close(), nil)
	expect("close again", c.Close(), net.ErrClosed)
	_, err = c.Read(make([]byte, 1))
	expect("read after close", err, net.ErrClosed)

	c, s = pair()
	var writers sync.WaitGroup
	for _, text := range []string{"a", "b"} {
		writers.Go(func() { _, _ = io.WriteString(c, strings.Repeat(text, len(data))) })
	}
	writers.Go(func() {
		got, err := io.ReadAll(io.LimitReader(s, int64(2*len(data))))
		if half := got[:len(got)/2]; err != nil || len(half) != len(data) || bytes.Count(half, half[:1]) != len(half) {
			errorf("what two goroutines wrote has mixed: %d bytes, %v", len(got), err)
		}
	})
	writers.Wait()
	expect("half-close", c.(interface{ CloseWrite() error }).CloseWrite(), nil)
	_, err = io.WriteString(c, "x")
	expect("write after a half-close", err, syscall.EPIPE)
	_, _ = s.Close(), c.Close()

	c, s = pair()
	expect("deadline", c.SetReadDeadline(time.Now().Add(20*time.Millisecond)), nil)
	_, err = c.Read(make([]byte, 1))
	expect("read after the deadline", err, os.ErrDeadlineExceeded)
	if timeout, ok := errors.AsType[net.Error](err); !ok || !timeout.Timeout() {
		errorf("%v is no time-out", err)
	}
	expect("no deadline", c.SetReadDeadline(time.Time{}), nil)
	_, _ = s.Write([]byte("x"))
	_, err = c.Read(make([]byte, 1))
	expect("read without a deadline", err, nil)
	expect("deadline", c.SetWriteDeadline(time.Now().Add(50*time.Millisecond)), nil)
	for err == nil { // nobody reads, so the buffers fill up
		_, err = c.Write(data)
	}
	expect("write after the deadline", err, os.ErrDeadlineExceeded)
	blocked := make(chan error)
	go func() {
		_, err := c.Read(make([]byte, 1))
		blocked <- err
	}()
	time.Sleep(10 * time.Millisecond) // so that the read has usually begun; it fails in any case
	_ = c.Close()
	expect("read while another goroutine closes", <-blocked, net.ErrClosed)
	_ = s.Close()

	c, s = pair()
	_, _ = c.Write([]byte("nobody reads this"))
	time.Sleep(50 * time.Millisecond) // it should have arrived
	_ = s.Close()
	_, err = io.ReadAll(c)
	expect("read after a reset", err, syscall.ECONNRESET)
	_ = c.Close()

	_ = l.Close()
	_, err = l.Accept()
	expect("accept after close", err, net.ErrClosed)
	_, err = n.dial(context.Background(), "tcp", l.Addr().String())
	expect("dial without a listener", err, syscall.ECONNREFUSED)
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err = n.dial(canceled, "tcp", l.Addr().String()); err == nil {
		errorf("a canceled dial has succeeded")
	}
}

func TestRealConnections(t *testing.T) {
	conforms(network{net.Listen, new(net.Dialer).DialContext}, t.Errorf)
}

func TestSimulatedConnections(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Client("a", func(m *programs.Machine) error {
			conforms(network{m.Listen, m.DialContext}, w.Errorf)
			return nil
		})
	})
}

// TestEchoUnderFaults uses all kinds of faults.
func TestEchoUnderFaults(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		for _, name := range []string{"a", "b"} {
			w.Machine(name, func(m *programs.Machine) error {
				l, err := m.Listen("tcp", ":7")
				if err != nil {
					return err
				}
				go func() {
					<-m.Context().Done()
					_ = l.Close()
				}()
				for {
					c, err := l.Accept()
					if err != nil {
						return nil
					}
					go func() {
						_, _ = io.Copy(c, c)
						_ = c.Close()
					}()
				}
			})
		}
		w.Client("client", func(m *programs.Machine) error {
			for n := 0; m.Context().Err() == nil; n++ {
				if err := echo(m, fmt.Sprint("message ", n), []string{"a", "b"}[n%2]); errors.Is(err, errWrong) {
					return err
				}
				time.Sleep(20 * time.Millisecond)
			}
			return nil
		})
		w.Finally("both answer", func(m *programs.Machine) error {
			return errors.Join(echo(m, "at last", "a"), echo(m, "at last", "b"))
		})
	})
}

var errWrong = errors.New("a wrong echo")

func echo(m *programs.Machine, text, server string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	c, err := m.DialContext(ctx, "tcp", server+":7")
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	_ = c.SetDeadline(time.Now().Add(time.Second))
	if _, err := io.WriteString(c, text); err != nil {
		return err
	}
	b := make([]byte, len(text))
	if _, err := io.ReadFull(c, b); err != nil {
		return err
	}
	if string(b) != text {
		return fmt.Errorf("%w: %q for %q", errWrong, b, text)
	}
	return nil
}

// TestPackets sends UDP packets until each has arrived.
func TestPackets(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Machine("a", func(m *programs.Machine) error {
			p, err := m.ListenPacket("udp", ":53")
			if err != nil {
				return err
			}
			for b := make([]byte, 100); ; {
				n, from, err := p.ReadFrom(b)
				if err != nil {
					return err
				}
				if _, err := p.WriteTo(b[:n], from); err != nil {
					return err
				}
			}
		})
		w.Client("client", func(m *programs.Machine) error {
			p, err := m.ListenPacket("udp", ":0")
			if err != nil {
				return err
			}
			lookup, err := net.ResolveUDPAddr("udp", "10.0.0.1:53")
			if err != nil {
				return err
			}
			for n := 0; m.Context().Err() == nil; n++ {
				text := fmt.Sprint("packet ", n)
				for b, got := make([]byte, 100), ""; got != text && m.Context().Err() == nil; {
					if _, err := p.WriteTo([]byte(text), lookup); err != nil {
						return err
					}
					_ = p.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
					size, _, err := p.ReadFrom(b)
					if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
						return err
					}
					got = string(b[:size])
				}
			}
			return p.Close()
		})
	})
}

// TestTheProcessOfAClientEndsWithItsProgram leaves a goroutine and a connection behind.
func TestTheProcessOfAClientEndsWithItsProgram(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		steps, closed := 0, false
		w.Client("server", func(m *programs.Machine) error {
			l, err := m.Listen("tcp", ":80")
			if err != nil {
				return err
			}
			c, err := l.Accept()
			if err != nil {
				return err
			}
			_, err = io.Copy(io.Discard, c)
			closed = err == nil
			return err
		})
		w.Client("client", func(m *programs.Machine) error {
			if _, err := m.Dial("tcp", "server:80"); err != nil {
				return err
			}
			go func() {
				for ; ; time.Sleep(time.Millisecond) {
					steps++
				}
			}()
			return nil
		})
		w.Finally("nothing is left", func(*programs.Machine) error {
			if steps > 1 || !closed {
				return fmt.Errorf("the goroutine has made %d steps, closed: %v", steps, closed)
			}
			return nil
		})
	})
}

// TestAPausedMachineGoesOnLate checks that a program never sees a time that has passed long ago, also when its machine
// was paused.
func TestAPausedMachineGoesOnLate(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Faults("pause")
		w.Machine("a", func(m *programs.Machine) error {
			behind := time.Until(w.Now()) // the clock of the machine is wrong by up to a second
			for l, err := m.Listen("tcp", ":80"); ; time.Sleep(10 * time.Millisecond) {
				if now := time.Until(w.Now()) - behind; err != nil || now.Abs() > 100*time.Millisecond {
					w.Errorf("the clock has changed by %v; %v, %v", now, l.Addr(), err)
				}
			}
		})
		w.Client("client", func(m *programs.Machine) error {
			c, err := m.Dial("tcp", "a:80")
			if err != nil {
				return err
			}
			<-m.Context().Done()
			return c.Close()
		})
	})
}
