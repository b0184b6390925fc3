// Kafka is the workload for Apache Kafka and for servers that speak its protocol. The constant about describes it.
//
// Each partition is a queue of package expect, and each committed offset a register, so the simulator judges these across
// all machines. What those models cannot express, such as offsets and transactions, each machine checks for itself.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const about = `This workload produces records with acks=all and reads them while faults are injected. After the faults, it reads
every partition from its start. Each promise adds checks, and includes durability:

  durability    no record that was acknowledged or read is lost, or changes its offset, key, value or headers
  idempotence   no record is stored twice, and those of one producer keep their order
  groups        a consumer group gets every record, and resumes at the offsets that it has committed
  transactions  a transaction is whole or absent, as its producer was told, for all read_committed readers;
                a producer cannot commit once its successor has started

With durable-after-2s in place of these, a broker that goes down may lose the last 2 seconds of each partition.

A server is HOST or HOST:PORT, without TLS or SASL. The workload creates the topics "records" and "transactions", and
uses the group "readers". In some runs, it also creates, changes and deletes topics whose names begin with "scratch-".
`

var (
	config settings
	load   *expect.Load
	host   string // tells this machine from the others that run the workload
)

func main() {
	log.SetFlags(0) // the simulator shows the time
	err := config.parse(flag.CommandLine, os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		fmt.Print(about, "\n")
		flag.CommandLine.SetOutput(os.Stdout)
		flag.PrintDefaults()
		return
	}
	check(err)
	host, err = os.Hostname()
	check(err)
	load = expect.NewLoad(config.pause, config.timeout)

	var parts sync.WaitGroup
	parts.Go(testRecords)
	if config.transactions {
		parts.Go(testTransactions)
	}
	if config.lifeCycle == "always" || (config.lifeCycle == "sometimes" && expect.OneIn(2)) {
		parts.Go(testLifeCycle)
	}
	parts.Wait()
}

// check exits after an error that no fault can cause.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// failed logs an error, and reports whether there is one.
func failed(what string, err error) bool {
	if err != nil {
		log.Printf("%s: %v", what, err)
	}
	return err != nil
}

var lastNumber atomic.Int64

// newName returns a name that nothing else has, on any machine.
func newName() string { return fmt.Sprint(host, "/", lastNumber.Add(1)) }

func duringFaults() bool { return expect.DuringFaults().Err() == nil }

// backoff is the time before the nth repetition of a request. The default of franz-go would sleep through short faults.
func backoff(n int) time.Duration { return min(time.Duration(n)*100*time.Millisecond, time.Second) }
