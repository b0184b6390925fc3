package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"log"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	equalHashes  promise = "members have equal hashes at equal revisions"
	noCorruption promise = "no member is reported as corrupt"
	alarmStays   promise = "an alarm is listed, and stops puts, until it is disarmed"
	wholeBackup  promise = "a backup matches its checksum"
)

var (
	wasCompacted    = expect.Sometimes("a compaction is acknowledged")
	wasDefragmented = expect.Sometimes("a member is defragmented")
	alarmsListed    = expect.Sometimes("the alarms are listed")
	alarmRefused    = expect.Sometimes("an alarm stops a put")
	hashesCompared  = expect.Sometimes("two hashes are compared")
	leaderNamed     = expect.Sometimes("a status names a leader")
	leaderMoved     = expect.Sometimes("the leadership is moved")
	backedUp        = expect.Sometimes("a backup is complete")
)

func (c call) compact() {
	known.mu.Lock()
	known.compacting = max(known.compacting, c.revision)
	known.mu.Unlock()
	_, m, err := ask((*member).Compact, &pb.CompactionRequest{Revision: c.revision, Physical: chance(30)})
	linearizable.check(!errors.Is(err, rpctypes.ErrGRPCFutureRev), "%v is refused as a future one", saw(m, "a compaction", c.revision))
	if wasCompacted(err == nil); err == nil {
		known.mu.Lock()
		defer known.mu.Unlock()
		known.compacted = max(known.compacted, c.revision)
	}
}

func (call) defragment() {
	_, _, err := ask((*member).Defragment, &pb.DefragmentRequest{})
	wasDefragmented(err == nil)
}

// alarms numbers the alarms of a run. Each is raised for another member id, so a delayed request cannot affect a later one.
var alarms struct {
	last   atomic.Uint64
	raised atomic.Uint64 // the one that must not be disarmed now
}

// listAlarms also disarms those that were left behind.
func (call) listAlarms() {
	_ = request(func(ctx context.Context, m *member) error { _, err := tidyAlarms(ctx, m); return err })
}

func tidyAlarms(ctx context.Context, m *member) ([]*pb.AlarmMember, error) {
	response, err := m.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	if alarmsListed(err == nil); err != nil {
		return nil, err
	}
	for _, alarm := range response.Alarms {
		noCorruption.check(alarm.Alarm != pb.AlarmType_CORRUPT, "%s lists %v", m.name, alarm)
		if alarm.MemberID != alarms.raised.Load() {
			err = errors.Join(err, setAlarm(pb.AlarmRequest_DEACTIVATE, alarm.MemberID))
		}
	}
	return response.Alarms, err
}

func setAlarm(action pb.AlarmRequest_AlarmAction, id uint64) error {
	_, _, err := ask((*member).Alarm, &pb.AlarmRequest{Action: action, MemberID: id, Alarm: pb.AlarmType_NOSPACE})
	return err
}

func (c call) raiseAlarm() {
	id := alarms.last.Add(1)
	alarms.raised.Store(id)
	if setAlarm(pb.AlarmRequest_ACTIVATE, id) == nil {
		log.Printf("alarm %d is raised", id)
		wait(faults, duration(10*time.Millisecond, 2*time.Second))
		_ = request(func(ctx context.Context, m *member) error {
			err := sendPut(ctx, m, keyName(c.key), 0)
			alarmStays.check(err != nil, "%s accepts a put during alarm %d", m.name, id)
			alarmRefused(errors.Is(err, rpctypes.ErrGRPCNoSpace))
			listed, err := tidyAlarms(ctx, m)
			alarmStays.check(err != nil || slices.ContainsFunc(listed, func(a *pb.AlarmMember) bool { return a.MemberID == id }), "%s does not list alarm %d", m.name, id)
			return err
		})
	}
	alarms.raised.Store(0)
	for setAlarm(pb.AlarmRequest_DEACTIVATE, id) != nil && wait(faults, 100*time.Millisecond) {
	}
}

type hash struct {
	witness
	sum uint32
}

func (c call) compareHashes() {
	for _, m := range members { // it may be down, behind or compacted
		_ = load.Try(func(ctx context.Context) error { return compareHash(ctx, m, c.revision) })
	}
}

// compareHash compares a member's hash with the earlier ones that cover the same revisions.
func compareHash(ctx context.Context, m *member, revision int64) error {
	response, err := m.HashKV(ctx, &pb.HashKVRequest{Revision: revision})
	if err != nil {
		return err
	}
	h, covered, got := known, [2]int64{revision, response.CompactRevision}, hash{saw(m, "a hash", revision), response.Hash}
	h.mu.Lock()
	defer h.mu.Unlock()
	other, found := h.hashes[covered]
	hashesCompared(found)
	equalHashes.check(!found || other.sum == got.sum, "%v differs from %v, both compacted at %d", got.witness, other.witness, response.CompactRevision)
	h.hashes[covered] = got
	return nil
}

// status does not judge the leader and the term, which a member reads at different moments.
func (call) status() {
	response, m, err := ask((*member).Status, &pb.StatusRequest{})
	if leaderNamed(response.GetLeader() != 0); err == nil {
		known.mu.Lock()
		defer known.mu.Unlock()
		known.advance(saw(m, "a status", response.Header.Revision))
	}
}

func (call) moveLeader() {
	target, _, err := ask((*member).Status, &pb.StatusRequest{})
	if err != nil || target.Leader == target.Header.MemberId {
		return
	}
	move := &pb.MoveLeaderRequest{TargetID: target.Header.MemberId}
	leaderMoved(slices.ContainsFunc(members, func(m *member) bool { // only the leader accepts it
		return load.Try(func(ctx context.Context) error { _, err := m.MoveLeader(ctx, move); return err }) == nil
	}))
}

// backUp reads a snapshot of a member, which ends with its SHA-256.
func (call) backUp() {
	backedUp(request(func(ctx context.Context, m *member) error {
		stream, err := m.Snapshot(ctx, &pb.SnapshotRequest{})
		var data []byte
		for ; err == nil; load.Stall() {
			var response *pb.SnapshotResponse
			response, err = stream.Recv()
			data = append(data, response.GetBlob()...)
		}
		if stream == nil || !errors.Is(err, io.EOF) {
			return err
		}
		end := max(len(data)-sha256.Size, 0)
		sum := sha256.Sum256(data[:end])
		wholeBackup.check(bytes.Equal(sum[:], data[end:]), "%s has sent %d bytes", m.name, len(data))
		return nil
	}) == nil)
}
