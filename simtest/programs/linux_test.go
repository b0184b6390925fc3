package programs_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// system is the real machine or a simulated one. The functions in asOnLinux expect the same from both, word by word.
type system struct {
	network
	files.FS
	listenPacket func(network, address string) (net.PacketConn, error)
	folder       string // what stands before the names of files in errors
	errorf       func(format string, args ...any)
}

var asOnLinux = map[string]func(*system){
	"addresses": wrongAddresses, "loopback": loopback, "dials": dials, "resets": resets, "closed": closedConnections,
	"packets": dialledPackets, "sockets": sockets, "names": wrongNames, "handles": handles, "stamps": stamps,
}

func TestRealMachineIsAsOnLinux(t *testing.T) {
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil || runtime.GOOS != "linux" {
		t.Skip("this needs Linux with IPv6")
	}
	_ = l.Close()
	for name, check := range asOnLinux {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			check(&system{network{net.Listen, new(net.Dialer).DialContext}, files.Dir(dir), net.ListenPacket, dir + "/", t.Errorf})
		})
	}
}

func TestSimulatedMachineIsAsOnLinux(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Client("a", func(m *programs.Machine) error {
			for _, check := range asOnLinux {
				check(simulated(w, m))
			}
			return nil
		})
	})
}

func simulated(w *programs.World, m *programs.Machine) *system {
	return &system{network{m.Listen, m.DialContext}, m.FS(), m.ListenPacket, "", w.Errorf}
}

var freePorts = regexp.MustCompile(`:[1-6]\d{4}\b`)

// says compares results, written with spaces between them. Ports that the system has chosen are written as P.
func (s *system) says(want string) func(results ...any) {
	return func(results ...any) {
		got := freePorts.ReplaceAllString(strings.TrimSuffix(fmt.Sprintln(results...), "\n"), ":P")
		if s.folder != "" {
			got = strings.ReplaceAll(got, s.folder, "")
		}
		if got != want {
			_, _, line, _ := runtime.Caller(1)
			s.errorf("line %d: got %q, want %q", line, got, want)
		}
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (s *system) call(network, address string) (net.Conn, error) {
	return s.dial(context.Background(), network, address)
}

// reaches returns the addresses of a new connection, or why there is none.
func (s *system) reaches(network, address string) string {
	c, err := s.call(network, address)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	return fmt.Sprint(c.LocalAddr(), " ", c.RemoteAddr())
}

func (s *system) pair() (client, server net.Conn) {
	l := must(s.listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	return must(s.call("tcp", l.Addr().String())), must(l.Accept())
}

func portOf(a net.Addr) string { return a.String()[strings.LastIndex(a.String(), ":"):] }

func wrongAddresses(s *system) {
	s.says("<nil> dial pigeon: unknown network pigeon")(s.call("pigeon", "127.0.0.1:1"))
	s.says("<nil> dial tcp: missing address")(s.call("tcp", ""))
	s.says("<nil> dial tcp: address localhost: missing port in address")(s.call("tcp", "localhost"))
	s.says("<nil> dial udp: address 70000: invalid port")(s.call("udp", "127.0.0.1:70000"))
	s.says("<nil> dial tcp4: address ::1: no suitable address found")(s.call("tcp4", "[::1]:1"))
	s.says("<nil> listen tcp6: address 127.0.0.1: no suitable address found")(s.listen("tcp6", "127.0.0.1:0"))
	s.says("<nil> listen tcp: address 80: missing port in address")(s.listen("tcp", "80"))
	s.says("<nil> listen pigeon: unknown network pigeon")(s.listenPacket("pigeon", "127.0.0.1:0"))
}

func loopback(s *system) {
	l := must(s.listen("tcp", "localhost:0"))
	defer l.Close()
	port := portOf(l.Addr())
	s.says("127.0.0.1:P")(l.Addr())
	s.says("<nil> listen tcp 127.0.0.1:P: bind: address already in use")(s.listen("tcp", "127.0.0.1"+port))
	s.says("127.0.0.1:P 127.0.0.1:P")(s.reaches("tcp", "localhost"+port))
	s.says("dial tcp [::1]:P: connect: connection refused")(s.reaches("tcp", "[::1]"+port))
	s.says("dial tcp4 127.0.0.2:P: connect: connection refused")(s.reaches("tcp4", "127.0.0.2"+port))
	for host, want := range map[string]string{"127.0.0.2": "127.0.0.1:P 127.0.0.2:P", "[::1]": "[::1]:P [::1]:P"} {
		other := must(s.listen("tcp", host+port))
		s.says(want)(s.reaches("tcp", host+port))
		c := must(other.Accept())
		s.says(want)(c.RemoteAddr(), c.LocalAddr())
		_, _ = c.Close(), other.Close()
	}
}

func dials(s *system) {
	l := must(s.listen("tcp", "127.0.0.1:0"))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := s.dial(ctx, "tcp", l.Addr().String())
	s.says("dial tcp 127.0.0.1:P: operation was canceled true")(err, errors.Is(err, context.Canceled))
	ctx, cancel = context.WithTimeout(context.Background(), 0)
	defer cancel()
	_, err = s.dial(ctx, "tcp", l.Addr().String())
	s.says("dial tcp 127.0.0.1:P: i/o timeout true true")(err, errors.Is(err, context.DeadlineExceeded), os.IsTimeout(err))
	s.says("<nil>")(l.(interface{ SetDeadline(time.Time) error }).SetDeadline(time.Now().Add(time.Millisecond)))
	s.says("<nil> accept tcp 127.0.0.1:P: i/o timeout")(l.Accept())
	_ = l.Close()
	s.says("<nil> accept tcp 127.0.0.1:P: use of closed network connection")(l.Accept())
	s.says("close tcp 127.0.0.1:P: use of closed network connection")(l.Close())
}

const ends = " tcp 127.0.0.1:P->127.0.0.1:P: "

// writeUntilError writes, because nothing else shows when a reset has arrived.
func writeUntilError(c net.Conn) (err error) {
	for ; err == nil; time.Sleep(time.Millisecond) {
		_, err = c.Write([]byte("x"))
	}
	return err
}

func resets(s *system) {
	b := make([]byte, 1)
	c, server := s.pair() // the server closes, and has read everything
	_ = server.Close()
	s.says("0 EOF")(c.Read(b))
	s.says("write" + ends + "write: broken pipe")(writeUntilError(c))
	s.says("0 EOF")(c.Read(b))
	_ = c.Close()

	for _, writes := range []bool{false, true} { // the server answers and closes, and has not read everything
		c, server = s.pair()
		_, _ = c.Write([]byte("ab"))
		_, _ = server.Read(b)
		_, _ = server.Write([]byte("!"))
		_ = server.Close()
		s.says("1 <nil>")(c.Read(b))
		if writes {
			s.says("write" + ends + "write: connection reset by peer")(writeUntilError(c))
		} else {
			s.says("0 read" + ends + "read: connection reset by peer")(c.Read(b))
		}
		s.says("0 write" + ends + "write: broken pipe")(c.Write(b))
		s.says("0 EOF")(c.Read(b))
		_ = c.Close()
	}
}

func closedConnections(s *system) {
	b := make([]byte, 1)
	c, server := s.pair()
	defer server.Close()
	_ = c.SetDeadline(time.Unix(1, 0))
	s.says("0 read" + ends + "i/o timeout")(c.Read(b))
	s.says("0 write" + ends + "i/o timeout")(c.Write(b))
	s.says("0 <nil>")(c.Read(nil))
	_ = c.Close()
	s.says("0 read" + ends + "use of closed network connection")(c.Read(nil))
	s.says("0 write" + ends + "use of closed network connection")(c.Write(b))
	s.says("set tcp 127.0.0.1:P: use of closed network connection")(c.SetDeadline(time.Time{}))
}

func dialledPackets(s *system) {
	const ends = " udp 127.0.0.1:P->127.0.0.1:P: "
	b := make([]byte, 3)
	server, stranger := must(s.listenPacket("udp", "127.0.0.1:0")), must(s.listenPacket("udp", "127.0.0.1:0"))
	defer stranger.Close()
	c := must(s.call("udp", server.LocalAddr().String()))
	s.says("5 <nil>")(c.Write([]byte("hello")))
	n, from, err := server.ReadFrom(b)
	s.says("hel true <nil>")(string(b[:n]), from.String() == c.LocalAddr().String(), err)
	s.says("2 <nil>")(stranger.WriteTo([]byte("no"), from))
	s.says("3 <nil>")(server.WriteTo([]byte("yes"), from))
	n, err = c.Read(b)
	s.says("yes <nil>")(string(b[:n]), err)
	s.says("0 write" + ends + "use of WriteTo with pre-connected connection")(c.(net.PacketConn).WriteTo(b, from))
	s.says("0 write" + ends + "write: message too long")(c.Write(make([]byte, 65508)))
	_ = server.Close()
	s.says("3 <nil>")(c.Write(b))
	s.says("0 read" + ends + "read: connection refused")(c.Read(b))
	s.says("write" + ends + "write: connection refused")(writeUntilError(c))
	_ = c.SetReadDeadline(time.Unix(1, 0))
	s.says("0 read" + ends + "i/o timeout")(c.Read(b))
	_ = c.Close()
	s.says("close" + ends + "use of closed network connection")(c.Close())
}

func sockets(s *system) {
	b := make([]byte, 1)
	v4, v6 := must(s.listenPacket("udp", "localhost:0")), must(s.listenPacket("udp6", "[::1]:0"))
	defer v6.Close()
	s.says("<nil> listen udp4 127.0.0.1:P: bind: address already in use")(s.listenPacket("udp4", v4.LocalAddr().String()))
	s.says("0 write udp 127.0.0.1:P->[::1]:P: address ::1: non-IPv4 address")(v4.WriteTo(b, v6.LocalAddr()))
	s.says("0 write udp6 [::1]:P->127.0.0.1:P: sendto: network is unreachable")(v6.WriteTo(b, v4.LocalAddr()))
	s.says("0 write udp 127.0.0.1:P: invalid argument")(v4.WriteTo(b, nil))
	s.says("0 write udp 127.0.0.1:P: write: destination address required")(v4.(net.Conn).Write(b))
	s.says("1 <nil>")(v6.WriteTo(b, v6.LocalAddr()))
	s.says("1 [::1]:P <nil>")(v6.ReadFrom(b))
	_ = v4.Close()
	s.says("0 <nil> read udp 127.0.0.1:P: use of closed network connection")(v4.ReadFrom(b))
	s.says("set udp 127.0.0.1:P: use of closed network connection")(v4.SetDeadline(time.Time{}))
}

func wrongNames(s *system) {
	s.says("<nil> <nil>")(files.WriteFile(s, "file", nil, 0o600), s.MkdirAll("x/y", 0o700))
	s.says("<nil> open file/a: not a directory")(s.OpenFile("file/a", os.O_RDWR|os.O_CREATE, 0o600))
	s.says("<nil> stat file/a/b: not a directory")(s.Stat("file/a/b"))
	s.says("remove file/a: not a directory")(s.Remove("file/a"))
	s.says("mkdir file: not a directory")(s.MkdirAll("file/a/b", 0o700))
	s.says("[] open file: not a directory")(s.ReadDir("file"))
	s.says("<nil> open x: is a directory")(s.OpenFile("x", os.O_CREATE, 0o600))
	s.says("<nil> open x: is a directory")(s.OpenFile("x", os.O_TRUNC, 0))
	s.says("<nil> open x: file exists")(s.OpenFile("x", os.O_CREATE|os.O_EXCL, 0o600))
	s.says("<nil> stat a\x00: invalid argument")(s.Stat("a\x00"))
	long := strings.Repeat("n", 256)
	s.says("open " + long + ": file name too long")(files.WriteFile(s, long, nil, 0o600))
	s.says("<nil>")(files.WriteFile(s, long[1:], nil, 0o600))
	s.says("rename none a: no such file or directory")(s.Rename("none", "a"))
	s.says("rename file x: file exists")(s.Rename("file", "x"))
	s.says("rename x x: file exists")(s.Rename("x", "x"))
	s.says("rename x file: not a directory")(s.Rename("x", "file"))
	s.says("rename x file/a: not a directory")(s.Rename("x", "file/a"))
	s.says("rename x x/y/z: invalid argument")(s.Rename("x", "x/y/z"))
	s.says("*os.LinkError <nil>")(fmt.Sprintf("%T", s.Rename("none", "a")), s.Rename("file", "file"))
}

func handles(s *system) {
	b := make([]byte, 1)
	s.says("<nil> <nil>")(files.WriteFile(s, "h", []byte("text"), 0o600), s.MkdirAll("d", 0o700))
	f, d := must(s.OpenFile("h", os.O_RDONLY|os.O_TRUNC, 0)), must(s.OpenFile("d", os.O_RDONLY, 0))
	s.says("0 EOF")(f.Read(b))
	s.says("0 write h: bad file descriptor")(f.Write(nil))
	s.says("0 readat h: negative offset")(f.ReadAt(b, -1))
	s.says("0 writeat h: negative offset")(f.WriteAt(b, -1))
	s.says("0 seek h: invalid argument")(f.Seek(-1, io.SeekStart))
	s.says("0 seek h: invalid argument")(f.Seek(0, 9))
	s.says("0 write d: bad file descriptor")(d.Write(b))
	s.says("truncate d: invalid argument")(d.Truncate(0))
	s.says("0 <nil>")(d.Seek(0, io.SeekStart))
	for name, one := range map[string]files.File{"h": f, "d": d} {
		closed := " " + name + ": file already closed"
		s.says("<nil> close"+closed)(one.Close(), one.Close())
		s.says("0 read" + closed)(one.Read(nil))
		s.says("0 write" + closed)(one.Write(b))
		s.says("0 seek" + closed)(one.Seek(0, io.SeekStart))
		s.says("sync" + closed)(one.Sync())
		s.says("truncate" + closed)(one.Truncate(0))
		s.says("<nil> stat" + closed)(one.Stat())
	}
}

func stamps(s *system) {
	const coarse = 20 * time.Millisecond // Linux takes the time of its last tick
	changed := func(name string) time.Time { return must(s.Stat(name)).ModTime() }
	changes := func(name string, do func()) bool {
		before := changed(name)
		time.Sleep(2 * coarse)
		began := time.Now()
		do()
		after := changed(name)
		if !after.Equal(before) && (after.Before(began.Add(-coarse)) || after.After(time.Now())) {
			s.errorf("%s has changed at %v, but its time is %v", name, began, after)
		}
		return !after.Equal(before)
	}
	var f files.File
	s.says("true")(changes(".", func() { _ = s.MkdirAll("t", 0o700) }))
	s.says("true")(changes("t", func() { f = must(s.OpenFile("t/a", os.O_RDWR|os.O_CREATE, 0o600)) }))
	defer f.Close()
	s.says("drwx------ -rw------- true")(must(s.Stat("t")).Mode(), must(f.Stat()).Mode(), time.Since(changed("t/a")) < time.Minute)
	s.says("true")(changes("t/a", func() { _, _ = f.Write([]byte("text")) }))
	s.says("true")(changes("t/a", func() { _ = f.Truncate(1) }))
	s.says("false")(changes("t", func() { _, _ = f.Write([]byte("text")) }))
	s.says("false")(changes("t/a", func() { _, _ = files.ReadFile(s, "t/a") }))
	s.says("false")(changes("t/a", func() { _ = f.Sync() }))
	last := changed("t/a")
	s.says("true")(changes("t", func() { _ = s.Rename("t/a", "t/b") }))
	for _, i := range []fs.FileInfo{must(s.Stat("t/b")), must(f.Stat()), must(must(s.ReadDir("t"))[0].Info())} {
		s.says("true")(i.ModTime().Equal(last))
	}
	s.says("true")(changes("t", func() { _ = s.Remove("t/b") }))
}

// TestWhoReachesWhichAddress has what takes several machines.
func TestWhoReachesWhichAddress(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		hosts := []string{"127.0.0.1", "localhost", "[::1]", "", "0.0.0.0", "[::]", "a"} // at the ports from 80 on
		const local = 3
		w.Client("a", func(m *programs.Machine) error {
			s := simulated(w, m)
			for i, host := range hosts {
				address := fmt.Sprint(host, ":", 80+i)
				must(m.Listen("tcp", address))
				go func(p net.PacketConn) {
					for {
						if _, from, err := p.ReadFrom(nil); err == nil {
							_, _ = p.WriteTo([]byte("!"), from)
						}
					}
				}(must(m.ListenPacket("udp", address)))
			}
			s.says("[::1]:P [::1]:82")(s.reaches("tcp", "localhost:82"))
			s.says("127.0.0.1:P 127.0.0.1:83")(s.reaches("tcp", ":83"))
			s.says("[::1]:P [::1]:84")(s.reaches("tcp", "[::1]:84"))
			s.says("dial tcp 10.0.1.1:80: connect: connection refused")(s.reaches("tcp", "a:80"))
			s.says("dial tcp 127.0.0.1:86: connect: connection refused")(s.reaches("tcp", "localhost:86"))
			s.says("<nil> listen tcp :80: bind: address already in use")(m.Listen("tcp", ":80"))
			s.says("<nil> listen tcp 10.0.1.2:1: bind: cannot assign requested address")(m.Listen("tcp", "b:1"))
			<-m.Context().Done()
			return nil
		})
		w.Client("b", func(m *programs.Machine) error {
			s := simulated(w, m)
			time.Sleep(time.Millisecond)
			for i := range hosts {
				address := fmt.Sprint("a:", 80+i)
				udp := must(m.Dial("udp", address))
				_, _ = udp.Write([]byte("?"))
				tcpWant, udpWant := "10.0.1.2:P 10.0.1.1:%d", "1 <nil>"
				if i < local {
					tcpWant = "dial tcp 10.0.1.1:%d: connect: connection refused"
					udpWant = fmt.Sprintf("0 read udp 10.0.1.2:P->10.0.1.1:%d: read: connection refused", 80+i)
				}
				s.says(fmt.Sprintf(tcpWant, 80+i))(s.reaches("tcp", address))
				s.says(udpWant)(udp.Read(make([]byte, 9)))
			}
			s.says("10.0.1.2:P 10.0.1.1:83")(s.reaches("tcp", "A.:83"))
			s.says("dial tcp 127.0.0.1:80: connect: connection refused")(s.reaches("tcp", "127.0.0.1:80"))
			s.says("dial tcp: lookup nobody: no such host")(s.reaches("tcp", "nobody:80"))
			p := must(m.ListenPacket("udp", "127.0.0.1:0"))
			s.says("0 write udp 127.0.0.1:P->10.0.1.1:83: sendto: invalid argument")(p.WriteTo(nil, &net.UDPAddr{IP: net.IPv4(10, 0, 1, 1), Port: 83}))
			s.says("dial tcp 10.0.9.9:80: connect: no route to host")(s.reaches("tcp", "10.0.9.9:80"))
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			_, err := m.DialContext(ctx, "tcp", "10.0.9.9:80")
			s.says("dial tcp 10.0.9.9:80: i/o timeout true true")(err, errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded))
			return nil
		})
		w.Duration(time.Minute)
	})
}
