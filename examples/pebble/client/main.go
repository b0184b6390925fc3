// Client checks what Pebble promises: a batch is applied as a whole or not at all, and one that was committed with a
// sync survives crashes and power losses.
//
// Usage: client URL
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const writers, keysPerBatch = 3, 4

var (
	client       = http.Client{Timeout: 2 * time.Second}
	acknowledged = expect.Sometimes("a batch is acknowledged")
	inDoubt      = expect.Sometimes("a batch is stored without an acknowledgement")
)

type batch struct {
	name         string
	pairs        map[string]string
	acknowledged bool
}

func main() {
	var group sync.WaitGroup
	for writer := range writers {
		group.Go(func() {
			prefix := fmt.Sprint(writer, "/")
			check(prefix, write(prefix))
		})
	}
	group.Wait()
}

// write sends batches until one has been acknowledged after the end of the faults.
func write(prefix string) (batches []batch) {
	for {
		last := expect.DuringFaults().Err() != nil
		b := batch{name: fmt.Sprint(prefix, len(batches)), pairs: map[string]string{}}
		for i := range keysPerBatch {
			b.pairs[fmt.Sprint(prefix, i, "/", len(batches))] = strings.Repeat(b.name, 1+rand.N(50))
		}
		b.acknowledged = post(b.pairs) == nil
		acknowledged(b.acknowledged)
		batches = append(batches, b)
		if last && b.acknowledged {
			return batches
		}
		time.Sleep(rand.N(100 * time.Millisecond))
	}
}

func check(prefix string, batches []batch) {
	stored, err := scan(prefix)
	for ; err != nil; stored, err = scan(prefix) {
		time.Sleep(time.Second)
	}
	for _, b := range batches {
		found := map[string]string{}
		for key := range b.pairs {
			if value, ok := stored[key]; ok {
				found[key] = value
			}
		}
		whole := maps.Equal(found, b.pairs)
		expect.Always(whole || len(found) == 0, "a batch is stored as a whole or not at all", b.name)
		expect.Always(whole || !b.acknowledged, "an acknowledged batch is stored", b.name)
		inDoubt(whole && !b.acknowledged)
	}
}

func post(pairs map[string]string) error {
	body, err := json.Marshal(pairs)
	if err != nil {
		return err
	}
	response, err := client.Post(os.Args[1]+"/keys", "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return errors.Join(err, response.Body.Close())
}

func scan(prefix string) (pairs map[string]string, err error) {
	response, err := client.Get(os.Args[1] + "/keys?prefix=" + prefix)
	if err != nil {
		return nil, err
	}
	err = json.NewDecoder(response.Body).Decode(&pairs) // the text of an error is no JSON
	return pairs, errors.Join(err, response.Body.Close())
}
