// Package expect tests package simtest/expect and Antithesis's SDK as users meet them, in both kinds of simulation.
// It is a module of its own, which keeps both out of the main module's go.mod.
package expect

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// Serve keeps a value in memory. Each connection brings a new value, or an empty line, and gets the present one.
func Serve(l net.Listener, story string) error {
	for value := ""; ; {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		if line, err := bufio.NewReader(c).ReadString('\n'); err == nil {
			if line != "\n" {
				value = strings.TrimSpace(line)
			}
			assert.AlwaysOrUnreachable(story != "sdk-always", "the server is content", map[string]any{"mood": "bad"})
			fmt.Fprintln(c, value)
			if story == "own-crash" && line != "\n" {
				expect.Fault("crash", "", time.Second)
				expect.Always(expect.DuringFaults().Err() != nil, "a crashed server does not go on")
			}
		}
		_ = c.Close()
	}
}

// Visit is a client of Serve. Most stories make one check fail.
func Visit(dial func(network, address string) (net.Conn, error), story string) {
	exchange := func(value string) (string, error) {
		c, err := dial("tcp", "server:80")
		if err != nil {
			return "", err
		}
		defer func() { _ = c.Close() }()
		_ = c.SetDeadline(time.Now().Add(time.Second))
		fmt.Fprintln(c, value)
		line, err := bufio.NewReader(c).ReadString('\n')
		return strings.TrimSpace(line), err
	}
	acknowledged := expect.Sometimes("a put is acknowledged")
	began := time.Now()
	for i, pace := 0, time.Tick(100*time.Millisecond); expect.DuringFaults().Err() == nil; i++ {
		op := expect.Put("key", fmt.Sprint(i))
		_, err := exchange(fmt.Sprint(i))
		op.Done(err)
		acknowledged(err == nil)
		if story == "crash" && err == nil {
			expect.Fault("crash", "server", 10*time.Millisecond)
		}
		if <-pace; story != "own-crash" {
			op = expect.Get("key")
			value, err := exchange("")
			op.Done(err, value)
		}
	}
	expect.Always(story != "always", "the client is content", "mood:", 7)
	assert.Sometimes(story != "sdk-sometimes", "the client is lucky", nil)
	assert.Reachable("the client ends", nil)
	switch story {
	case "fine":
		expect.Always(time.Since(began).Round(time.Second) == 2*time.Second, "the faults last for two seconds", time.Since(began))
	case "unreached":
		expect.Sometimes("the moon is blue")
	case "sdk-unreachable":
		assert.Unreachable("a dead end", nil)
	case "long-log": // the last line is longer than the buffer of the device
		var values []string
		for i := range 1100 {
			values = append(values, fmt.Sprintf("%01000d", i))
			expect.Append("log", values[i]).OK()
		}
		expect.Read("log").OK(values[:len(values)-1]...)
	case "write-skew":
		db, x := expect.NewDatabase("db", expect.Serializable), fmt.Sprint("x", rand.N(1000))
		first, second := db.Begin(""), db.Begin("")
		first.Read(x)
		second.Get("y", "")
		first.Put("y", "1")
		second.Append(x, "2")
		first.OK()
		second.OK()
	case "lost-item":
		queue := expect.NewQueue("jobs", expect.AtLeastOnce)
		queue.Add("job", "").OK()
		queue.Drain("").OK()
	case "unread":
		write := expect.NewDatabase("db", expect.Serializable).Begin("")
		write.Put("x", "1")
		write.OK()
	case "eventually":
		expect.Eventually("the time passes", func(context.Context) error {
			if time.Since(began) < 10*time.Second {
				return errors.New("not yet")
			}
			return nil
		})
	case "never":
		expect.Eventually("the moon turns blue", func(ctx context.Context) error { <-ctx.Done(); return errors.New("it is white") })
	case "misuse":
		expect.Fault("crash", "sever", time.Second)
	}
}
