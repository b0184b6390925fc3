package judge

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/rehearsal"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// oracleRehearsal lets the power fail on a copy of a node's journal, and recovers the copy. The run is not disturbed by
// that, so it can be done at many more moments than real power losses could strike.
var oracleRehearsal = checker.Declare(checker.Oracle{
	Name: "rehearsed-recovery",
	About: "if the power failed now, the journal would give each replica back what it has promised; after further damage, " +
		"it would do so or fence the replica; a replica that has asked to be replaced would not return",
	Meaning: "A power loss at that moment, perhaps with damage to the journal, would have made a replica forget votes or entries.",
})

// rehearsedBytes determines how many of the moments that deserve a rehearsal get one. A rehearsal takes time in proportion
// to the size of the journal, so its chance is rehearsedBytes divided by that size.
const rehearsedBytes = 48 << 10

// Rehearsals is the state of the oracle rehearsed-recovery.
type Rehearsals struct {
	*Judge
	draw      *sim.Rand
	visits    map[view.Place]uint
	asked     map[[2]uint64]bool // the groups and ids of the replicas that have asked to be replaced
	places    perProcess[view.Places]
	processes perProcess[batches]
}

// batches is what the events of a process say about its newest journal file.
type batches struct {
	file   string
	atNs   sim.Time // when the newest batch was reported as durable
	end    int64    // the end of its last record
	proven int64    // damage before this offset cannot be taken for a torn write, because a durable batch follows
}

func newRehearsals(c *Judge) *Rehearsals {
	return &Rehearsals{Judge: c, draw: sim.NewRand(c.Schedule.Seed, "rehearsals", 0), visits: map[view.Place]uint{}, asked: map[[2]uint64]bool{}}
}

func (c *Rehearsals) persisted(p *view.Process, e *env.Event) {
	b := c.processes.of(p)
	switch {
	case !strings.HasPrefix(e.File, view.JournalDir):
		return
	case e.File != b.file:
		*b = batches{file: e.File}
	case c.Now() != b.atNs:
		b.proven = b.end
	}
	b.atNs, b.end = c.Now(), max(b.end, e.Offset+e.Length)
}

// changed may rehearse after the first, second, fourth, eighth and so on operation of the journal at each place.
func (c *Rehearsals) changed(p *view.Process, s *diskmodel.Step) {
	if p.Node == nil || !strings.HasPrefix(s.Name, view.JournalDir) {
		return
	}
	place := c.places.of(p).Of(s, !p.Ready())
	if c.visits[place]++; bits.OnesCount(c.visits[place]) == 1 {
		c.consider(p, rehearsedBytes)
	}
}

// asksForReplacement is called when a replica has done so. That is rare, so it has a better chance of a rehearsal.
func (c *Rehearsals) asksForReplacement(p *view.Process, e *env.Event) {
	if who := [2]uint64{uint64(e.Group), uint64(e.Replica)}; e.Replica != 0 && !c.asked[who] {
		c.asked[who] = true
		c.consider(p, 8*rehearsedBytes)
	}
}

func (c *Rehearsals) consider(p *view.Process, bytes uint64) {
	h, f := p.Host, c.found
	if c.draw.Below(uint64(h.Disk().SizeOf(view.JournalDir))+1) >= bytes || f.Excuses(oracleRehearsal, foreignDisk, h.Foreign()) ||
		f.Excuses(oracleRehearsal, continuedAlone, c.TakenNs != 0 || slices.ContainsFunc(c.Groups, func(g *view.Group) bool { return g.MayDiffer })) {
		return
	}
	r := rehearsal.AfterPowerLoss(h, c.draw.Uint64())
	if b := c.processes.of(p); !h.Damage.LastsInJournal() {
		r.MayDamage(b.file, b.proven)
	}
	found, err := r.Recover()
	if err == nil {
		c.judgeRehearsal(p, r, found)
	} else if !f.Excuses(oracleRehearsal, dataDamaged, h.Damage.LastsInJournal() || r.Damaged) {
		f.Rule(oracleRehearsal, fmt.Sprintf("node %d: after %s, the journal would not open: %v", h.ID, r.Story, err))
	}
}

func (c *Rehearsals) judgeRehearsal(p *view.Process, r *rehearsal.Rehearsal, found []checker.Rehearsed) {
	h, node := p.Host, uint64(p.Host.ID)
	rule := func(group, id uint64, problem string) {
		if problem != "" {
			problem = fmt.Sprintf("node %d: after %s, replica %d of group %d %s", h.ID, r.Story, id, group, problem)
		}
		c.found.Rule(oracleRehearsal, problem)
	}
	for i := range found {
		one := &found[i]
		promises := c.monitor.PromisesOf(node, one.Group, one.Replica)
		switch standing := promises.Standing(); {
		case standing == checker.Unjudged:
		case standing == checker.GivenUp && one.Fenced == "":
			rule(one.Group, one.Replica, "serves again, although it has asked to be replaced")
		case standing == checker.GivenUp || r.Damaged && one.Fenced != "":
			rule(one.Group, one.Replica, "")
		case c.found.Excuses(oracleRehearsal, dataDamaged, h.Damage.LastsInJournal()):
		case one.Fenced == "":
			rule(one.Group, one.Replica, promises.BrokenBy(one))
		case standing == checker.Serving && c.takesPart(p, env.GroupID(one.Group)):
			rule(one.Group, one.Replica, "is fenced: "+one.Fenced)
		}
	}
	for _, m := range p.Members {
		if m == nil || r.Damaged || h.Damage.LastsInJournal() || !c.takesPart(p, m.Group.ID) {
			continue
		}
		group, id := uint64(m.Group.ID), uint64(m.ID)
		if c.monitor.PromisesOf(node, group, id).Standing() == checker.Serving &&
			!slices.ContainsFunc(found, func(one checker.Rehearsed) bool { return one.Group == group && one.Replica == id }) {
			rule(group, id, "is missing")
		}
	}
}

// takesPart reports whether a process still has a replica of the group that it has not ended.
func (c *Rehearsals) takesPart(p *view.Process, id env.GroupID) bool {
	r := p.Node.Replica(id)
	return r != nil && r.Fenced() == nil
}
