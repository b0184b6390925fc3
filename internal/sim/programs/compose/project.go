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
)

// file is the cluster file of a project.
type file struct {
	project *types.Project
	folder  string   // in which the file will be
	groups  []*group // in the order in which they start
	notes   []string // what was not carried over, unless it concerns one group
}

// group is a service as a group of the cluster file.
type group struct {
	types.ServiceConfig

	file   *file
	name   string // differs from Name if that is not valid in a cluster file
	client bool
	keys   []string // lines of YAML
	notes  []string
}

func (f *file) note(format string, args ...any) {
	f.notes = append(f.notes, fmt.Sprintf(format, args...))
}

func (g *group) note(format string, args ...any) {
	g.notes = append(g.notes, fmt.Sprintf(format, args...))
}

// convert returns the cluster file for a folder. The named services become clients, and the others servers.
func convert(p *types.Project, clients []string, folder string) (*file, error) {
	for _, name := range clients {
		if _, disabled := p.DisabledServices[name]; disabled {
			var err error
			if p, err = p.WithServicesEnabled(name); err != nil {
				return nil, err
			}
		}
	}
	f := &file{project: p, folder: folder}
	f.chooseServices(clients)
	for _, name := range clients {
		if f.find(name) == nil {
			return nil, fmt.Errorf("--client %s: there is no such service that runs; the services are %s", name, strings.Join(p.ServiceNames(), ", "))
		}
	}
	if !slices.ContainsFunc(f.groups, func(g *group) bool { return !g.client }) {
		return nil, errors.New("no service is left to be a server; name fewer with --client, or more with --profile")
	}
	if len(clients) == 0 {
		f.note("There is no client, so only crashes fail a run. Add one that checks your service, or name a service with --client.")
	}
	f.order()
	f.nameGroups()
	for _, g := range f.groups {
		g.convert()
	}
	return f, nil
}

// chooseServices makes a group for each service that has containers.
func (f *file) chooseServices(clients []string) {
	p := f.project
	for _, name := range p.ServiceNames() {
		switch s := p.Services[name]; {
		case s.Image == "" && s.Build == nil:
			f.note("The service %s is left out, because it has no image.", name)
		case s.GetScale() == 0:
			f.note("The service %s is left out, because it has no replicas.", name)
		default:
			f.groups = append(f.groups, &group{ServiceConfig: s, file: f, client: slices.Contains(clients, name)})
		}
	}
	for _, name := range p.DisabledServiceNames() {
		f.note("The service %s is left out; --profile %s adds it.", name, strings.Join(p.DisabledServices[name].Profiles, " or "))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Jobs)) {
		f.note("The job %s is left out.", name)
	}
}

// find returns the group of a service, or nil.
func (f *file) find(service string) *group {
	if i := slices.IndexFunc(f.groups, func(g *group) bool { return g.Name == service }); i >= 0 {
		return f.groups[i]
	}
	return nil
}

// order puts each group after all that it depends on. compose-go has refused cycles.
func (f *file) order() {
	depths := map[string]int{}
	var depth func(service string) int
	depth = func(service string) int {
		if depths[service] == 0 {
			depths[service] = 1
			for other := range f.project.Services[service].DependsOn { //lockstep:unordered finds a maximum
				depths[service] = max(depths[service], depth(other)+1)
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
	texts := slices.Concat([]string(g.Entrypoint), g.Command, g.Environment.ToMapping().Values())
	words := strings.FieldsFunc(strings.Join(texts, " "), func(c rune) bool { return !inHostName(c) })
	groups := g.file.groups
	waiting := map[string]bool{g.Name: true} // for g, directly or not
	for _, later := range groups[slices.Index(groups, g)+1:] {
		waiting[later.Name] = slices.ContainsFunc(later.GetDependencies(), func(name string) bool { return waiting[name] })
		named := slices.ContainsFunc(later.hostNames(), func(name string) bool { return slices.Contains(words, name) })
		if !later.client && !waiting[later.Name] && (named || g.Image != "" && later.Image == g.Image) {
			return later
		}
	}
	return nil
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
