package judge

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// unsettledState checks the metadata of the cluster after the faults. It returns the first thing
// that is not yet as it must be, or "" if the cluster has recovered. For example, a
// partition may not be on its target nodes yet. Nodes and
// partitions must be checked only when all nodes are healed, because a partition cannot always recover
// while a node is still broken.
func (c *Recovery) unsettledState() string {
	s := c.Latest()
	for _, h := range c.Hosts {
		if h.Absent() {
			continue
		}
		if own := h.Process.Node.Cluster(); own == nil || own.Version() != s.Version() {
			return fmt.Sprintf("node %d does not have the newest state of the cluster", h.ID)
		}
		if n, known := s.Node(h.ID); !known || n.State == metadata.Joining || n.Incarnation != h.Process.Announced {
			return fmt.Sprintf("node %d has not registered itself", h.ID)
		}
	}
	for t := range s.Topics() {
		if t.Deleting {
			return fmt.Sprintf("topic %d, %s, is still being deleted", t.ID, t.Name)
		}
		for p := range s.Partitions(t) {
			if problem := cmp.Or(c.unfulfilled(s, p), unreplaced(s, p), stunted(s, p), c.outdatedSettings(s, p)); problem != "" {
				return fmt.Sprintf("group %d: %s", p.Group, problem)
			}
		}
	}
	return c.orphans(s)
}

// unsettledMetadata returns why the metadata group has not recovered after its nodes were healed, or
// "".
func (c *Recovery) unsettledMetadata(g *view.Group) string {
	if !c.Working(g) {
		return "no leader is working"
	}
	at := g.Leader.Current().Applied
	for _, r := range slices.Concat(g.Members, g.Others) {
		m := r.Current()
		switch {
		case r.Host.Absent() || !c.MustKeepUp(r):
		case m == nil || m.Fenced:
			return fmt.Sprintf("node %d has no working replica", r.Host.ID)
		case m.Applied != at:
			return fmt.Sprintf("node %d has applied index %d, the leader %d", r.Host.ID, m.Applied, at)
		}
	}
	return ""
}

// unfulfilled returns how a partition's replicas differ from its target
// replicas, or "". They may differ if the cluster has too few nodes.
func (c *Recovery) unfulfilled(s *metadata.State, p *metadata.Partition) string {
	if c.found.Excuses(checker.Convergence, tooFewNodes, lacksNodes(s, p)) {
		return ""
	}
	g, have := c.Groups[p.Group-1], []env.NodeID(nil)
	for _, r := range g.Members {
		have = append(have, r.Host.ID)
	}
	targets := slices.Sorted(slices.Values(p.Targets))
	switch {
	case g.Joint || !slices.Equal(have, targets):
		return fmt.Sprintf("its target nodes are %v, but its replicas are on %v", targets, have)
	case p.Moving():
		return "its replicas have not reported that they are on their target nodes"
	}
	return ""
}

// outdatedSettings returns how the settings of a partition's logs differ from those of its topic, or "".
func (c *Recovery) outdatedSettings(s *metadata.State, p *metadata.Partition) string {
	g, configs := c.Groups[p.Group-1], s.ConfigsOf(p)
	segmentBytes, _ := configs.Get(metadata.SegmentBytes)
	if c.found.Excuses(checker.Convergence, tooFewNodes, g.Part.MinISR > g.Present()) {
		return "" // the leader cannot propose anything
	}
	for _, r := range g.Members {
		if !r.Host.Serves() {
			continue
		}
		log, ok := r.Host.Process.Node.Log(g.ID)
		if !ok {
			continue
		}
		has := log.Settings()
		outdated := has.SegmentBytes != segmentBytes || has.RetentionBytes != g.Part.RetentionBytes || has.RetentionMs != g.Part.RetentionMs
		if outdated && !c.found.Excuses(checker.Convergence, damagedSettings, r.StillDamaged()) {
			return fmt.Sprintf("the log on node %d has segments of %d bytes, and keeps %d bytes for %d ms; its topic says %d, %d and %d", r.Host.ID,
				has.SegmentBytes, has.RetentionBytes, has.RetentionMs, segmentBytes, g.Part.RetentionBytes, g.Part.RetentionMs)
		}
	}
	return ""
}

// orphans looks for files of a group on a node that should have no replica of that group. It
// returns a description of the first such file, or "".
func (c *Recovery) orphans(s *metadata.State) string {
	for _, h := range c.Hosts {
		if h.Absent() {
			continue
		}
		for _, name := range h.Disk().Files() {
			id, ok := schedule.GroupOfFile(name)
			if !ok || id == view.MetadataGroup {
				continue
			}
			p := s.Partition(id)
			if p == nil || (!slices.Contains(p.Targets, h.ID) &&
				!c.found.Excuses(checker.Convergence, tooFewNodes, lacksNodes(s, p))) {
				return fmt.Sprintf("node %d still has %s", h.ID, name)
			}
		}
	}
	return ""
}
