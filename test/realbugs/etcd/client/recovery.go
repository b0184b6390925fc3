package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	recovers     promise = "every member serves reads and writes when the faults are over"
	leasesExpire promise = "a lease that is not renewed expires, and its keys are deleted"
)

const (
	// recoveryTime is generous, because members notice a silent connection only through TCP keep-alive.
	recoveryTime = 5 * time.Minute
	lastDeadline = 2 * time.Second
)

// checkRecovery reads everything from each member, writes through each, and compares them once more.
func (c *call) checkRecovery() {
	c.eventually(recovers, func(m *member) error {
		if _, err := c.tidyAlarms(m, lastDeadline); err != nil {
			return err
		}
		if _, err := c.sendRange(m, lastDeadline, newRange(everything)); err != nil {
			return err
		}
		return c.sendPut(m, lastDeadline, c.newPut(c.anyKey()))
	})
	c.eventually(leasesExpire, func(m *member) error {
		leases, err := ask(lastDeadline, m.LeaseLeases, &pb.LeaseLeasesRequest{})
		if len(leases.GetLeases()) > 0 {
			return fmt.Errorf("it has the lease %016x", leases.Leases[0].ID)
		}
		pairs, rangeErr := c.sendRange(m, lastDeadline, newRange(everything))
		for _, pair := range pairs {
			if pair.Lease != 0 {
				return fmt.Errorf("%s has the lease %016x", pair.Key, pair.Lease)
			}
		}
		return errors.Join(err, rangeErr)
	})
	revision := c.history.bounds().latest.revision
	c.eventually(recovers, func(m *member) error { return c.hash(m, lastDeadline, revision) })
}

// eventually tries something with each member until it succeeds. After a failure it connects anew, since the old connection may be dead.
func (c *call) eventually(p promise, try func(*member) error) {
	for _, m := range c.members {
		first := time.Now()
		for err := try(m); err != nil; err = try(m) {
			p.check(time.Since(first) < recoveryTime, "%s after %v: %v", m.name, recoveryTime, err)
			m.close()
			wait(context.Background(), 200*time.Millisecond+time.Since(first)/4)
			*m = *dial(m.address)
		}
	}
}
