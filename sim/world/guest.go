package world

import (
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Guest is what runs on the machines. Its methods are called outside of the event loop of the process, also while the
// machine is paused. So Start and Stop should leave the program's work to Process.Loop. Only there is a panic
// a violation, and may the program read crypto/rand.
type Guest interface {
	// Start begins the guest's program in a new process. The program calls Process.Serve when it works.
	Start(p *Process)
	// Stop asks the program to end cleanly, and to call Process.Exit then. If it takes longer than two seconds, it is
	// killed, unless Rules.Waits gives it more.
	Stop(p *Process)
	// Kill is called when the process is gone. Nothing in it may run any more.
	Kill(p *Process)
}

// Func returns the function that runs schedules with a guest. It calls newGuest once for each run, before the
// machines boot. It refuses the kinds of faults that are not schedule.Kind.ForPrograms, among them jumps of the wall
// clock and swapped disks, and all roles but "all". A guest that needs these calls New and Run itself, as sim/cluster does.
func Func(newGuest func(*World) Guest) runs.Func {
	return FuncWith((*schedule.Kind).ForPrograms, newGuest)
}

// FuncWith is Func for a guest that defines further kinds of faults.
func FuncWith(possible func(*schedule.Kind) bool, newGuest func(*World) Guest) runs.Func {
	return func(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
		if err := schedule.PrepareFor(&s, possible); err != nil {
			return nil, err
		}
		w := New(s, o)
		defer w.Enter()()
		w.Rules.Programs = true
		w.Guest = newGuest(w)
		w.Run()
		return w.Result(w.ProgramsReport()), nil
	}
}

// Load has the clients of a guest, and its part in the phases of a run. Oracles report to World.Found.
type Load struct {
	// Boot starts the machines, and reports whether the load can begin. By default it does not wait for them.
	Boot func() bool
	// Begin starts the clients. The faults are planned by then.
	Begin func()
	// Lasts returns for how long the load goes on at least, also if the schedule ends earlier.
	Lasts func() time.Duration
	// Recover runs the phases after the faults. By default it heals all machines, calls Close, and waits until
	// all of them serve and Unsettled returns "".
	Recover func()
	// Close ends the load. Only the default of Recover calls it. Clients may still prove that the healed machines work.
	Close func()
	// Unsettled tells the default of Recover the first reason why the run cannot end yet, or "".
	Unsettled func() string
	// Stacks says where the guest's programs wait. It is called if they do not settle.
	Stacks func() string
	// End is called when the run is over, before the processes are killed.
	End func()

	// Counts returns how many operations the clients have made so far. If none succeeds, the tools say that nothing
	// was proven. So a guest without clients must count something else.
	Counts func() runs.OpCounts
	// Names returns the names of the machines so far. A name never changes. By default they are machine-1 and so on.
	// If there are none, the machines are called nodes.
	Names func() timeline.Names
	// Size returns the number of things that work all the time without requests, such as replicas. Each may cause some
	// events before a run counts as a livelock.
	Size func() int64
}

// Watch has the functions that tell a guest what happens to the machines.
type Watch struct {
	// Changing is called right before a fault begins or ends, and before a restart. Changed is called after a
	// machine or a link has changed.
	Changing, Changed func()
	// FaultBegins is called before a fault has its effect. If it will be undone later, `lasts` is true.
	FaultBegins func(f *schedule.Fault, targets []*Machine, lasts bool, strike *runs.Strike)
	// FaultEnds is called before a fault is undone or healed.
	FaultEnds func(f *schedule.Fault, targets []*Machine)
	// Breaks is called for a machine that stays broken while others are healed. Healed is called for each
	// healed one, before its process starts.
	Breaks, Healed func(*Machine)

	// Paused and Resumed are called when a machine stops executing, and when its process goes on.
	Paused, Resumed func(*Machine)
	// Crashed is called when the operating system has closed the connections of a process that has ended.
	Crashed func(*Machine)
	// LosesPower is called before a power loss kills the process.
	LosesPower func(*Machine)
	// LosesWrites must call lose, which destroys the writes that a power loss finds unsynced.
	LosesWrites func(m *Machine, lose func())
	// Lost, unless it is nil, then gets what was destroyed.
	Lost func(m *Machine, lost []diskmodel.Lost)
	// ClientsReset is called when a fault has reset the connections of the clients.
	ClientsReset func(*Machine)
	// ClockChanged is called when a clock has changed its rate, or stands still no longer. ClocksJumped is called when
	// wall clocks were set.
	ClockChanged func(*Machine)
	ClocksJumped func()

	// Changes is called after each operation that changes a disk, before any fault strikes at it.
	Changes func(*Machine, diskmodel.Step)
	// Damaged is called when a fault has damaged a file, or the whole disk if `file` is empty. It may
	// complete the mark for the timeline.
	Damaged func(m *Machine, file, what string, mark *timeline.Mark)
	// DiskLost is called when a machine has got an empty disk. f is nil if the guest itself has asked for that.
	DiskLost func(m *Machine, f *schedule.Fault)
}

// Rules has the decisions that need knowledge of the guest.
type Rules struct {
	// Clients is the number of addresses that clients use, from netmodel.ClientBase on.
	Clients int
	// Programs means that the guest is not the engine, whose oracles count on quick links to clients. Fault.Clients then
	// also extends one-way, clog and degrade, and only faults with an effect are counted.
	Programs bool
	// RestartDelay returns after how long a program that has given up starts again.
	RestartDelay func(*Machine) time.Duration
	// MaxMarks limits the timeline, unless it is 0. Later marks are dropped.
	MaxMarks int
	// Targets returns the machines that have the role of a fault, such as the leader. Func refuses such faults.
	Targets func(*schedule.Fault) []*Machine
	// Triggers has the values of Fault.On whose events occur in this guest. If it is nil, all do.
	Triggers []string
	// WhyNoStep returns why a fault that waits for a step has not begun.
	WhyNoStep func(*schedule.Fault) string
	// ReportsWrites means that the guest calls Machine.Trigger for the writes that faults should wait for. Otherwise
	// all writes count.
	ReportsWrites bool
	// Trigger is called after each operation that changes a disk while faults wait. It may call Machine.Trigger
	// for events of the guest's own.
	Trigger func(*Machine, diskmodel.Step)
	// Prepare is called before a machine starts its program again. It returns true if it has booted another process
	// instead, for example one that formats the disk.
	Prepare func(*Machine) bool
	// Waits reports whether a process that has been stopping for some time gets two more seconds.
	Waits func(m *Machine, waited time.Duration) bool
	// Spares reports whether a process that is stopping already may go on with that at a further stop. Otherwise it is killed.
	Spares func(*Machine) bool
	// Network may wrap the network of a process.
	Network func(*Process, env.Network) env.Network
	// Atlas says where disks may be damaged. By default, that is anywhere.
	Atlas Atlas
}

// setDefaults fills the fields that guests may set.
func (w *World) setDefaults() {
	nothing, ignore, empty := func() {}, func(*Machine) {}, func() string { return "" }
	w.Load = Load{
		Boot: w.boot, Recover: w.recover, Begin: nothing, Close: nothing, End: nothing, Unsettled: empty, Stacks: empty,
		Lasts:  func() time.Duration { return 0 },
		Counts: func() runs.OpCounts { return runs.OpCounts{} },
		Names:  w.numbered,
		Size:   func() int64 { return 0 },
	}
	w.Watch = Watch{
		Changing: nothing, Changed: nothing, ClocksJumped: nothing,
		Breaks: ignore, Healed: ignore, Paused: ignore, Resumed: ignore, Crashed: ignore, LosesPower: ignore, ClientsReset: ignore, ClockChanged: ignore,
		FaultBegins: func(*schedule.Fault, []*Machine, bool, *runs.Strike) {},
		FaultEnds:   func(*schedule.Fault, []*Machine) {},
		LosesWrites: func(_ *Machine, lose func()) { lose() },
		Changes:     func(*Machine, diskmodel.Step) {},
		Damaged:     func(*Machine, string, string, *timeline.Mark) {},
		DiskLost:    func(*Machine, *schedule.Fault) {},
	}
	w.Rules = Rules{
		Clients: w.Schedule.Workload.Clients + 1, Triggers: schedule.TriggersOfPrograms, Atlas: anywhere{},
		Targets: func(*schedule.Fault) []*Machine { return nil },
		Trigger: func(*Machine, diskmodel.Step) {},
		Prepare: func(*Machine) bool { return false },
		Waits:   func(*Machine, time.Duration) bool { return false },
		Spares:  func(*Machine) bool { return false },
		Network: func(_ *Process, n env.Network) env.Network { return n },

		WhyNoStep:    func(*schedule.Fault) string { return "only the programs of a cluster file have steps" },
		RestartDelay: func(*Machine) time.Duration { return time.Duration(w.Schedule.Engine.RestartNs) },
	}
}
