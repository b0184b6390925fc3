package main

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

func udp() {
	fmt.Println("# udp")
	loopback := &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}
	server := must(net.ListenUDP("udp", loopback))
	defer server.Close()
	_, err := net.ListenPacket("udp", server.LocalAddr().String())
	show("in use", err)
	showWrite("no address", server, "x")
	client := must(net.Dial("udp", server.LocalAddr().String()))
	defer client.Close()
	for _, text := range []string{"first", "", "too long", strings.Repeat("x", 65508)} {
		showWrite("send", client, text)
	}
	b := make([]byte, 5)
	for range 3 {
		n, _, flags, from, err := server.ReadMsgUDP(b, nil)
		show("receive", string(b[:n]), flags&syscall.MSG_TRUNC, from.String() == client.LocalAddr().String(), err)
	}
	n, _, err := server.WriteMsgUDP([]byte("back"), nil, client.LocalAddr().(*net.UDPAddr))
	show("answer", n, err)
	showRead("answer", client, 9)
	server.SetReadDeadline(soon())
	showRead("deadline", server, 1)

	stranger := must(net.Dial("udp", client.LocalAddr().String()))
	defer stranger.Close()
	showWrite("to a socket with another peer", stranger, "x")
	stranger.SetReadDeadline(time.Now().Add(5 * time.Second))
	showRead("refused", stranger, 1)
}

func unixNames() {
	fmt.Println("# names of Unix sockets")
	path := filepath.Join(folder, "name")
	dial := func(what, network, path string) {
		c, err := net.Dial(network, path)
		if show(what, err); err == nil {
			c.Close()
		}
	}
	dial("no file", "unix", path)
	_, err := net.Listen("unix", filepath.Join(path, "below"))
	show("no folder", err)
	l := must(net.Listen("unix", path)).(*net.UnixListener)
	show("file", os.Chmod(path, 0o600), must(os.Stat(path)).Mode() == fs.ModeSocket|0o600)
	dial("other type", "unixgram", path)
	check(os.Rename(path, path+"2"))
	dial("renamed", "unix", path+"2")
	l.Close()
	dial("left behind", "unix", path+"2")
	_, err = net.Listen("unix", path+"2")
	show("left behind", err)
	abstract := must(net.Listen("unix", "@"+path))
	dial("abstract", "unix", "@"+path)
	abstract.Close()
}

func unixDatagrams() {
	fmt.Println("# unixgram")
	server := must(net.ListenPacket("unixgram", filepath.Join(folder, "datagrams")))
	client := must(net.Dial("unixgram", server.LocalAddr().String()))
	defer client.Close()
	const count = 2000
	go func() {
		for i := range count {
			must(fmt.Fprint(client, i))
		}
	}()
	settle()
	b, inOrder := make([]byte, 9), true
	for i := range count {
		n, _, err := server.ReadFrom(b)
		inOrder = inOrder && err == nil && string(b[:n]) == fmt.Sprint(i)
	}
	show("none is lost", inOrder)
	server.Close()
	showWrite("closed", client, "x")
}
