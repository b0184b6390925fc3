package clusterfile

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// member has the variables of a machine.
type member struct {
	name, ip string
	index    int
}

// crowd is a group with the machines that it has in one run.
type crowd struct {
	*group
	members []member
}

// machines returns the machines of a run that has a value for each setting.
func (r *reader) machines(f *file, settings map[string]string) (servers, clients []binaries.Machine) {
	s := scope{settings: settings, used: r.used, budget: &r.budget}
	s.groups = append(r.crowds(f.Servers, "servers", binaries.ServerIP, schedule.MaxMachines, s),
		r.crowds(f.Clients, "clients", binaries.ClientIP, schedule.MaxWholeClients, s)...)
	r.distinctNames(s.groups)
	for i, g := range s.groups {
		for _, s.member = range g.members {
			if i < len(f.Servers) {
				servers = append(servers, r.machine(g.group, s))
			} else {
				clients = append(clients, r.machine(g.group, s))
			}
		}
	}
	return servers, clients
}

// crowds gives the servers or the clients their names and addresses.
func (r *reader) crowds(groups []*group, what string, ip func(n int) netip.Addr, most int, s scope) (all []crowd) {
	machines := 0
	for _, g := range groups {
		count, at := int64(1), g.key
		if g.Count != nil {
			var err error
			at = g.Count.at
			if count, err = input.Int(strings.TrimSpace(r.expand(*g.Count, s)), 32); err != nil {
				r.fail(at, "count: %w", err)
			}
		}
		if count < 1 || count > int64(most-machines) {
			r.fail(at, "%s has %d machines; a group needs at least 1, and all %s together can have %d", g.Name, count, what, most)
			return nil
		}
		c := crowd{group: g}
		for i := 1; i <= int(count); i++ {
			machines++
			m := member{name: g.Name, ip: ip(machines).String(), index: i}
			if g.Count != nil {
				m.name += fmt.Sprint("-", i)
			}
			c.members = append(c.members, m)
		}
		all = append(all, c)
	}
	return all
}

// distinctNames checks that no two groups or machines have the same name. Host names ignore case.
func (r *reader) distinctNames(all []crowd) {
	owners := map[string]*group{}
	for _, g := range all {
		for _, m := range append([]member{{name: g.Name}}, g.members...) {
			name := strings.ToLower(m.name)
			if other := owners[name]; other != nil && other != g.group {
				r.fail(g.key, "the name %s is taken by the group %s; rename one of the groups", m.name, other.Name)
			}
			owners[name] = g.group
		}
	}
}

// machineWork is what it counts for to make a machine with one version, besides its arguments and files.
const machineWork = 1 << 10

// machine returns the member of a group that the scope is for.
func (r *reader) machine(g *group, s scope) binaries.Machine {
	m := binaries.Machine{Name: s.name, Group: g.Name, User: g.User, Mounts: g.Mounts, Faults: g.Faults, Aliases: g.Aliases, Once: g.Once, Workdir: g.Workdir}
	for _, alias := range g.Aliases {
		r.spend(g.key, itemBytes+len(alias), 0)
	}
	m.Prepare, m.Ready = r.wordsOf(g.Prepare, s), r.wordsOf(g.Ready, s)
	if g.Suite != nil {
		m.Suite = &binaries.Suite{Load: g.Suite.Load, Reset: r.wordsOf(g.Suite.Reset, s), Always: g.Suite.Always}
	}
	m.Timing = g.Timing
	m.Restart = g.Restart
	m.Ports = r.ports(g.Ports, s)
	for _, v := range g.Versions {
		if !r.spend(g.key, itemBytes*(1+len(v.Args)+len(v.Env)), machineWork) {
			return m
		}
		p := binaries.Program{Version: v.Version, Binary: v.Binary, Args: []string{g.Name}, Traced: v.Traced}
		if v.Run != nil {
			p.Args = r.wordsOf(v.Run, s)
		}
		if v.Workload != nil {
			p.Args = append(p.Args, r.flags(v.Workload, s)...)
		}
		if v.Line != nil {
			p.Args = append(p.Args, r.commandLine(*v.Line, s)...)
		}
		for _, arg := range v.Args {
			p.Args = append(p.Args, r.argument(arg, "an argument", s))
		}
		if v.Image != nil {
			p.Image = v.Image.Container
			if v.Run == nil {
				p.Args = v.Image.command(p.Args[1:])
			}
			if p.Image.Image != nil && len(p.Args) == 0 {
				r.fail(g.key, "%s has no command once its variables are replaced, and its image has none either", g.Name)
			}
		}
		for _, variable := range v.Env {
			p.Env = append(p.Env, r.argument(variable, "an environment variable", s))
		}
		m.Versions = append(m.Versions, p)
	}
	m.Files = r.filesOf(g.Files, s)
	return m
}

// commandLine returns the arguments in a text.
func (r *reader) commandLine(t template, s scope) []string {
	line, most := r.argument(t, "args", s), 0
	for range strings.FieldsSeq(line) {
		most++
	}
	if !r.spend(t.at, most*itemBytes, len(line)) {
		return nil
	}
	words, err := split(line)
	if err != nil {
		r.fail(t.at, "args: %w", err)
	}
	return words
}

// argument returns a value for a command line or an environment, with its variables replaced.
func (r *reader) argument(t template, what string, s scope) string {
	text := r.expand(t, s)
	if strings.Contains(text, "\x00") {
		r.fail(t.at, "%s has a zero byte, which a program cannot get; remove it", what)
	}
	return text
}
