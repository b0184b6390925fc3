package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// choices has the flags that say what becomes of the services. Those that no list names become servers.
type choices struct {
	clients, tests, loads []string
	installed             bool
}

// flagOf returns the flag that makes a service a client.
func (c *choices) flagOf(service string) string {
	switch {
	case slices.Contains(c.tests, service):
		return "tests"
	case slices.Contains(c.loads, service):
		return "load"
	}
	return "client"
}

// file is the cluster file of a project.
type file struct {
	choices

	project  *types.Project
	original *original
	folder   string   // in which the file will be
	groups   []*group // in the order in which they start
	notes    []*note
}

// group is a service as a group of the cluster file.
type group struct {
	types.ServiceConfig

	file   *file
	name   string // differs from Name if that is not valid in a cluster file
	client bool
	job    bool     // it runs once
	keys   []string // lines of YAML
}

// convert returns the cluster file for a folder.
func convert(p *types.Project, o *original, c choices, folder string) (*file, error) {
	clients := slices.Concat(c.clients, c.tests, c.loads)
	for _, name := range clients {
		if _, disabled := p.DisabledServices[name]; disabled {
			var err error
			if p, err = p.WithServicesEnabled(name); err != nil {
				return nil, err
			}
		}
	}
	f := &file{choices: c, project: p, original: o, folder: folder}
	f.chooseServices(clients)
	if err := f.checkLimits(); err != nil {
		return nil, err
	}
	for _, name := range clients {
		if f.find(name) == nil {
			return nil, fmt.Errorf("--%s %s: there is no such service that runs; the services are %s", c.flagOf(name), name, strings.Join(p.ServiceNames(), ", "))
		}
		if flag := c.flagOf(name); (flag != "client" && slices.Contains(c.clients, name)) || (flag == "tests" && slices.Contains(c.loads, name)) {
			return nil, fmt.Errorf("%s can be only one kind of client; choose --tests, --load or --client", name)
		}
	}
	if !slices.ContainsFunc(f.groups, func(g *group) bool { return !g.client }) {
		return nil, errors.New("no service is left to be a server; name fewer with --client, or more with --profile")
	}
	if len(clients) == 0 {
		f.add(important, "", "There is no client, so only crashes fail a run. Name the service that runs your test suite with --tests, a load tool with --load, or a client of your own with --client.")
	} else if len(clients) == len(c.loads) {
		f.add(important, "", "A load checks only that the servers answer after the faults. "+
			"Name the service that runs your test suite with --tests.")
	}
	var commandless []string
	for _, g := range f.groups {
		if c.installed && len(g.Entrypoint)+len(g.Command) == 0 {
			commandless = append(commandless, g.Name)
		}
		g.job = g.isJob()
	}
	if len(commandless) > 0 {
		return nil, fmt.Errorf("--installed: only the image of %s knows its command; give the service a command",
			strings.Join(commandless, " and of "))
	}
	f.order()
	f.nameGroups()
	for _, g := range f.groups {
		g.convert()
	}
	f.noteIncluded()
	return f, nil
}

// chooseServices makes a group for each service that has containers.
func (f *file) chooseServices(clients []string) {
	p := f.project
	for _, name := range p.ServiceNames() {
		switch s := p.Services[name]; {
		case s.Image == "" && s.Build == nil:
			f.add(important, "", "Services without an image are left out", name)
		case s.GetScale() == 0:
			f.add(harmless, "", "Services without replicas are left out", name)
		default:
			f.groups = append(f.groups, &group{ServiceConfig: s, file: f, client: slices.Contains(clients, name)})
		}
	}
	for _, name := range p.DisabledServiceNames() {
		f.add(ordinary, "", "Left out without --profile "+strings.Join(p.DisabledServices[name].Profiles, " or "), name)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Jobs)) {
		f.add(important, "", "The entries of jobs are left out", name)
	}
}

// checkLimits returns an error if a cluster file cannot have so many machines.
func (f *file) checkLimits() error {
	servers := 0
	clients := 0
	for _, g := range f.groups {
		sum := &servers
		most := schedule.MaxMachines
		if g.client {
			sum = &clients
			most = schedule.MaxWholeClients
		}
		if n := g.GetScale(); n < 0 || n > most {
			return fmt.Errorf("%s has %d replicas, and 0 to %d are possible; change that in an override file", g.Name, n, most)
		}
		*sum += g.GetScale()
	}
	const tooMany = "there would be %d %s, and a cluster can have %d; lower the replicas, or move services to a profile"
	if servers > schedule.MaxMachines {
		return fmt.Errorf(tooMany, servers, "servers", schedule.MaxMachines)
	}
	if clients > schedule.MaxWholeClients {
		return fmt.Errorf(tooMany, clients, "clients", schedule.MaxWholeClients)
	}
	return nil
}

// find returns the group of a service, or nil.
func (f *file) find(service string) *group {
	if i := slices.IndexFunc(f.groups, func(g *group) bool { return g.Name == service }); i >= 0 {
		return f.groups[i]
	}
	return nil
}

// order puts each group after all that it depends on. compose-go has refused cycles. Jobs come as late as
// possible, because all later groups wait for them, and they may need a server without saying so.
func (f *file) order() {
	depths := map[string]int{}
	var depth func(service string) int
	depth = func(service string) int {
		if depths[service] == 0 {
			step := 1
			if g := f.find(service); g != nil && g.job {
				step = len(f.project.Services) + 1
			}
			depths[service] = step
			for other := range f.project.Services[service].DependsOn { //lockstep:unordered finds a maximum
				depths[service] = max(depths[service], depth(other)+step)
			}
		}
		return depths[service]
	}
	slices.SortStableFunc(f.groups, func(a, b *group) int { return cmp.Compare(depth(a.Name), depth(b.Name)) })
}

// awaited reports whether some service waits for this one with a condition of depends_on.
func (g *group) awaited(condition string) bool {
	return slices.ContainsFunc(g.file.groups, func(other *group) bool { return other.DependsOn[g.Name].Condition == condition })
}

// laterPeer returns a server that starts later although this one may need it to be healthy, or nil. Compose starts the
// members of a cluster together, and a health check may need their quorum.
func (g *group) laterPeer() *group {
	groups := g.file.groups
	waiting := map[string]bool{g.Name: true} // for g, directly or not
	for _, later := range groups[slices.Index(groups, g)+1:] {
		waiting[later.Name] = slices.ContainsFunc(later.GetDependencies(), func(name string) bool { return waiting[name] })
		sameImage := g.Image != "" && later.Image == g.Image
		if !later.client && !waiting[later.Name] && (sameImage || g.mentions(later)) {
			return later
		}
	}
	return nil
}

// mentions reports whether the command or the environment has a host name of another service.
func (g *group) mentions(other *group) bool {
	texts := slices.Concat([]string(g.Entrypoint), g.Command, g.Environment.ToMapping().Values())
	words := strings.FieldsFunc(strings.Join(texts, " "), func(c rune) bool { return !inHostName(c) })
	return other != g && slices.ContainsFunc(other.hostNames(), func(name string) bool { return slices.Contains(words, name) })
}

func inHostName(c rune) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.ContainsRune("._-", c)
}

// notInGroupName matches what a cluster file does not allow in the name of a group.
var notInGroupName = regexp.MustCompile(`[^\w-]`)

// nameGroups gives each group a valid name that no other group or machine has. A service keeps its name if it can.
func (f *file) nameGroups() {
	const longest = 59
	taken := map[string]bool{"localhost": true}
	take := func(g *group, name string) {
		all := []string{strings.ToLower(name)}
		for i := 1; i <= g.GetScale() && g.GetScale() > 1; i++ {
			all = append(all, fmt.Sprint(all[0], "-", i))
		}
		if !slices.ContainsFunc(all, func(one string) bool { return taken[one] }) {
			g.name = name
			for _, one := range all {
				taken[one] = true
			}
		}
	}
	valid := func(name string, most int) string {
		name = notInGroupName.ReplaceAllString(name, "-")
		if strings.IndexAny(name, "0123456789_-") == 0 {
			name = "service-" + name
		}
		return name[:min(len(name), most)]
	}
	for _, g := range f.groups {
		if valid(g.Name, longest) == g.Name {
			take(g, g.Name)
		}
	}
	for _, g := range f.groups {
		if g.name == "" {
			take(g, valid(g.Name, longest))
		}
		for n := 2; g.name == ""; n++ {
			take(g, fmt.Sprint(valid(g.Name, longest-4), "_", n))
		}
	}
}
