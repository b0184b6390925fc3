package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	leaseStays   promise = "a lease that is renewed in time stays"
	leaseKnown   promise = "no member calls a lease expired while it is renewed in time and has its key"
	leaseRevokes promise = "a revoked lease has no keys, and cannot be renewed"
)

var (
	outlived   = expect.Sometimes("a lease is renewed beyond its first time to live")
	wasRevoked = expect.Sometimes("a lease is revoked")
)

// lease has a key that nobody else writes.
type lease struct {
	id      int64
	key     string
	ttl     time.Duration // a part of the granted time, because clocks drift
	safe    time.Time     // until when it must exist
	through *member       // gets the renewals until one fails, as with etcd's library
}

// holdLease gets a lease, renews it for a while, and then revokes or abandons it.
func (c *call) holdLease() {
	sent := time.Now()
	grant, err := ask(c.patience, c.anyMember().LeaseGrant, &pb.LeaseGrantRequest{TTL: int64(c.between(1, 5))})
	if err != nil {
		return
	}
	l := &lease{id: grant.ID, key: fmt.Sprintf("lease/%016x", grant.ID), ttl: time.Duration(grant.TTL) * time.Second * 3 / 4}
	l.safe, l.through = sent.Add(l.ttl), c.anyMember()
	put := c.newPut(l.key)
	put.Lease = l.id
	if c.sendPut(c.anyMember(), l.ttl/2, put) != nil {
		return
	}
	c.lease.Store(l.id)
	end, period := sent.Add(c.duration(time.Second, 30*time.Second)), c.duration(l.ttl/10, l.ttl/3)
	for pause := period; time.Now().Before(end) && wait(c.faults, pause); {
		pause = period
		alive, err := l.renew(period)
		outlived(alive && l.safe.Sub(sent) > 2*l.ttl)
		switch {
		case err != nil:
			pause, l.through = max(period/10, 20*time.Millisecond), c.anyMember()
		case !alive:
			c.inspect(l, c.patience, true)
			return
		case c.chance(20):
			c.inspect(l, period, c.chance(50) && c.saidExpired(l, period))
		}
	}
	if c.chance(50) {
		c.revoke(l)
	}
}

// renew sends one keep-alive. Once a renewal has come too late, etcd may be about to revoke the lease, so later ones promise nothing.
func (l *lease) renew(deadline time.Duration) (alive bool, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	sent := time.Now()
	stream, err := l.through.LeaseKeepAlive(ctx)
	if err != nil {
		return false, err
	}
	if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: l.id}); err != nil {
		return false, err
	}
	response, err := stream.Recv()
	if err != nil {
		return false, err
	}
	if response.TTL > 0 && time.Now().Before(l.safe) {
		l.safe = sent.Add(l.ttl)
	}
	return response.TTL > 0, nil
}

func (c *call) saidExpired(l *lease, deadline time.Duration) bool {
	response, err := ask(deadline, c.anyMember().LeaseTimeToLive, &pb.LeaseTimeToLiveRequest{ID: l.id, Keys: true})
	return err == nil && response.TTL == -1
}

// inspect reads the key of a lease, of which a member may just have said that it has expired.
func (c *call) inspect(l *lease, deadline time.Duration, saidExpired bool) {
	asked := time.Now()
	pairs, err := c.sendRange(c.anyMember(), deadline, newRange(span{key: l.key}))
	if err != nil {
		return
	}
	gone := time.Now()
	if saidExpired {
		gone = asked
		leaseKnown.note(len(pairs) == 0 || asked.After(l.safe), "%s is called expired at %.3fs", l.key, asked.Sub(began).Seconds())
	}
	leaseStays.note(len(pairs) > 0 || gone.After(l.safe), "%s is gone at %.3fs, but was granted or renewed at %.3fs for more than %v",
		l.key, gone.Sub(began).Seconds(), l.safe.Add(-l.ttl).Sub(began).Seconds(), l.ttl)
}

func (c *call) revoke(l *lease) {
	m := c.anyMember()
	if _, err := ask(c.deadline(), m.LeaseRevoke, &pb.LeaseRevokeRequest{ID: l.id}); err != nil {
		return
	}
	wasRevoked(true)
	at := time.Since(began).Seconds()
	alive, _ := l.renew(c.patience)
	leaseRevokes.note(!alive, "%s is renewed after %s has revoked it at %.3fs", l.key, m.name, at)
	pairs, _ := c.sendRange(c.anyMember(), c.patience, newRange(everything))
	kept := slices.ContainsFunc(pairs, func(pair *mvccpb.KeyValue) bool { return pair.Lease == l.id })
	leaseRevokes.note(!kept, "%s has keys after %s has revoked it at %.3fs", l.key, m.name, at)
}
