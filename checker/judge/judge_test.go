package judge

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// idle is a guest that does nothing.
type idle struct{}

func (idle) Start(p *world.Process) { p.Serve() }
func (idle) Stop(p *world.Process)  { p.Exit(nil) }
func (idle) Kill(*world.Process)    {}

// withoutNodes returns the oracles for machines on which no nodes run, with groups that have no members.
func withoutNodes(s schedule.Schedule) (*Judge, *world.World) {
	w := world.New(s, runs.Options{})
	w.Guest = idle{}
	w.Load.Boot()
	c := &view.Cluster{State: &w.State}
	for _, m := range w.Machines {
		c.Hosts = append(c.Hosts, &view.Host{MachineState: &m.MachineState, Cluster: c})
	}
	j := New(c, w.Found, probes.New(len(c.Hosts), 1, nil), nil)
	for i := range s.Partitions {
		c.Groups = append(c.Groups, &view.Group{ID: env.GroupID(i + 1)})
	}
	return j, w
}

// TestBelievedClocks checks how far a clock that is ahead may count: in steps of at most ten seconds, and after a
// restart in steps of at most a minute.
func TestBelievedClocks(t *testing.T) {
	second := int64(time.Second)
	for _, x := range []struct {
		offsets         []int64
		counts, atStart int64
	}{
		{[]int64{9, 18, 60}, 18, 60}, {[]int64{9}, 9, 9}, {[]int64{3600}, 0, 0}, {[]int64{3600, 30}, 0, 30},
	} {
		var w wallErrors
		for _, offset := range x.offsets {
			w.move(offset*second, 0)
		}
		if w.countsNs != x.counts*second || w.countsAtStartNs != x.atStart*second {
			t.Errorf("%+v: %+v", x, w)
		}
	}
}

// TestJointConfigurationNeedsTwoMajorities checks which votes are enough while the members of a
// group change from replicas 1, 2 and 3 to replicas 2, 4 and 5.
func TestJointConfigurationNeedsTwoMajorities(t *testing.T) {
	g := &view.Group{ID: 1}
	replicas := map[env.ReplicaID]*view.Replica{}
	for id := env.ReplicaID(1); id <= 5; id++ {
		r := &view.Replica{Group: g, ID: id, Host: &view.Host{Process: &view.Process{Members: make([]*view.Member, 1)}}}
		r.Host.Process.Members[0] = &view.Member{Replica: r, Voters: [2][]env.ReplicaID{{2, 4, 5}, {1, 2, 3}}}
		replicas[id] = r
	}
	old := replicas[3].Current()
	old.Voters = [2][]env.ReplicaID{{1, 2, 3}, nil} // this replica has not applied the change yet
	for _, test := range []struct {
		of    env.ReplicaID
		votes []env.ReplicaID
		want  bool
	}{
		{4, []env.ReplicaID{4, 5}, false},
		{4, []env.ReplicaID{4, 5, 1}, false},
		{4, []env.ReplicaID{4, 5, 1, 3}, true},
		{4, []env.ReplicaID{4, 2, 1}, true},
		{3, []env.ReplicaID{3, 4, 5}, false},
		{3, []env.ReplicaID{3, 1}, true},
	} {
		var votes []*view.Replica
		for _, id := range test.votes {
			votes = append(votes, replicas[id])
		}
		if got := wins(replicas[test.of], votes); got != test.want {
			t.Errorf("replica %d with the votes of %v: %v, want %v", test.of, test.votes, got, test.want)
		}
	}
}

// TestFalseAlarmIsFound checks that the oracle finds a violation if a node reports damage of a log, but
// neither this log nor the journal is damaged.
func TestFalseAlarmIsFound(t *testing.T) {
	for name, test := range map[string]struct {
		damage view.Damage
		wrong  bool
	}{
		"a good disk":           {view.Damage{}, true},
		"another damaged group": {view.Damage{Groups: map[env.GroupID]bool{2: true}}, true},
		"the damaged group":     {view.Damage{Groups: map[env.GroupID]bool{1: true}}, false},
		"a damaged journal":     {view.Damage{Node: true}, false},
	} {
		c, _ := withoutNodes(schedule.Defaults(1))
		h := c.Hosts[0]
		h.Damage = test.damage
		c.Events.judgeDamageReport(h, &env.Event{Kind: env.EventDamaged, Group: 1, File: "groups/1/x"})
		if wrong := c.found.Failed(); wrong != test.wrong {
			t.Errorf("%s: %v", name, c.found.Violations())
		}
	}
}

// TestFullDiskIsRememberedByOwnClock checks how long a node may regard the disk of another node as full.
// The node measures this time by its own clock, which may stand still.
func TestFullDiskIsRememberedByOwnClock(t *testing.T) {
	c, w := withoutNodes(schedule.Defaults(1))
	full, exact, frozen := c.Hosts[0], c.Hosts[1], c.Hosts[2]
	full.FullAt = make([]int64, 3)
	freeze := &schedule.Fault{Kind: schedule.Freeze}
	w.Inflict(freeze, w.Machines[2:])
	w.Scheduler.Run(w.Now() + int64(7*time.Second))
	seemsFullTo := func(h, other *view.Host) bool { return fullAgo(h, other) <= roomLacked.Limit(0) }
	if seemsFullTo(full, exact) || !seemsFullTo(full, frozen) {
		t.Errorf("after 7 s the disk seems full by an exact clock: %v, by a frozen one: %v", seemsFullTo(full, exact), seemsFullTo(full, frozen))
	}
	w.Lift(freeze, w.Machines[2:])
	w.Scheduler.Run(w.Now() + int64(7*time.Second))
	if seemsFullTo(full, frozen) {
		t.Error("the disk seems full although the clock has run for 7 s")
	}
}

// TestAnOldShortageIsNoExcuse checks how long a node may return storage errors after a shortage has made
// one of its operations fail. The end of all faults must not begin this time again if the shortage ended
// long before.
func TestAnOldShortageIsNoExcuse(t *testing.T) {
	c, w := withoutNodes(schedule.Defaults(1))
	wait := func(d time.Duration) { w.Scheduler.Run(w.Now() + int64(d)) }
	h := c.Hosts[0]
	refuse := func() *schedule.Fault {
		f := &schedule.Fault{Kind: schedule.Shortage, Of: schedule.OfInodes}
		w.Inflict(f, w.Machines[:1])
		w.Machines[0].Device().Mount(func(f func()) { f() }).Mkdir("new", func(error) {})
		wait(time.Second)
		return f
	}
	check := func(when string, want bool) {
		t.Helper()
		if got := shortageAgo(h) <= roomLacked.Limit(0); got != want {
			t.Errorf("%s: the shortage excuses errors: %v, want %v", when, got, want)
		}
	}
	check("before the shortage", false)
	f := refuse()
	check("during the shortage", true)
	w.Lift(f, w.Machines[:1])
	wait(5 * time.Second)
	w.HealRest()
	check("5 s after its end", true)
	wait(2 * time.Second)
	check("7 s after its end", false)
	w.HealRest()
	check("after another healing", false)
	refuse()
	w.HealRest()
	check("after a shortage that the healing has ended", true)
}

// TestUnheardWithManyGroups checks how long the oracles let a node take to notice that another node is
// gone. A node takes twice as long while more than quiet.Config.Crowd of its replicas are quiescent.
func TestUnheardWithManyGroups(t *testing.T) {
	idle := quiet.DefaultConfig()
	once := int64(idle.PeerTimeout + idle.BeatEvery + idle.SettleTimeout)
	twice := once + int64(idle.PeerTimeout)
	for _, test := range []struct {
		crowd, partitions int
		want              int64
	}{{0, 3, once}, {0, idle.Crowd, once}, {0, idle.Crowd + 1, twice}, {3, 3, once}, {3, 4, twice}} {
		s := schedule.Defaults(1)
		s.Engine.IdleNs, s.Engine.IdleCrowd, s.Partitions = int64(time.Second), test.crowd, test.partitions
		c, _ := withoutNodes(s)
		if got := c.Quiescence.unheardNs(); got != test.want {
			t.Errorf("%d partitions, a crowd of %d: %v, want %v", test.partitions, test.crowd, time.Duration(got), time.Duration(test.want))
		}
	}
}

// TestOnlyVotersMakeAMajority checks that learners do not count, and that no replica counts twice.
func TestOnlyVotersMakeAMajority(t *testing.T) {
	voters := []uint64{1, 2, 3}
	if !isMajority([]uint64{1, 3}, voters) || !isMajority([]uint64{1}, nil) {
		t.Error("a majority was not recognized")
	}
	if isMajority([]uint64{1, 4}, voters) || isMajority([]uint64{1, 1}, voters) || isMajority([]uint64{1}, voters[:2]) {
		t.Error("a minority was taken for a majority")
	}
}
