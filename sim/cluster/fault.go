package cluster

import (
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/world"
)

// kind says what faults of one kind do, like world.Kind.
type kind struct {
	begin, end func(f *Fault, targets []*host)
	healed     bool
	may        func(*view.Host) bool
}

// defineFaults adds the kinds of faults that only the engine has to those of the world.
func (c *Cluster) defineFaults() {
	op, nothing := c.operator, func(*Fault, []*host) {}
	c.define(BatchLimit, kind{begin: c.beginBatchLimit, end: release, healed: true})
	c.define(FrameLimit, kind{begin: nothing, end: nothing, healed: true}) // see limited
	c.define(OldCopy, kind{begin: c.beginOldCopy, end: c.endOldCopy, healed: true})
	c.define(TransferLeader, kind{begin: op.beginTransferLeader})
	c.define(CreateTopic, kind{begin: op.beginCreateTopic, end: op.endCreateTopic, healed: true})
	c.define(AddPartitions, kind{begin: op.beginAddPartitions})
	c.define(AlterTopic, kind{begin: op.beginAlterTopic, end: op.endAlterTopic, healed: true})
	c.define(Reassign, kind{begin: op.beginReassign, end: op.endReassign, healed: true})
	c.define(JoinNode, kind{begin: op.beginJoinNode})
	c.define(DrainNode, kind{begin: op.beginDrainNode, end: op.endDrainNode, healed: true, may: c.atlas.mayRetire})
	c.define(Decommission, kind{begin: op.beginDecommission, may: c.atlas.mayRetire})
	c.define(GiveUp, kind{begin: op.beginGiveUp, may: c.atlas.mayRetire})
	c.define(TakeOver, kind{begin: op.beginTakeOver, end: op.endTakeOver, healed: true})
	c.define(LoseNode, kind{begin: op.beginLoseNode, end: op.endLoseNode, may: c.atlas.mayBeLost})
}

func (c *Cluster) define(name string, k kind) {
	onHosts := func(act func(*Fault, []*host)) func(*world.World, *Fault, []*world.Machine) {
		if act == nil {
			return nil
		}
		return func(_ *world.World, f *Fault, targets []*world.Machine) { act(f, c.hostsOf(targets)) }
	}
	out := world.Kind{Begin: onHosts(k.begin), End: onHosts(k.end), Healed: k.healed}
	if k.may != nil {
		out.May = func(m *world.Machine) bool { return k.may(c.Hosts[m.ID-1]) }
	}
	c.world.Define(name, out)
}

// release is called at the end of a fault that kept its targets down.
func release(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.machine.Release()
	}
}
