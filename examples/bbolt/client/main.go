// Client checks what bbolt promises: transactions are serializable, and a committed one survives crashes and power
// losses. It records reads and writes of a few keys, and the simulator judges whether they are linearizable.
//
// Usage: client URL
package main

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const workers, keys = 3, 8

var (
	client       = http.Client{Timeout: time.Second}
	acknowledged = expect.Sometimes("a write is acknowledged")
	interrupted  = expect.Sometimes("a fault interrupts a write")
)

func main() {
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() {
			for i := 0; expect.DuringFaults().Err() == nil; i++ {
				if key := fmt.Sprint("key-", rand.N(keys)); rand.N(2) == 0 {
					put(key, fmt.Sprint(worker, "-", i))
				} else {
					get(key)
				}
				time.Sleep(rand.N(100 * time.Millisecond))
			}
		})
	}
	group.Wait()

	// After the faults, the server must work again. If it does not, this client never ends, which fails the run.
	for !put("last", "write") {
		time.Sleep(time.Second)
	}
	for key := range keys {
		for !get(fmt.Sprint("key-", key)) {
			time.Sleep(time.Second)
		}
	}
}

func put(key, value string) (ok bool) {
	op := expect.Put(key, value)
	_, err := request(http.MethodPut, key, value)
	if failure, is := errors.AsType[*net.OpError](err); is && failure.Op == "dial" {
		op.Failed() // nothing was sent
		return false
	}
	op.Done(err)
	acknowledged(err == nil)
	interrupted(err != nil)
	return err == nil
}

func get(key string) (ok bool) {
	op := expect.Get(key)
	value, err := request(http.MethodGet, key, "")
	op.Done(err, value)
	return err == nil
}

func request(method, key, body string) (string, error) {
	r, err := http.NewRequest(method, os.Args[1]+"/keys/"+key, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := client.Do(r)
	if err != nil {
		return "", err
	}
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, answer)
	}
	return string(answer), errors.Join(err, response.Body.Close())
}
