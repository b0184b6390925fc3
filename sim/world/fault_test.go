package world

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// idle is a guest that does nothing.
type idle struct{}

func (idle) Start(p *Process) { p.Serve() }
func (idle) Stop(p *Process)  { p.Exit(nil) }
func (idle) Kill(*Process)    {}

// booted returns a world whose machines have started. The tests begin and end faults on it by direct calls.
func booted(t *testing.T, s schedule.Schedule) *World {
	t.Helper()
	w := New(s, runs.Options{})
	t.Cleanup(w.Enter())
	w.Guest = idle{}
	w.Load.Boot()
	return w
}

func still(t *testing.T, machines int) *World {
	t.Helper()
	s := schedule.Defaults(3)
	s.Nodes = machines
	return booted(t, s)
}

func at(ms, forMs int64) schedule.Fault {
	return schedule.Fault{AtNs: ms * int64(time.Millisecond), ForNs: forMs * int64(time.Millisecond)}
}

// TestKindsForProgramsHaveAMeaning checks that the world alone has all faults that a schedule allows for any guest.
func TestKindsForProgramsHaveAMeaning(t *testing.T) {
	w := still(t, 1)
	for _, k := range schedule.Kinds() {
		if k.ForPrograms() && w.Kind(k.Name).Begin == nil {
			t.Errorf("%s does nothing: add it to a function init in fault_*.go", k.Name)
		}
	}
}

func TestAGuestCannotChangeTheMeaningOfAFault(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a guest has defined its own pause")
		}
	}()
	still(t, 1).Define(schedule.Pause, Kind{})
}

// reach returns, for each node, the nodes that it can send to.
func reach(w *World) []string {
	out := make([]string, len(w.Machines))
	for i, a := range w.Machines {
		for _, b := range w.Machines {
			if a != b && w.Link(a.Addr(), b.Addr()).Open() {
				out[i] += string(rune('0' + b.ID))
			}
		}
	}
	return out
}

func TestPartitionsHaveTheirShapes(t *testing.T) {
	for name, c := range map[string]struct {
		nodes int
		fault schedule.Fault
		want  []string
	}{
		"ring of five":     {5, schedule.Fault{Kind: schedule.Ring, Role: schedule.RoleAll}, []string{"25", "13", "24", "35", "14"}},
		"ring of three":    {3, schedule.Fault{Kind: schedule.Ring, Role: schedule.RoleAll}, []string{"23", "13", "12"}},
		"outwards":         {3, schedule.Fault{Kind: schedule.Ring, Role: schedule.RoleAll, Direction: schedule.DirectionOut}, []string{"2", "3", "1"}},
		"inwards":          {3, schedule.Fault{Kind: schedule.Ring, Role: schedule.RoleAll, Direction: schedule.DirectionIn}, []string{"3", "1", "2"}},
		"bridge of three":  {3, schedule.Fault{Kind: schedule.Bridge, Nodes: []uint64{2}}, []string{"2", "13", "2"}},
		"one way, nothing": {3, schedule.Fault{Kind: schedule.OneWay, Nodes: []uint64{3}, Direction: schedule.DirectionOut}, []string{"23", "13", ""}},
		"clog":             {3, schedule.Fault{Kind: schedule.Clog, Nodes: []uint64{1}, Direction: schedule.DirectionIn}, []string{"23", "3", "2"}},
	} {
		t.Run(name, func(t *testing.T) {
			cl := still(t, c.nodes)
			whole, targets := reach(cl), cl.Targets(&c.fault)
			cl.Inflict(&c.fault, targets)
			if got := reach(cl); !slices.Equal(got, c.want) {
				t.Errorf("nodes reach %q, want %q", got, c.want)
			}
			cl.Lift(&c.fault, targets)
			if got := reach(cl); !slices.Equal(got, whole) {
				t.Errorf("afterwards nodes reach %q, want %q", got, whole)
			}
		})
	}
}

func TestABridgeOfFiveSplitsTheOthersInHalves(t *testing.T) {
	c := still(t, 5)
	f := schedule.Fault{Kind: schedule.Bridge, Nodes: []uint64{3}}
	beginBridge(c, &f, c.Targets(&f))
	for i, who := range reach(c) {
		if want := map[bool]int{true: 4, false: 2}[i == 2]; len(who) != want {
			t.Errorf("node %d reaches %q", i+1, who)
		}
	}
}

func TestAFlappingPartitionComesAndGoes(t *testing.T) {
	f := schedule.Fault{AtNs: int64(2 * time.Second), ForNs: int64(950 * time.Millisecond), Kind: schedule.Flap, Nodes: []uint64{1}, PeriodNs: int64(200 * time.Millisecond)}
	s := schedule.Defaults(4)
	s.DurationNs = int64(6 * time.Second)
	s.Faults = []schedule.Fault{f}
	c := booted(t, s)
	c.plan()
	changes, open := 0, true
	for c.Now() < int64(5*time.Second) {
		c.Scheduler.Run(c.Now() + int64(10*time.Millisecond))
		if now := c.Machines[0].Reaches(&c.Machines[1].MachineState); now != open {
			changes++
			open = now
		}
	}
	if changes != 10 || !open {
		t.Errorf("%d changes, open at last: %v", changes, open)
	}
}

func TestFaultsOfOneKindDoNotUndoEachOther(t *testing.T) {
	a, b := at(2000, 3000), at(3000, 500)
	a.Kind, a.Nodes = schedule.Partition, []uint64{1}
	b.Kind, b.Nodes = schedule.Partition, []uint64{1}
	s := schedule.Defaults(8)
	s.DurationNs = int64(6 * time.Second)
	s.Faults = []schedule.Fault{a, b}
	c := booted(t, s)
	c.plan()
	c.Scheduler.Run(int64(4 * time.Second))
	if c.Machines[0].Reaches(&c.Machines[1].MachineState) {
		t.Error("the end of the second partition healed the first")
	}
	c.Scheduler.Run(int64(5500 * time.Millisecond))
	if !c.Machines[0].Reaches(&c.Machines[1].MachineState) {
		t.Error("both partitions are over and the link is still cut")
	}
}

func TestDisksSwapBack(t *testing.T) {
	c := still(t, 5)
	own := make([]any, len(c.Machines))
	for i, m := range c.Machines {
		own[i] = m.disk
	}
	f := schedule.Fault{Kind: schedule.SwapDisks, Role: schedule.RoleAll}
	beginSwapDisks(c, &f, c.Machines)
	for i, m := range c.Machines {
		if own[i] == any(m.disk) {
			t.Errorf("node %d has its own disk", m.ID)
		}
	}
	endSwapDisks(c, &f, c.Machines)
	for i, m := range c.Machines {
		if own[i] != any(m.disk) {
			t.Errorf("node %d has the disk of another node", m.ID)
		}
	}
}

// TestOverlappingDiskSwapsCanEndInAnyOrder checks two swaps of disks that overlap. When one of them
// ends, the disks must be where the other swap alone would have put them.
func TestOverlappingDiskSwapsCanEndInAnyOrder(t *testing.T) {
	c := still(t, 5)
	a, b := schedule.Fault{Kind: schedule.SwapDisks}, schedule.Fault{Kind: schedule.SwapDisks}
	first, second := c.Machines[:3], c.Machines[1:4]
	beginSwapDisks(c, &a, first)
	beginSwapDisks(c, &b, second)
	endSwapDisks(c, &a, first)
	for i, m := range c.Machines {
		if swapped := slices.Contains(second, m); m.foreign != swapped {
			t.Errorf("node %d has a foreign disk: %v", i+1, m.foreign)
		}
	}
	endSwapDisks(c, &b, second)
	for _, m := range c.Machines {
		if m.disk != m.ownDisk {
			t.Errorf("node %d has the disk of another node", m.ID)
		}
	}
}
