package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Cluster is one run: engine nodes as the guest of a simulated world, and simulated clients.
type Cluster struct {
	*known

	options  Options
	topology engine.Topology

	world *world.World
	k     *sim.Scheduler
	found *runs.Findings
	hosts []*host // the index is the node id - 1

	judge    *judge.Judge
	probes   *probes.Prober
	tracker  *tracker
	atlas    *atlas
	operator *operator // it sends commands only to a managed cluster (Schedule.Managed)
	chooser  *chooser
	reader   *reader

	load Workload
	// consumers has the consumer groups of the load. It is nil until the load begins.
	consumers    *clients.Consumers
	admin        *clients.Administrator // nil unless the load has administrative requests
	transactions *clients.Transactions  // nil if the load has none

	proof string // proof that no correct system could recover, or empty
	count counts
}

// known is what the run knows about the nodes. Under this name, it stays out of the documentation of Cluster.
type known = view.Cluster

// replicaStride is the distance between the replica ids of successive groups. It makes every replica
// id different from all node ids and from the replica ids of other groups. Code that confuses these
// ids therefore fails.
const replicaStride = 100

// withHosts returns a cluster that has nothing but the machines of a world.
func withHosts(w *world.World, o Options) *Cluster {
	c := &Cluster{
		known:   &view.Cluster{State: &w.State, OwnMachine: o.NewMachine != nil},
		options: o, world: w, k: w.Scheduler, found: w.Found,
	}
	c.Config, c.tracker = c.engineConfig, &tracker{c: c, commands: map[env.GroupID]*commands{}}
	c.atlas = &atlas{c: c}
	c.operator = &operator{c: c, target: 1}
	c.chooser = &chooser{c: c, choices: map[*view.Group]*choice{}}
	c.reader = &reader{c: c}
	for n, m := range w.Machines {
		h := &host{Host: &view.Host{MachineState: &m.MachineState, Cluster: c.known}, c: c, machine: m}
		c.hosts, c.Hosts = append(c.hosts, h), append(c.Hosts, h.Host)
		if n < c.Schedule.Nodes {
			c.topology.Nodes = append(c.topology.Nodes, engine.NodeInfo{ID: m.ID})
		}
	}
	return c
}

func newCluster(s Schedule, o Options) *Cluster {
	c := withHosts(world.New(s, o.Observation()), o)
	for n, h := range c.hosts {
		h.machine.LimitDrift(leaseConfig(&s.Engine).DriftPPM)
		if n < min(s.Engine.SmallNodes, s.Nodes) {
			h.batchBytes = s.Engine.SmallBatchBytes
		}
	}
	if s.Managed {
		c.tracker.addMetadataGroup()
	} else {
		for i := range s.Partitions {
			c.tracker.addGroup(i)
		}
		for i := range s.Unreplicated {
			c.tracker.addUnreplicated(i)
		}
		c.Loaded = c.Groups
	}
	c.Journals = c.engineConfig(1).Journal
	c.probes = probes.New(len(c.hosts), c.clients(), c.CheckedGroups())
	c.judge = judge.New(c.known, c.found, c.probes, o.OnEvent)
	c.enter()
	return c
}

// host returns the host of a machine.
func (c *Cluster) host(id env.NodeID) *host { return c.hosts[id-1] }

// present returns the nodes of the cluster. It omits machines that have not joined yet or were
// removed.
func (c *Cluster) present() []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), (*host).Absent)
}

// wait runs the simulation until the next look at the cluster.
func (c *Cluster) wait() { c.k.Run(c.Now() + sim.Time(world.LookEvery)) }

// newest returns the newest metadata of all nodes that serve, and adds its groups to
// Cluster.Groups.
func (c *Cluster) newest() *metadata.State {
	newest := c.Latest()
	if newest != nil {
		c.tracker.learn(newest)
	}
	return newest
}

// clients returns the number of clients. These are the clients of the schedule, and one that writes
// at the end of the run to prove that the cluster works. A managed cluster also has the operator,
// the administrator, and the clients of consumer groups and transactions. The stock producers come last.
func (c *Cluster) clients() int { return c.firstStockClient() + c.Schedule.Workload.StockProducers }

// firstStockClient returns the client number of the first stock producer.
func (c *Cluster) firstStockClient() int {
	if c.Schedule.Managed {
		return c.administratorClient() + 1 + clients.CountTransactors(&c.Schedule.Workload)
	}
	return c.Schedule.Workload.Clients + 1
}

// operatorClient returns the client number of the operator. The load's clients have lower numbers, and
// the clients of the consumer groups have higher ones.
func (c *Cluster) operatorClient() int { return c.Schedule.Workload.Clients + 1 }

// administratorClient returns the client number of the administrator (package clients).
func (c *Cluster) administratorClient() int {
	return c.operatorClient() + 1 + clients.CountConsumers(&c.Schedule.Workload)
}
