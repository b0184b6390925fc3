package whole

import (
	"io/fs"
	"net/netip"

	"github.com/lockstep-log/lockstep/internal/sim/timeline"
)

// Cluster has the machines of a run.
type Cluster struct {
	Servers []Machine `json:"-"` // faults strike these
	Clients []Machine `json:"-"` // these never fail, and their programs end by themselves

	StrictNames   bool // the file systems have no journal, and promise no more than POSIX does
	AtomicSectors bool // no power loss tears a sector
	Damage        Damage

	// Coverage, unless it is nil, collects what the programs execute.
	Coverage *Coverage `json:"-"`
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

// Machine is a machine with one program.
type Machine struct {
	Name     string
	Versions []Program // it begins with the first
	Files    []File
}

// Program is a program that native.Build has built.
type Program struct {
	Version   string
	Binary    string
	Args, Env []string // Args begins with the program's name
}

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
