package transactions

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// cluster is the servers, as one machine sees them.
type cluster struct {
	Driver
	addresses []string
	sessions  atomic.Int64 // how many were opened
}

// server is the address of a server, and whether Discover has called it a standby.
type server struct {
	address string
	standby bool
}

// session is a connection with a name for the checker.
type session struct {
	Conn
	server
	name string
}

// servers returns all servers, in a random order.
func (c *cluster) servers(ctx context.Context) (all []server, err error) {
	if c.Discover == nil {
		for _, address := range c.addresses {
			all = append(all, server{address: address})
		}
	} else {
		address := expect.OneOf(c.addresses...)
		primary, standbys, err := c.Discover(ctx, address)
		if err != nil {
			return nil, c.exitIfHopeless(fmt.Errorf("%s: %w", address, err))
		}
		all = append(all, server{address: primary})
		for _, address := range standbys {
			all = append(all, server{address: address, standby: true})
		}
	}
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all, nil
}

func (c *cluster) open(ctx context.Context, to server) (*session, error) {
	conn, standby, err := c.Connect(ctx, to.address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", to.address, err)
	}
	to.standby = to.standby || standby
	return &session{Conn: conn, server: to, name: fmt.Sprint(c.sessions.Add(1))}, nil
}

// find connects to a server that accepts writes, or else to a standby. Only in the second case may it return the other
// kind, because some clusters have no standby.
func (c *cluster) find(ctx context.Context, standby bool) (*session, error) {
	all, err := c.servers(ctx)
	if !standby {
		all = slices.DeleteFunc(all, func(s server) bool { return s.standby })
	}
	for i, to := range all {
		deadline, _ := ctx.Deadline()
		share, cancel := context.WithTimeout(ctx, time.Until(deadline)/time.Duration(len(all)-i))
		s, failed := c.open(share, to)
		cancel()
		if failed == nil {
			if s.standby == standby || standby && i == len(all)-1 {
				return s, nil
			}
			s.Close()
			failed = fmt.Errorf("%s does not accept writes", to.address)
		}
		err = errors.Join(err, failed)
	}
	return nil, c.exitIfHopeless(err)
}

// exitIfHopeless ends the program after a mistake in the cluster file. Once a server has let it in, the same error may
// be the effect of a fault.
func (c *cluster) exitIfHopeless(err error) error {
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound && c.sessions.Load() == 0 && staysUnknown(lookup.Name) {
		log.Fatalf("%v: no machine is called %s", ErrSetup, lookup.Name)
	}
	if errors.Is(err, ErrSetup) && c.sessions.Load() == 0 {
		log.Fatal(err)
	}
	return err
}

// transaction is one attempt to run some steps.
type transaction struct {
	steps   []Step
	record  expect.Transaction // the zero value records nothing
	between func(next int)     // if not nil, it is called before each step and before the commit

	server    string              // the address at which it has run
	found     map[string][]string // the last read of each key
	uncertain bool                // it has failed, but may commit
}

// run runs a transaction, and records its steps and its outcome.
func (s *session) run(ctx context.Context, t *transaction) error {
	err := s.runSteps(ctx, t)
	if err == nil {
		err = s.Commit(ctx)
		t.uncertain = err != nil && !errors.Is(err, ErrAborted) && !errors.Is(err, ErrRefused)
	} else if errors.Is(err, ErrAborted) {
		if failed := s.Rollback(ctx); failed != nil {
			err = failed // which makes the caller close the connection
		}
	}
	switch {
	case err == nil:
		t.record.OK()
		return nil
	case t.uncertain:
		t.record.Unknown()
	default:
		t.record.Failed()
	}
	return fmt.Errorf("%s: %w", s.address, err)
}

func (s *session) runSteps(ctx context.Context, t *transaction) error {
	t.server, t.found = s.address, map[string][]string{}
	if err := s.Begin(ctx); err != nil {
		return err
	}
	for i, step := range t.steps {
		t.wait(i)
		switch step.Kind {
		case Append:
			t.record.Append(step.Key, unpadded(step.Value))
		case Put:
			t.record.Put(step.Key, unpadded(step.Value))
		case Read, Get: // recorded with the answer
		}
		if err := s.Do(ctx, step, func(values ...string) { t.saw(step, values) }); err != nil {
			return err
		}
	}
	t.wait(len(t.steps))
	return ctx.Err()
}

func (t *transaction) wait(next int) {
	if t.between != nil {
		t.between(next)
	}
}

func (t *transaction) saw(step Step, stored []string) {
	values := make([]string, len(stored))
	for i, value := range stored {
		values[i] = unpadded(value)
	}
	t.found[step.Key] = values
	if step.Kind == Read {
		t.record.Read(step.Key, values...)
	} else {
		t.record.Get(step.Key, strings.Join(values, " "))
	}
}

// hasFound reports whether a read has returned a value.
func (t *transaction) hasFound() bool {
	for _, values := range t.found {
		if len(values) > 0 {
			return true
		}
	}
	return false
}

// staysUnknown reports whether a name does not exist although the faults are over. Until then, a DNS outage may hide it.
func staysUnknown(host string) bool {
	if expect.DuringFaults().Err() == nil {
		return false
	}
	_, err := net.DefaultResolver.LookupHost(context.Background(), host)
	return err != nil
}
