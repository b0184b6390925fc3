package netmodel

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// pair dials a listener, and returns both ends.
func connect(t *testing.T, k *sim.Scheduler, n *Net, from, to Addr) (client, server *Conn) {
	t.Helper()
	l, err := n.Listen(Endpoint{to, 80}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	dialled := false
	client = n.Dial(from, Endpoint{to, 80}, func(err error) { dialled = err == nil })
	for server == nil || !dialled {
		if !k.Step() {
			t.Fatal("no connection")
		}
		if server == nil {
			server = l.Accept()
		}
	}
	l.Close()
	return client, server
}

// TestConnectionsCarryEveryByteInOrder sends random pieces in both directions over a link that loses, cuts and
// holds packets back, while the readers are slow.
func TestConnectionsCarryEveryByteInOrder(t *testing.T) {
	for seed := range shorttest.Choose[uint64](6, 60) {
		k := sim.New(seed)
		link := DefaultLink()
		draw := k.Rand("test", 0)
		link.LossPPM = draw.Below(3) * 100_000
		link.BytesPerSecond = int64(draw.Below(2)) * 20_000_000
		link.SplitPPM, link.JoinPPM = seed%2*300_000, seed%3*100_000
		n := New(k, Config{Default: link})
		a, b := connect(t, k, n, 1, ClientBase)
		for range 3 {
			at, from, to := draw.Between(0, 1e9), Addr(1), ClientBase
			if draw.Chance(1, 2) {
				from, to = to, from
			}
			if draw.Chance(1, 2) {
				k.At(at, func() { n.Cut(from, to) })
				k.At(at+draw.Between(1e6, 1e9), func() { n.Heal(from, to) })
			} else {
				k.At(at, func() { n.Clog(from, to, at+draw.Between(1e6, 1e9)) })
			}
		}
		both := [2]*flow{{from: a, to: b}, {from: b, to: a}}
		for i, f := range both {
			f.left = int(draw.Between(0, 600_000))
			f.run(k, k.Rand("flow", uint64(i)))
		}
		k.Run(k.Now() + int64(30*time.Minute))
		for i, f := range both {
			if !bytes.Equal(f.sent, f.got) || !errors.Is(f.err, io.EOF) {
				t.Fatalf("seed %d, direction %d: %d of %d bytes arrived, equal: %v, %v", seed, i, len(f.got), len(f.sent), bytes.HasPrefix(f.sent, f.got), f.err)
			}
		}
		a.Close()
		b.Close()
		k.Run(k.Now() + int64(10*time.Minute))
		if left := len(n.stacks[1].conns) + len(n.stacks[ClientBase].conns); left > 0 || !k.Idle() {
			t.Fatalf("seed %d: %d ends remain after both were closed, and %d events", seed, left, k.Pending())
		}
	}
}

// flow sends random data in one direction.
type flow struct {
	from, to  *Conn
	left      int
	sent, got []byte
	err       error
}

func (f *flow) run(k *sim.Scheduler, draw *sim.Rand) {
	var write, read func()
	write = func() {
		if f.left == 0 {
			f.from.CloseWrite()
			return
		}
		piece := make([]byte, min(f.left, int(draw.Between(1, 100_000))))
		for i := range piece {
			piece[i] = byte(draw.Uint64())
		}
		n, err := f.from.Write(piece)
		if err != nil {
			f.err = err
			return
		}
		f.sent, f.left = append(f.sent, piece[:n]...), f.left-n
		k.After(draw.Duration(0, 5*time.Millisecond), write)
	}
	read = func() {
		piece := make([]byte, draw.Between(1, 200_000))
		n, err := f.to.Read(piece)
		if f.got = append(f.got, piece[:n]...); err != nil {
			f.err = err
			return
		}
		k.After(draw.Duration(0, 20*time.Millisecond), read)
	}
	write()
	read()
}

func TestHowConnectionsEnd(t *testing.T) {
	tests := []struct {
		name  string
		end   func(n *Net, client, server *Conn)
		after time.Duration
		want  error // what the client reads
	}{
		{"the program closes", func(_ *Net, _, s *Conn) { s.Close() }, time.Second, io.EOF},
		{"the program closes without reading everything", func(_ *Net, c, s *Conn) { _, _ = c.Write([]byte("x")) }, time.Second, ErrReset},
		{"the process dies", func(n *Net, _, _ *Conn) { n.Close(2) }, time.Second, io.EOF},
		{"a reset", func(n *Net, _, _ *Conn) { n.Reset(1, 2) }, time.Second, ErrReset},
		{"no power", func(n *Net, _, _ *Conn) { n.PowerOff(2) }, time.Second, nil},
		{"no power for long", func(n *Net, _, _ *Conn) { n.PowerOff(2) }, 4 * time.Minute, ErrTimedOut},
		{"no power for a moment", func(n *Net, _, _ *Conn) { n.PowerOff(2); n.PowerOn(2) }, time.Minute, ErrReset},
		{"silence", func(n *Net, _, _ *Conn) { n.Silence(1, 2) }, time.Minute, nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			k := sim.New(1)
			n := New(k, DefaultConfig())
			c, s := connect(t, k, n, 1, 2)
			test.end(n, c, s)
			if test.name == "the program closes without reading everything" {
				k.Run(k.Now() + int64(time.Second))
				s.Close()
			}
			k.Run(k.Now() + int64(test.after))
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, test.want) {
				t.Errorf("the client reads %v, want %v", err, test.want)
			}
		})
	}
}

func TestDialling(t *testing.T) {
	k := sim.New(1)
	n := New(k, DefaultConfig())
	var got []error
	dial := func() { n.Dial(1, Endpoint{2, 80}, func(err error) { got = append(got, err) }) }
	dial()
	k.Run(k.Now() + int64(time.Second))
	n.PowerOff(2)
	dial()
	k.Run(k.Now() + int64(5*time.Minute))
	n.PowerOn(2)
	if _, err := n.Listen(Endpoint{2, 80}, func() {}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Listen(Endpoint{2, 80}, func() {}); !errors.Is(err, ErrInUse) {
		t.Error(err)
	}
	n.Cut(2, 1)
	dial()
	k.Run(k.Now() + int64(5*time.Second))
	n.Heal(2, 1)
	k.Run(k.Now() + int64(5*time.Second))
	if len(got) != 3 || !errors.Is(got[0], ErrRefused) || !errors.Is(got[1], ErrTimedOut) || got[2] != nil {
		t.Error(got)
	}
}

// TestALostPacketDelaysOnlyForAMoment loses packets of one direction, and expects that the server soon reads what the
// client sends.
func TestALostPacketDelaysOnlyForAMoment(t *testing.T) {
	tests := []struct {
		name string
		lose func(k *sim.Scheduler, n *Net, client, server *Conn)
	}{
		{"a request, while the server sends all the time", func(k *sim.Scheduler, n *Net, c, s *Conn) {
			var chatter func()
			chatter = func() {
				_, _ = s.Write([]byte("x"))
				k.After(50*time.Millisecond, chatter)
			}
			chatter()
			n.Cut(1, 2)
			_, _ = c.Write([]byte("request"))
			k.Run(k.Now() + int64(time.Millisecond))
			n.Heal(1, 2)
		}},
		{"the news that the server has room again", func(k *sim.Scheduler, n *Net, c, s *Conn) {
			full := make([]byte, bufferBytes)
			_, _ = c.Write(full)
			k.Run(k.Now() + int64(time.Second))
			n.Cut(2, 1)
			_, _ = s.Read(full)
			k.Run(k.Now() + int64(time.Millisecond))
			n.Heal(2, 1)
			_, _ = c.Write([]byte("request"))
		}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			k := sim.New(1)
			n := New(k, DefaultConfig())
			c, s := connect(t, k, n, 1, 2)
			test.lose(k, n, c, s)
			k.Run(k.Now() + int64(time.Second))
			if got, err := s.Read(make([]byte, 10)); got != len("request") {
				t.Errorf("after a second, the server reads %d bytes, %v", got, err)
			}
		})
	}
}

func TestALostConfirmationIsAskedForAgain(t *testing.T) {
	k := sim.New(1)
	n := New(k, DefaultConfig())
	l, err := n.Listen(Endpoint{2, 80}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	n.Dial(1, Endpoint{2, 80}, func(error) { n.Cut(1, 2) })
	k.Run(k.Now() + int64(100*time.Millisecond))
	n.Heal(1, 2)
	k.Run(k.Now() + int64(2*time.Second))
	if l.Accept() == nil {
		t.Error("the server has not accepted the connection, although the network works")
	}
}

func TestSilenceSparesNewConnections(t *testing.T) {
	k := sim.New(1)
	n := New(k, DefaultConfig())
	if _, err := n.Listen(Endpoint{2, 80}, func() {}); err != nil {
		t.Fatal(err)
	}
	dialled := false
	n.Cut(1, 2)
	n.Dial(1, Endpoint{2, 80}, func(err error) { dialled = err == nil })
	n.Silence(1, 2)
	n.Heal(1, 2)
	if k.Run(k.Now() + int64(10*time.Second)); !dialled {
		t.Error("the dialling program still waits")
	}
}

// TestAMachineWithoutPowerSendsNothing turns machines off that have connections in each state.
func TestAMachineWithoutPowerSendsNothing(t *testing.T) {
	k := sim.New(1)
	n := New(k, DefaultConfig())
	n.PowerOff(3) // it has never used the network
	if _, err := n.Listen(Endpoint{2, 80}, func() {}); err != nil {
		t.Fatal(err)
	}
	n.Dial(1, Endpoint{3, 80}, func(err error) { t.Errorf("a machine without power answers: %v", err) })
	waiting := n.Dial(1, Endpoint{2, 80}, func(error) {}) // nobody accepts it
	k.Run(k.Now() + int64(10*time.Millisecond))
	n.PowerOff(2)
	k.Run(k.Now() + int64(time.Second))
	if _, err := waiting.Read(make([]byte, 1)); err != nil {
		t.Errorf("a machine without power ends a connection: %v", err)
	}
}

func TestAfterTheEndOfTheData(t *testing.T) {
	k := sim.New(1)
	n := New(k, DefaultConfig())
	c, s := connect(t, k, n, 1, 2)
	c.CloseWrite()
	if _, err := c.Write([]byte("x")); !errors.Is(err, ErrPipe) {
		t.Errorf("a write after CloseWrite: %v", err)
	}
	s.CloseWrite()
	k.Run(k.Now() + int64(time.Second))
	n.Reset(1, 2)
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("everything has arrived before the reset, but the client reads %v", err)
	}
}

// TestPiecesKeepEveryByte reads at once whatever can be read, while data is split and joined.
func TestPiecesKeepEveryByte(t *testing.T) {
	const writes, size = 200, 10
	for name, c := range map[string]struct {
		split, join     uint64
		shorter, longer bool
	}{"neither": {}, "split": {split: 500_000, shorter: true}, "join": {join: 500_000, longer: true}, "both": {500_000, 500_000, true, true}} {
		k := sim.New(1)
		n := New(k, Config{Default: Link{Base: time.Millisecond, SplitPPM: c.split, JoinPPM: c.join}})
		a, b := connect(t, k, n, 1, 2)
		var sent, got []byte
		shorter, longer, ended := false, false, false
		b.SetNotify(func() {
			for buf := make([]byte, writes*size); !ended; {
				n, err := b.Read(buf)
				if ended = errors.Is(err, io.EOF); n == 0 {
					return
				}
				got, shorter, longer = append(got, buf[:n]...), shorter || n < size, longer || n > size
			}
		})
		for i := range writes {
			data := bytes.Repeat([]byte{byte(i)}, size)
			sent = append(sent, data...)
			_, _ = a.Write(data)
			k.Run(k.Now() + sim.Time(5*time.Millisecond))
		}
		a.Close()
		k.Run(k.Now() + sim.Time(time.Second))
		if !bytes.Equal(got, sent) || !ended || shorter != c.shorter || longer != c.longer {
			t.Errorf("%s: %d of %d bytes, ended %v, shorter reads %v, longer reads %v", name, len(got), len(sent), ended, shorter, longer)
		}
	}
}

func TestDatagramsAreReorderedAndDuplicated(t *testing.T) {
	k, link := sim.New(1), DefaultLink()
	link.ReorderPPM, link.DuplicatePPM = 100_000, 100_000
	n := New(k, Config{Default: link})
	var got []byte
	_, err := n.OpenSocket(Endpoint{2, 53}, func(_ Endpoint, data []byte) {
		got = append(got, data[0])
		data[0] = 0 // the copy of a duplicate must not change
	})
	from, other := n.OpenSocket(Endpoint{1, 53}, nil)
	if err != nil || other != nil {
		t.Fatal(err, other)
	}
	for i := range byte(100) {
		from.Send(Endpoint{2, 53}, []byte{1 + i})
	}
	k.Run(int64(time.Second))
	var firsts []byte
	for _, b := range got {
		if !slices.Contains(firsts, b) {
			firsts = append(firsts, b)
		}
	}
	if len(firsts) != 100 || len(got) == 100 || slices.IsSorted(firsts) {
		t.Errorf("the datagrams 1 to 100 arrive as %v", got)
	}
}

func TestUnansweredKeepAliveDoesNotCountAgainstData(t *testing.T) {
	k := sim.New(1)
	n := New(k, Config{Default: DefaultLink()})
	client, server := connect(t, k, n, 1, 2)
	client.SetPatience(Patience{Idle: time.Second, Interval: time.Second, Probes: 100})
	server.SetPatience(Patience{})
	n.Cut(1, 2)
	k.Run(k.Now() + int64(20500*time.Millisecond))
	if _, err := client.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	k.After(100*time.Millisecond, func() { n.Heal(1, 2) })
	k.Run(k.Now() + int64(2*time.Second))
	if server.Available() != 1 {
		t.Error("a lost packet was not sent again within two seconds")
	}
}

func TestTheTimeoutHoldsAfterClose(t *testing.T) {
	k := sim.New(1)
	n := New(k, Config{Default: DefaultLink()})
	client, server := connect(t, k, n, 1, 2)
	client.SetPatience(Patience{Timeout: time.Second})
	n.Cut(1, 2)
	if _, err := client.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	client.Close()
	k.After(5*time.Second, func() { n.Heal(1, 2) })
	k.Run(k.Now() + int64(time.Minute))
	if server.Available() != 0 {
		t.Error("data has arrived long after its timeout")
	}
}

func TestDatagramsWithinAMachineArriveOnceAndInOrder(t *testing.T) {
	k, link := sim.New(1), DefaultLink()
	link.ReorderPPM, link.DuplicatePPM = 100_000, 100_000
	n := New(k, Config{Default: link})
	var got []byte
	s, err := n.OpenSocket(Endpoint{1, 53}, func(_ Endpoint, data []byte) { got = append(got, data[0]) })
	if err != nil {
		t.Fatal(err)
	}
	for i := range byte(100) {
		s.Send(s.Endpoint(), []byte{i})
	}
	k.Run(int64(time.Second))
	if len(got) != 100 || !slices.IsSorted(got) {
		t.Errorf("the datagrams 0 to 99 arrive as %v", got)
	}
}

func TestALostResetLeavesAConnectionHalfOpen(t *testing.T) {
	for _, lost := range []bool{false, true} {
		k := sim.New(1)
		n := New(k, DefaultConfig())
		client, server := connect(t, k, n, 1, 2)
		if client.HalfOpen() {
			t.Fatal("a new connection is half open")
		}
		if lost {
			n.Cut(2, 1)
		}
		server.Abort()
		k.Run(k.Now() + int64(time.Second))
		if client.HalfOpen() != lost {
			t.Errorf("reset lost: %t, half open: %t", lost, client.HalfOpen())
		}
	}
}
