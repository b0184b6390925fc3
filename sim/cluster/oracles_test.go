package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// TestWrongStatusIsFound checks which answers about a partition count as wrong.
func TestWrongStatusIsFound(t *testing.T) {
	s := Defaults(1)
	s.DurationNs = int64(2 * time.Second)
	c := afterLoad(t, s)
	c.world.Heal(c.world.Present())
	if problem := c.judge.Recovery.Misinformed(); problem != "" {
		t.Fatal(problem)
	}
	for name, change := range map[string]func(*engine.PartitionStatus){
		"no leader":           func(s *engine.PartitionStatus) { s.Leader = 0 },
		"an old epoch":        func(s *engine.PartitionStatus) { s.LeaderEpoch-- },
		"an error":            func(s *engine.PartitionStatus) { s.Err = engine.LeaderNotAvailable },
		"a wrong in-sync set": func(s *engine.PartitionStatus) { s.ISR = []env.NodeID{1} },
	} {
		status := c.hosts[0].Status(c.GroupOf(0).ID)
		if change(&status); c.judge.Recovery.WrongStatus(&status) == "" {
			t.Errorf("%s is accepted", name)
		}
	}
}

// TestFilesThatNobodyNeedsAreFound adds an unnecessary file to the disk of a node. The oracle must
// report this file, and must report nothing before the file is added.
func TestFilesThatNobodyNeedsAreFound(t *testing.T) {
	for _, name := range []string{
		"groups/1/00000000000000000777.log", "groups/1/00000000000000000777.index", "groups/2/checkpoint-0000000000000000",
		"groups/2/stage.manifest", "groups/1/00000000000000000000.log.00000007",
	} {
		s := Defaults(1)
		s.Partitions, s.DurationNs = 2, int64(3*time.Second)
		c := newCluster(s, Options{})
		restore := c.world.Enter()
		if !c.boot() {
			t.Fatal(c.found.Violations())
		}
		c.world.RunFaults()
		if !c.converge() {
			t.Fatal(c.found.Violations())
		}
		if found := c.judge.Recovery.UnusedFile(); found != "" {
			t.Error(found)
		}
		made := false
		c.hosts[1].machine.Device().Mount(func(f func()) { f() }).Open(name, env.OpenNew, func(_ env.File, err error) {
			if made = true; err != nil {
				t.Error(err)
			}
		})
		c.world.Until(time.Second, func() bool { return made })
		if found := c.judge.Recovery.UnusedFile(); !strings.Contains(found, "node 2 still has "+name+",") {
			t.Errorf("%s: the oracle has reported %q", name, found)
		}
		c.world.Shutdown()
		restore()
	}
}

// TestFaultsThatLetNothingSucceed checks that a run says so if no operation succeeded while faults lasted,
// even if others succeeded before and after them.
func TestFaultsThatLetNothingSucceed(t *testing.T) {
	cut := func(atMs, forMs int64, role string) Fault {
		f := at(atMs, forMs)
		f.Kind, f.Role = Partition, role
		return f
	}
	clients := cut(2000, 2000, schedule.RoleAll)
	clients.Kind = ClientCut
	for name, test := range map[string]struct {
		faults []Fault
		want   string // the end of Result.Unproven
	}{
		"no faults":                      {nil, ""},
		"all clients cut off":            {[]Fault{clients}, "while faults lasted, which was 2s in all"},
		"a follower cut off as well":     {[]Fault{clients, cut(1000, 4000, schedule.RoleFollower)}, ""},
		"a follower cut off at the end":  {[]Fault{clients, cut(4500, 500, schedule.RoleFollower)}, ""},
		"a fault that ends as it begins": {[]Fault{cut(2000, 0, schedule.RoleFollower)}, ""},
	} {
		s := Defaults(2)
		s.DurationNs, s.Faults = int64(6*time.Second), test.faults
		r := run(t, s, Options{})
		mustPass(t, r)
		if !strings.HasSuffix(r.Unproven, test.want) || (r.Unproven == "") != (test.want == "") || r.Ops.OK == 0 {
			t.Errorf("%s: %q, want %q; %d operations succeeded", name, r.Unproven, test.want, r.Ops.OK)
		}
	}
}

// endlessLoad is a load whose events follow each other without end. If delay is 0, even the
// virtual time stands still.
type endlessLoad struct {
	Workload
	k     *sim.Scheduler
	delay time.Duration
}

func (l endlessLoad) Start() {
	l.Workload.Start()
	l.again()
}

func (l endlessLoad) again() { l.k.After(l.delay, l.again) }

// TestLivelockEndsTheRun checks that a run ends if its events follow each other without end, and that
// this is the only violation.
func TestLivelockEndsTheRun(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Microsecond} {
		endless := func(w World) Workload { return endlessLoad{NewLogLoad(w), w.Scheduler(), delay} }
		r, err := Run(Defaults(1), Options{NewWorkload: endless})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Violations) != 1 || r.Violations[0].Oracle != checker.Hang {
			t.Errorf("delay %v: %v", delay, r.Violations)
		}
		once := func(v checker.Verdict) bool { return v.Oracle == checker.Hang && v.Violations == 1 }
		if !slices.ContainsFunc(r.Oracles, once) {
			t.Errorf("delay %v: the result has no verdict of this oracle", delay)
		}
	}
}

// TestWrongErrorIsFound checks that the oracle reports an error code if there is no reason for it, and
// accepts the code if there is one.
func TestWrongErrorIsFound(t *testing.T) {
	s := Defaults(1)
	s.DurationNs = int64(2 * time.Second)
	s.Engine.LogTailBytes = 1 << 10
	c := afterLoad(t, s)
	g := c.GroupOf(0)
	leader, follower := c.host(g.LeaderHost().ID), c.host(g.Members[0].Host.ID)
	if follower == leader {
		follower = c.host(g.Members[1].Host.ID)
	}
	nothing := func() {}
	// replaceFullVoter fills the disks of all followers, and then replaces these followers. The leader
	// does not know this yet, and still counts them as voters.
	replaceFullVoter := func() {
		leader.process.Known(g).Voters = g.VotersKnownTo(nil)
		for i, r := range g.Members {
			if r.Host != leader.Host {
				c.host(r.Host.ID).noteFull()
				g.Members[i] = &view.Replica{Group: g, Host: leader.Host, ID: r.ID + 100}
				g.Others = append(g.Others, r)
			}
		}
	}
	// The followers have come back under fresh ids, and then their disks became full. If a process ends
	// before it can trace EventReplica, only later events show the new id.
	renameFullVoters := func(shownBy env.EventKind) {
		known := leader.process.Known(g)
		known.Voters = [2][]env.ReplicaID{{known.ID}}
		for _, r := range g.Members {
			if r.Host != leader.Host {
				fresh := r.ID + 100
				c.tracker.followMember(r.Current(), &env.Event{Kind: shownBy, Group: g.ID, Replica: fresh})
				known.Voters[0] = append(known.Voters[0], fresh)
				c.host(r.Host.ID).noteFull()
			}
		}
	}
	// The memory for the newest records is a cache. A node refuses no request when it is full.
	fullTails := func() {
		if !slices.ContainsFunc(leader.process.node.Bounds(), func(b engine.Bound) bool { return b.Name == "LogTailsBytes" && b.Used >= b.Limit/2 }) {
			t.Errorf("the tails of the logs are not full: %+v", leader.process.node.Bounds())
		}
	}
	for name, test := range map[string]struct {
		on    *host
		code  engine.Code
		cause func()
		wrong bool
	}{
		"a leader that calls itself none":            {leader, engine.NotLeaderOrFollower, nothing, true},
		"a leader that is not ready":                 {leader, engine.OffsetNotAvailable, nothing, true},
		"a follower that calls itself none":          {follower, engine.NotLeaderOrFollower, nothing, false},
		"a healthy disk":                             {leader, engine.KafkaStorageError, nothing, true},
		"a damaged disk":                             {leader, engine.KafkaStorageError, func() { leader.Damage.Node = true }, false},
		"a full disk":                                {leader, engine.KafkaStorageError, leader.noteFull, false},
		"full disks of voters that were replaced":    {leader, engine.KafkaStorageError, replaceFullVoter, false},
		"full disks of voters with fresh ids":        {leader, engine.KafkaStorageError, func() { renameFullVoters(env.EventReplica) }, false},
		"fresh ids that were not announced":          {leader, engine.KafkaStorageError, func() { renameFullVoters(env.EventRecovered) }, false},
		"an existing partition":                      {follower, engine.UnknownTopicOrPartition, nothing, true},
		"a node without load":                        {leader, engine.ThrottlingQuotaExceeded, nothing, true},
		"a node with full tails of its logs":         {leader, engine.ThrottlingQuotaExceeded, fullTails, true},
		"enough replicas":                            {leader, engine.NotEnoughReplicas, nothing, true},
		"too few replicas":                           {leader, engine.NotEnoughReplicas, func() { g.Part.MinISR = 4 }, false},
		"a timeout before the time is over":          {leader, engine.RequestTimedOut, nothing, true},
		"an early end of the wait for other members": {leader, engine.NotEnoughReplicasAfterAppend, nothing, true},
		"an end of the log that is not named":        {leader, engine.OffsetOutOfRange, nothing, true},
		"success":                                    {leader, engine.None, nothing, false},
	} {
		t.Run(name, func(t *testing.T) {
			minISR, members, found := g.Part.MinISR, slices.Clone(g.Members), len(c.found.Violations())
			test.cause()
			answered := c.judge.Answers.Fetch(test.on.Process, &engine.FetchRequest{Topic: clients.Topic, Offset: -1, MaxWait: time.Second})
			answer := engine.FetchResponse{Err: test.code, LeaderEpoch: int32(g.Term), HighWatermark: -1}
			if test.code == engine.None {
				answer.HighWatermark = test.on.Status(g.ID).HighWatermark
			}
			answered(&answer)
			leader.Damage.Node, g.Part.MinISR, g.Members, g.Others = false, minISR, members, nil
			for _, r := range members {
				r.Host.FullAt = nil
			}
			if wrong := len(c.found.Violations()) > found; wrong != test.wrong {
				t.Errorf("wrong %v, violations %v", wrong, c.found.Violations()[found:])
			}
		})
	}
}

// TestQueuedBatchesUseALimit sends so many batches to a leader at once that it must refuse some of them.
// The leader has not passed any of them to raft yet, but they use its limit for uncommitted entries. So
// the oracle must accept the error.
func TestQueuedBatchesUseALimit(t *testing.T) {
	s := Defaults(1)
	s.DurationNs = int64(2 * time.Second)
	s.Partitions = 30 // further batches of one partition would wait for their turn
	s.Engine.JournalFileBytes, s.Engine.JournalMaxBytes, s.Engine.MaxBatchBytes = 64<<10, 512<<10, 16<<10
	c := afterLoad(t, s)
	leader := c.GroupOf(0).LeaderHost()
	b := record.NewBuilder(world.EpochNs / million)
	b.Add(world.EpochNs/million, nil, make([]byte, 10<<10))
	batch, refused := b.Build(), 0
	for p := range int32(s.Partitions) { // the node leads ten of them
		c.host(leader.ID).process.watched().Produce(engine.ProduceRequest{Topic: clients.Topic, Partition: p, Batch: batch, LeaderEpoch: -1}, func(a engine.ProduceResponse) {
			if a.Err == engine.ThrottlingQuotaExceeded {
				refused++
			}
		})
	}
	if refused == 0 || refused == 10 {
		t.Errorf("%d of 10 batches are refused", refused)
	}
	if c.found.Failed() {
		t.Error(c.found.Violations())
	}
}
