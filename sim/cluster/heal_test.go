package cluster

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// quorum returns a short schedule. When its faults end, only a quorum of the nodes is healed.
func quorum(seed uint64, nodes int) Schedule {
	s := Defaults(seed)
	s.Nodes, s.Partitions, s.Replication, s.MinISR = nodes, 3, 3, 2
	s.DurationNs = int64(3 * time.Second)
	s.Heal = schedule.HealQuorum
	return s
}

func TestAQuorumGoesOnWhileTheRestIsBroken(t *testing.T) {
	shorttest.Skip(t)
	ways := map[string]bool{}
	for seed := range uint64(30) {
		r := run(t, quorum(seed, 3+2*int(seed%2)), Options{})
		mustPass(t, r)
		if r.Probes[probes.CoreSettled.Name()] != 1 {
			t.Errorf("seed %d: probes %v", seed, r.Probes)
		}
		var order []timeline.MarkKind
		for _, m := range r.Timeline {
			switch m.Kind {
			case timeline.MarkHealed:
				if m.Text != "" {
					ways[strings.Join(strings.Fields(strings.Split(m.Text, ",")[0])[2:], " ")] = true
				}
				order = append(order, m.Kind)
			case timeline.MarkCoreSettled, timeline.MarkRestHealed, timeline.MarkConverged:
				order = append(order, m.Kind)
			default:
			}
		}
		if want := []timeline.MarkKind{timeline.MarkHealed, timeline.MarkCoreSettled, timeline.MarkRestHealed, timeline.MarkConverged}; !slices.Equal(order, want) {
			t.Errorf("seed %d: marks %v", seed, order)
		}
	}
	if len(ways) != 6 {
		t.Errorf("nodes broke in the ways %v", ways)
	}
}

func TestTheCoreHoldsAQuorumOfEveryGroup(t *testing.T) {
	sizes := map[int]bool{}
	for seed := range uint64(200) {
		c := newCluster(quorum(seed, 5), Options{})
		c.hosts[seed%5].Damage.Node = true
		core := c.atlas.chooseCore()
		sizes[len(core)] = true
		for _, g := range c.Groups {
			if n := undamaged(g.Members, core); n < g.Quorum() {
				t.Fatalf("seed %d: %d whole replicas of group %d among nodes %v", seed, n, g.ID, world.IDs(c.machinesOf(core)))
			}
		}
	}
	if sizes[5] || !sizes[4] || !sizes[3] {
		t.Errorf("cores of the sizes %v", sizes)
	}
}

func TestTheCoreHoldsAQuorumOfTheOldVoters(t *testing.T) {
	for seed := range uint64(50) {
		c := newCluster(quorum(seed, 5), Options{})
		g := c.Groups[0]
		g.Outgoing = slices.Clone(g.Members) // a fourth voter is being removed
		for _, h := range c.hosts {
			if !slices.Contains(hostsOf(g.Outgoing), h.Host) {
				g.Outgoing = append(g.Outgoing, &view.Replica{Host: h.Host, Group: g})
			}
		}
		g.Outgoing = g.Outgoing[:4]
		core := c.atlas.chooseCore()
		if healed := slices.DeleteFunc(hostsOf(g.Outgoing), func(h *view.Host) bool { return !slices.Contains(core, h) }); len(healed) < 3 {
			t.Fatalf("seed %d: %d of 4 old voters are among nodes %v", seed, len(healed), world.IDs(c.machinesOf(core)))
		}
	}
}

// mute is a network that drops everything that a node sends after the faults of the schedule have
// ended.
type mute struct {
	env.Network
	c *Cluster
}

func (m mute) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	if !m.c.Healed() {
		m.Network.Send(to, lane, pieces...)
	}
}

// deaf is a network that drops everything that a node sends or receives after the faults of the
// schedule have ended.
type deaf struct{ mute }

func (d deaf) Attach(r env.Receiver) { d.Network.Attach(filteredReceiver{r, d.c}) }

type filteredReceiver struct {
	env.Receiver
	c *Cluster
}

func (e filteredReceiver) Receive(from env.NodeID, lane env.Lane, frame []byte) {
	if !e.c.Healed() {
		e.Receiver.Receive(from, lane, frame)
	}
}

// TestAStuckCoreIsAnError checks that it is a violation if the healed nodes (the core) cannot
// communicate. No damage to a disk excuses that.
func TestAStuckCoreIsAnError(t *testing.T) {
	for _, beyond := range []bool{false, true} {
		s := quorum(1, 3)
		s.Beyond, s.HealNs = beyond, int64(3*time.Second)
		c := newCluster(s, Options{})
		c.options.network = func(_ env.NodeID, n env.Network) env.Network { return mute{n, c} }
		restore := c.world.Enter()
		if !c.boot() {
			t.Fatal(c.found.Violations())
		}
		c.world.RunFaults()
		if c.converge() {
			t.Error("the cluster settled")
		}
		c.world.Shutdown()
		restore()
		if !c.found.Failed() || c.found.Violations()[0].Oracle != checker.Convergence || c.proof != "" {
			t.Errorf("beyond %v: violations %v, proof %q", beyond, c.found.Violations(), c.proof)
		}
	}
}

// lost returns a schedule in which two of three nodes lose their disks.
func lost(beyond bool) Schedule {
	s := Defaults(2)
	s.DurationNs, s.HealNs, s.Beyond = int64(6*time.Second), int64(5*time.Second), beyond
	for i, node := range []uint64{1, 2} {
		f := at(2000+int64(i)*1000, 500)
		f.Kind, f.Nodes = LostDisk, []uint64{node}
		s.Faults = append(s.Faults, f)
	}
	return s
}

func TestTheAtlasSparesAMajority(t *testing.T) {
	r := run(t, lost(false), Options{})
	mustPass(t, r)
	if r.Counters["damages"] != 1 || r.Counters["damagesWithheld"] != 1 || r.Unrecoverable != "" {
		t.Errorf("%d damages, %d withheld, proof %q", r.Counters["damages"], r.Counters["damagesWithheld"], r.Unrecoverable)
	}
	if r.Probes[probes.DiskLost.Name()] != 1 || r.Probes[probes.DamageWithheld.Name()] != 1 {
		t.Errorf("probes %v", r.Probes)
	}
}

func TestOneOfTwoReplicasMayLoseItsDisk(t *testing.T) {
	for seed := range uint64(shorttest.ChooseLong(4, 40)) {
		s := lost(false)
		s.Seed = seed
		s.Managed = seed%2 == 0
		s.Partitions = 3
		s.Replication = 2
		s.MinISR = 1 + int(seed/2%2)
		s.HealNs = int64(30 * time.Second)
		s.Engine.CheckpointBytes = 128
		s.Workload.ProducesPerMinute = 1800
		r := run(t, s, Options{})
		mustPass(t, r)
		if r.Counters["damages"] != 1 {
			t.Errorf("seed %d has %d damages", seed, r.Counters["damages"])
		}
	}
}

func TestBeyondTheAtlasTheDisksProveTheLoss(t *testing.T) {
	r := run(t, lost(true), Options{})
	mustPass(t, r)
	why := "its disk was lost, and it has not received a fresh id"
	want := "group 1 needs 2 undamaged replicas and has 1 (node 1: " + why + "; node 2: " + why + ")"
	if r.Unrecoverable != want || r.Counters["damages"] != 2 {
		t.Errorf("proof %q after %d damages", r.Unrecoverable, r.Counters["damages"])
	}
}

func TestAProofExcusesOnlyItsGroup(t *testing.T) {
	s := lost(true)
	s.Nodes = 4
	s.Partitions = 2 // the second one is on the nodes 2 to 4
	r := run(t, s, Options{KeepHistory: true})
	mustPass(t, r)
	logs := r.History.Logs
	if r.Unrecoverable == "" || len(logs) != 1 || logs[0].Partition != 1 || r.HistoryChecked[checker.LostWrite] == 0 {
		t.Errorf("proof %q, %d logs, checks %v", r.Unrecoverable, len(logs), r.HistoryChecked)
	}
}

// TestDamageStrikesItsArea checks that a fault damages only the kind of files that Fault.Area
// selects.
func TestDamageStrikesItsArea(t *testing.T) {
	shorttest.Skip(t)
	for kind, areas := range map[string][]string{
		// Index files are never synced, so they have no durable bytes that could rot. A checkpoint
		// is written in a single write that fills its file, so the file has no other place for a
		// misdirected write.
		Rot:              {schedule.AreaJournal, schedule.AreaSegment, schedule.AreaCheckpoint},
		BadRead:          {schedule.AreaSegment, schedule.AreaCheckpoint},
		LostEntry:        {schedule.AreaJournal, schedule.AreaSegment, schedule.AreaIndex, schedule.AreaCheckpoint},
		LostEnd:          {schedule.AreaJournal, schedule.AreaSegment, schedule.AreaCheckpoint},
		LostWrite:        {schedule.AreaSegment, schedule.AreaIndex, schedule.AreaCheckpoint},
		MisdirectedWrite: {schedule.AreaSegment},
	} {
		for _, area := range areas {
			t.Run(kind+" "+area, func(t *testing.T) {
				f := at(5000, 4000)
				f.Kind, f.Area, f.Nodes, f.Sectors = kind, area, []uint64{2}, 2
				s := Defaults(5)
				s.DurationNs = int64(12 * time.Second)
				s.Engine.SegmentBytes, s.Engine.CheckpointBytes, s.Engine.ScrubBytesPerSecond = 12<<10, 4<<10, 1<<20
				s.Workload.ProducesPerMinute = 3000
				back := at(10_500, 200)
				back.Kind, back.Nodes = Crash, []uint64{2}
				s.Faults = []Fault{f, back}
				r := run(t, s, Options{})
				mustPass(t, r)
				struck := 0
				for _, m := range r.Timeline {
					if m.Kind == timeline.MarkDamage {
						struck++
						if got, _ := schedule.AreaOf(strings.Fields(m.Text)[slices.Index(strings.Fields(m.Text), "in")+1]); got != area {
							t.Errorf("%s is of area %q", m.Text, got)
						}
					}
				}
				if kind == LostEntry && r.Probes[probes.NameTaken.Name()] != 1 {
					t.Errorf("probes %v", r.Probes)
				}
				if struck == 0 {
					t.Errorf("nothing was damaged: %v", r.Notes)
				}
			})
		}
	}
}

// TestCopiesThatAreDamagedInDifferentBatches damages every copy of a segment, each in another batch. The
// replicas must repair the segment, because some disk still has each batch whole.
func TestCopiesThatAreDamagedInDifferentBatches(t *testing.T) {
	for name, harm := range map[string]func(d *diskmodel.Disk, name string, off int64) bool{
		"rot":        func(d *diskmodel.Disk, name string, off int64) bool { return d.Rot(name, off+70, 1) },
		"unreadable": func(d *diskmodel.Disk, name string, off int64) bool { return d.FailReads(name, off+70, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(3)
			s.Workload.ProducesPerMinute = 3000
			s.Engine.SegmentBytes, s.Engine.CheckpointBytes, s.Engine.ScrubBytesPerSecond = 12<<10, 4<<10, 1<<20
			s.DurationNs = int64(8 * time.Second)
			c := afterLoad(t, s)
			segment := segmentsOf(c.hosts[0])[0]
			content, _ := c.hosts[0].Disk().ReadRaw(segment.Name)
			for i, off := 0, int64(0); i < 3*3; i++ { // three batches of each node, in turn
				h := c.hosts[i%3]
				if !harm(h.machine.Device(), segment.Name, off) {
					t.Fatalf("no byte %d in %s", off, segment.Name)
				}
				c.world.Damaged(h.machine, segment.Name, name, off)
				batch, err := record.ParseHeader(content[off:])
				if err != nil {
					t.Fatal(err)
				}
				off += int64(batch.Bytes)
			}
			for _, h := range c.hosts {
				for range 60 {
					if len(h.Disk().Damaged()) == 0 {
						break
					}
					c.k.Run(c.Now() + sim.Time(time.Second))
				}
				if after, _ := h.Disk().ReadRaw(segment.Name); len(h.Disk().Damaged()) > 0 || !bytes.Equal(after, content) {
					t.Errorf("node %d has %v", h.ID, h.Disk().Damaged())
				}
			}
		})
	}
}

// TestReplicasThatLackDifferentFiles removes another segment from each disk and restarts all nodes. No log can be
// opened then, but the replicas must help each other.
func TestReplicasThatLackDifferentFiles(t *testing.T) {
	s := Defaults(3)
	s.Workload.ProducesPerMinute = 3000
	s.Engine.SegmentBytes, s.Engine.CheckpointBytes = 12<<10, 4<<10
	s.DurationNs = int64(8 * time.Second)
	c := afterLoad(t, s)
	segments := segmentsOf(c.hosts[0])
	for i, h := range c.hosts {
		if !h.machine.Device().LoseEntry(segments[i].Name) {
			t.Fatalf("node %d has no %s", h.ID, segments[i].Name)
		}
		c.world.Damaged(h.machine, segments[i].Name, "lost entry", 0)
		h.machine.Crash()
	}
	for _, h := range c.hosts {
		h.machine.StartUnlessDown()
	}
	serving := func() bool {
		return !slices.ContainsFunc(c.hosts, func(h *host) bool { return !h.Serves() || h.Status(1).State != engine.StateServing })
	}
	for range 60 {
		if serving() {
			break
		}
		c.k.Run(c.Now() + sim.Time(time.Second))
	}
	for _, h := range c.hosts {
		if !serving() {
			t.Errorf("node %d: %+v", h.ID, h.Status(1))
		}
	}
}

// TestDamageInDifferentPlacesIsNoProofOfLoss damages a segment on two of three replicas, in
// different places. The run must not take this as a proof of loss, because all replicas can vote
// and every batch is whole on some disk.
func TestDamageInDifferentPlacesIsNoProofOfLoss(t *testing.T) {
	s := Defaults(3)
	s.Workload.ProducesPerMinute = 3000
	s.DurationNs = int64(8 * time.Second)
	c := afterLoad(t, s)
	segment := ""
	for _, name := range c.hosts[0].Disk().Files() {
		if area, _ := schedule.AreaOf(name); area == schedule.AreaSegment {
			segment = name
			break
		}
	}
	rot := func(h int, off int64) {
		if !c.hosts[h].machine.Device().Rot(segment, off, 1) {
			t.Fatalf("no byte %d in %s of node %d", off, segment, h+1)
		}
		c.world.Damaged(c.hosts[h].machine, segment, "rot", off)
	}
	rot(0, 10)
	rot(1, 2000)
	if proof := c.judge.Recovery.Unrecoverable(); proof != "" {
		t.Errorf("proven: %s", proof)
	}
	rot(1, 10)
	rot(2, 10)
	want := "group 1 has lost the batch at offset 0, because no disk has it whole (node 1: rot in " + segment + " at 10; node 2: rot in " + segment + " at 10; node 3: rot in " + segment + " at 10)"
	if proof := c.judge.Recovery.Unrecoverable(); proof != want {
		t.Errorf("proven: %q, want %q", proof, want)
	}
}

// TestAFullDiskExcusesNothingLater checks that a full disk excuses failures only while it is full.
// A replica that stops working later is a violation.
func TestAFullDiskExcusesNothingLater(t *testing.T) {
	f := at(1000, 1)
	f.Kind, f.Nodes = FullDisk, []uint64{3}
	s := Defaults(4)
	s.DurationNs, s.HealNs = int64(4*time.Second), int64(3*time.Second)
	s.Faults = []Fault{f}
	c := newCluster(s, Options{})
	c.options.network = func(node env.NodeID, n env.Network) env.Network {
		if node == 3 {
			return deaf{mute{n, c}}
		}
		return n
	}
	defer c.world.Enter()()
	if !c.boot() {
		t.Fatal(c.found.Violations())
	}
	c.world.RunFaults()
	if c.converge() {
		t.Error("the cluster settled without node 3")
	}
	c.world.Shutdown()
}

// TestRepairsOfTheMetadataAreReported damages checkpoints in a managed cluster. Operators must learn of
// each file that was found damaged and repaired, also if it belongs to the metadata group.
func TestRepairsOfTheMetadataAreReported(t *testing.T) {
	shorttest.Skip(t)
	reported := 0
	for seed := range uint64(20) {
		s := Defaults(seed + 1)
		s.Managed, s.Partitions, s.DurationNs = true, 1, int64(4*time.Second)
		s.Engine.ScrubBytesPerSecond = 1 << 20
		f := at(2000, 0)
		f.Kind, f.Area, f.Nodes, f.Sectors = Rot, schedule.AreaCheckpoint, []uint64{2}, 1
		s.Faults = []Fault{f}
		r := run(t, s, Options{OnEvent: func(e checker.Event) {
			if e.Kind == checker.EventRepaired && strings.HasPrefix(e.File, "groups/1/") {
				reported++
			}
		}})
		mustPass(t, r)
	}
	if reported == 0 {
		t.Error("no repair of the metadata's checkpoint was reported")
	}
}

// segmentsOf returns the segments of a node's log of group 1.
func segmentsOf(h *host) []wal.SegmentInfo {
	log, _ := h.Process.Node.Log(1)
	return log.Segments()
}
