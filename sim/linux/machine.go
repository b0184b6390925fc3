//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Host is a machine as the network knows it.
type Host struct {
	Name string
	IP   netip.Addr
	Addr netmodel.Addr

	Aliases  []string     // further names; one that several hosts have leads to the first
	Group    string       // a name that leads to all hosts that have it
	Former   []netip.Addr // the addresses that it has left
	Unlisted bool         // other machines do not have it in /etc/hosts, and must ask the resolver
}

// Config connects a machine to the simulated world. All functions but Opened must be set.
type Config struct {
	Host
	Hosts []Host // all machines, including this one; the caller may change the elements at any time

	Scheduler *sim.Scheduler
	Net       *netmodel.Net
	Disk      *diskmodel.Disk
	Clock     env.Clock
	// Started is how long the machine had been up when Clock.Monotonic showed 0.
	Started time.Duration
	// Do runs a function as part of the machine: later if that is paused, and never if it has ended. It must only be
	// called from an event of the kernel, and not from a system call.
	Do func(func())
	// Turn is called before each turn of a thread. It returns for how long nothing else happens in the run, by the
	// machine's clock, and whether that clock stands still.
	Turn func() (undisturbed time.Duration, still bool)

	// Devices has special files by their paths. The function is called when one is opened. What the program writes
	// comes to write, and reply makes bytes readable.
	Devices map[string]func(reply func([]byte)) (write func([]byte))

	// Output gets what a process writes to the standard output and standard error that the machine began with.
	Output func(*Process, []byte)
	// Exited is told of each process that ends by itself or by a signal. If that is the first one, it must call End.
	Exited func(*Process, Exit)
	// Failed is told that the real machine has failed the simulator. The run is then not that of its seed.
	Failed func(error)
	// Connection is told what happens to connections, as the rest of a sentence that begins with the machine.
	Connection func(text string)
	// Heard is told from whom a process has accepted a connection or read a datagram.
	Heard func(from netmodel.Addr)
	// LooksUp is told of each query to the resolver, and whose name it has. It returns the Answer of a fault, or "".
	LooksUp func(name string, owners []netmodel.Addr) string
	// Opened is told the name of each file or directory that a process opens, without links and without a leading slash.
	Opened func(name string)
	// Changing is told the place of each call that may change the disk, before it is carried out.
	Changing func(place string)
	// Refused is told about something that the simulator does not offer. The function returns who has asked for it.
	Refused func(what string, caller func() string)
	// Declined is like Refused, for what is no reason for a warning, because libraries try it and do without it.
	Declined func(what string)
	// Ignored is like Refused, for an option that is accepted and has no effect.
	Ignored func(what string, caller func() string)
}

// Machine has what the processes of a machine share. Like a container, it lasts as long as its first process. The disk
// and the address outlive it, and the next start gets a new Machine.
type Machine struct {
	Config

	files       fileSystem
	network     network
	memory      memoryFile
	shared      sharedMemory
	futexes     futexes
	semaphores  []*semaphoreSet // the index is the id; nil if it was removed
	signalFiles []*signalFile
	bootedAt    time.Time  // by the wall clock
	processes   []*Process // in the order of their ids, with those that nobody has waited for
	tasks       []Task     // that are not closed
	lastID      int
	ended       bool
}

// FirstID is the id of the first process of a machine, as in a container.
const FirstID = 1

// secondID is where the other ids begin.
const secondID = 101

// MemoryBytes is the memory that a machine says it has. Drivers end a process that uses more.
const MemoryBytes = 4 << 30

// NewMachine returns a machine without processes. It mounts the disk. The caller must call Close.
func NewMachine(c Config) (*Machine, error) {
	m := &Machine{Config: c, lastID: FirstID - 1, futexes: futexes{}}
	if err := m.memory.open(); err != nil {
		return nil, fmt.Errorf("the memory of a simulated machine cannot be made: %w", err)
	}
	m.bootedAt = m.fileTime().Add(-m.Uptime())
	m.mount()
	m.connect()
	return m, nil
}

// Start starts a process without a parent. Its first turn begins after the delay.
func (m *Machine) Start(d Driver, program Program, delay time.Duration) (*Process, error) {
	p := m.newProcess(program)
	p.driver, p.cwd = d, p.find("")
	p.credentials = credentials{user: sameIDs(program.User.UID), group: sameIDs(program.User.GID), groups: program.Groups, umask: usualUmask}
	p.limits = usualLimits(program)
	t := p.newThread(p.ID)
	task, err := p.load(t)
	if err != nil {
		m.processes = slices.DeleteFunc(m.processes, func(other *Process) bool { return other == p })
		return nil, err
	}
	p.task, m.tasks = task, append(m.tasks, task)
	openStandard(p)
	t.planTurn(delay)
	return p, nil
}

// load starts the program of a process that has no parent.
func (p *Process) load(t *Thread) (task Task, err error) {
	if p.program.Root == nil {
		return p.driver.Start(t, p.program)
	}
	program := p.program
	dir, errno := p.existing(p.pathOf([]byte(program.Dir+"/")), 0)
	if errno != 0 {
		return nil, fmt.Errorf("%s cannot be started in %s: %w", program.Path, program.Dir, errno)
	}
	p.cwd = dir
	if program.Path, err = lookPath(p, program); err == nil {
		program, err = interpreted(p, program)
	}
	if err == nil {
		task, err = p.driver.Start(t, program)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be started: %w", p.program.Path, err)
	}
	p.program, p.specials = program, nil
	return task, nil
}

func (m *Machine) newID() int {
	m.lastID++
	if m.lastID > FirstID {
		m.lastID = max(m.lastID, secondID)
	}
	return m.lastID
}

// Processes returns the processes that have not ended.
func (m *Machine) Processes() []*Process {
	return slices.DeleteFunc(slices.Clone(m.processes), func(p *Process) bool { return p.ended })
}

// End kills all processes. It must be called before the disk crashes and the network closes the machine's connections.
// Until Close, what is still under way may use the machine without any effect.
func (m *Machine) End() {
	if m.ended {
		return
	}
	m.ended = true
	running := m.Processes()
	for _, p := range running {
		freezeConnections(p)
	}
	clear(m.futexes) // nobody is woken any more
	for _, p := range running {
		p.abandonMutexes() // they may be in a mapped file, where the next start finds them
		p.stop()
	}
	m.collectAll() // the page cache outlives the processes
	m.memory.close()
}

// freezeConnections decides now which connections are reset, because the network asks when the streams are gone.
func freezeConnections(p *Process) {
	for _, fd := range p.descriptors {
		if fd == nil {
			continue
		}
		if s, is := fd.object.(*tcpSocket); is && s.conn != nil {
			resets := s.unread() || s.resets()
			s.conn.SetUnread(func() bool { return resets })
		}
	}
}

// Close frees all that the machine has of the real one. Nothing of it may be used afterwards.
func (m *Machine) Close() {
	for _, task := range m.tasks {
		task.Kill()
		task.Close()
	}
	m.tasks = nil
	m.memory.close()
}

// Escaped carries out a call that a program has made and cannot wait for. It returns false if that is not possible.
func (m *Machine) Escaped(number uintptr) bool {
	if number != unix.SYS_SYNC { // this is how golang.org/x/sys makes it
		return false
	}
	m.collectAll()
	diskmodel.SyncAllNow(m.files.disk)
	return true
}
