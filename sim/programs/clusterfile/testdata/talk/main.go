// Command talk carries out its arguments, such as accept=tcp or dial=tcp:db. A server then syncs a file for ever.
package main

import (
	"net"
	"os"
	"strings"
	"time"
)

var open []any // so that the garbage collector closes nothing

func main() {
	for _, arg := range os.Args[1:] {
		verb, rest, _ := strings.Cut(arg, "=")
		network, host, _ := strings.Cut(rest, ":")
		switch verb {
		case "listen", "accept":
			listen(network, verb == "accept")
		case "dial":
			time.Sleep(100 * time.Millisecond)
			if c, err := net.Dial(network, host+":80"); err == nil {
				_, _ = c.Write([]byte("hello"))
			}
		}
	}
	time.Sleep(300 * time.Millisecond)
	for f, _ := os.Create("/data"); os.Args[0] == "db"; time.Sleep(time.Second) {
		_, _ = f.WriteString("x")
		_ = f.Sync()
	}
}

func listen(network string, accept bool) {
	var take func()
	if network == "udp" {
		p, _ := net.ListenPacket(network, ":80")
		take = func() { _, _, _ = p.ReadFrom(make([]byte, 10)) }
	} else {
		l, _ := net.Listen(network, ":80")
		take = func() { _, _ = l.Accept() }
	}
	if open = append(open, take); accept {
		go take()
	}
}
