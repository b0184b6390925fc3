// Command sockets prints what it sees of sockets and pipes. The output must be the same on Linux and in the simulator.
// It only talks to sockets of its own, or to the address in its arguments.
package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/nettest"
)

// folder is for Unix sockets.
var folder string

func main() {
	switch os.Args[1] {
	case "dial":
		_, err := net.DialTimeout("tcp", os.Args[2], time.Second)
		show("dial", err)
	case "machine":
		machine()
	case "serve":
		serve()
	case "ask":
		ask(os.Args[2])
	case "echo":
		echo(os.Args[2])
	case "patience":
		patience(os.Args[2])
	case "options":
		options()
	case "nettest":
		folder = must(os.MkdirTemp("", "s"))
		os.Args = os.Args[:1]
		testing.Main(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{{Name: "TestConn", F: testConn}}, nil, nil)
	case "compare":
		folder = must(os.MkdirTemp("", "s"))
		for _, network := range []string{"tcp", "unix"} {
			fmt.Println("#", network)
			streams(network)
		}
		for _, part := range []func(){tcp, udp, unixNames, unixDatagrams, pipes, blocking, timeoutOptions} {
			part()
		}
		check(os.RemoveAll(folder))
	}
}

func testConn(t *testing.T) {
	defer os.RemoveAll(folder)
	for _, network := range []string{"tcp", "unix"} {
		t.Run(network, func(t *testing.T) {
			nettest.TestConn(t, func() (a, b net.Conn, stop func(), err error) {
				a, b = pair(network)
				return a, b, func() { a.Close(); b.Close() }, nil
			})
		})
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// show prints values. Errors lose their addresses, which differ from run to run.
func show(what string, values ...any) {
	for i, v := range values {
		if err, is := v.(error); is {
			for errors.Unwrap(err) != nil {
				err = errors.Unwrap(err)
			}
			values[i] = err
		}
	}
	fmt.Println(append([]any{what + ":"}, values...)...)
}

func showRead(what string, r io.Reader, bytes int) {
	b := make([]byte, bytes)
	n, err := r.Read(b)
	show(what, string(b[:n]), err)
}

func showWrite(what string, w io.Writer, text string) {
	n, err := io.WriteString(w, text)
	show(what, n, err)
}

// settle waits until packets have crossed the loopback.
func settle() { time.Sleep(30 * time.Millisecond) }

func soon() time.Time { return time.Now().Add(30 * time.Millisecond) }

func listen(network string) net.Listener {
	if network == "unix" {
		return must(net.Listen(network, filepath.Join(folder, "pair")))
	}
	return must(net.Listen(network, "127.0.0.1:0"))
}

type conn interface {
	net.Conn
	syscall.Conn
	CloseRead() error
	CloseWrite() error
	File() (*os.File, error)
}

func pair(network string) (a, b conn) {
	l := listen(network)
	defer l.Close()
	return must(net.Dial(network, l.Addr().String())).(conn), must(l.Accept()).(conn)
}

func control(c syscall.Conn, f func(fd int)) {
	check(must(c.SyscallConn()).Control(func(fd uintptr) { f(int(fd)) }))
}
