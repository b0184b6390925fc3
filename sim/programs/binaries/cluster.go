package binaries

import (
	"cmp"
	"io/fs"
	"net/netip"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/programs/image"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Cluster has the machines of a run.
type Cluster struct {
	Servers []Machine `json:"-"` // faults strike these
	Clients []Machine `json:"-"` // these never fail, and their programs end by themselves

	StrictNames   bool // the file systems have no journal, and promise no more than POSIX does
	AtomicSectors bool // no power loss tears a sector
	Damage        Damage

	// Date is the value of Schedule.Date for seeds.
	Date string `json:",omitzero"`

	// Cache is the cluster's folder. It must be another one if a mounted file has changed.
	Cache string `json:"-"`
	// Disks keeps the disks that Machine.Prepare leaves, for all clusters. If it is empty, Cache does.
	Disks buildcache.Cache `json:"-"`

	// Coverage, unless it is nil, collects what the programs execute.
	Coverage *Coverage `json:"-"`

	// These are copied from the Trial, so that a run can say which of its steps seeds can reach.
	faults []string
	warmup time.Duration

	duration time.Duration // Trial.Duration, which a shrunk schedule does not have any more
}

func (c *Cluster) names() timeline.Names {
	var names timeline.Names
	for _, m := range c.Servers {
		names.Machines = append(names.Machines, m.Name)
	}
	for _, m := range c.Clients {
		names.Clients = append(names.Clients, m.Name)
	}
	return names
}

// groups is like names, with the group of each machine.
func (c *Cluster) groups() timeline.Names {
	var groups timeline.Names
	for _, m := range c.Servers {
		groups.Machines = append(groups.Machines, cmp.Or(m.Group, m.Name))
	}
	for _, m := range c.Clients {
		groups.Clients = append(groups.Clients, cmp.Or(m.Group, m.Name))
	}
	return groups
}

// Machine is a machine with one program.
type Machine struct {
	Name     string
	Group    string
	Versions []Program // it begins with the first
	Files    []File

	// These only concern Traced programs and commands.
	User    string // empty for root
	Mounts  []Mount
	Workdir string `json:",omitzero"` // empty for that of the image, or else the root

	Prepare []string // a command that runs once, and whose disk the machine begins with; may be nil
	Ready   []string // a command that succeeds when a server is ready; may be nil
	Faults  []string // the kinds that seeds may inject on a server; nil for all

	Timing Timing `json:",omitzero"` // of Ready
	// Ports, unless it is nil, makes the faults and the clients wait until the server listens on one of these TCP ports.
	// If it is empty, they are those that the image exposes, or else any.
	Ports []uint16 `json:",omitzero"`

	Aliases []string `json:",omitzero"` // further names for its address
	Once    bool     `json:",omitzero"` // the server is ready when its program has succeeded, which does not start again

	Restart rules.Restart `json:",omitzero"`

	Suite *Suite `json:",omitzero"` // nil unless it is a client whose Traced program repeats
}

// Suite makes a client's program run before, during and after the faults. It may fail during them.
type Suite struct {
	Load   bool     // it runs only during the faults
	Reset  []string // a command that runs before each repetition; may be nil
	Always []string // patterns for the tests that must also pass during the faults: see testreport.Matcher
}

// Timing says when the command Ready runs. The fields are those of Docker's health checks, and 0 means the default.
type Timing struct {
	Interval      time.Duration // before each try; by default, the first one begins at once
	Timeout       time.Duration // of a try
	StartPeriod   time.Duration // for so long after a start, StartInterval replaces Interval
	StartInterval time.Duration
	Retries       int // the run waits at least for so many tries after StartPeriod
}

// isAwaited reports whether later groups and the faults wait until the server is ready.
func (m *Machine) isAwaited() bool { return m.Ready != nil || m.Once }

// find returns the index of a version, or -1.
func (m *Machine) find(version string) int {
	return slices.IndexFunc(m.Versions, func(p Program) bool { return p.Version == version })
}

// Program is a program that native.Build has built, unless it is Traced.
type Program struct {
	Version   string
	Binary    string
	Args, Env []string // Args begins with the program's name
	// Traced marks any other program, which the driver ptrace runs. Without a Binary, Args names one of the machine's files.
	Traced bool
	// Image, unless it is nil, has the files that a Traced program and the commands see in place of the installed ones.
	Image *Container `json:",omitzero"`
}

// ImageDigest returns the digest of the program's image, or "" if it has none.
func (v *Program) ImageDigest() string {
	if v.Image == nil {
		return ""
	}
	return v.Image.Digest
}

// Container is an image, and whom its programs run as. That replaces Machine.User.
type Container struct {
	*image.Image

	Account image.Account
}

// Mount shows a real file or folder on a machine. Changes go to the machine's disk.
type Mount struct{ At, From string }

// UsualPath is the variable PATH of Traced programs and commands that have no other.
const UsualPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// File is a file that a machine has on a new disk.
type File struct {
	Path string
	Data []byte
	Perm fs.FileMode
}

// ServerIP returns the address of server n, counted from 1.
func ServerIP(n int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(n)}) }

// ClientIP returns the address of client n, counted from 1.
func ClientIP(n int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 1, byte(n)}) }
