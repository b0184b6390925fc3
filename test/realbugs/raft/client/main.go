// Client checks what hashicorp/raft promises. Commands and confirmed reads are linearizable, all servers apply the same
// commands, and a term has one leader. Once the faults are over, a majority elects a leader, that leader accepts
// commands, every follower catches up, each server can take over, and every future gets its result.
//
// Each run draws its own mix of operations, its rate and its sizes.
//
// Usage: client SERVER,SERVER,...
package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var (
	servers []string

	load = expect.NewLoad(expect.OneOf(100*time.Millisecond, 300*time.Millisecond, 300*time.Millisecond, time.Second),
		expect.OneOf(300*time.Millisecond, time.Second, 3*time.Second))
	keys         = load.Keys(expect.OneOf(4, 16), 64)
	usualPadding = expect.OneOf(1, 1, 200, 200, 8000)
	burstSize    = expect.OneOf(3, 8)
	burstLength  = expect.OneOf(time.Millisecond, 10*time.Millisecond)
)

func main() {
	servers = strings.Split(os.Args[1], ",")
	rare := someOf(administration)
	var group sync.WaitGroup
	switch rand.N(4) { // not both, because the voters that run must remain a majority
	case 0:
		rare = append(rare, changing)
	case 1:
		group.Go(newCaller().shutDownOne)
	}
	work := func(operations []operation, rarity int) {
		c := newCaller()
		load.Workers(min(len(operations), 1), func(int) {
			if key := keyName(rand.N(keys)); expect.OneIn(rarity) {
				c.do(expect.OneOf(operations...), key)
				load.FollowUp(func() { c.do(expect.OneOf(administration...), key) })
			}
		})
	}
	usual := append(someOf(requests), putting)
	for range expect.OneOf(1, 2, 4) {
		group.Go(func() { work(usual, 1) })
	}
	group.Go(func() { work(rare, expect.OneOf(1, 3, 10)) })
	group.Go(func() { work([]operation{observing}, 3) })
	group.Wait()

	c := newCaller()
	_ = c.leaderWorks() && c.followersCatchUp() && c.keysAreReadable() && c.eachCanLead() && c.futuresEnd() // each reports its failure
}

// someOf leaves out each operation in half of the runs.
func someOf(all []operation) []operation {
	return slices.DeleteFunc(slices.Clone(all), func(operation) bool { return expect.OneIn(2) })
}

func keyName(i int) string { return fmt.Sprint("key-", i) }
