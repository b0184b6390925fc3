package programs

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// These are the defaults of resolv.conf(5).
const (
	lookupTimeout  = 5 * time.Second
	lookupAttempts = 2
)

// awaitResolver returns the error with which a DNS outage ends the lookup of a host, or nil. It may wait.
func (m *Machine) awaitResolver(ctx context.Context, host string) error {
	var owners []netmodel.Addr
	if ips := m.lookupHost(host); len(ips) > 0 {
		owner, _ := m.owner(ips[0])
		if _, err := netip.ParseAddr(host); err == nil || host == "" || owner == m.addr { // these need no resolver
			return nil
		}
		owners = append(owners, owner)
	}
	for range lookupAttempts {
		answer := world.Lookup(m.w.sim, m.addr, host, owners)
		if answer == "" {
			return nil
		}
		if answer != schedule.AnswerNone {
			m.sleep(ctx, time.Millisecond) // a program that tries again at once must see the end of the fault
			if answer == schedule.AnswerNXDomain {
				return &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
			}
			return &net.DNSError{Err: "server misbehaving", Name: host, IsTemporary: true}
		}
		m.sleep(ctx, lookupTimeout)
		if ctx.Err() != nil {
			err := contextError(ctx)
			late := errors.Is(err, context.DeadlineExceeded)
			return &net.DNSError{UnwrapErr: err, Err: err.Error(), Name: host, IsTimeout: late, IsTemporary: late}
		}
	}
	return &net.DNSError{Err: "i/o timeout", Name: host, IsTimeout: true, IsTemporary: true}
}

// sleep waits for some time, or until the context ends. The caller holds the world's lock.
func (m *Machine) sleep(ctx context.Context, d time.Duration) {
	w := m.newWaiter()
	over := false
	timer := m.w.sim.Scheduler.After(d, func() {
		over = true
		w.wake()
	})
	defer timer.Stop()
	defer context.AfterFunc(ctx, func() {
		m.w.mu.Lock()
		defer m.w.mu.Unlock()
		w.cond.Broadcast()
	})()
	for !over && ctx.Err() == nil {
		w.cond.Wait()
	}
}
