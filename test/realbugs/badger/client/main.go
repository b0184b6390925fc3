// Client checks what Badger promises with SyncWrites. Transactions are atomic and serializable, a committed one survives
// crashes and power losses, iterators see a snapshot in the order of its keys, a sequence repeats no number, keys
// expire, and maintenance changes no value.
//
// Each run draws its own mix of operations, its rate and its sizes.
//
// Usage: client HOST:PORT
package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/rpc"
	"os"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/badger/api"
)

const (
	timeout  = 5 * time.Second
	patience = time.Minute // for the recovery after the faults
)

var (
	groups     = oneOf(1, 3, 10) // the keys of a group have the same prefix
	groupKeys  = oneOf(2, 8, 20)
	accounts   = oneOf(2, 5, 20)
	maxPadding = oneOf(20, 300, 1000, 4000)

	errNoEffect = errors.New("the request had no effect")
)

func main() {
	load := someOf((*caller).get, (*caller).batch, (*caller).scan, (*caller).transfer, (*caller).audit, (*caller).count)
	load = append(load, (*caller).update)
	maintenance := someOf((*caller).collectGarbage, (*caller).flatten, (*caller).dropPrefix, (*caller).reopen)
	deletes = rand.N(2) == 0

	var group sync.WaitGroup
	pause := oneOf(40*time.Millisecond, 150*time.Millisecond, 150*time.Millisecond, time.Second)
	for range oneOf(1, 2, 4) {
		group.Go(func() { repeat(load, pause) })
	}
	group.Go(func() { repeat(maintenance, oneOf(500*time.Millisecond, 2*time.Second, 5*time.Second)) })
	group.Go(func() { repeat(someOf((*caller).expire), time.Second) })
	group.Wait()

	c := new(caller)
	for g := range groups {
		eventually("the store answers reads", func() error { return c.scanGroup(g) })
	}
	eventually("the store answers reads", c.sumAccounts)
	eventually("the store accepts writes", func() error { return c.transact(nil, []string{keyName(0, 0)}) })
	eventually("the tables have the right checksums", func() error {
		_, err := c.call("Verify", true)
		return err
	})
}

// operation makes one request.
type operation func(*caller)

// repeat calls random operations until the faults are over, with random pauses of up to maxPause.
func repeat(operations []operation, maxPause time.Duration) {
	c := new(caller)
	for len(operations) > 0 && expect.DuringFaults().Err() == nil {
		oneOf(operations...)(c)
		time.Sleep(rand.N(maxPause))
	}
}

// eventually repeats try until it succeeds, and fails the run if the patience ends first.
func eventually(promise string, try func() error) {
	err := try()
	for end := time.Now().Add(patience); err != nil && time.Now().Before(end); err = try() {
		time.Sleep(500 * time.Millisecond)
	}
	expect.Always(err == nil, promise, err)
}

func oneOf[T any](choices ...T) T { return choices[rand.N(len(choices))] }

// someOf leaves out each operation in half of the runs.
func someOf(operations ...operation) (chosen []operation) {
	for _, o := range operations {
		if rand.N(2) == 0 {
			chosen = append(chosen, o)
		}
	}
	return chosen
}

// caller makes one request at a time, and never repeats one.
type caller struct{ connection *rpc.Client }

// call sends a request, and waits for its answer until the timeout.
func (c *caller) call(method string, request any) ([]api.Pair, error) {
	if c.connection == nil {
		conn, err := net.DialTimeout("tcp", os.Args[1], timeout)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errNoEffect, err)
		}
		c.connection = rpc.NewClient(conn)
	}
	connection := c.connection
	timer := time.AfterFunc(timeout, func() { _ = connection.Close() }) // which ends the call
	var answer api.Answer
	err := connection.Call("Service."+method, request, &answer)
	_, answered := errors.AsType[rpc.ServerError](err)
	if !timer.Stop() || err != nil && !answered {
		_ = connection.Close() // it is broken anyway
		c.connection = nil
	}
	switch {
	case err != nil:
		return nil, err
	case answer.Refused != "":
		return nil, fmt.Errorf("%w: %s", errNoEffect, answer.Refused)
	}
	return answer.Pairs, nil
}
