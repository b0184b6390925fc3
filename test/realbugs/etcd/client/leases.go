package main

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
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

	lastLease atomic.Int64 // that was granted
)

// lease has a key that nobody else writes.
type lease struct {
	id      int64
	key     string
	ttl     time.Duration // a part of the granted time, because clocks drift
	safe    time.Time     // until when it must exist
	through *member       // gets the renewals until one fails, as with etcd's library
}

// holdLease gets a lease, renews it for a while, checks it, and then revokes or abandons it.
func (call) holdLease() {
	sent := time.Now()
	grant, _, err := ask((*member).LeaseGrant, &pb.LeaseGrantRequest{TTL: int64(between(1, 5))})
	if err != nil {
		return
	}
	l := &lease{id: grant.ID, key: fmt.Sprintf("lease/%016x", grant.ID), ttl: time.Duration(grant.TTL) * time.Second * 3 / 4}
	l.safe, l.through = sent.Add(l.ttl), anyMember()
	if request(func(ctx context.Context, m *member) error { return sendPut(ctx, m, l.key, l.id) }) != nil {
		return
	}
	lastLease.Store(l.id)
	end, period := sent.Add(duration(time.Second, 30*time.Second)), duration(l.ttl/10, l.ttl/3)
	for pause := period; time.Now().Before(end) && wait(faults, pause); {
		pause = period
		alive, err := l.renew(period)
		outlived(alive && l.safe.Sub(sent) > 2*l.ttl)
		switch {
		case err != nil:
			pause, l.through = max(period/10, 20*time.Millisecond), anyMember()
		case !alive:
			l.inspect(patience, true)
			return
		case chance(20):
			l.inspect(period, false)
		}
	}
	l.inspect(period, false)
	if chance(50) {
		l.revoke()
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

// inspect reads the key of a lease, of which a member may just have said that it has expired.
func (l *lease) inspect(deadline time.Duration, saidExpired bool) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	if !saidExpired && chance(50) {
		response, _ := anyMember().LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: l.id, Keys: true}) // nil after an error
		saidExpired = response.GetTTL() == -1
	}
	asked := time.Now()
	pairs, err := sendRange(ctx, anyMember(), newRange(span{key: l.key}))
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

func (l *lease) revoke() {
	_, m, err := ask((*member).LeaseRevoke, &pb.LeaseRevokeRequest{ID: l.id})
	if err != nil {
		return
	}
	wasRevoked(true)
	at := time.Since(began).Seconds()
	alive, _ := l.renew(patience)
	leaseRevokes.note(!alive, "%s is renewed after %s has revoked it at %.3fs", l.key, m.name, at)
	pairs, _ := requestRange(newRange(everything))
	kept := slices.ContainsFunc(pairs, func(pair *mvccpb.KeyValue) bool { return pair.Lease == l.id })
	leaseRevokes.note(!kept, "%s has keys after %s has revoked it at %.3fs", l.key, m.name, at)
}
