package judge

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/view"
	"github.com/lockstep-log/lockstep/sim"
)

// This file says how long it may take to copy logs to other nodes.

func groupDir(g *view.Group) string { return "groups/" + strconv.FormatUint(uint64(g.ID), 10) }

// sender returns the host whose files a copy of the group gets, or nil. During an election, that is the last leader.
func sender(g *view.Group) *view.Host {
	if h := g.LeaderHost(); h != nil || g.Leader == nil {
		return h
	}
	return g.Leader.Host
}

// copyTime returns how long it may take to send the bytes of a group to another node.
func (c *Deadlines) copyTime(g *view.Group) time.Duration {
	bytes := int64(0)
	if h := sender(g); h != nil {
		bytes = h.Disk().SizeOf(groupDir(g))
	}
	rate := int64(1 << 20)
	for _, one := range []int64{c.Schedule.Engine.ShipBytesPerSecond, c.Schedule.Network.BytesPerSecond} {
		rate = min(rate, cmp.Or(one, rate))
	}
	return 4 * time.Duration(bytes/max(rate/1000, 1)) * time.Millisecond
}

// throttledCopies returns how long a node needs to fetch all logs if the schedule limits the speed of that, and otherwise 0.
func (c *Deadlines) throttledCopies() (all sim.Time) {
	for _, g := range c.Groups {
		if c.Schedule.Engine.ShipBytesPerSecond > 0 && !g.Deleted {
			all += sim.Time(c.copyTime(g))
		}
	}
	return all
}

// snapshotFetch is a snapshot that a replica is fetching.
type snapshotFetch struct {
	replica *view.Replica
	bytes   int64 // the size of the group's files on the replica's disk, which include the fetched ones
}

// noteFetches notes the replicas that are behind and have the manifest of a snapshot on their disk.
func (c *Deadlines) noteFetches() {
	c.fetches = c.fetches[:0]
	for _, g := range c.Groups {
		if g.Deleted || g.Unreplicated != nil || g.LeaderHost() == nil {
			continue
		}
		eachMember(g, func(m *view.Member) {
			disk := m.Replica.Host.Disk()
			if m.Applied < g.Leader.Current().Applied && disk.Size(groupDir(g)+"/"+ship.Prefix+"manifest") > 0 {
				*c.fetchedNs.of(g) = c.Now()
				c.fetches = append(c.fetches, snapshotFetch{m.Replica, disk.SizeOf(groupDir(g))})
			}
		})
	}
}

// fetchedBeside returns a number that changes while the node of a replica fetches the snapshots of other groups. A node
// fetches only a few at a time, so the replica may have to wait for them.
func (c *Deadlines) fetchedBeside(oracle string, r *view.Replica) uint64 {
	bytes := int64(0)
	for _, f := range c.fetches {
		if f.replica != r && f.replica.Host == r.Host {
			bytes += f.bytes
		}
	}
	if !c.found.Excuses(oracle, snapshotsQueued, bytes > 0) {
		return 0
	}
	return uint64(bytes)
}

// fetchWaits returns how long replicas may wait for answers and for their disks while they fetch the snapshots that
// were under way since the given time. They fetch and sync one file after the other, a few pieces at a time. With tiny
// segments and pieces, that takes much longer than copyTime.
func (c *Deadlines) fetchWaits(since sim.Time) time.Duration {
	disk, network := &c.Schedule.Disk, &c.Schedule.Network
	cfg := ship.Config{
		ChunkBytes: int(c.Schedule.Engine.ChunkBytes), Window: int(c.Schedule.Limits["Ship.Window"]),
		StageSyncBytes: c.Schedule.Engine.StageSyncBytes,
	}.WithDefaults()
	roundBytes := int64(cfg.ChunkBytes * cfg.Window)
	roundNs := 2*(network.BaseNs+network.JitterNs) + disk.WriteNs + disk.JitterNs
	allNs := int64(0)
	for _, g := range c.Groups {
		h := sender(g)
		if fetched := *c.fetchedNs.of(g); fetched == 0 || fetched < since || h == nil {
			continue
		}
		dir := groupDir(g) + "/"
		for _, name := range h.Disk().Files() {
			if strings.HasPrefix(name, dir) {
				size := h.Disk().Size(name)
				rounds := 1 + size/roundBytes
				syncs := fetchSyncs(size / max(cfg.StageSyncBytes, roundBytes))
				allNs += rounds*roundNs + syncs*(disk.SyncNs+disk.JitterNs)
			}
		}
	}
	return time.Duration(allNs)
}

// fetchSyncs returns the number of syncs for a fetched file whose progress is saved so often. Each save syncs the file
// and the record of its progress. The directory is synced at the first save, and again when such a file is complete.
func fetchSyncs(saves int64) int64 {
	if saves == 0 {
		return 1
	}
	return 1 + 2*saves + 2
}
