package schedule

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Limits for the values in a schedule. They keep the memory that a run needs within reasonable
// bounds.
const (
	maxNodes      = 9
	maxPartitions = 1000
	maxFaults     = 10_000

	maxUnreplicated = 100
	maxClients      = 1000

	maxConsumerGroups = 100
	maxGroupMembers   = 100
	maxValueBytes     = 64 << 10
	maxTime           = int64(24 * time.Hour)
	maxAge            = 365 * maxTime
	maxBytes          = int64(1) << 40
	maxNth            = 1_000_000
	maxSectors        = 10_000
	million           = 1_000_000

	minPeriod       = int64(10 * time.Millisecond) // shortest period of a flapping partition
	leastBatchLimit = int64(1) << 10               // has room for ordinary batches

	// mostProducers and longestLease are producer.MostProducers and lease.MaxPromise. This package must not import the
	// engine, so a test compares them.
	mostProducers = 1 << 18
	longestLease  = int64(100 * time.Millisecond)

	// FrameBytes is the engine's default for Engine.FrameBytes.
	FrameBytes = 1 << 20
)

// fieldError is an invalid value, with the path of its field, such as
// "faults[3].kind".
type fieldError struct {
	path    string
	problem string
}

func (e *fieldError) Error() string { return e.path + ": " + e.problem }

// fieldCheck keeps the first error that its checks find. After an error, the other checks do
// nothing.
type fieldCheck struct{ err *fieldError }

func (c *fieldCheck) between(path string, v, lo, hi int64) {
	if c.err == nil && (v < lo || v > hi) {
		c.err = &fieldError{path, fmt.Sprintf("%d is not within %d to %d", v, lo, hi)}
	}
}

func (c *fieldCheck) ppm(path string, v uint64) {
	if c.err == nil && v > million {
		c.err = &fieldError{path, fmt.Sprintf("%d is not within 0 to %d", v, million)}
	}
}

func (c *fieldCheck) oneOf(path, v string, allowed ...string) {
	if c.err == nil && !slices.Contains(allowed, v) {
		c.err = &fieldError{path, fmt.Sprintf("%q is not one of %q", v, allowed)}
	}
}

// Validate returns an error for the first invalid value, with the name of its
// field.
func (s *Schedule) Validate() error {
	var c fieldCheck
	c.between("version", int64(s.Version), Version, Version)
	c.between("nodes", int64(s.Nodes), 1, MaxMachines)
	s.checkRequiredByEngine(&c)
	c.between("unreplicated", int64(s.Unreplicated), 0, maxUnreplicated)
	c.between("joiners", int64(s.Joiners), 0, maxNodes)
	c.between("racks", int64(len(s.Racks)), 0, 2*maxNodes)
	for i, rack := range s.Racks {
		c.between(fmt.Sprintf("racks[%d]", i), int64(rack), 0, 2*maxNodes)
	}
	if c.err == nil && s.Managed && s.Unreplicated > 0 {
		c.err = &fieldError{"managed", "a managed cluster gets unreplicated partitions only from create-topic faults"}
	}
	if c.err == nil && !s.Managed && s.Joiners > 0 {
		c.err = &fieldError{"managed", "only a managed cluster has joiners"}
	}
	if c.err == nil && !s.Managed && len(s.Racks) > 0 {
		c.err = &fieldError{"managed", "only a managed cluster places replicas by racks"}
	}
	c.between("durationNs", s.DurationNs, 1, maxTime)
	c.between("healNs", s.HealNs, 1, maxTime)
	c.between("syncedNs", s.SyncedNs, 0, maxTime)
	c.between("maxEvents", s.MaxEvents, 0, maxBytes)
	c.oneOf("heal", s.Heal, "", HealAll, HealQuorum)
	c.oneOf("restart", s.Restart, "", Stop, Crash, PowerLoss)
	s.Failure.check(&c)
	s.Network.check(&c)
	s.Disk.check(&c)
	s.Clock.check(&c)
	s.checkDate(&c)
	s.Locks.check(&c)
	s.Engine.check(&c)
	if c.err == nil && s.Managed && s.Engine.SmallNodes > 0 {
		c.err = &fieldError{"engine.smallNodes", "in a managed cluster all nodes begin with the same limit"}
	}
	if c.err == nil && s.Managed && s.Engine.ForgetsProducers() {
		c.err = &fieldError{"managed", "in a managed cluster the limits for idempotent producers cannot be set"}
	}
	s.checkLimits(&c)
	s.checkTopicSettings(&c)
	s.checkWorkload(&c)
	s.checkOperator(&c)
	c.between("faults", int64(len(s.Faults)), 0, maxFaults)
	for i := range s.Faults {
		s.Faults[i].check(&c, fmt.Sprintf("faults[%d]", i), s)
	}
	if c.err != nil {
		return fmt.Errorf("schedule: %w", c.err)
	}
	return nil
}

// checkRequiredByEngine checks the fields that only a schedule of programs may leave out.
func (s *Schedule) checkRequiredByEngine(c *fieldCheck) {
	between := func(path string, v, lo, hi int) {
		if v != 0 || !s.Programs {
			c.between(path, int64(v), int64(lo), int64(hi))
		}
	}
	between("partitions", s.Partitions, 1, maxPartitions)
	between("replication", s.Replication, 1, s.Nodes)
	between("minISR", s.MinISR, 1, s.Replication)
	between("workload.valueBytes", s.Workload.ValueBytes, 16, maxValueBytes)
}

// checkWorkload checks the workload, and that the cluster can serve it.
func (s *Schedule) checkWorkload(c *fieldCheck) {
	s.Workload.check(c)
	if c.err == nil && s.Workload.QuietTopic && (s.Managed || s.Partitions < 2 || s.Unreplicated > 0) {
		c.err = &fieldError{"workload.quietTopic", "needs a static cluster with at least two partitions, all of them replicated"}
	}
	if c.err == nil && !s.Managed && s.Workload.Compacted() {
		c.err = &fieldError{"workload.cleanupPolicy", "only the topics of a managed cluster can be compacted"}
	}
	if c.err == nil && !s.Managed && s.Workload.ConsumerGroups > 0 {
		c.err = &fieldError{"managed", "only a managed cluster has consumer groups"}
	}
	if most := s.Engine.MaxTransactionalIDs; most > 0 { // no producer may be refused, and fresh ids need a coordinator of their own
		c.between("workload.transactionalIds", int64(s.Workload.TransactionalIDs), 0, int64(min(most, 15)))
	}
	if c.err == nil && !s.Managed && s.Workload.TransactionalIDs > 0 {
		c.err = &fieldError{"managed", "only a managed cluster has transactions"}
	}
	if c.err == nil && !s.Managed && s.Workload.AdminRequestsPerMinute > 0 {
		c.err = &fieldError{"managed", "only a managed cluster has an administrator"}
	}
}

// checkOperator checks that a run with Schedule.Operator has only faults whose effects its oracles know.
func (s *Schedule) checkOperator(c *fieldCheck) {
	if !s.Operator {
		return
	}
	for i := range s.Faults {
		c.oneOf(fmt.Sprintf("faults[%d].kind", i), s.Faults[i].Kind,
			Crash, PowerLoss, Stop, Pause, Partition, OneWay, Clog, Rot, LostDisk, LoseNode)
	}
}

// groups returns how many groups a fault can select: one for each partition that exists when the
// load begins, and in a managed cluster also the metadata group. A managed cluster has no
// unreplicated partitions at that time.
func (s *Schedule) groups() int {
	if s.Managed {
		return s.Partitions + 1
	}
	return s.Partitions + s.Unreplicated
}

func (n *Network) check(c *fieldCheck) {
	c.between("network.baseNs", n.BaseNs, 0, maxTime)
	c.between("network.jitterNs", n.JitterNs, 0, maxTime)
	c.between("network.tailNs", n.TailNs, 0, maxTime)
	c.ppm("network.tailPPM", n.TailPPM)
	c.ppm("network.lossPPM", n.LossPPM)
	c.ppm("network.duplicatePPM", n.DuplicatePPM)
	c.ppm("network.reorderPPM", n.ReorderPPM)
	c.between("network.reorderNs", n.ReorderNs, 0, maxTime)
	c.ppm("network.corruptPPM", n.CorruptPPM)
	c.between("network.bytesPerSecond", n.BytesPerSecond, 0, maxBytes)
	c.between("network.queueBytes", n.QueueBytes, 0, maxBytes)
	c.ppm("network.splitPPM", n.SplitPPM)
	c.ppm("network.joinPPM", n.JoinPPM)
}

func (k *Clock) check(c *fieldCheck) {
	c.between("clock.wallSpreadNs", k.WallSpreadNs, 0, maxTime)
	c.between("clock.driftPPM", k.DriftPPM, 0, 100_000)
}

func (l *Locks) check(c *fieldCheck) {
	c.ppm("locks.slowPPM", l.SlowPPM)
	c.between("locks.delayNs", l.DelayNs, 0, maxTime)
}

func (d *Disk) check(c *fieldCheck) {
	c.between("disk.writeNs", d.WriteNs, 0, maxTime)
	c.between("disk.syncNs", d.SyncNs, 0, maxTime)
	c.between("disk.jitterNs", d.JitterNs, 0, maxTime)
	c.between("disk.tailNs", d.TailNs, 0, maxTime)
	c.ppm("disk.tailPPM", d.TailPPM)
	c.between("disk.slowRemovalNs", d.SlowRemovalNs, 0, maxTime)
}

func (e *Engine) check(c *fieldCheck) {
	c.between("engine.journalFileBytes", e.JournalFileBytes, 0, maxBytes)
	c.between("engine.journalSpares", int64(e.JournalSpares), 0, 64)
	c.between("engine.journalWindowBytes", e.JournalWindowBytes, 0, maxBytes)
	c.between("engine.segmentBytes", e.SegmentBytes, 0, maxBytes)
	c.between("engine.indexIntervalBytes", e.IndexIntervalBytes, 0, maxBytes)
	c.between("engine.maxBatchBytes", e.MaxBatchBytes, 0, 1<<30)
	c.between("engine.smallNodes", int64(e.SmallNodes), 0, maxNodes)
	c.between("engine.smallBatchBytes", e.SmallBatchBytes, 0, 1<<30)
	if e.SmallNodes > 0 {
		c.between("engine.smallBatchBytes", e.SmallBatchBytes, leastBatchLimit, e.largestBatch())
	}
	c.between("engine.checkpointBytes", e.CheckpointBytes, 0, maxBytes)
	c.between("engine.logTailBytes", int64(e.LogTailBytes), 0, 1<<30)
	c.between("engine.isrLagNs", e.ISRLagNs, 0, maxTime)
	c.between("engine.journalRetainBytes", e.JournalRetainBytes, 0, maxBytes)
	c.between("engine.journalMaxBytes", e.JournalMaxBytes, 0, maxBytes)
	c.between("engine.stageSyncBytes", e.StageSyncBytes, 0, maxBytes)
	c.between("engine.chunkBytes", e.ChunkBytes, 0, 1<<20)
	c.between("engine.shipBytesPerSecond", e.ShipBytesPerSecond, 0, maxBytes)
	c.between("engine.scrubBytesPerSecond", e.ScrubBytesPerSecond, 0, maxBytes)
	c.between("engine.retentionBytes", e.RetentionBytes, 0, maxBytes)
	c.between("engine.retentionNs", e.RetentionNs, 0, maxTime)
	c.ppm("engine.minDirtyPPM", e.MinDirtyPPM)
	c.between("engine.deleteRetentionNs", e.DeleteRetentionNs, 0, maxTime)
	c.between("engine.segmentNs", e.SegmentNs, 0, maxTime)
	c.between("engine.maxOpenFiles", int64(e.MaxOpenFiles), 0, 1<<20)
	c.between("engine.maxProducers", e.MaxProducers, 0, mostProducers)
	c.between("engine.producerExpiryNs", e.ProducerExpiryNs, 0, maxTime)
	c.between("engine.frameBytes", int64(e.FrameBytes), 0, 1<<20)
	c.between("engine.turnNs", e.TurnNs, 0, 20*million)
	c.between("engine.leaseNs", e.LeaseNs, 0, longestLease)
	c.between("engine.leaseDriftPPM", e.LeaseDriftPPM, 0, million/2)
	c.between("engine.idleNs", e.IdleNs, 0, maxTime)
	c.between("engine.idleCrowd", int64(e.IdleCrowd), 0, 1<<20)
	c.between("engine.stallNs", e.StallNs, 0, maxTime)
	if e.ConsumerSessionNs != 0 {
		c.between("engine.consumerSessionNs", e.ConsumerSessionNs, 1000*million, maxTime)
	}
	c.between("engine.offsetRetentionNs", e.OffsetRetentionNs, 0, maxTime)
	c.between("engine.transactionalIdExpiryNs", e.TransactionalIDExpiryNs, 0, maxTime)
	c.between("engine.firstTransactionEpoch", int64(e.FirstTransactionEpoch), 0, math.MaxInt16-1)
	c.between("engine.maxTransactionalIds", int64(e.MaxTransactionalIDs), 0, 1<<16)
	c.between("engine.restartNs", e.RestartNs, 0, maxTime)
}

func (w *WorkloadSpec) check(c *fieldCheck) {
	const most = 60 * million
	c.between("workload.clients", int64(w.Clients), 0, maxClients)
	c.between("workload.producesPerMinute", w.ProducesPerMinute, 0, most)
	c.between("workload.fetchesPerMinute", w.FetchesPerMinute, 0, most)
	c.between("workload.listsPerMinute", w.ListsPerMinute, 0, most)
	c.between("workload.deletesPerMinute", w.DeletesPerMinute, 0, most)
	c.between("workload.searchesPerMinute", w.SearchesPerMinute, 0, most)
	c.between("workload.commandsPerMinute", w.CommandsPerMinute, 0, most)
	c.ppm("workload.linearizablePPM", w.LinearizablePPM)
	c.ppm("workload.fromStartPPM", w.FromStartPPM)
	c.between("workload.maxBurst", int64(w.MaxBurst), 0, 100_000)
	c.between("workload.maxRecords", int64(w.MaxRecords), 0, 1000)
	c.between("workload.fetchBytes", int64(w.FetchBytes), 0, 1<<30)
	c.between("workload.attemptTimeoutNs", w.AttemptTimeoutNs, 0, maxTime)
	c.between("workload.deadlineNs", w.DeadlineNs, 0, maxTime)
	c.between("workload.producers", int64(w.Producers), 0, maxClients)
	c.between("workload.inFlight", int64(w.InFlight), 0, 10)
	c.between("workload.assignedIds", int64(w.AssignedIDs), 0, maxClients)
	c.between("workload.firstSequence", w.FirstSequence, 0, math.MaxInt32)
	c.between("workload.ageNs", w.AgeNs, 0, maxAge)
	c.between("workload.kafkaClients", int64(w.KafkaClients), 0, maxClients)
	c.between("workload.stockProducers", int64(w.StockProducers), 0, maxClients)
	c.between("workload.consumerGroups", int64(w.ConsumerGroups), 0, maxConsumerGroups)
	c.between("workload.groupMembers", int64(w.GroupMembers), 0, maxGroupMembers)
	c.between("workload.consumerProtocolGroups", int64(w.ConsumerProtocolGroups), 0, maxConsumerGroups)
	if w.GroupTimeoutNs != 0 {
		c.between("workload.groupTimeoutNs", w.GroupTimeoutNs, 6000*million, maxTime/48)
	}
	c.between("workload.groupActsPerMinute", w.GroupActsPerMinute, 0, 6000)
	c.between("workload.transactionalIds", int64(w.TransactionalIDs), 0, maxGroupMembers)
	if w.TransactionTimeoutNs != 0 {
		c.between("workload.transactionTimeoutNs", w.TransactionTimeoutNs, 1000*million, maxTime/48)
	}
	c.between("workload.adminRequestsPerMinute", w.AdminRequestsPerMinute, 0, 60_000)
	c.oneOf("workload.cleanupPolicy", w.CleanupPolicy, "", CleanupCompact, CleanupBoth)
	c.between("workload.keys", int64(w.Keys), 0, 1000)
	c.ppm("workload.tombstonePPM", w.TombstonePPM)
	c.ppm("workload.carelessPPM", w.CarelessPPM)
	c.ppm("workload.largePPM", w.LargePPM)
	c.between("workload.largeBytes", int64(w.LargeBytes), 0, maxValueBytes)
}

func (f *Fault) check(c *fieldCheck, at string, s *Schedule) {
	k := KindOf(f.Kind)
	if k.Name == "" && c.err == nil {
		c.err = &fieldError{at + ".kind", fmt.Sprintf("%q is not a kind of fault", f.Kind)}
	}
	c.between(at+".atNs", f.AtNs, 0, maxTime)
	c.between(at+".forNs", f.ForNs, 0, maxTime)
	c.between(at+".delayNs", f.DelayNs, 0, maxTime)
	least := int64(0)
	if f.Kind == WallJump { // only the jump of a wall clock can be negative
		least = -maxTime
	}
	c.between(at+".latencyNs", f.LatencyNs, least, maxTime)
	c.between(at+".count", int64(f.Count), 0, int64(s.Nodes))
	c.between(at+".group", int64(min(f.Group, maxPartitions+maxUnreplicated+1)), 0, int64(s.groups()))
	for i, n := range f.Nodes {
		c.between(fmt.Sprintf("%s.nodes[%d]", at, i), int64(min(n, math.MaxInt64)), 1, int64(s.Nodes+s.Joiners))
	}
	c.oneOf(at+".role", f.Role, "", RoleLeader, RoleFollower, RoleISRFollower, RoleLongestLog, RoleShortestLog, RoleAll)
	c.oneOf(at+".on", f.On, "", OnTime, OnWrite, OnStart, OnSync, OnIO, OnRecoveryIO, OnStageIO, OnInstallIO, OnRare, OnJoint, OnCall, OnLog, OnStep, OnRecoveryStep)
	c.oneOf(at+".side", f.Side, "", SideSender, SideReceiver)
	c.between(at+".child", int64(f.Child), 0, maxNth)
	c.between(at+".nth", int64(f.Nth), 0, maxNth)
	c.between(at+".bytesPerSecond", f.BytesPerSecond, 0, maxBytes)
	c.between(at+".bytes", f.Bytes, 0, maxBytes)
	c.between(at+".queueBytes", f.QueueBytes, 0, maxBytes)
	c.between(at+".driftPPM", f.DriftPPM, -million/2, million/2)
	c.oneOf(at+".area", f.Area, "", AreaAny, AreaAnyKind, AreaJournal, AreaTail, AreaSegment, AreaIndex, AreaCheckpoint)
	c.between(at+".sectors", int64(f.Sectors), 0, maxSectors)
	c.between(at+".shift", f.Shift, -maxSectors, maxSectors)
	c.between(at+".periodNs", f.PeriodNs, 0, maxTime)
	c.loss(at, f)
	c.oneOf(at+".answer", f.Answer, "", AnswerServfail, AnswerNXDomain, AnswerNone)
	c.oneOf(at+".of", f.Of, "", OfDescriptors, OfInodes, OfCopies)
	c.oneOf(at+".direction", f.Direction, "", DirectionIn, DirectionOut)
	c.ppm(at+".lossPPM", f.LossPPM)
	c.ppm(at+".duplicatePPM", f.DuplicatePPM)
	c.ppm(at+".reorderPPM", f.ReorderPPM)
	c.ppm(at+".corruptPPM", f.CorruptPPM)
	c.ppm(at+".slowPPM", f.SlowPPM)
	if c.err == nil {
		if field, problem := f.nonsense(k, s); problem != "" {
			c.err = &fieldError{at + field, problem}
		}
	}
}

// nonsense returns a field with a value that makes no sense for the fault's kind, for example because
// the fault would do nothing or could not begin.
func (f *Fault) nonsense(k *Kind, s *Schedule) (field, problem string) {
	if field, problem = f.checkStep(); problem != "" {
		return field, problem
	}
	nodes := slices.Sorted(slices.Values(f.Nodes))
	switch {
	case k.Runs == Managed && !s.Managed:
		return ".kind", fmt.Sprintf("%q needs a managed cluster", f.Kind)
	case len(f.Nodes) == 0 && f.Role == "" && !k.Topics && !f.AtStep():
		return "", "names neither nodes nor a role"
	case len(slices.Compact(nodes)) < len(f.Nodes):
		return ".nodes", "a node is listed twice"
	case f.On != "" && f.On != OnTime && k.Together:
		return ".on", "a fault of this kind is injected into all targets at once and cannot wait for an event"
	case f.Where != "" && f.On != OnCall && f.On != OnLog && !f.AtStep():
		return ".where", `this needs "on" with "step", "call" or "log"`
	case f.Area == AreaTail && f.Kind != BadRead:
		return ".area", "only bad-read can damage the end of the journal"
	case k.Check != nil:
		return k.Check(f, &s.Engine)
	}
	return "", ""
}

// Prepare returns an error if the schedule is invalid, or if it has a fault that is not possible in this
// run: of the engine's nodes or, if `programs` is set, of other programs. It also sets the fields that
// are 0 and have a default.
func Prepare(s *Schedule, programs bool) error {
	if err := s.Validate(); err != nil {
		return err
	}
	s.fill()
	if programs {
		return s.prepareForPrograms((*Kind).ForPrograms)
	}
	return s.refuseWhatIsForPrograms()
}
