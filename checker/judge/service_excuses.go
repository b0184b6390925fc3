package judge

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

var (
	noWorkingMajority = excuse.Declare(excuse.Excuse{
		Name: "no-working-majority", Oracles: []string{oracleService},
		When:  "fewer replicas than a majority, or than min.insync.replicas, work at their usual speed, have caught up, and are connected with each other and with the client",
		Until: "there are enough",
	})
	noMetadataMajority = excuse.Declare(excuse.Excuse{
		Name: "no-metadata-majority", Oracles: []string{oracleService},
		When: "outside partial-faults, the nodes of the working replicas cannot reach a working majority " +
			"of the metadata group, so the cluster cannot tell clients about them",
		Until: "they can",
	})
	takenForDead = excuse.Declare(excuse.Excuse{
		Name: "taken-for-dead", Oracles: []string{oracleService},
		When:  "the client looks for a partition's only replica, which the other nodes must report as offline, because none of them hears its node",
		Until: "one of them hears it",
	})
	silentNode = excuse.Declare(excuse.Excuse{
		Name: "silent-node", Oracles: []string{oracleService},
		When: "the client waits for a node that has meanwhile been cut off from it, without power, paused or " +
			"without a running clock, or whose reset of the connection the network has lost",
		Until: "the node answers, or the client's own timeout ends the connection",
	})
	nextFailover = excuse.Declare(excuse.Excuse{
		Name: "next-failover", Oracles: []string{oracleService},
		When: "a fault has just struck a leader that worked, so another failover begins", Until: "the next look",
	})
	askedInVain = excuse.Declare(excuse.Excuse{
		Name: "asked-in-vain", Oracles: []string{oracleService},
		When:  "franz-go has asked a node that cannot know the leader: one without a replica in a static cluster, or one that is cut off from the leader and may have missed an election",
		Until: "the library may ask again, 5 s later", EngineLimit: true,
	})
	leaderOutOfReach = excuse.Declare(excuse.Excuse{
		Name: "leader-out-of-reach", Oracles: []string{oracleService},
		When: "the leader works, but is cut off from the client, which no node can know", Until: "the client can reach the leader",
	})
	leaderHindered = excuse.Declare(excuse.Excuse{
		Name: "leader-hindered", Oracles: []string{oracleService},
		When: "a fault hinders the leader's disk, or outside partial-faults its links; a disk that hangs counts " +
			"only if leaders do not watch for that, and a full one only if no in-sync replica has room",
		Until: "the fault ends, or another node leads", EngineLimit: true,
	})
)

// noteSilence is called at each sample, and when a fault begins, because it may end before the next sample.
func (c *Service) noteSilence() {
	for _, s := range c.clients {
		for i, h := range c.Hosts {
			if !c.reaches(s, h) || h.Unpowered() || h.Paused() || len(h.Under(schedule.Freeze)) > 0 {
				s.silentNs[i] = c.Now() + int64(SampleEvery) // it may stay so until the next sample
			}
		}
	}
}

// excused reports whether a client need not get an acknowledgement now.
func (c *Service) excused(s *served, g *view.Group) bool {
	awaitsSilent := c.Schedule.Network.LossPPM > 0 && s.MissesReset()
	for i, h := range c.Hosts {
		awaitsSilent = awaitsSilent || s.Awaits(h.ID, s.silentNs[i])
	}
	works := func(h *view.Host) bool { return c.reaches(s, h) && c.works(g, h) }
	known := func(h *view.Host) bool { return works(h) && (c.strict() || c.reachesMetadata(h)) }
	f := c.found
	leader := g.LeaderHost()
	struck := s.leader != nil && !c.intact(g, s.leader)
	s.leader = nil
	if leader != nil && c.intact(g, leader) {
		s.leader = leader
	}
	return f.Excuses(oracleService, noWorkingMajority, !c.enough(g, works)) ||
		f.Excuses(oracleService, noMetadataMajority, !c.enough(g, known)) ||
		f.Excuses(oracleService, takenForDead, len(g.Members) == 1 && s.LacksLeader() && c.seemsDead(g.Members[0].Host)) ||
		f.Excuses(oracleService, silentNode, awaitsSilent) ||
		f.Excuses(oracleService, nextFailover, struck) ||
		f.Excuses(oracleService, askedInVain, s.HeldBy() != 0 && leader != nil && c.cannotKnow(c.Hosts[s.HeldBy()-1], g)) ||
		f.Excuses(oracleService, leaderOutOfReach, leader != nil && c.Working(g) && !c.reaches(s, leader)) ||
		f.Excuses(oracleService, leaderHindered, leader != nil && c.hindered(g, leader))
}

func (c *Service) reaches(s *served, h *view.Host) bool {
	client := world.ClientAddr(s.Number)
	return c.Link(client, h.Addr()).Open() && c.Link(h.Addr(), client).Open()
}

// enough reports whether the hosts that are able could acknowledge a batch together.
func (c *Service) enough(g *view.Group, able func(*view.Host) bool) bool {
	return c.Outages.clique(g, nil, 0, max(g.Quorum(), g.Part.MinISR), able)
}

// works reports whether the replica on a host is not hindered, and has what was committed at the previous sample.
func (c *Service) works(g *view.Group, h *view.Host) bool {
	behind := func(r *view.Replica) bool { return r.Host == h && r.Truth.Durable < *c.committed.of(g) }
	return c.fit(h) && !h.GivenUp && !h.Process.Full && !c.slowed(g, h) && !slices.ContainsFunc(g.Members, behind)
}

func (c *Service) fit(h *view.Host) bool { return h.Fit() || (c.strict() && h.FitOrSlow()) }

// slowed reports whether a host need not work at the usual speed. In a strict run, the far ends of its bad links have
// to.
func (c *Service) slowed(g *view.Group, h *view.Host) bool {
	if c.strict() {
		return len(h.Under(schedule.Degrade)) > 0
	}
	return c.Outages.slowed(g, h)
}

// intact reports whether a host is fit, and connected with all members of a group that run.
func (c *Service) intact(g *view.Group, h *view.Host) bool {
	return h.Fit() && !slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host.Serves() && !c.Connected(h, r.Host) })
}

// cannotKnow reports whether a host can only guess who leads a group. One of three replicas can do better if it has the
// leader's term: the group has no majority without both of them, so it can always name that leader.
func (c *Service) cannotKnow(h *view.Host, g *view.Group) bool {
	i := slices.IndexFunc(g.Members, func(r *view.Replica) bool { return r.Host == h })
	switch {
	case i < 0 && !c.Schedule.Managed:
		return g.Unreplicated == nil
	case c.Connected(h, g.LeaderHost()):
		return false
	case i < 0 || len(g.Members) > 3:
		return true
	}
	m := g.Members[i].Current()
	return m == nil || m.Term != g.Term
}

// seemsDead reports whether other nodes run, and none of them can tell a host from one without power.
func (c *Service) seemsDead(h *view.Host) bool {
	other := func(o *view.Host) bool { return o != h && o.Serves() }
	hears := func(o *view.Host) bool { return other(o) && c.Link(h.Addr(), o.Addr()).Open() }
	return slices.ContainsFunc(c.Hosts, other) && !slices.ContainsFunc(c.Hosts, hears)
}

func (c *Service) reachesMetadata(h *view.Host) bool {
	if !c.Schedule.Managed {
		return true
	}
	g := c.Groups[view.MetadataGroup-1]
	return c.Outages.clique(g, nil, 0, g.Quorum(), func(voter *view.Host) bool { return voter.Fit() && !voter.GivenUp && c.Connected(voter, h) })
}

// hindered reports whether a leader runs, but has a fault because of which the engine does not replace it.
func (c *Service) hindered(g *view.Group, leader *view.Host) bool {
	if !leader.Awake() || (c.Schedule.Engine.StallNs > 0 && len(leader.Under(schedule.StallDisk)) > 0) {
		return false
	}
	if leader.Process.Full && (!leader.Process.Node.KnowsCluster() || c.hasHeirWithRoom(g, leader)) {
		return c.Outages.slowed(g, leader)
	}
	return !c.fit(leader) || leader.Process.Full || (!c.strict() && c.Outages.slowed(g, leader))
}

// hasHeirWithRoom reports whether a leader can hand over at once to a replica that works.
func (c *Service) hasHeirWithRoom(g *view.Group, leader *view.Host) bool {
	inSync := leader.Status(g.ID).ISR
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		h := r.Host
		return h != leader && slices.Contains(inSync, h.ID) && c.works(g, h) && c.Connected(leader, h) &&
			r.Truth.Durable >= g.Leader.Truth.Durable && fullAgo(h, leader) > fullMemory
	})
}
