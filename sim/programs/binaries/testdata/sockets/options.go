//go:build linux

package main

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

func timeoutOptions() {
	fd := must(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
	defer unix.Close(fd)
	for _, name := range []int{unix.TCP_KEEPIDLE, unix.TCP_KEEPINTVL, unix.TCP_KEEPCNT, unix.TCP_USER_TIMEOUT} {
		set := func(value int) error { return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, name, value) }
		show("option", set(-1), set(0), set(40000), set(5), must(unix.GetsockoptInt(fd, unix.IPPROTO_TCP, name)))
	}
}

// patience connects a server, and prints after how many seconds the connection breaks. It is only for the simulator.
func patience(how string) {
	time.Sleep(100 * time.Millisecond)
	var d net.Dialer
	switch how {
	case "off":
		d.KeepAlive = -1
	case "short", "short with timeout":
		d.KeepAliveConfig = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 2 * time.Second, Count: 3}
	}
	c := must(d.Dial("tcp", "server:7")).(conn)
	if how == "timeout" || how == "short with timeout" {
		control(c, func(fd int) { check(unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 20_000)) })
	}
	began := time.Now()
	check(c.SetReadDeadline(began.Add(5 * time.Minute)))
	if how == "timeout" {
		time.Sleep(3 * time.Second)
		must(c.Write([]byte{1}))
	}
	_, err := c.Read(make([]byte, 1))
	show("after", time.Since(began).Round(time.Second), err)
}

// options sets what Go sets by itself, and two options that have no effect in the simulator.
func options() {
	c, _ := pair("tcp")
	must(net.ListenPacket("udp", ":0"))
	control(c, func(fd int) {
		check(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 4096))
		check(unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 1))
	})
}
