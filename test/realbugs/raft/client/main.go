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
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var (
	servers []string

	keys        = oneOf(4, 16)
	maxPadding  = oneOf(0, 0, 200, 200, 8000)
	burstSize   = oneOf(3, 8)
	burstLength = oneOf(time.Millisecond, 10*time.Millisecond)
	timeout     = oneOf(300*time.Millisecond, time.Second, 3*time.Second)
)

func main() {
	servers = strings.Split(os.Args[1], ",")
	load := append(someOf((*caller).burst, (*caller).swap, (*caller).barrierRead, (*caller).verifiedRead), (*caller).put)
	administration := someOf((*caller).snapshot, (*caller).reload, (*caller).transfer)

	var group sync.WaitGroup
	switch rand.N(4) { // not both, because the voters that run must remain a majority
	case 0:
		administration = append(administration, (*caller).changeMembership)
	case 1:
		group.Go(newCaller().shutDownOne)
	}
	pause := oneOf(100*time.Millisecond, 300*time.Millisecond, 300*time.Millisecond, time.Second, 3*time.Second)
	for range oneOf(1, 2, 4) {
		group.Go(func() { repeat(load, pause) })
	}
	group.Go(func() { repeat(administration, oneOf(200*time.Millisecond, time.Second, 4*time.Second)) })
	group.Go(func() { repeat([]operation{(*caller).observe}, time.Second) })
	group.Wait()

	c := newCaller()
	_ = c.leaderWorks() && c.followersCatchUp() && c.keysAreReadable() && c.eachCanLead() && c.futuresEnd() // each reports its failure
}

// operation makes one request.
type operation func(*caller)

// repeat calls random operations until the faults are over, with random pauses of up to maxPause.
func repeat(operations []operation, maxPause time.Duration) {
	c := newCaller()
	for len(operations) > 0 && expect.DuringFaults().Err() == nil {
		oneOf(operations...)(c)
		time.Sleep(rand.N(maxPause))
	}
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

func keyName(i int) string { return fmt.Sprint("key-", i) }
