package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"time"
)

// The functions in this file are only for the simulator.

func machine() {
	for _, i := range must(net.Interfaces()) {
		show(i.Name, i.Flags, must(i.Addrs()))
	}
	_, err := net.LookupHost("nobody")
	show("unknown name", err.(*net.DNSError).IsNotFound)
	l := must(net.Listen("tcp", ":80"))
	for _, address := range []string{"127.0.0.1:80", "[::1]:80", "10.0.1.1:80"} {
		must(net.Dial("tcp", address))
		show(address, must(l.Accept()).RemoteAddr().(*net.TCPAddr).IP)
	}
}

func serve() {
	l := must(net.Listen("tcp", ":80"))
	packets := must(net.ListenPacket("udp", ":80"))
	must(net.Listen("tcp", "localhost:81"))
	mirror := must(net.Listen("tcp", ":7"))
	go func() {
		c := must(mirror.Accept())
		must(io.Copy(c, c))
		c.Close()
	}()
	go func() {
		for b := make([]byte, 9); ; {
			_, from, err := packets.ReadFrom(b)
			check(err)
			must(packets.WriteTo([]byte(from.(*net.UDPAddr).IP.String()), from))
		}
	}()
	for {
		c := must(l.Accept())
		fmt.Fprint(c, c.RemoteAddr().(*net.TCPAddr).IP)
		c.Close()
	}
}

func ask(server string) {
	time.Sleep(time.Second)
	show("tcp", string(must(io.ReadAll(must(net.Dial("tcp", server+":80"))))))
	c := must(net.Dial("udp", server+":80"))
	must(c.Write([]byte("x")))
	showRead("udp", c, 20)
	_, err := net.Dial("tcp", server+":81")
	show("its loopback", err)
}

// echo sends more than all buffers hold, and compares what comes back. Then it stays, as a server must.
func echo(server string) {
	time.Sleep(time.Second)
	c, data := must(net.Dial("tcp", server+":7")).(conn), pattern(3<<20)
	go func() {
		for rest, size := data, 1; len(rest) > 0; size = size*7%100_003 + 1 {
			rest = rest[must(c.Write(rest[:min(size, len(rest))])):]
		}
		check(c.CloseWrite())
	}()
	show("all comes back", bytes.Equal(must(io.ReadAll(c)), data))
	time.Sleep(time.Hour)
}
