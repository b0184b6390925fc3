package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"
)

// settings has the values of the flags.
type settings struct {
	servers                           []string
	idempotence, groups, transactions bool
	window                            time.Duration // of the promise durable-after, or 0

	partitions, replicas, minInSync int
	groupProtocol, lifeCycle        string
	workers                         int
	pause, timeout                  time.Duration
}

func (s *settings) parse(flags *flag.FlagSet, args []string) error {
	servers := flags.String("servers", "", "the addresses of the brokers, separated by commas")
	promises := flags.String("promises", "idempotence,groups,transactions", "what the brokers promise, separated by commas")
	flags.IntVar(&s.partitions, "partitions", 3, "the number of partitions of each topic")
	flags.IntVar(&s.replicas, "replication-factor", 0, "the number of replicas (default: that of the servers, but at most 3)")
	flags.IntVar(&s.minInSync, "min-insync-replicas", 0, "the topics' min.insync.replicas (default: a majority of the replicas)")
	flags.StringVar(&s.groupProtocol, "group-protocol", "classic", "classic, or consumer for the protocol of KIP-848")
	flags.StringVar(&s.lifeCycle, "life-cycle", "sometimes", "in which runs topics are also created, changed and deleted: always, sometimes or never")
	flags.IntVar(&s.workers, "workers", 2, "the number of producers for each topic, and of members of the group")
	flags.DurationVar(&s.pause, "pause", 300*time.Millisecond, "the longest usual pause between two steps of a producer")
	flags.DurationVar(&s.timeout, "timeout", 3*time.Second, "how long a step waits for the brokers; a connection is given up after a third of it")

	flags.Init(flags.Name(), flag.ContinueOnError)
	flags.SetOutput(io.Discard) // a failure shows only the last lines, so the cause must not be followed by the help
	if err := flags.Parse(args); err != nil {
		var names []string
		flags.VisitAll(func(f *flag.Flag) { names = append(names, "-"+f.Name) })
		return fmt.Errorf("%w; the flags are %s", err, strings.Join(names, ", "))
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("%q is not a flag; put a value with spaces in quotes", flags.Arg(0))
	}
	s.servers, s.groupProtocol = split(*servers), strings.ToLower(s.groupProtocol)
	if s.replicas == 0 {
		s.replicas = min(len(s.servers), 3)
	}
	if s.minInSync == 0 {
		s.minInSync = s.replicas/2 + 1
	}
	return errors.Join(s.promise(split(strings.ToLower(*promises))), s.validate())
}

func split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

func (s *settings) promise(names []string) error {
	const choices = "choose among durability, idempotence, groups and transactions, or durable-after-TIME"
	if len(names) == 0 {
		return errors.New("-promises is empty; " + choices)
	}
	if list := strings.ReplaceAll(strings.Join(names, "-"), "_", "-"); strings.Contains(list, "durable-after") {
		s.window, _ = time.ParseDuration(strings.TrimPrefix(list, "durable-after-"))
		if s.window <= 0 {
			return errors.New("durable-after needs a time with its unit, as in durable-after-2s, and no other promise, since each forbids any loss")
		}
		return nil
	}
	for _, name := range names {
		switch name {
		case "durability", "durable": // the other workloads call it durable
		case "idempotence":
			s.idempotence = true
		case "groups":
			s.groups = true
		case "transactions":
			s.transactions = true
		default:
			return fmt.Errorf("there is no promise %q; %s", name, choices)
		}
	}
	return nil
}

func (s *settings) validate() error {
	switch {
	case len(s.servers) == 0:
		return errors.New("-servers needs at least one address")
	case s.partitions < 1 || s.replicas < 1 || s.minInSync < 1 || s.workers < 1 || s.pause <= 0:
		return errors.New("-partitions, -replication-factor, -min-insync-replicas, -workers and -pause must be more than 0")
	case s.minInSync > s.replicas:
		return fmt.Errorf("-min-insync-replicas is %d, but the replication factor only %d", s.minInSync, s.replicas)
	case s.timeout < 300*time.Millisecond:
		return errors.New("-timeout must be at least 300ms")
	case s.lifeCycle != "always" && s.lifeCycle != "sometimes" && s.lifeCycle != "never":
		return errors.New("-life-cycle must be always, sometimes or never")
	case s.groupProtocol != "classic" && s.groupProtocol != "consumer":
		return fmt.Errorf("there is no group protocol %q; choose classic or consumer", s.groupProtocol)
	}
	return nil
}
