package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// chooseCore chooses the nodes that are healed when the time for faults is over. Without
// HealQuorum, these are all nodes. With HealQuorum, they are a random selection that still holds a
// quorum of every group. Damaged replicas do not count towards a quorum. If a group has no quorum
// without its damaged replicas, all nodes are healed. The selected nodes must also accept records
// with correct timestamps. Nodes with wrong clocks may refuse such records (see canTellTime).
func (c *Cluster) chooseCore() []*host {
	core := slices.Clone(c.present())
	if c.schedule.Heal != HealQuorum || !c.holdsQuorums(core) {
		return core
	}
	draw := sim.NewRand(c.schedule.Seed, "core", 0)
	order := slices.Clone(core)
	draw.Shuffle(len(order), func(i, k int) { order[i], order[k] = order[k], order[i] })
	leave := 1 + draw.Pick(len(order))
	for _, h := range order {
		without := slices.DeleteFunc(slices.Clone(core), func(o *host) bool { return o == h })
		if leave > 0 && c.holdsQuorums(without) && c.canTellTime(without) {
			core = without
			leave--
		}
	}
	return core
}

// holdsQuorums reports whether the nodes hold a quorum of undamaged replicas of
// every raft group.
func (c *Cluster) holdsQuorums(nodes []*host) bool {
	for _, g := range c.groups {
		if g.unreplicated == nil && !g.deleted && g.undamaged(nodes) < g.quorum() {
			return false
		}
	}
	return true
}

// canTellTime reports whether the nodes accept records with correct timestamps even if they receive
// nothing from other nodes. The result is true if the nodes are a majority of the cluster, or if
// the wall clock of at least one of them is not far behind. The reason: in a minority, a restarted
// node compares timestamps with a single clock: of all clocks that the node knows, the one that is
// furthest ahead (see engine/clocks). If even that clock is far behind, a correct timestamp seems
// to be in the future. The node then refuses the record until it knows the clocks of a majority.
func (c *Cluster) canTellTime(nodes []*host) bool {
	now := c.k.Now()
	return 2*len(nodes) > len(c.present()) || slices.ContainsFunc(nodes, func(h *host) bool {
		return h.clock.wall(now) >= epochNs+now-int64(time.Hour)/2
	})
}

// undamaged returns how many undamaged replicas of the group are on the given nodes.
func (g *group) undamaged(nodes []*host) int {
	n := 0
	for _, r := range g.members {
		if slices.Contains(nodes, r.host) && !r.damaged() {
			n++
		}
	}
	return n
}

// heal ends all faults of the schedule, and no further ones begin. It heals the nodes in `core`,
// which must then recover without the other nodes. So heal breaks all other nodes on purpose, for
// example by a crash. These nodes stay broken until healRest is called.
func (c *Cluster) heal(core []*host) {
	c.lookAtAll()
	c.healed = true
	for _, a := range c.active {
		c.abandon(a)
	}
	c.active = nil
	c.lastingFaultsEnd()
	for _, fl := range c.flapping {
		fl.timer.Stop()
	}
	c.flapping = nil
	for _, h := range c.hosts {
		h.armed = nil
	}
	c.healedNs = c.k.Now()
	c.core = core
	var rest []string
	for _, h := range c.present() {
		if !slices.Contains(core, h) {
			rest = append(rest, fmt.Sprintf("node %d %s", h.id, c.breakNode(h)))
		}
	}
	c.mark(Mark{Kind: MarkHealed, Nodes: ids(core), Text: strings.Join(rest, ", ")})
	c.healNodes(core)
}

// abandon marks a fault as ended without undoing it, if healNodes removes its effects. Other
// faults are undone. For example, swapped disks are put back, as an operator would do.
func (c *Cluster) abandon(a *activeFault) {
	if a.over {
		return
	}
	if !kinds[a.fault.Kind].healed {
		c.undo(a)
		return
	}
	a.over, a.strike.EndNs = true, c.k.Now()
	c.recordFault(a.fault, a.targets, 1)
	c.probes.Ended(a.fault, ids(a.targets))
}

// healNodes removes all effects of faults on the given nodes, on the links between them and on their
// links to clients. Then it starts the nodes. Damage to disks stays.
func (c *Cluster) healNodes(nodes []*host) {
	c.wholeNs = c.k.Now()
	c.healLinks(nodes)
	for _, h := range nodes {
		if h.clock.still {
			h.thaw()
		}
		h.faults = nil
		h.applyFaults()
		h.healDisk()
		if h.paused > 0 {
			h.paused = 0
			h.resume()
		}
	}
	for _, h := range nodes {
		if h.lostNs != 0 {
			continue
		}
		h.down = 0
		h.resetBatchLimit()
		if h.blank {
			h.replaceDisk()
			continue
		}
		h.startUnlessDown()
	}
	c.reassess()
}

// replaceDisk formats the empty disk of a node, as an operator would do, and starts the node. If a
// crash or an error interrupts the formatting, it begins again.
func (h *host) replaceDisk() {
	h.crash()
	h.attended = true
	if len(h.disk.Files()) > 0 {
		h.disk.Lose()
		h.disk.Replace()
	}
	mode := engine.FormatReplace
	if h.newcomer {
		mode = engine.FormatJoin
	}
	h.formatAs(mode, func(err error) {
		p := h.process
		if err == nil {
			h.blank, h.reformatted, h.newcomer = false, !h.newcomer, false
		} else if short := errors.Is(err, env.ErrNoSpace) && h.disk.Stats().NoSpace > h.roomRefusals; !short && !h.refused() {
			h.c.found.Violate(oracleCrash, fmt.Sprintf("node %d cannot be formatted again: %v", h.id, err))
		}
		h.c.k.After(0, func() { h.formatted(p, err) })
	})
}

// formatted is called when a process has tried to format the disk. It ends the process and starts
// the node. After an error the node starts a little later.
func (h *host) formatted(p *process, err error) {
	if h.process != p {
		return
	}
	h.endProcess()
	h.disk.Crash()
	if err == nil {
		h.startUnlessDown()
		return
	}
	h.c.k.After(time.Duration(h.c.schedule.Engine.RestartNs), h.startUnlessDown)
}

func (c *Cluster) healLinks(nodes []*host) {
	for i, a := range nodes {
		for _, b := range nodes[i+1:] {
			c.healLink(a.addr(), b.addr())
			c.healLink(b.addr(), a.addr())
		}
		for n := range c.clients() {
			c.healLink(clientAddr(n), a.addr())
			c.healLink(a.addr(), clientAddr(n))
		}
	}
}

func (c *Cluster) healLink(from, to netmodel.Addr) {
	l := c.link(from, to)
	if l.clogs > 0 {
		c.net.Unclog(from, to)
	}
	if len(l.degradedBy) > 0 {
		c.net.ResetLink(from, to)
	}
	cut := l.cuts > 0
	*l = link{resetAt: l.resetAt}
	if cut {
		c.net.Heal(from, to)
	}
}

// healDisk ends the faults of the disk that are not stacked.
func (h *host) healDisk() {
	h.diskFaults = diskFaults{refusals: h.refusals, roomRefusals: h.roomRefusals, short: h.short, shortageEnd: h.shortageEnd}
	for _, o := range h.writeFaults {
		o.over = true
	}
	h.writeFaults = nil
	h.disk.Unstall()
	h.disk.FailNextSync(0)
	h.disk.ForgetNextWrites()
}

// breakNode breaks a node in a random way, and returns a description. The other nodes must then
// recover without it. A node that is already down or paused stays as it is.
func (c *Cluster) breakNode(h *host) string {
	c.probes.Broke(uint64(h.id))
	switch {
	case h.down > 0 && h.process == nil:
		return "stays down"
	case h.paused > 0:
		return "stays paused"
	}
	h.down++ // this keeps the end of another fault, or a timer, from starting the node again
	switch sim.NewRand(c.schedule.Seed, "rest", uint64(h.id)).Pick(6) {
	case 0:
		h.crash()
		return "is down"
	case 1:
		c.countLoss(h.powerLoss(lossModes["any"]))
		return "is without power"
	case 2:
		h.pause()
		return "is paused"
	case 3:
		c.isolate(h, true, false)
		return "receives nothing"
	case 4:
		c.isolate(h, false, true)
		return "cannot send"
	default:
		c.isolate(h, true, true)
		return "is cut off"
	}
}

// isolate cuts a node off from all other nodes, in one or both directions, and from all clients.
func (c *Cluster) isolate(h *host, in, out bool) {
	for _, o := range c.hosts {
		if o != h && in {
			c.cut(o.addr(), h.addr(), +1)
		}
		if o != h && out {
			c.cut(h.addr(), o.addr(), +1)
		}
	}
	c.cutClients([]*host{h}, +1)
}

// healRest heals the nodes that stayed broken while the other nodes had to recover without them.
func (c *Cluster) healRest() {
	c.lookAtAll()
	c.core = c.present()
	c.mark(Mark{Kind: MarkRestHealed})
	c.healNodes(c.core)
}
