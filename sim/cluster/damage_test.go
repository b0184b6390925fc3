package cluster

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// servesBefore reports whether a node began to serve after the time fromNs, but before all faults
// were healed.
func servesBefore(r *Result, node uint64, fromNs int64) bool {
	serves := false
	for _, m := range r.Timeline {
		switch {
		case m.Kind == timeline.MarkHealed:
			return serves
		case m.Kind == timeline.MarkServes && m.Node == node && m.AtNs > fromNs:
			serves = true
		}
	}
	return serves
}

// TestALostDiskIsFormattedAtOnce checks a node that gets a new disk after it has lost the old one. If
// the new disk is formatted, the node must serve again before all faults are healed at the end of the
// run. This must hold even if a crash interrupts the formatting. Without formatting, the node must
// not serve.
func TestALostDiskIsFormattedAtOnce(t *testing.T) {
	at, back := int64(time.Second), int64(100*time.Millisecond)
	lost := Fault{AtNs: at, ForNs: back, Kind: LostDisk, Nodes: []uint64{2}, Formatted: true}
	s := Defaults(1)
	s.DurationNs = int64(4 * time.Second)
	for cut := time.Duration(0); cut < 8*time.Millisecond; cut += 400 * time.Microsecond {
		s.Faults = []Fault{lost, {AtNs: at + back + int64(cut), ForNs: int64(20 * time.Millisecond), Kind: Crash, Nodes: []uint64{2}}}
		r := run(t, s, Options{})
		mustPass(t, r)
		if !servesBefore(r, 2, at) || r.Probes[probes.DiskReplaced.Name()] == 0 {
			t.Errorf("crashed %v later: the node did not come back under a fresh id before the second phase", cut)
		}
	}
	lost.Formatted = false
	s.Faults = []Fault{lost}
	r := run(t, s, Options{})
	mustPass(t, r)
	if servesBefore(r, 2, at) {
		t.Error("a node took an empty disk for its own")
	}
}

// TestRotStrikesWhatIsSealed checks that rot can damage the journal of an idle node, and that the
// node detects the damage. Rot strikes only bytes that are proven to have been durable. When a node
// becomes idle, it writes a seal at the end of its journal. Only this seal proves that the last
// bytes are durable.
func TestRotStrikesWhatIsSealed(t *testing.T) {
	at := int64(2 * time.Second)
	fenced := uint64(0)
	for seed := range uint64(5) {
		s := Defaults(seed)
		s.DurationNs = int64(4 * time.Second)
		s.Workload.ProducesPerMinute = 120 // so few requests that the journal is sometimes idle
		s.Faults = []Fault{
			{AtNs: at, Kind: Rot, Nodes: []uint64{2}, Area: schedule.AreaJournal, Sectors: 10_000},
			{AtNs: at + 1, ForNs: int64(50 * time.Millisecond), Kind: PowerLoss, Nodes: []uint64{2}, Mode: "all"},
		}
		r := run(t, s, Options{})
		mustPass(t, r)
		if r.Counters["damages"] == 0 {
			t.Errorf("seed %d: nothing was damaged", seed)
		}
		fenced += r.Counters["fencedReplicas"]
	}
	if fenced == 0 {
		t.Error("no node found out")
	}
}

// TestDamageSparesVotersThatAreStillNeeded checks that the old voters of a group are protected as long
// as the group needs a majority of them.
func TestDamageSparesVotersThatAreStillNeeded(t *testing.T) {
	var hosts []*view.Host
	g := new(view.Group)
	on := func(ids ...int) (voters []*view.Replica) {
		for _, id := range ids {
			voters = append(voters, &view.Replica{Group: g, Host: hosts[id]})
		}
		return voters
	}
	for range 5 {
		hosts = append(hosts, new(view.Host))
	}
	for name, v := range map[string]struct {
		members, outgoing []int
		node              int
		may               bool
	}{
		"one of two voters":         {[]int{0, 1}, nil, 1, false},
		"one of three voters":       {[]int{0, 1, 2}, nil, 1, true},
		"none of the voters":        {[]int{0, 1}, nil, 2, true},
		"one of two old voters":     {[]int{0, 1}, []int{0, 2}, 2, false},
		"one of three old voters":   {[]int{0, 1, 3}, []int{0, 1, 2}, 2, true},
		"none of the old voters":    {[]int{0, 1, 3}, []int{0, 2}, 3, true},
		"the only one that is left": {[]int{4}, nil, 4, false},
	} {
		g.Members, g.Outgoing = on(v.members...), on(v.outgoing...)
		if got := new(atlas).canLose(g, hosts[v.node]); got != v.may {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestDamageSparesAPartitionThatMoves checks that the simulator omits damage that a moving partition
// would not survive. The partition moves to the nodes 2 and 3, and the damage is planned for the
// journal of node 3. The partition has only two replicas, so it cannot lose either of them. Node 3 would
// find the damage only when it starts again, and by then its new replica has a vote. Damage before the
// move is harmless and must happen.
func TestDamageSparesAPartitionThatMoves(t *testing.T) {
	for name, test := range map[string]struct {
		damagesMs         []int64
		damages, withheld uint64
	}{
		"before the replica exists":       {[]int64{100}, 1, 0},
		"before the replica has its vote": {[]int64{1300}, 0, 1},
		"before it exists and later":      {[]int64{100, 1990}, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(3006365)
			s.Managed, s.Replication, s.MinISR = true, 2, 1
			s.DurationNs = int64(2500 * time.Millisecond)
			move, crash := at(200, 10_000), at(2000, 10)
			move.Kind, move.Group, move.Nodes = Reassign, 1, []uint64{2, 3}
			crash.Kind, crash.Nodes = Crash, []uint64{3}
			s.Faults = []Fault{move, crash}
			for _, ms := range test.damagesMs {
				f := at(ms, 0)
				f.Kind, f.Area, f.Nodes = LostWrite, schedule.AreaJournal, []uint64{3}
				s.Faults = append(s.Faults, f)
			}
			r := run(t, s, Options{})
			mustPass(t, r)
			if r.Counters["damages"] != test.damages || r.Counters["damagesWithheld"] != test.withheld {
				t.Errorf("%d damages, %d withheld", r.Counters["damages"], r.Counters["damagesWithheld"])
			}
		})
	}
}

// TestTheOnlyVoterOfTheMetadataIsUndamaged takes a node out of a cluster of three, so that node 2 becomes the only
// voter of the metadata group. The engine must first find earlier damage on that node, and the atlas allows none
// afterwards.
func TestTheOnlyVoterOfTheMetadataIsUndamaged(t *testing.T) {
	for name, test := range map[string]struct {
		damageMs        int64
		damages, spared uint64
		leaves          int
	}{
		"damage, then the node leaves": {100, 1, 0, 1},
		"the node leaves, then damage": {210, 0, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(2814)
			s.Managed, s.Replication, s.MinISR = true, 1, 1
			s.DurationNs = int64(2500 * time.Millisecond)
			damage, leave, crash := at(test.damageMs, 0), at(200, 0), at(1500, 50)
			damage.Kind, damage.Area, damage.Nodes = LostWrite, schedule.AreaJournal, []uint64{2}
			leave.Kind, leave.Nodes = Decommission, []uint64{1}
			crash.Kind, crash.Nodes = Crash, []uint64{2}
			s.Faults = []Fault{damage, leave, crash}
			r := run(t, s, Options{})
			mustPass(t, r)
			if r.Counters["damages"] != test.damages || r.Counters["damagesWithheld"] != test.spared || r.Faults[Decommission] != test.leaves {
				t.Errorf("%d damages, %d withheld, %d nodes left", r.Counters["damages"], r.Counters["damagesWithheld"], r.Faults[Decommission])
			}
		})
	}
}

// TestTheNextOnlyVoterOfTheMetadataIsUndamaged checks that no damage strikes a node that is about to
// take over the only vote in the metadata group. Node 3 drains first, so only node 1 votes. Then node 1
// drains, too, and only node 2 is left. It would find the damage when it starts again, after it has
// got the vote.
func TestTheNextOnlyVoterOfTheMetadataIsUndamaged(t *testing.T) {
	s := Defaults(19618)
	s.Managed, s.Replication, s.MinISR = true, 1, 1
	s.DurationNs = int64(6 * time.Second)
	first, second, damage, crash := at(100, 5800), at(1000, 5000), at(1400, 0), at(5500, 10)
	first.Kind, first.Nodes = DrainNode, []uint64{3}
	second.Kind, second.Nodes = DrainNode, []uint64{1}
	damage.Kind, damage.Area, damage.Nodes = LostWrite, schedule.AreaJournal, []uint64{2}
	crash.Kind, crash.Nodes = Crash, []uint64{2}
	s.Faults = []Fault{first, second, damage, crash}
	r := run(t, s, Options{})
	mustPass(t, r)
	if r.Counters["damages"] != 0 || r.Counters["damagesWithheld"] != 1 {
		t.Errorf("%d damages, %d withheld", r.Counters["damages"], r.Counters["damagesWithheld"])
	}
}
