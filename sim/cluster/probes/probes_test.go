package probes

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// step is one event or fault that a prober observes.
type step func(p *Prober)

// scripted returns a prober for the scripts below. Group 1 has min ISR 2 and the replicas 101 on
// node 1, 102 on node 2 and 103 on node 3. Group 2 is an unreplicated log on node 1.
func scripted() *Prober {
	return New(3, 2, []checker.Group{{ID: 1, MinISR: 2, Members: []checker.Member{
		{Replica: 101, Node: 1}, {Replica: 102, Node: 2}, {Replica: 103, Node: 3},
	}}, {ID: 2, MinISR: 1, Unreplicated: true, Members: []checker.Member{{Replica: 201, Node: 1}}}})
}

func ms(n int64) int64 { return n * int64(time.Millisecond) }

func saw(e checker.Event) step {
	if e.Node == 0 {
		e.Node = 1
	}
	switch e.Kind {
	case checker.EventCrashed, checker.EventBooted, checker.EventLost, checker.EventRecycled,
		checker.EventTornTail, checker.EventResynced, checker.EventStopped, checker.EventFull, checker.EventSpace,
		checker.EventScrubbed, checker.EventDiskLost:
	default:
		e.Group = 1
		if e.Replica == 0 {
			e.Replica = 100 + e.Node
		}
	}
	return func(p *Prober) { p.Observe(&e) }
}

func started(node uint64, files ...string) step {
	return func(p *Prober) { p.Started(node, files) }
}

func booted(node uint64) step   { return saw(checker.Event{Kind: checker.EventBooted, Node: node}) }
func died(node uint64) step     { return saw(checker.Event{Kind: checker.EventCrashed, Node: node}) }
func powerOff(node uint64) step { return func(p *Prober) { p.LosesPower(node); died(node)(p) } }

func up(nodes ...uint64) step {
	return func(p *Prober) {
		for _, n := range nodes {
			started(n)(p)
		}
		for _, n := range nodes {
			booted(n)(p)
		}
	}
}

func role(node uint64, r checker.Role, term uint64, peer ...uint64) step {
	e := checker.Event{Kind: checker.EventRole, Node: node, Role: r, Term: term}
	if len(peer) > 0 {
		e.Peer = 100 + peer[0]
	}
	return saw(e)
}

// The step `entries` appends entries to a log, all at the same virtual time.
func entries(node, term, first, last uint64) step {
	return func(p *Prober) {
		for i := first; i <= last; i++ {
			saw(checker.Event{Kind: checker.EventEntry, Node: node, Term: term, Index: i})(p)
		}
	}
}

func written(file string, first, last uint64) step {
	return saw(checker.Event{Kind: checker.EventWritten, File: file, First: first, Last: last})
}

func persisted(first, last uint64) step {
	return saw(checker.Event{Kind: checker.EventPersisted, First: first, Last: last})
}

func committed(node, index uint64) step {
	return saw(checker.Event{Kind: checker.EventCommit, Node: node, Index: index})
}

func isr(term uint64, set ...uint64) step {
	return saw(checker.Event{Kind: checker.EventISR, Term: term, Set: set})
}

func recovered(e checker.Event) step {
	e.Kind = checker.EventRecovered
	return saw(e)
}

func fault(f schedule.Fault, nodes ...uint64) step {
	return func(p *Prober) { p.Began(&f, nodes, f.Kind != schedule.WallJump) }
}

func answer(code engine.Code) step { return func(p *Prober) { p.Answered(0, 1, code, 0) } }

func produces(op checker.Op, stored ...string) step {
	op.Kind, op.Values = checker.Produce, []string{"v"}
	var log checker.Log
	for _, v := range stored {
		log.Records = append(log.Records, checker.LogRecord{Value: v})
	}
	return func(p *Prober) { p.Operations([]checker.Op{op}, []checker.Log{log}) }
}

func fetch(r engine.FetchRequest, a engine.FetchResponse, took int64) step {
	return func(p *Prober) { p.Fetched(&r, &a, took) }
}

func network(n netmodel.Stats) step { return func(p *Prober) { p.Network(n) } }
func disk(d diskmodel.Stats) step   { return func(p *Prober) { p.Disk(d) } }

const (
	fol  = checker.Follower
	pre  = checker.PreCandidate
	cand = checker.Candidate
	lead = checker.Leader
)

// script tests when a situation (runs.Probe) is counted. It has two lists of steps. In the list `reaches`,
// the situation must be counted at the last step, and not before. In the list `misses`, the steps are
// similar, but the situation must not be counted.
type script struct{ reaches, misses []step }

// scripts has a test for every situation that the prober counts, except those in the list
// `elsewhere`.
var scripts = map[ID]script{
	TwoCandidates:      {[]step{role(1, cand, 2), role(2, cand, 2)}, []step{role(1, cand, 2), role(2, cand, 3)}},
	SplitVote:          {[]step{role(1, cand, 2), role(2, cand, 2), role(1, cand, 3)}, []step{role(1, cand, 2), role(2, cand, 2), role(2, lead, 2), role(1, cand, 3)}},
	PreVoteFailed:      {[]step{role(1, pre, 1), role(1, fol, 1)}, []step{role(1, pre, 1), role(1, cand, 2), role(1, fol, 2)}},
	CandidateBeaten:    {[]step{role(1, cand, 2), role(1, fol, 2, 2)}, []step{role(1, cand, 2), role(1, fol, 3, 2)}},
	CandidateAgain:     {[]step{role(1, cand, 2), role(1, pre, 2)}, []step{role(1, fol, 2), role(1, pre, 2)}},
	QuorumCheck:        {[]step{role(1, lead, 2), role(1, fol, 2)}, []step{role(1, lead, 2), role(1, fol, 3)}},
	LeaderDeposed:      {[]step{role(1, lead, 2), role(1, fol, 3)}, []step{role(1, lead, 2), role(1, fol, 2)}},
	TwoLeaders:         {[]step{up(1, 2, 3), role(1, lead, 2), role(2, lead, 3)}, []step{up(1, 2, 3), role(1, lead, 2), died(1), role(2, lead, 3)}},
	SameLeaderAgain:    {[]step{role(1, lead, 2), role(1, fol, 2), role(1, lead, 3)}, []step{role(1, lead, 2), role(2, lead, 3), role(1, lead, 4)}},
	LeaderAfterCrash:   {[]step{up(1), role(1, lead, 2), died(1), up(1), role(1, lead, 3)}, []step{up(1), role(1, lead, 2), role(1, fol, 2), role(1, lead, 3)}},
	ElectedInRecovery:  {[]step{up(1, 2), started(3), role(1, lead, 2)}, []step{up(1, 2), role(1, lead, 2)}},
	BareQuorum:         {[]step{up(1, 2), role(1, lead, 2)}, []step{up(1, 2, 3), role(1, lead, 2)}},
	ClosedConnection:   {[]step{up(1), role(1, lead, 2), died(1), role(2, pre, 2)}, []step{up(1), role(1, lead, 2), powerOff(1), role(2, pre, 2)}},
	VotedAfterRestart:  {[]step{up(1), vote(4), died(1), up(1), vote(4)}, []step{up(1), vote(4), died(1), up(1), vote(5)}},
	VoteRecovered:      {[]step{recovered(checker.Event{Vote: 102})}, []step{recovered(checker.Event{Vote: 101})}},
	LeaderDiedUnproven: {[]step{up(1), role(1, lead, 2), entries(1, 2, 5, 5), committed(1, 4), died(1)}, []step{up(1), role(1, lead, 2), entries(1, 2, 5, 5), committed(1, 5), died(1)}},
	InheritedEntries:   {[]step{entries(1, 1, 1, 3), committed(1, 2), role(1, lead, 2)}, []step{entries(1, 1, 1, 3), committed(1, 3), role(1, lead, 2)}},
	ShorterLog:         {[]step{up(1, 2), entries(2, 1, 1, 3), role(1, lead, 2)}, []step{up(1), entries(2, 1, 1, 3), role(1, lead, 2)}},

	SuffixTruncated:      {[]step{entries(1, 1, 1, 3), entries(1, 2, 3, 3)}, []step{entries(1, 1, 1, 3), entries(1, 2, 4, 4)}},
	LongSuffixTruncated:  {[]step{entries(1, 1, 1, 5), entries(1, 2, 2, 2)}, []step{entries(1, 1, 1, 5), entries(1, 2, 3, 3)}},
	DurableTruncated:     {[]step{entries(1, 1, 1, 3), persisted(1, 2), entries(1, 2, 2, 2)}, []step{entries(1, 1, 1, 3), persisted(1, 2), entries(1, 2, 3, 3)}},
	ReplacedAcrossFiles:  {[]step{entries(1, 1, 1, 3), written("a", 1, 3), entries(1, 2, 2, 2), written("b", 2, 2)}, []step{entries(1, 1, 1, 3), written("a", 1, 3), entries(1, 2, 2, 2), written("a", 2, 2)}},
	TurnBatch:            {[]step{role(1, lead, 2), entries(1, 2, 1, 2)}, []step{role(1, fol, 2), entries(1, 2, 1, 2)}},
	BatchedWrite:         {[]step{written("a", 1, 2)}, []step{written("a", 1, 1), written("a", 2, 2)}},
	FarBehind:            {[]step{committed(1, 60), ack(2, 10)}, []step{committed(1, 60), ack(2, 11)}},
	SentFromJournal:      {[]step{role(1, lead, 2), saw(checker.Event{Kind: checker.EventReadBack})}, []step{saw(checker.Event{Kind: checker.EventReadBack})}},
	CommittedIndirectly:  {[]step{entries(1, 1, 1, 2), role(1, lead, 2), entries(1, 2, 3, 3), committed(1, 3)}, []step{entries(1, 1, 1, 2), committed(1, 2), role(1, lead, 2), entries(1, 2, 3, 3), committed(1, 3)}},
	CommittedAheadOfDisk: {[]step{role(1, lead, 2), entries(1, 2, 1, 1), committed(1, 1)}, []step{role(1, lead, 2), entries(1, 2, 1, 1), persisted(1, 1), committed(1, 1)}},
	CommitLeap:           {[]step{committed(1, 5), committed(1, 25)}, []step{committed(1, 5), committed(1, 24)}},
	FrameLost:            {[]step{network(netmodel.Stats{Lost: 1})}, []step{network(netmodel.Stats{Sent: 1, Cut: 1})}},
	FrameTwice:           {[]step{network(netmodel.Stats{Duplicated: 1})}, []step{network(netmodel.Stats{Lost: 1})}},
	FrameReordered:       {[]step{network(netmodel.Stats{Reordered: 1})}, []step{network(netmodel.Stats{Lost: 1})}},
	FrameCorrupted:       {[]step{network(netmodel.Stats{Corrupted: 1})}, []step{network(netmodel.Stats{Lost: 1})}},

	JournalRolled:        {[]step{started(1), written("a", 1, 1), booted(1), written("b", 2, 2)}, []step{started(1), written("a", 1, 1), written("b", 1, 1), booted(1), written("b", 2, 2)}},
	JournalRecycled:      {[]step{saw(checker.Event{Kind: checker.EventRecycled})}, nil},
	TornTail:             {[]step{saw(checker.Event{Kind: checker.EventTornTail})}, nil},
	Resynced:             {[]step{saw(checker.Event{Kind: checker.EventResynced})}, nil},
	EmptyTail:            {[]step{up(1), died(1), up(1)}, []step{up(1), died(1), started(1), saw(checker.Event{Kind: checker.EventResynced}), booted(1)}},
	CheckpointUnderLoad:  {[]step{entries(1, 1, 1, 3), committed(1, 2), checkpoint(2)}, []step{entries(1, 1, 1, 3), committed(1, 3), checkpoint(2)}},
	TwoCheckpoints:       {[]step{started(1, "g/1/checkpoint-1", "g/1/checkpoint-2")}, []step{started(1, "g/1/checkpoint-1", "g/1/checkpoint-2.tmp", "g/2/checkpoint-1")}},
	FromCheckpoint:       {[]step{recovered(checker.Event{Offset: 1, Index: 1, Last: 1})}, []step{recovered(checker.Event{Index: 1, Last: 1})}},
	ReplayedJournal:      {[]step{recovered(checker.Event{Offset: 1, Index: 2, Last: 2})}, []step{recovered(checker.Event{Offset: 2, Index: 2, Last: 3})}},
	RecoveredUncommitted: {[]step{recovered(checker.Event{Index: 2, Last: 3})}, []step{recovered(checker.Event{Index: 2, Last: 2})}},
	WriteInFlight:        {[]step{up(1), entries(1, 1, 1, 2), written("a", 1, 2), persisted(1, 1), died(1)}, []step{up(1), entries(1, 1, 1, 2), written("a", 1, 2), persisted(1, 2), died(1)}},
	CrashInRecovery:      {[]step{started(1), died(1)}, []step{up(1), died(1)}},
	CrashLoop:            {[]step{started(1), died(1), started(1), died(1)}, []step{started(1), died(1), up(1), died(1), started(1), died(1)}},
	PowerLossAfterCrash:  {[]step{up(1), died(1), started(1), powerOff(1)}, []step{up(1), died(1), up(1), powerOff(1)}},
	WriteLost:            {[]step{saw(checker.Event{Kind: checker.EventLost})}, nil},
	SectorTorn:           {[]step{disk(diskmodel.Stats{TornSectors: 1})}, []step{disk(diskmodel.Stats{LostWrites: 1})}},
	NameLost:             {[]step{disk(diskmodel.Stats{LostEntries: 1})}, []step{disk(diskmodel.Stats{LostWrites: 1})}},
	SyncFailed:           {[]step{disk(diskmodel.Stats{FailedSyncs: 1})}, []step{disk(diskmodel.Stats{Syncs: 1})}},
	StoppedItself:        {[]step{saw(checker.Event{Kind: checker.EventStopped})}, nil},

	ISRShrunk:             {[]step{isr(2, 1, 2, 3), isr(2, 1, 2)}, []step{isr(2, 1, 2, 3), isr(3, 1, 2)}},
	ISRGrew:               {[]step{isr(2, 1, 2), isr(2, 1, 2, 3)}, []step{isr(2, 1, 2), isr(3, 1, 2, 3)}},
	ISRAlone:              {[]step{isr(2, 1)}, []step{isr(2, 1, 2)}},
	ISRBelowMin:           {[]step{isr(2, 1)}, []step{isr(2, 1, 2)}},
	LeaderOutside:         {[]step{isr(2, 2, 3)}, []step{isr(2, 1, 3)}},
	ISRInherited:          {[]step{isr(2, 1, 2)}, []step{isr(2, 1, 2, 3), isr(2, 1, 2)}},
	ProduceRefused:        {[]step{answer(engine.NotEnoughReplicas)}, []step{answer(engine.RequestTimedOut)}},
	ProduceUnacknowledged: {[]step{answer(engine.NotEnoughReplicasAfterAppend)}, []step{answer(engine.RequestTimedOut)}},

	HintFollowed:     {[]step{hinted(2), asks(0, 2)}, []step{hinted(2), asks(1, 2), asks(0, 3), asks(0, 2)}},
	UnknownFound:     {[]step{produces(checker.Op{Outcome: checker.Unknown}, "u", "v")}, []step{produces(checker.Op{Outcome: checker.OK}, "v")}},
	UnknownAbsent:    {[]step{produces(checker.Op{Outcome: checker.Failed, UnknownAttempts: 1}, "u")}, []step{produces(checker.Op{Outcome: checker.Failed}, "u")}},
	WrittenTwice:     {[]step{produces(checker.Op{Outcome: checker.OK, UnknownAttempts: 1}, "v", "v")}, []step{produces(checker.Op{Outcome: checker.OK, UnknownAttempts: 1}, "v", "u")}},
	UnknownRetried:   {[]step{produces(checker.Op{Outcome: checker.OK, UnknownAttempts: 1}, "v")}, []step{produces(checker.Op{Outcome: checker.OK}, "v")}},
	ReadNotReady:     {[]step{answer(engine.OffsetNotAvailable)}, []step{answer(engine.LeaderNotAvailable)}},
	FollowerRead:     {[]step{fetch(engine.FetchRequest{}, engine.FetchResponse{Follower: true, Batches: []byte{1}}, 0)}, []step{fetch(engine.FetchRequest{}, engine.FetchResponse{Batches: []byte{1}}, 0)}},
	FollowerSentBack: {[]step{fetch(engine.FetchRequest{}, engine.FetchResponse{Follower: true, Err: engine.NotLeaderOrFollower}, 0)}, []step{fetch(engine.FetchRequest{}, engine.FetchResponse{Err: engine.NotLeaderOrFollower}, 0)}},
	LongPoll:         {[]step{fetch(engine.FetchRequest{MaxWait: 1}, engine.FetchResponse{Batches: []byte{1}}, 1)}, []step{fetch(engine.FetchRequest{MaxWait: 1}, engine.FetchResponse{}, 1), fetch(engine.FetchRequest{MaxWait: 1}, engine.FetchResponse{Batches: []byte{1}}, 0)}},

	AllDown:                {[]step{up(1, 2), died(1), died(2)}, []step{up(1, 2), died(1), up(1), died(2)}},
	PowerLossOfAll:         {[]step{up(1, 2, 3), powerOff(1), powerOff(2), powerOff(3)}, []step{up(1, 2, 3), powerOff(1), powerOff(2), died(3)}},
	QuorumDown:             {[]step{up(1, 2, 3), died(1), died(2)}, []step{up(1, 2, 3), died(1), up(1), died(2)}},
	RestartWhileOthersDown: {[]step{up(1, 2, 3), died(1), died(2), started(1)}, []step{up(1, 2, 3), died(1), started(1)}},
	SameLeaderMet:          {[]step{up(1), role(1, fol, 2, 2), died(1), up(1), role(1, fol, 2, 2)}, []step{up(1), role(1, fol, 2, 2), died(1), up(1), role(1, fol, 3, 2)}},
	LeaderStopped:          {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Stop}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Stop}, 2)}},
	LeaderPaused:           {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Pause}, 1)}, []step{up(1), role(1, lead, 2), role(1, fol, 3), fault(schedule.Fault{Kind: schedule.Pause}, 1)}},
	LeaderCutOff:           {[]step{role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Partition}, 2, 3)}, []step{role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Partition}, 1, 3), fault(schedule.Fault{Kind: schedule.Partition}, 2)}},
	DiedPaused:             {[]step{up(1), fault(schedule.Fault{Kind: schedule.Pause}, 1), died(1)}, []step{up(1), fault(schedule.Fault{Kind: schedule.Pause}, 1), over(schedule.Fault{Kind: schedule.Pause}, 1), died(1)}},
	FaultsOverlap:          {[]step{fault(schedule.Fault{Kind: schedule.Crash}, 1), fault(schedule.Fault{Kind: schedule.Pause}, 2)}, []step{fault(schedule.Fault{Kind: schedule.WallJump}, 1), fault(schedule.Fault{Kind: schedule.Crash}, 1), over(schedule.Fault{Kind: schedule.Crash}, 1), fault(schedule.Fault{Kind: schedule.Pause}, 2)}},
	ClockForward:           {[]step{fault(schedule.Fault{Kind: schedule.WallJump, LatencyNs: 1}, 1)}, []step{fault(schedule.Fault{Kind: schedule.WallJump, LatencyNs: -1}, 1)}},
	LeaderFrozen:           {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Freeze}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Freeze}, 2)}},
	ClockAlone:             {[]step{saw(checker.Event{Kind: checker.EventClock, Offset: 1})}, []step{saw(checker.Event{Kind: checker.EventClock})}},
	LeaderSuspended:        {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Freeze}, 1), fault(schedule.Fault{Kind: schedule.Pause}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Freeze}, 1), over(schedule.Fault{Kind: schedule.Freeze}, 1), fault(schedule.Fault{Kind: schedule.Pause}, 1)}},
	ClockDrifted:           {[]step{fault(schedule.Fault{Kind: schedule.Drift}, 1)}, []step{fault(schedule.Fault{Kind: schedule.Freeze}, 1)}},
	LeaderDeposedAsleep:    {[]step{up(1, 2), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Pause}, 1), role(2, lead, 3)}, []step{up(1, 2), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Pause}, 1), over(schedule.Fault{Kind: schedule.Pause}, 1), role(2, lead, 3)}},
	InSyncStruck:           {[]step{fault(schedule.Fault{Kind: schedule.Crash, Role: schedule.RoleISRFollower}, 1)}, []step{fault(schedule.Fault{Kind: schedule.Crash, Role: schedule.RoleFollower}, 1)}},
	LongestStruck:          {[]step{fault(schedule.Fault{Kind: schedule.Crash, Role: schedule.RoleLongestLog}, 1)}, []step{fault(schedule.Fault{Kind: schedule.Crash, Role: schedule.RoleShortestLog}, 1)}},
	DiedAtOperation:        {[]step{fault(schedule.Fault{Kind: schedule.Crash, On: schedule.OnIO}, 1)}, []step{fault(schedule.Fault{Kind: schedule.Crash, On: schedule.OnIO, DelayNs: 1}, 1), fault(schedule.Fault{Kind: schedule.Pause, On: schedule.OnIO}, 1)}},
	DiedAtSync:             {[]step{fault(schedule.Fault{Kind: schedule.PowerLoss, On: schedule.OnSync}, 1)}, []step{fault(schedule.Fault{Kind: schedule.PowerLoss, On: schedule.OnIO}, 1)}},
	DiedAtRecovery:         {[]step{fault(schedule.Fault{Kind: schedule.Crash, On: schedule.OnRecoveryIO}, 1)}, []step{fault(schedule.Fault{Kind: schedule.Crash, On: schedule.OnStart}, 1)}},

	RingCut:          {[]step{fault(schedule.Fault{Kind: schedule.Ring}, 1, 2, 3)}, []step{fault(schedule.Fault{Kind: schedule.Partition}, 1)}},
	BridgeLeft:       {[]step{fault(schedule.Fault{Kind: schedule.Bridge}, 1)}, []step{fault(schedule.Fault{Kind: schedule.Partition}, 1)}},
	LeaderFlapped:    {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Flap}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Flap}, 3)}},
	LeaderReset:      {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Reset}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Reset}, 3)}},
	LeaderClogged:    {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Clog}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.Clog}, 3)}},
	LeaderStalled:    {[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.StallDisk}, 1)}, []step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.StallDisk}, 3)}},
	QueueOverflowed:  {[]step{network(netmodel.Stats{QueueFull: 1})}, []step{network(netmodel.Stats{Queued: 1})}},
	FrameReset:       {[]step{network(netmodel.Stats{Reset: 1})}, []step{network(netmodel.Stats{Lost: 1})}},
	DiskThrottled:    {[]step{disk(diskmodel.Stats{Throttled: 1})}, []step{disk(diskmodel.Stats{Writes: 1})}},
	StoppedAgain:     {[]step{fault(schedule.Fault{Kind: schedule.SyncErrors}, 1), stoppedSelf(1), stoppedSelf(1)}, []step{stoppedSelf(1), fault(schedule.Fault{Kind: schedule.SyncErrors}, 1), stoppedSelf(1), stoppedSelf(2)}},
	DisksSwapped:     {[]step{fault(schedule.Fault{Kind: schedule.SwapDisks}, 1, 2)}, []step{fault(schedule.Fault{Kind: schedule.PowerLoss}, 1, 2)}},
	BytesRotten:      {[]step{disk(diskmodel.Stats{RottenBits: 1})}, []step{disk(diskmodel.Stats{ReadErrors: 1})}},
	ReadFailed:       {[]step{disk(diskmodel.Stats{ReadErrors: 1})}, []step{disk(diskmodel.Stats{Reads: 1})}},
	WriteMisdirected: {[]step{disk(diskmodel.Stats{MisdirectedWrites: 1})}, []step{disk(diskmodel.Stats{Writes: 1})}},
	WriteSwallowed:   {[]step{disk(diskmodel.Stats{LostDeviceWrites: 1})}, []step{disk(diskmodel.Stats{LostWrites: 1})}},
	SpaceRefused:     {[]step{disk(diskmodel.Stats{NoSpace: 1})}, []step{disk(diskmodel.Stats{FailedSyncs: 1})}},
	ShortageWaited:   {[]step{disk(diskmodel.Stats{Waits: 1})}, []step{disk(diskmodel.Stats{NoSpace: 1})}},
	ReplicaFenced:    {[]step{saw(checker.Event{Kind: checker.EventFenced})}, nil},
	RestBroken:       {[]step{func(p *Prober) { p.Broke(1) }}, nil},
	LeaderInRest:     {[]step{up(1), role(1, lead, 2), func(p *Prober) { p.Broke(1) }}, []step{up(1), role(1, lead, 2), func(p *Prober) { p.Broke(2) }}},

	SnapshotInstalled:    {[]step{sent(2, 10), staged(2, 10), installed(2, 10)}, []step{sent(2, 10), installed(2, 10)}},
	SnapshotResumed:      {[]step{up(2), sent(2, 10), died(2), up(2), sent(2, 10), resumed(2, 10)}, []step{up(2), sent(2, 10), resumed(2, 10)}},
	SnapshotOutlived:     {[]step{up(1), sent(2, 10), died(1), staged(2, 10)}, []step{up(1), sent(2, 10), staged(2, 10), died(1)}},
	SnapshotSuperseded:   {[]step{sent(2, 10), sent(2, 20)}, []step{sent(2, 10), sent(3, 20), sent(2, 10), staged(2, 10), installed(2, 10), sent(2, 20)}},
	SnapshotUnderLoad:    {[]step{committed(1, 10), sent(2, 10), committed(1, 11), staged(2, 10), installed(2, 10)}, []step{committed(1, 10), sent(2, 10), staged(2, 10), installed(2, 10), committed(1, 11)}},
	SnapshotBelowEnd:     {[]step{entries(2, 1, 1, 11), sent(2, 10), staged(2, 10), installed(2, 10)}, []step{entries(2, 1, 1, 10), sent(2, 10), staged(2, 10), installed(2, 10)}},
	SnapshotFailed:       {[]step{saw(checker.Event{Kind: checker.EventSnapshotFailed, Peer: 102})}, []step{saw(checker.Event{Kind: checker.EventSnapshotFailed})}},
	ReplicaReplaced:      {[]step{fencedOff(2), adopted(2, 104, 0), members(7, 101, 103, 104)}, []step{fencedOff(2), adopted(2, 104, 0), joint(7, 101, 103, 104), members(6, 101, 103, 104), members(7, 101, 103)}},
	DiskReplaced:         {[]step{lostDisk(2), adopted(2, 104, 0), members(7, 101, 103, 104)}, []step{fencedOff(2), adopted(2, 104, 0), members(7, 101, 103, 104)}},
	OwnCheckpoint:        {[]step{adopted(2, 104, 5)}, []step{adopted(2, 104, 0)}},
	ReplacedUnderLeaders: {[]step{role(1, lead, 2), fencedOff(2), role(3, lead, 3)}, []step{role(1, lead, 2), fencedOff(2), adopted(2, 104, 0), members(7, 101, 103, 104), role(3, lead, 3)}},
	LeaderInJoint:        {[]step{joint(7, 101, 103, 104), role(3, lead, 3)}, []step{joint(7, 101, 103, 104), members(8, 101, 103, 104), role(3, lead, 3)}},

	SegmentRepaired:      {[]step{repaired("segment")}, []step{repaired("index"), repaired("checkpoint"), repaired("journal")}},
	IndexRebuilt:         {[]step{repaired("index")}, []step{repaired("segment")}},
	CheckpointRebuilt:    {[]step{repaired("checkpoint")}, []step{repaired("segment")}},
	JournalReplaced:      {[]step{repaired("journal")}, []step{repaired("segment")}},
	DiedRepairing:        {[]step{up(1), damagedFile(1), died(1)}, []step{up(1), damagedFile(1), saw(checker.Event{Kind: checker.EventRepaired}), died(1)}},
	ElectedRepairing:     {[]step{up(1, 2), damagedFile(2), role(1, lead, 2)}, []step{up(1, 2), role(1, lead, 2), damagedFile(2)}},
	VoteInSnapshot:       {[]step{sent(1, 10), vote(2)}, []step{sent(1, 10), staged(1, 10), installed(1, 10), vote(2)}},
	DamageInService:      {[]step{up(1), damagedFile(1)}, []step{started(1), damagedFile(1)}},
	DamageAtStart:        {[]step{started(1), damagedFile(1)}, []step{up(1), damagedFile(1)}},
	TailInDoubt:          {[]step{saw(checker.Event{Kind: checker.EventDamaged, Node: 1, Text: "read: " + journal.InDoubt})}, []step{damagedFile(1)}},
	StaleFound:           {[]step{fault(schedule.Fault{Kind: schedule.LostWrite}, 1), damagedFile(1)}, []step{fault(schedule.Fault{Kind: schedule.LostWrite}, 1), damagedFile(2)}},
	MisdirectedFound:     {[]step{fault(schedule.Fault{Kind: schedule.MisdirectedWrite}, 1), damagedFile(2), damagedFile(1)}, []step{fault(schedule.Fault{Kind: schedule.LostWrite}, 1), damagedFile(1)}},
	ScrubPassed:          {[]step{saw(checker.Event{Kind: checker.EventScrubbed})}, nil},
	AllCopiesDamaged:     {[]step{saw(checker.Event{Kind: checker.EventUnrepairable})}, []step{damagedFile(1)}},
	RecycledThenTorn:     {append(reused("j-5"), torn("j-5")), append(reused("j-5"), torn("j-4"))},
	JournalOfMany:        {begun(24), append([]step{written("j-0", 0, 0), saw(checker.Event{Kind: checker.EventRecycled})}, begun(23)...)},
	FullLeaderLeft:       {[]step{up(1, 2), role(1, lead, 2), outOfSpace(1), role(2, lead, 3)}, []step{up(1, 2), role(1, lead, 2), outOfSpace(1), died(1), role(2, lead, 3)}},
	FullFreed:            {[]step{up(1), fault(schedule.Fault{Kind: schedule.FullDisk, Bytes: 1}, 1), outOfSpace(1), roomAgain(1)}, []step{up(1), fault(schedule.Fault{Kind: schedule.FullDisk, Bytes: 1}, 1), outOfSpace(1), over(schedule.Fault{Kind: schedule.FullDisk, Bytes: 1}, 1), roomAgain(1)}},
	FullRecovered:        {[]step{up(1), outOfSpace(1), roomAgain(1)}, []step{up(1), outOfSpace(1), died(1), up(1), roomAgain(1)}},
	StorageRefused:       {[]step{answer(engine.KafkaStorageError)}, []step{answer(engine.NotEnoughReplicas)}},
	LogTrimmed:           {[]step{trimmed()}, nil},
	TrimmedBySize:        {[]step{retains(8, "size"), trimmedTo(8)}, []step{retains(8, "size"), trimmedTo(7), retains(9, "time"), trimmedTo(9)}},
	TrimmedByTime:        {[]step{retains(8, "time"), trimmedTo(8)}, []step{trimmedTo(8), retains(9, "size"), trimmedTo(9)}},
	FollowerBelowStart:   {[]step{applied(2, 7), trimmedTo(8), sent(2, 10), staged(2, 10), installed(2, 10)}, []step{applied(2, 8), trimmedTo(8), sent(2, 10), staged(2, 10), installed(2, 10)}},
	ProduceThrottled:     {[]step{answer(engine.ThrottlingQuotaExceeded)}, []step{answer(engine.KafkaStorageError)}},
	UnreadableRefused:    {[]step{answer(engine.InvalidRecord)}, []step{answer(engine.KafkaStorageError)}},
	RecordsDeleted:       {[]step{deletion(5, engine.None, 5)}, []step{deletion(5, engine.NotLeaderOrFollower, -1)}},
	DeletionRefused:      {[]step{deletion(9, engine.OffsetOutOfRange, 5)}, []step{deletion(9, engine.None, 9)}},
	TrimmedUnderSnapshot: {[]step{sent(2, 10), trimmed()}, []step{trimmed(), sent(2, 10), staged(2, 10), installed(2, 10), trimmed()}},
	DirectNoted:          {[]step{noted(2)}, []step{noted(1)}},
	DirectCut:            {[]step{unreplicatedSaw(checker.EventTornTail)}, []step{torn("a")}},
	DirectResynced:       {[]step{unreplicatedSaw(checker.EventResynced)}, []step{saw(checker.Event{Kind: checker.EventResynced})}},
	DirectCheckpoint:     {[]step{unreplicatedSaw(checker.EventCheckpoint)}, []step{saw(checker.Event{Kind: checker.EventCheckpoint})}},
	DirectFullRecovered:  {[]step{up(1), outOfSpace(1), roomAgain(1), unreplicatedSaw(checker.EventProduceAcked)}, []step{up(1), outOfSpace(1), roomAgain(1), died(1), up(1), unreplicatedSaw(checker.EventRecovered), unreplicatedSaw(checker.EventProduceAcked)}},
	DirectLost:           {[]step{unreplicatedSaw(checker.EventFenced)}, []step{saw(checker.Event{Kind: checker.EventFenced})}},
	FetchBelowStart:      {[]step{fetch(engine.FetchRequest{Offset: 3}, engine.FetchResponse{Err: engine.OffsetOutOfRange, LogStart: 4}, 1)}, []step{fetch(engine.FetchRequest{Offset: 9}, engine.FetchResponse{Err: engine.OffsetOutOfRange, LogStart: 4}, 1)}},

	LeaseRead:            {[]step{saw(checker.Event{Kind: checker.EventLeaseRead})}, nil},
	LeaseRevokedOnStall:  {[]step{saw(checker.Event{Kind: checker.EventLeaseRevoked, Text: "the disk stalls"})}, []step{saw(checker.Event{Kind: checker.EventLeaseRevoked, Text: "leadership is handed over"})}},
	LeadershipHandedOver: {[]step{saw(checker.Event{Kind: checker.EventTransfer, Peer: 102})}, []step{up(1, 2), role(1, lead, 2), role(2, lead, 3)}},
	RetryAnswered:        {[]step{grown(1, 4), grown(2, 4), acked(2)}, []step{grown(1, 4), grown(2, 5), acked(2)}},
	GroupQuiet:           {[]step{saw(checker.Event{Kind: checker.EventQuiet})}, nil},
	GroupWoken:           {[]step{saw(checker.Event{Kind: checker.EventWoken})}, []step{saw(checker.Event{Kind: checker.EventQuiet})}},

	LogCompacted:        {[]step{compactedAt(5)}, []step{trimmed()}},
	CompactedFetched:    {[]step{repairedFile("segment", "00000000000000000007.log.80000001")}, []step{repairedFile("segment", "00000000000000000007.log.00000001"), repairedFile("segment", "00000000000000000007.log")}},
	CompactedInSnapshot: {[]step{compactedAt(10), sent(2, 10), staged(2, 10), installed(2, 10)}, []step{sent(2, 10), compactedAt(11), staged(2, 10), installed(2, 10)}},
	TombstoneGone:       {[]step{deletesKey("other")}, []step{deletesKey("k")}},

	ClockBackward: {[]step{fault(schedule.Fault{Kind: schedule.WallJump, LatencyNs: -1}, 1)}, []step{fault(schedule.Fault{Kind: schedule.WallJump, LatencyNs: 1}, 1)}},

	CommittedAlone: {[]step{sized(1), committed(1, 1)}, []step{committed(1, 1)}},
	CommittedByTwo: {[]step{sized(2), committed(1, 1)}, []step{sized(1), committed(1, 1)}},
	CaughtUpInParts: {
		append([]step{committed(1, 100)}, acks(1, 2, 3, 4, 5, 6, 7, 8, 9, 10)...),
		append([]step{committed(1, 100)}, acks(1, 2, 3, 4, 5, 100, 6, 7, 8, 9, 9, 9, 9, 9)...),
	},
	DiedFetching:   {[]step{fault(schedule.Fault{Kind: schedule.Crash, On: schedule.OnStageIO}, 1)}, []step{fault(schedule.Fault{Kind: schedule.FullDisk, On: schedule.OnStageIO}, 1)}},
	DiedInstalling: {[]step{fault(schedule.Fault{Kind: schedule.PowerLoss, On: schedule.OnInstallIO}, 1)}, []step{fault(schedule.Fault{Kind: schedule.PowerLoss, On: schedule.OnInstallIO, DelayNs: 1}, 1)}},
	FilledFetching: {[]step{fault(schedule.Fault{Kind: schedule.FullDisk, On: schedule.OnStageIO}, 1)}, []step{fault(schedule.Fault{Kind: schedule.FullDisk, On: schedule.OnIO}, 1)}},
	MostDisksFull:  {[]step{fault(schedule.Fault{Kind: schedule.FullDisk}, 1), fault(schedule.Fault{Kind: schedule.FullDisk}, 3)}, []step{fault(schedule.Fault{Kind: schedule.FullDisk}, 1), fault(schedule.Fault{Kind: schedule.FullDisk}, 1, 2, 3)}},
	TrimmedInRead: {
		[]step{fetch(engine.FetchRequest{Offset: 1}, engine.FetchResponse{Err: engine.OffsetOutOfRange, LogStart: 2}, 1)},
		[]step{fetch(engine.FetchRequest{Offset: 1}, engine.FetchResponse{Err: engine.OffsetOutOfRange, LogStart: 2}, 0)},
	},
	LeaderMuteDied: {
		[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.OneWay}, 1), died(1)},
		[]step{up(1), role(1, lead, 2), fault(schedule.Fault{Kind: schedule.OneWay, Direction: schedule.DirectionIn}, 1), died(1)},
	},
}

// sized changes the number of replicas of group 1 to n.
func sized(n int) step { return func(p *Prober) { p.groups[0].size = n } }

// acks lets node 2 acknowledge entries up to each of the indexes.
func acks(indexes ...uint64) (steps []step) {
	for _, i := range indexes {
		steps = append(steps, saw(checker.Event{Kind: checker.EventAckSent, Node: 2, Peer: 101, Index: i}))
	}
	return steps
}

// elsewhere lists the situations that no script can test, because the prober does not count them:
// the counts come from the models of network and disk, or from the code that runs the cluster.
var elsewhere = []ID{
	ConnectionRefused, ConnectionReset, NameTaken, DiskLost, OldCopyRestored, OldCopyRefused, OldCopyBelieved, ReplicasDiffer, ReplicaChosen, DamageWithheld, CoreSettled, JournalFullRefused,
	TopicCreated, TopicGrown, TopicLeaderless, TopicDeletedWhileDown, Reassigned, ReassignmentCancelled, NodeDrained, NodeRemoved, NodeGivenUp, LostNodeRemoved, TakenOver, TakeOverInterrupted, LostNodeRefused, LearnerPromoted, SmallerLimitKnown, FrameRefused,
	CompactedUnderLoad, CompactedLate, CompactedAcrossRestart, CompactedAcrossLeaders, StandInRead, ProducerForgotten, JournalStrayed, PromiseOutlived, HeartbeatsShared, ProduceWindowFull,
	JournalAtLimit, RecoveredAtLimit, InheritedMembers, InheritedTransaction,
}

func stoppedSelf(node uint64) step {
	return saw(checker.Event{Kind: checker.EventStopped, Node: node})
}

func vote(term uint64) step {
	return saw(checker.Event{Kind: checker.EventVoteSent, Term: term, Peer: 102})
}

func ack(node, index uint64) step {
	return saw(checker.Event{Kind: checker.EventAckSent, Node: node, Peer: 101, Index: index})
}

func checkpoint(index uint64) step {
	return saw(checker.Event{Kind: checker.EventCheckpoint, Index: index})
}

// The step `sent` offers a snapshot from replica 101 to the replica on the node `to`.
func sent(to, index uint64) step {
	return saw(checker.Event{Kind: checker.EventSnapshotSent, Peer: 100 + to, Index: index})
}

func resumed(node, index uint64) step {
	return saw(checker.Event{Kind: checker.EventSnapshotResumed, Node: node, Index: index})
}

func staged(node, index uint64) step {
	return saw(checker.Event{Kind: checker.EventSnapshotStaged, Node: node, Index: index})
}

func installed(node, index uint64) step {
	return saw(checker.Event{Kind: checker.EventSnapshot, Node: node, Index: index})
}

func fencedOff(node uint64) step {
	return saw(checker.Event{Kind: checker.EventFenced, Node: node})
}

func adopted(node, id, index uint64) step {
	return saw(checker.Event{Kind: checker.EventReplica, Node: node, Replica: id, Peer: 100 + node, Index: index})
}

func members(index uint64, voters ...uint64) step {
	return saw(checker.Event{Kind: checker.EventMembers, Index: index, Voters: voters})
}

func joint(index uint64, voters ...uint64) step {
	return saw(checker.Event{Kind: checker.EventMembers, Index: index, Voters: voters, Outgoing: []uint64{101, 102, 103}})
}

func lostDisk(node uint64) step { return saw(checker.Event{Kind: checker.EventDiskLost, Node: node}) }

func repaired(what string) step {
	return saw(checker.Event{Kind: checker.EventRepaired, Text: what})
}

func repairedFile(what, file string) step {
	return saw(checker.Event{Kind: checker.EventRepaired, Text: what, File: file})
}

func compactedAt(index uint64) step {
	return saw(checker.Event{Kind: checker.EventCompacted, Index: index, Offset: 3})
}

// The step `deletesKey` shows the prober the operations and the log of a run. A client has written a
// tombstone for the key "k", and then a record with the key `left`. Compaction has removed the
// tombstone.
func deletesKey(left string) step {
	ops := []checker.Op{
		{Kind: checker.Produce, Outcome: checker.OK, Offset: 0, Values: []string{"a"}, Keys: []string{"k"}, Tombstones: []int{0}},
		{Kind: checker.Produce, Outcome: checker.OK, Offset: 1, Values: []string{"b"}, Keys: []string{left}},
	}
	return func(p *Prober) {
		p.Tombstones(ops, []checker.Log{{CompactedTo: 1, Records: []checker.LogRecord{{Offset: 1, Value: "b"}}}})
	}
}

func damagedFile(node uint64) step {
	return saw(checker.Event{Kind: checker.EventDamaged, Node: node})
}

func outOfSpace(node uint64) step { return saw(checker.Event{Kind: checker.EventFull, Node: node}) }
func roomAgain(node uint64) step  { return saw(checker.Event{Kind: checker.EventSpace, Node: node}) }

func trimmedTo(offset int64) step {
	return saw(checker.Event{Kind: checker.EventTrim, Offset: offset})
}

func retains(offset int64, why string) step {
	return saw(checker.Event{Kind: checker.EventRetention, Offset: offset, Text: why})
}

func applied(node uint64, end int64) step {
	return saw(checker.Event{Kind: checker.EventApply, Node: node, Offset: end})
}

// The step `grown` applies an entry, after which the log ends at the offset `end`.
func grown(index uint64, end int64) step {
	return saw(checker.Event{Kind: checker.EventApply, Index: index, Offset: end})
}

// The step `acked` acknowledges the batch whose entry has the given index.
func acked(index uint64) step {
	return func(p *Prober) {
		saw(checker.Event{Kind: checker.EventProduceAcked, Index: index})(p)
		p.Produced(engine.None)
	}
}

func deletion(offset int64, code engine.Code, start int64) step {
	return func(p *Prober) {
		p.Deleted(&engine.DeleteRecordsRequest{Offset: offset}, &engine.DeleteRecordsResponse{Err: code, LogStart: start})
	}
}

// The step `noted` reports that node 1 has saved the durable end of the group's log, which is offset 3.
func noted(group uint64) step {
	return func(p *Prober) {
		p.Observe(&checker.Event{Kind: checker.EventDurableEnd, Node: 1, Group: group, Offset: 3})
	}
}

// unreplicatedSaw reports an event of the unreplicated log, which is group 2.
func unreplicatedSaw(kind checker.EventKind) step {
	return func(p *Prober) { p.Observe(&checker.Event{Kind: kind, Node: 1, Group: 2, Replica: 201}) }
}

func trimmed() step { return saw(checker.Event{Kind: checker.EventTrim}) }

func torn(file string) step {
	return saw(checker.Event{Kind: checker.EventTornTail, File: file})
}

// begun returns steps that begin the given number of journal files.
func begun(files int) []step {
	var all []step
	for i := range files {
		all = append(all, written("j-"+strconv.Itoa(i+1), 0, 0))
	}
	return all
}

// The steps of `reused` recycle a journal file and then begin so many other files that the last one
// is certainly a recycled file. The parameter `last` is the name of this file.
func reused(last string) []step {
	all := []step{written("j-1", 1, 1), saw(checker.Event{Kind: checker.EventRecycled, File: "j-1"})}
	return append(all, written("j-2", 2, 2), written("j-3", 3, 3), written("j-4", 4, 4), written(last, 5, 5))
}

func asks(client int, node uint64) step {
	return func(p *Prober) { p.Asks(client, env.NodeID(node)) }
}

func hinted(leader uint64) step {
	return func(p *Prober) { p.Answered(0, 1, engine.NotLeaderOrFollower, env.NodeID(leader)) }
}

func over(f schedule.Fault, nodes ...uint64) step { return func(p *Prober) { p.Ended(&f, nodes) } }

func TestEachProbeIsReachedByItsScript(t *testing.T) {
	for at, info := range probes {
		s, there := scripts[ID(at)]
		if !there && !slices.Contains(elsewhere, ID(at)) {
			t.Errorf("%s has no script", info.Name)
		}
		if !there {
			continue
		}
		p := scripted()
		for i, do := range s.reaches {
			if p.counts[at] != 0 {
				t.Errorf("%s: reached before step %d", info.Name, i)
			}
			do(p)
		}
		if p.counts[at] != 1 {
			t.Errorf("%s: reached %d times, want once", info.Name, p.counts[at])
		}
		p = scripted()
		for _, do := range s.misses {
			do(p)
		}
		if p.counts[at] != 0 {
			t.Errorf("%s: reached by what only comes close", info.Name)
		}
	}
}

func TestProbesAreDeclaredOnce(t *testing.T) {
	seen := map[string]bool{}
	for i, p := range All() {
		if _, name, cut := strings.Cut(p.Name, "/"); !cut || name == "" || p.About == "" || seen[p.Name] {
			t.Errorf("probe %d: name %q, about %q, seen before: %v", i, p.Name, p.About, seen[p.Name])
		}
		seen[p.Name] = true
	}
	if len(seen) < 40 {
		t.Errorf("%d probes", len(seen))
	}
}

func TestACampaignAfterATimeoutDoesNotCountAsClosedConnection(t *testing.T) {
	p := scripted()
	for _, do := range []step{up(1), role(1, lead, 2), died(1)} {
		do(p)
	}
	saw(checker.Event{Kind: checker.EventRole, Node: 2, Role: pre, Term: 2, AtNs: ms(500)})(p)
	if p.counts[ClosedConnection] != 0 {
		t.Error("reached half a second later")
	}
}

func TestAReplacedEntryOfAnOlderFile(t *testing.T) {
	p := scripted()
	for _, do := range []step{
		entries(1, 1, 1, 4), written("a", 1, 2), written("b", 3, 4), entries(1, 2, 2, 2), written("b", 2, 2),
	} {
		do(p)
	}
	if p.counts[ReplacedAcrossFiles] != 1 {
		t.Errorf("reached %d times: entry 2 was in file a and is in b now", p.counts[ReplacedAcrossFiles])
	}
}

func TestObservingAllocatesNothing(t *testing.T) {
	p := scripted()
	up(1, 2, 3)(p)
	events := []checker.Event{
		{Kind: checker.EventRole, Node: 1, Group: 1, Role: lead, Term: 2},
		{Kind: checker.EventEntry, Node: 1, Group: 1, Term: 2, Index: 1},
		{Kind: checker.EventWritten, Node: 1, Group: 1, First: 1, Last: 1, File: "a"},
		{Kind: checker.EventPersisted, Node: 1, Group: 1, First: 1, Last: 1},
		{Kind: checker.EventAckSent, Node: 2, Group: 1, Peer: 101, Index: 1},
		{Kind: checker.EventCommit, Node: 1, Group: 1, Index: 1},
		{Kind: checker.EventISR, Node: 1, Group: 1, Term: 2, Set: []uint64{1, 2}},
		{Kind: checker.EventApply, Node: 1, Group: 1, Index: 1},
		{Kind: checker.EventBooted, Node: 1},
	}
	if n := testing.AllocsPerRun(100, func() {
		for i := range events {
			p.Observe(&events[i])
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
