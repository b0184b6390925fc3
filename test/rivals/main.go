// Rivals compares Lockstep with Apache Kafka and NATS JetStream on this machine. It starts three
// nodes of each on loopback, measures them alternately, and prints medians. docs/reference/performance.md has
// the results, and says what else the program needs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// options are the flags of the program.
type options struct {
	dir, adapter, jars, nats string
	rounds, records, singles int
	warm, wide               int
	idleTime, sustainTime    time.Duration
	parts, otherAdapter      string
	delays                   delayOptions
}

func main() {
	if task := os.Getenv(readerVariable); task != "" {
		if err := runReader(task); err != nil {
			log.Fatal(err)
		}
		return
	}
	var o options
	flag.StringVar(&o.dir, "dir", "", "create the temporary data in this `directory`")
	flag.StringVar(&o.adapter, "adapter", "out/adapter", "the `program` cmd/adapter")
	flag.StringVar(&o.otherAdapter, "other", "",
		"another build of the `program` cmd/adapter, which takes part as a further cluster")
	flag.StringVar(&o.jars, "jars", "", "`directory` with the jars of Apache Kafka and its tools; without it, Kafka and its clients do not take part")
	flag.StringVar(&o.nats, "nats", "", "the `program` nats-server; without it, NATS does not take part")
	flag.IntVar(&o.rounds, "rounds", 5, "`number` of rounds; the part delays has 3 by default, and with 0 only reports")
	flag.IntVar(&o.records, "records", 600_000, "`number` of records of 1 KiB that a turn produces or consumes; rivals that are slower get fewer. With fewer records, Java compiles for most of the time")
	flag.IntVar(&o.singles, "singles", 1000, "`number` of records that a turn sends one after the other")
	flag.IntVar(&o.warm, "warm", 3<<19, "`number` of records that Lockstep and Kafka get before the first round, so that no round measures nodes that have only just started")
	flag.StringVar(&o.parts, "parts", "produce,single,busy,consume",
		"what to measure; there are also the parts transactions, spread, catch-up, idle and delays, which runs alone")
	flag.IntVar(&o.wide, "wide", 3000, "`number` of partitions in the parts spread, catch-up and idle")
	flag.DurationVar(&o.idleTime, "idle", 10*time.Second, "how long a turn of the part idle watches a consumer that gets no records")
	flag.DurationVar(&o.sustainTime, "sustain", time.Minute, "how long a turn of the part spread measures a producer")
	o.delays.addFlags()
	flag.Parse()
	if o.has("delays") && !isSet("rounds") {
		o.rounds = delayRounds
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := o.run(ctx); err != nil {
		stop()
		log.Fatal(err)
	}
}

func isSet(name string) (set bool) {
	flag.Visit(func(f *flag.Flag) { set = set || f.Name == name })
	return set
}

func (o *options) run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp(o.dir, "rivals-")
	if err != nil {
		return err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if o.has("delays") {
		return o.runDelays(ctx, dir)
	}
	c, err := startContest(ctx, o, dir)
	defer c.stop()
	if err != nil {
		return err
	}
	defer func() { c.results.write(os.Stdout) }() // print the results after an error or an interrupt, too
	for round := range o.rounds {
		for part := range strings.SplitSeq(o.parts, ",") {
			measure := c.parts()[part]
			if measure == nil {
				return fmt.Errorf("there is no part %q", part)
			}
			if err := measure(ctx, round); err != nil {
				return fmt.Errorf("%s: %w", part, err)
			}
		}
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, o.rounds)
	}
	return nil
}
