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

func (c *call) compact() {
	h, m, revision := c.history, c.anyMember(), c.pastRevision()
	h.mu.Lock()
	h.compacting = max(h.compacting, revision)
	h.mu.Unlock()
	_, err := ask(c.deadline(), m.Compact, &pb.CompactionRequest{Revision: revision, Physical: c.chance(30)})
	linearizable.check(!errors.Is(err, rpctypes.ErrGRPCFutureRev), "%v is refused as a future one", saw(m, "a compaction", revision))
	if wasCompacted(err == nil); err == nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.compacted = max(h.compacted, revision)
	}
}

func (c *call) defragment() {
	m := c.anyMember()
	_, err := ask(c.deadline(), m.Defragment, &pb.DefragmentRequest{})
	wasDefragmented(err == nil)
}

// alarms numbers the alarms of a run. Each is raised for another member id, so a delayed request cannot affect a later one.
type alarms struct {
	last   atomic.Uint64
	raised atomic.Uint64 // the one that must not be disarmed now
}

// listAlarms also disarms those that were left behind.
func (c *call) listAlarms() { _, _ = c.tidyAlarms(c.anyMember(), c.deadline()) }

func (c *call) tidyAlarms(m *member, deadline time.Duration) ([]*pb.AlarmMember, error) {
	response, err := ask(deadline, m.Alarm, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	if alarmsListed(err == nil); err != nil {
		return nil, err
	}
	for _, alarm := range response.Alarms {
		noCorruption.check(alarm.Alarm != pb.AlarmType_CORRUPT, "%s lists %v", m.name, alarm)
		if alarm.MemberID != c.alarms.raised.Load() {
			err = errors.Join(err, c.setAlarm(m, pb.AlarmRequest_DEACTIVATE, alarm.MemberID))
		}
	}
	return response.Alarms, err
}

func (c *call) setAlarm(m *member, action pb.AlarmRequest_AlarmAction, id uint64) error {
	_, err := ask(c.patience, m.Alarm, &pb.AlarmRequest{Action: action, MemberID: id, Alarm: pb.AlarmType_NOSPACE})
	return err
}

func (c *call) raiseAlarm() {
	id := c.alarms.last.Add(1)
	c.alarms.raised.Store(id)
	if c.setAlarm(c.anyMember(), pb.AlarmRequest_ACTIVATE, id) == nil {
		log.Printf("alarm %d is raised", id)
		wait(c.faults, c.duration(10*time.Millisecond, 2*time.Second))
		m := c.anyMember()
		err := c.sendPut(m, c.patience, c.newPut(c.anyKey()))
		alarmStays.check(err != nil, "%s accepts a put during alarm %d", m.name, id)
		alarmRefused(errors.Is(err, rpctypes.ErrGRPCNoSpace))
		listed, err := c.tidyAlarms(m, c.patience)
		alarmStays.check(err != nil || slices.ContainsFunc(listed, func(a *pb.AlarmMember) bool { return a.MemberID == id }), "%s does not list alarm %d", m.name, id)
	}
	c.alarms.raised.Store(0)
	for c.setAlarm(c.anyMember(), pb.AlarmRequest_DEACTIVATE, id) != nil && wait(c.faults, 100*time.Millisecond) {
	}
}

type hash struct {
	witness
	sum uint32
}

func (c *call) compareHashes() {
	revision := c.pastRevision()
	for _, m := range c.members {
		_ = c.hash(m, c.deadline(), revision) // a member may be down, behind or compacted
	}
}

// hash compares a member's hash with the earlier ones that cover the same revisions.
func (c *call) hash(m *member, deadline time.Duration, revision int64) error {
	response, err := ask(deadline, m.HashKV, &pb.HashKVRequest{Revision: revision})
	if err != nil {
		return err
	}
	h, covered, got := c.history, [2]int64{revision, response.CompactRevision}, hash{saw(m, "a hash", revision), response.Hash}
	h.mu.Lock()
	defer h.mu.Unlock()
	known, found := h.hashes[covered]
	hashesCompared(found)
	equalHashes.check(!found || known.sum == got.sum, "%v differs from %v, both compacted at %d", got.witness, known.witness, response.CompactRevision)
	h.hashes[covered] = got
	return nil
}

// status does not judge the leader and the term, which a member reads at different moments.
func (c *call) status() {
	m := c.anyMember()
	if response, err := ask(c.deadline(), m.Status, &pb.StatusRequest{}); err == nil {
		leaderNamed(response.Leader != 0)
		c.history.mu.Lock()
		defer c.history.mu.Unlock()
		c.history.advance(saw(m, "a status", response.Header.Revision))
	}
}

func (c *call) moveLeader() {
	target, err := ask(c.deadline(), c.anyMember().Status, &pb.StatusRequest{})
	if err != nil || target.Leader == target.Header.MemberId {
		return
	}
	for _, m := range c.members { // only the leader accepts it
		if _, err := ask(c.deadline(), m.MoveLeader, &pb.MoveLeaderRequest{TargetID: target.Header.MemberId}); err == nil {
			leaderMoved(true)
			return
		}
	}
}

// backUp reads a snapshot of a member, which ends with its SHA-256.
func (c *call) backUp() {
	ctx, cancel := context.WithTimeout(context.Background(), c.deadline())
	defer cancel()
	m := c.anyMember()
	stream, err := m.Snapshot(ctx, &pb.SnapshotRequest{})
	var data []byte
	for err == nil {
		var response *pb.SnapshotResponse
		response, err = stream.Recv()
		data = append(data, response.GetBlob()...)
	}
	if backedUp(errors.Is(err, io.EOF)); stream != nil && errors.Is(err, io.EOF) {
		end := max(len(data)-sha256.Size, 0)
		sum := sha256.Sum256(data[:end])
		wholeBackup.check(bytes.Equal(sum[:], data[end:]), "%s has sent %d bytes", m.name, len(data))
	}
}
