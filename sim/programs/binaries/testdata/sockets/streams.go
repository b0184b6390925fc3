package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// pattern returns bytes in which a lost or repeated piece shows.
func pattern(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(i % 251)
	}
	return b
}

func streams(network string) {
	a, b := pair(network)
	show("addresses", a.RemoteAddr().String() == b.LocalAddr().String(), a.LocalAddr().String() == b.RemoteAddr().String())
	b.SetReadDeadline(soon())
	showRead("deadline", b, 1)
	b.SetReadDeadline(time.Time{})
	must((&net.Buffers{[]byte("ab"), []byte("cdef")}).WriteTo(a))
	settle()
	showRead("part", b, 1)
	control(b, func(fd int) {
		buffer := make([]byte, 2)
		n, _, err := syscall.Recvfrom(fd, buffer, syscall.MSG_PEEK)
		show("peek", string(buffer[:n]), err)
		show("type", must(syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_TYPE)))
		show("listen when connected", syscall.Listen(fd, 1))
	})
	file := must(b.File())
	twin := must(net.FileConn(file))
	file.Close()
	showRead("duplicate", twin, 2)
	b.Close()
	showRead("after the original is closed", twin, 9)
	show("half-close", a.CloseWrite())
	showRead("end", twin, 1)
	showWrite("write after half-close", a, "x")
	showWrite("answer", twin, "back")
	showRead("answer", a, 9)
	twin.Close()
	showRead("end", a, 1)
	a.Close()

	a, b = pair(network)
	showWrite("unread", a, "x")
	settle()
	b.Close()
	settle()
	showRead("closed with unread bytes", a, 1)
	showRead("again", a, 1)
	showWrite("then", a, "x")
	a.Close()

	a, b = pair(network)
	b.Close()
	settle()
	showWrite("first write to a closed end", a, "x")
	settle()
	showWrite("second write", a, "x")
	show("close the reading half", a.CloseRead())
	a.Close()

	a, b = pair(network)
	pressure(a, b)
}

// pressure writes until nothing fits, and writes the rest while the other end reads.
func pressure(w interface {
	io.WriteCloser
	SetWriteDeadline(time.Time) error
}, r io.ReadCloser,
) {
	defer r.Close()
	data := pattern(16 << 20)
	w.SetWriteDeadline(time.Now().Add(200 * time.Millisecond))
	n, err := w.Write(data)
	show("back-pressure", n < len(data), err)
	w.SetWriteDeadline(time.Time{})
	go func() {
		for rest, size := data[n:], 1; len(rest) > 0; size = size*7%300_007 + 1 {
			rest = rest[must(w.Write(rest[:min(size, len(rest))])):]
		}
		w.Close()
	}()
	show("all arrives", bytes.Equal(must(io.ReadAll(r)), data))
}

func tcp() {
	fmt.Println("# only tcp")
	a, b := pair("tcp")
	b.(*net.TCPConn).SetLinger(0)
	b.Close()
	settle()
	showWrite("linger 0", a, "x")
	showRead("then", a, 1)
	a.Close()

	l := listen("tcp")
	_, err := net.Listen("tcp", l.Addr().String())
	show("in use", err)
	l.(*net.TCPListener).SetDeadline(soon())
	_, err = l.Accept()
	show("accept", err)
	c := must(net.Dial("tcp", l.Addr().String()))
	settle()
	l.Close()
	showRead("never accepted", c, 1)
	c.Close()

	fd := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
	defer syscall.Close(fd)
	check(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	_, err = net.Dial("tcp", fmt.Sprint("127.0.0.1:", must(syscall.Getsockname(fd)).(*syscall.SockaddrInet4).Port))
	show("bound, but not listening", err)
	_, err = syscall.Getpeername(fd)
	show("no peer", err)
	_, err = syscall.Read(fd, make([]byte, 1))
	show("read without a connection", err)
	_, _, err = syscall.Accept(fd)
	show("accept without listen", err)
	show("shutdown without a connection", syscall.Shutdown(fd, syscall.SHUT_WR))
}

func pipes() {
	fmt.Println("# pipes")
	r, w, err := os.Pipe()
	check(err)
	show("mode", must(r.Stat()).Mode())
	r.SetReadDeadline(soon())
	showRead("deadline", r, 1)
	r.SetReadDeadline(time.Time{})
	showRead("wrong end", w, 1)
	showWrite("wrong end", r, "x")
	control(r, func(fd int) { show("no socket", syscall.Listen(fd, 1)) })
	pressure(w, r)
	r, w, err = os.Pipe()
	check(err)
	r.Close()
	showWrite("no reader", w, "x")
	w.Close()
}

// blocking uses descriptors that Go's poller does not know.
func blocking() {
	fmt.Println("# blocking")
	l := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
	check(syscall.Bind(l, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	check(syscall.Listen(l, 4096))
	c := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
	connected := make(chan error)
	time.AfterFunc(10*time.Millisecond, func() { connected <- syscall.Connect(c, must(syscall.Getsockname(l))) })
	accepted, _, err := syscall.Accept(l)
	show("accept and connect", err, <-connected)
	_, _, err = syscall.Recvfrom(c, make([]byte, 1), syscall.MSG_DONTWAIT)
	show("do not wait", err)
	pipe := make([]int, 2)
	check(syscall.Pipe(pipe))
	for _, fds := range [][2]int{{c, accepted}, [2]int(pipe), must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0))} {
		r, w := os.NewFile(uintptr(fds[0]), "r"), os.NewFile(uintptr(fds[1]), "w")
		data := pattern(1 << 20)
		go func() {
			must(w.Write(data))
			w.Close()
		}()
		show("all arrives", bytes.Equal(must(io.ReadAll(r)), data))
		r.Close()
	}
}
