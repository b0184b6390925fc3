// Counters is a program for package lockstep that tests build with a release and with today's version.
//
//	counters DIRECTORY NODE HTTP-ADDRESS NODE-ADDRESS...
//
// The path /KEY?id=ID adds one to a counter, once for each id. /KEY returns the counter.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
)

type counters struct {
	values map[string]int
	step   int // what a command adds; set by Upgrade
}

// add is a command. Its padding causes checkpoints. Release 741a8ce1 cannot read the zone of its time, so it must not get it.
type add struct {
	Key, Padding string
	At           time.Time
}

func (c *counters) Apply(a add) (int, error) {
	c.values[a.Key] += c.step
	return c.values[a.Key], nil
}

func (c *counters) Upgrade(version int) { c.step = version }

func main() {
	number, _ := strconv.Atoi(os.Args[2])
	config := lockstep.Config{
		Dir: os.Args[1], Node: number, Nodes: os.Args[4:], Partitions: 2, Version: 1,
		Tuning: adapter.TuningConfig{JournalFileBytes: 4 << 20, MaxBatchBytes: 32 << 10, CheckpointBytes: 64 << 10},
	}
	interrupted, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	node, err := lockstep.Start(interrupted, config, func() *counters { return &counters{values: map[string]int{}} })
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/{key}", func(w http.ResponseWriter, r *http.Request) {
		key, value, err := r.PathValue("key"), 0, error(nil)
		if id := r.FormValue("id"); id != "" {
			at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.FixedZone("east", 3600))
			value, err = node.ProposeOnce(r.Context(), key, id, add{key, strings.Repeat("x", 8<<10), at})
		} else {
			err = node.Read(r.Context(), key, func(c *counters) error { value = c.values[key]; return nil })
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprint(w, value)
	})
	go func() { log.Fatal(http.ListenAndServe(os.Args[3], nil)) }()
	<-interrupted.Done()
	if err := node.Stop(context.Background()); err != nil {
		log.Fatal(err)
	}
}
