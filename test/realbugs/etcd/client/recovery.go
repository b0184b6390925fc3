package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	recovers     promise = "every member serves reads and writes when the faults are over"
	leasesExpire promise = "a lease that is not renewed expires, and its keys are deleted"
)

// checkRecovery reads everything from each member, writes through each, and compares them once more.
func checkRecovery() {
	eventually(recovers, func(ctx context.Context, m *member) error {
		if _, err := tidyAlarms(ctx, m); err != nil {
			return err
		}
		if _, err := sendRange(ctx, m, newRange(everything)); err != nil {
			return err
		}
		return sendPut(ctx, m, keyName(0), 0)
	})
	eventually(leasesExpire, func(ctx context.Context, m *member) error {
		leases, err := m.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
		if len(leases.GetLeases()) > 0 {
			return fmt.Errorf("it has the lease %016x", leases.Leases[0].ID)
		}
		pairs, rangeErr := sendRange(ctx, m, newRange(everything))
		for _, pair := range pairs {
			if pair.Lease != 0 {
				return fmt.Errorf("%s has the lease %016x", pair.Key, pair.Lease)
			}
		}
		return errors.Join(err, rangeErr)
	})
	revision := known.bounds().latest.revision
	eventually(recovers, func(ctx context.Context, m *member) error { return compareHash(ctx, m, revision) })
}

// eventually tries something with each member until it succeeds. After a failure it connects anew, since the old connection may be dead.
func eventually(p promise, attempt func(context.Context, *member) error) {
	for _, m := range members {
		held := expect.Eventually(string(p), func(ctx context.Context) error {
			err := attempt(ctx, m)
			if err == nil {
				return nil
			}
			m.close()
			*m = *dial(m.address)
			return fmt.Errorf("%s: %w", m.name, err)
		})
		if !held {
			os.Exit(0)
		}
	}
}
