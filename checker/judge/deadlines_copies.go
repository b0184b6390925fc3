package judge

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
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

// snapshotFetch is how far a replica has got with a snapshot since it last applied an entry.
type snapshotFetch struct {
	applied uint64
	bytes   int64 // the largest size of the group's files on its disk; fetching the same files again does not raise it
	refused bool  // its node was busy with other snapshots
}

func (c *Deadlines) fetchOf(m *view.Member) *snapshotFetch {
	f := c.fetches.of(m)
	if f.applied != m.Applied {
		*f = snapshotFetch{applied: m.Applied}
	}
	return f
}

// noteFetches looks at the replicas that are behind and have the manifest of a snapshot on their disk.
func (c *Deadlines) noteFetches() {
	for _, g := range c.Groups {
		if g.Deleted || g.Unreplicated != nil || g.LeaderHost() == nil {
			continue
		}
		eachMember(g, func(m *view.Member) {
			disk := m.Replica.Host.Disk()
			if m.Applied >= g.Leader.Current().Applied || disk.Size(groupDir(g)+"/"+ship.Prefix+"manifest") <= 0 {
				return
			}
			*c.fetchedNs.of(g) = c.Now()
			f := c.fetchOf(m)
			if bytes := disk.SizeOf(groupDir(g)); bytes > f.bytes {
				f.bytes = bytes
				*c.pieceNs.of(m.Host.Process) = c.Now()
			}
		})
	}
}

// noteRefusal is called when a replica could not fetch a snapshot.
func (c *Deadlines) noteRefusal(m *view.Member, e *env.Event) {
	if strings.Contains(e.Text, ship.ErrBusy.Error()) {
		c.fetchOf(m).refused = true
	}
}

// fetchSteps returns a number that changes when a replica gets new pieces of a snapshot. A node fetches only a few
// snapshots at a time, so for a replica that has to wait for its turn, the pieces of the others count, too.
func (c *Deadlines) fetchSteps(oracle string, m *view.Member) uint64 {
	f := c.fetchOf(m)
	if c.found.Excuses(oracle, snapshotsQueued, f.refused) {
		return uint64(*c.pieceNs.of(m.Host.Process))
	}
	return uint64(f.bytes)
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
