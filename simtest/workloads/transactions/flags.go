package transactions

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// The promises that are not levels.
const (
	Durable      = "durable"      // acknowledged writes stay; every other promise includes this
	Linearizable = "linearizable" // strict-serializable, for transactions of one step
)

// isolations has the isolation level of SQL that each promise asks for.
var isolations = []struct {
	promise expect.Level
	sql     string
}{
	{Durable, "read committed"},
	{expect.ReadUncommitted, "read uncommitted"},
	{expect.ReadCommitted, "read committed"},
	{expect.RepeatableRead, "repeatable read"},
	{expect.SnapshotIsolation, "repeatable read"},
	{expect.StrongSessionSnapshotIsolation, "repeatable read"},
	{expect.StrongSnapshotIsolation, "repeatable read"},
	{expect.Serializable, "serializable"},
	{expect.StrongSessionSerializable, "serializable"},
	{expect.StrictSerializable, "serializable"},
	{Linearizable, "serializable"},
}

// Workload has the values of the common flags.
type Workload struct {
	Servers []string
	Promise expect.Level // or Durable, or Linearizable

	window         time.Duration // of the promise durable-after, for which Promise is Durable
	lifeCycle      string
	workers        int
	pause, timeout time.Duration
}

// ParseFlags adds the common flags to those of the program, and parses the command line. It exits after a mistake.
func ParseFlags(about string, promise expect.Level) *Workload {
	log.SetFlags(0) // the simulator shows the time
	w, err := parse(flag.CommandLine, os.Args[1:], promise)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Println(about)
		flag.CommandLine.SetOutput(os.Stdout)
		flag.PrintDefaults()
		os.Exit(0)
	}
	if err != nil {
		log.Fatal(err)
	}
	return w
}

func parse(flags *flag.FlagSet, args []string, promise expect.Level) (w *Workload, err error) {
	w = &Workload{}
	servers := flags.String("servers", "", "the addresses of the servers, separated by commas")
	promises := flags.String("promises", string(promise), "what the servers promise: "+promiseNames())
	flags.StringVar(&w.lifeCycle, "life-cycle", "sometimes", "in which runs tables are also created, changed and dropped: always, sometimes or never")
	flags.IntVar(&w.workers, "workers", 4, "the number of concurrent transactions")
	flags.DurationVar(&w.pause, "pause", 100*time.Millisecond, "the longest usual pause between two transactions of a worker")
	flags.DurationVar(&w.timeout, "timeout", 3*time.Second, "how long a transaction may take")

	flags.Init(flags.Name(), flag.ContinueOnError)
	flags.SetOutput(io.Discard) // a failure shows only the last lines, so the cause must not be followed by the help
	if err := flags.Parse(args); err != nil {
		var names []string
		flags.VisitAll(func(f *flag.Flag) { names = append(names, "-"+f.Name) })
		return nil, fmt.Errorf("%w; the flags are %s", err, strings.Join(names, ", "))
	}
	w.Servers = split(*servers)
	switch {
	case flags.NArg() > 0:
		return nil, fmt.Errorf("%q is not a flag; put a value with spaces in quotes", flags.Arg(0))
	case len(w.Servers) == 0:
		return nil, errors.New("-servers needs at least one address")
	case w.workers < 1 || w.pause <= 0 || w.timeout <= 0:
		return nil, errors.New("-workers, -pause and -timeout must be more than 0")
	case !slices.Contains([]string{"always", "sometimes", "never"}, w.lifeCycle):
		return nil, errors.New("-life-cycle must be always, sometimes or never")
	}
	if list := words(strings.Join(split(*promises), ","), "-"); strings.Contains(list, "durable-after") {
		w.Promise = Durable
		w.window, _ = time.ParseDuration(strings.TrimPrefix(list, "durable-after-"))
		if w.window <= 0 {
			return nil, errors.New("durable-after needs a time with its unit, as in durable-after-2s, and no other promise, since each forbids any loss")
		}
		return w, nil
	}
	w.Promise, err = parsePromises(*promises)
	return w, err
}

func split(list string) (items []string) {
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// words returns a name in lower case, with one separator between its words.
func words(name, separator string) string {
	return strings.Join(strings.Fields(strings.NewReplacer("-", " ", "_", " ").Replace(strings.ToLower(name))), separator)
}

func parsePromises(list string) (expect.Level, error) {
	names := split(list)
	if len(names) == 0 {
		return "", errors.New("-promises is empty; choose one of " + promiseNames())
	}
	chosen := expect.Level(Durable)
	for _, name := range names {
		switch promise := expect.Level(words(name, "-")); {
		case isolationFor(promise) == "":
			return "", fmt.Errorf("there is no promise %q; choose one of %s", name, promiseNames())
		case chosen == Durable:
			chosen = promise
		case promise != Durable && promise != chosen:
			return "", fmt.Errorf("a run can check either %s or %s; let a setting draw one of them", chosen, promise)
		}
	}
	return chosen, nil
}

func promiseNames() string {
	var names []string
	for _, i := range isolations {
		names = append(names, string(i.promise))
	}
	return strings.Join(names, ", ") + ", durable-after-TIME"
}

func isolationFor(promise expect.Level) string {
	for _, i := range isolations {
		if i.promise == promise {
			return i.sql
		}
	}
	return ""
}

// Isolation is an isolation level as SQL writes it. As the value of a flag, it also takes hyphens and capitals.
type Isolation string

func (i *Isolation) String() string { return string(*i) }

// Set implements flag.Value.
func (i *Isolation) Set(name string) error {
	*i = Isolation(words(name, " "))
	if !slices.Contains([]Isolation{"", "read uncommitted", "read committed", "repeatable read", "serializable"}, *i) {
		return errors.New("choose read-uncommitted, read-committed, repeatable-read or serializable")
	}
	return nil
}

// For returns the level for the transactions on a server. If none was set, it follows from the promise. A standby
// cannot offer more than a snapshot.
func (i Isolation) For(promise expect.Level, standby bool) string {
	level := string(i)
	if level == "" {
		level = isolationFor(promise)
	}
	if standby && level == "serializable" {
		return "repeatable read"
	}
	return level
}

// WithPort adds a port to an address that has none.
func WithPort(address, port string) string {
	if strings.Contains(address, ":") {
		return address
	}
	return net.JoinHostPort(address, port)
}
