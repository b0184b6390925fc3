// Conductor places a partition, injects one fault into its leader, and measures the gaps of the clients in virtual time.
//
// Usage: conductor [FLAGS] HOST:PORT,HOST:PORT,HOST:PORT
//
// Each client connects to port 7000 and sends its name in a line. It gets a line with the name of its consumer group, and
// then sends "producer OFFSET" for each acknowledgement and "consumer OFFSET" for each record. It exits at the next line.
//
// It verifies just before the fault that the partition, the controller and the coordinators are where it has put them.
// The results are lines of the log, such as "gap java producer 1.2s ended", or "open" if the client is still waiting.
package main

import (
	"flag"
	"log"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const (
	topic = "measured"
	pause = 200 * time.Millisecond // between two records of a producer
	// latestFault is the time after the start that a schedule must allow for the preparations. The gaps are measured
	// from the fault to the end of the schedule's time for faults.
	latestFault = 20 * time.Second
	phases      = 5 * time.Second // by which the fault is earlier at most, so that it meets the clients' timers in any phase
)

var clients = []string{"librdkafka", "java", "franz-go"}

func main() {
	log.SetFlags(0)
	start := time.Now()
	name := flag.String("fault", "", "the fault to inject")
	coordinator := flag.String("coordinator", "leader", "the node of the groups' coordinator: leader or other")
	controller := flag.String("controller", "other", "the node of the controller: leader or other")
	flag.Parse()
	inject, known := faults[*name]
	if !known {
		log.Fatalf("there is no fault %q", *name)
	}
	listener, err := net.Listen("tcp", ":7000")
	must(err)

	c := connect(strings.Split(flag.Arg(0), ","))
	c.place(*controller == "leader", *coordinator == "leader")
	all := newStreams()
	go c.feed(all.of("feeder", "producer"))
	dismiss := all.serve(listener, c.groups)
	eventually("all clients work", all.flow)
	log.Print("all clients work")
	if time.Since(start) > latestFault-phases-time.Second {
		log.Fatal("the preparations have taken too long")
	}
	time.Sleep(latestFault - rand.N(phases) - time.Since(start))
	must(all.flow())
	must(c.verify())
	log.Printf("placed: leader %d, controller %d, coordinator %d", c.leader, c.controller, c.coordinator)

	inject(c)
	all.restart()
	go c.watch()
	<-expect.DuringFaults().Done()
	all.print()
	if *name == "return" {
		must(c.leads())
	}
	dismiss()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// eventually repeats an attempt until it succeeds, and ends the run if that takes a minute.
func eventually(what string, attempt func() error) {
	for start := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		err := attempt()
		if err == nil {
			return
		}
		if time.Since(start) > time.Minute {
			log.Fatalf("waited in vain until %s: %v", what, err)
		}
	}
}
