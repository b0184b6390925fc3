package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// managedBoot is about how much longer a managed cluster takes until its load begins.
const managedBoot = int64(1500 * time.Millisecond)

// mostlyManaged makes most static clusters managed ones, because lockstep.Start and all deployments are. They get no
// operators, so their faults and their way of healing stay as they are. About a tenth of all clusters remain static,
// and these are mostly the ones with settings that a managed cluster cannot have.
func mostlyManaged(s *cluster.Schedule) {
	e, oneIn := &s.Engine, uint64(12)
	if s.Unreplicated > 0 || e.SmallNodes > 0 || e.ForgetsProducers() {
		oneIn = 3
	}
	if s.Managed || sim.NewRand(s.Seed, "mixed.static", 0).Chance(1, oneIn) {
		return
	}
	s.Managed, s.DurationNs = true, s.DurationNs+managedBoot
	e.SmallNodes, e.SmallBatchBytes, e.MaxProducers, e.ProducerExpiryNs = 0, 0, 0, 0
	for i := range s.Faults { // the group after those of the load's topic is now the metadata group
		s.Faults[i].Group = min(s.Faults[i].Group, uint64(s.Partitions)+1)
	}
	if s.Unreplicated > 0 {
		create := cluster.Fault{Kind: cluster.CreateTopic, Count: s.Unreplicated, Unreplicated: true, ForNs: s.DurationNs}
		s.Unreplicated, s.Faults = 0, slices.Insert(s.Faults, 0, create)
	}
}
