package clusterfile

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/input"
	"github.com/lockstep-log/lockstep/internal/sim/whole"
)

// group is an entry of servers or clients: machines that differ only in their variables.
type group struct {
	entry
	keys    map[string]*yaml.Node
	members []member
}

// member has the variables of a machine.
type member struct {
	name, ip string
	index    int
}

var (
	programKeys = []string{"build", "args", "env", "tags", "ldflags"} // a version may replace these
	groupKeys   = slices.Concat(programKeys, []string{"count", "files", "versions"})

	hostName     = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,58}$`)
	packagePath  = regexp.MustCompile(`^[A-Za-z0-9][\w.~+/-]*$`)
	fixedVersion = regexp.MustCompile(`^(v\d+\.\d+\.\d+[\w.+-]*|[0-9a-f]{7,40})$`)
)

// groups reads the servers or the clients as far as their names and addresses.
func (r *reader) groups(n *yaml.Node, what string, ip func(n int) netip.Addr, most int) (all []*group) {
	machines := 0
	for _, e := range r.entries(n, what, "db: {build: ./cmd/db}") {
		if slices.Contains(groupKeys, e.name) && e.value.Kind != yaml.MappingNode {
			r.fail(e.key, "%s stands where the name of a group belongs; indent it below a name, such as db:", e.name)
		} else if !hostName.MatchString(e.name) || strings.EqualFold(e.name, "localhost") {
			r.fail(e.key, "%q cannot be the name of a machine; begin with a letter, and use up to 59 letters, digits and hyphens", e.name)
		}
		g := &group{entry: e, keys: r.fields(e.value, e.name, "build: ./cmd/"+e.name, groupKeys...)}
		count, counted := int64(1), g.keys["count"]
		if counted != nil {
			var err error
			if count, err = input.Int(r.word(counted, "count"), 32); err != nil {
				r.fail(counted, "count: %w", err)
			}
		}
		if count < 1 || count > int64(most-machines) {
			r.fail(cmp.Or(counted, e.key), "%s has %d machines; a group needs at least 1, and all %s together can have %d", e.name, count, what, most)
			return nil
		}
		for i := 1; i <= int(count); i++ {
			machines++
			m := member{name: e.name, ip: ip(machines).String(), index: i}
			if counted != nil {
				m.name += fmt.Sprint("-", i)
			}
			g.members = append(g.members, m)
		}
		all = append(all, g)
	}
	return all
}

// distinctNames checks that no two groups or machines have the same name. Host names ignore case.
func (r *reader) distinctNames(all []*group) {
	owners := map[string]*group{}
	for _, g := range all {
		for _, m := range append([]member{{name: g.name}}, g.members...) {
			name := strings.ToLower(m.name)
			if other := owners[name]; other != nil && other != g {
				r.fail(g.key, "the name %s is taken in line %d; rename one of the groups", m.name, other.key.Line)
			}
			owners[name] = g
		}
	}
}

// machines returns the machines of a group, and adds what must be built for them to builds.
func (r *reader) machines(g *group, all []*group, builds map[string]*build) []whole.Machine {
	machines := make([]whole.Machine, len(g.members))
	for _, v := range r.versions(g) {
		b := r.build(v)
		key := b.key()
		builds[key] = cmp.Or(builds[key], b)
		env := r.env(v.keys["env"])
		for i, m := range g.members {
			s := scope{m, all}
			p := whole.Program{Version: v.name, Binary: key, Args: append([]string{g.name}, r.args(v.keys["args"], s)...)}
			for _, e := range env {
				p.Env = append(p.Env, e.name+"="+r.argument(e.value, "the value of "+e.name, s))
			}
			machines[i].Versions = append(machines[i].Versions, p)
		}
	}
	files := r.files(g.keys["files"])
	for i, m := range g.members {
		machines[i].Name, machines[i].Files = m.name, r.filesOf(files, scope{m, all})
	}
	return machines
}

// version is a program of a group. Its name is empty if the group has a build instead of versions.
type version struct {
	name string
	keys map[string]*yaml.Node
}

func (r *reader) versions(g *group) (all []version) {
	for _, e := range r.entries(g.keys["versions"], "versions", "old: example.com/db@v1.2.0") {
		v := version{e.name, maps.Clone(g.keys)}
		if e.value.Kind == yaml.ScalarNode && !absent(e.value) {
			v.keys["build"] = e.value
		} else {
			maps.Copy(v.keys, r.fields(e.value, "a version", "build: ./cmd/db", programKeys...))
		}
		if v.keys["build"] == nil || e.name == "" {
			r.fail(e.key, "a version needs a name and a build, as in new: ./cmd/%s", g.name)
			return nil
		}
		all = append(all, v)
	}
	switch {
	case len(all) > 0:
		return all
	case g.keys["build"] == nil:
		r.fail(g.key, "%s has no build; name its main package, as in build: ./cmd/%[1]s", g.name)
		return nil
	default:
		return []version{{keys: g.keys}}
	}
}

// build reads what is built for a version, and how.
func (r *reader) build(v version) *build {
	n := v.keys["build"]
	b := &build{name: r.word(n, "build"), place: fmt.Sprintf("%s:%d", r.path, n.Line)}
	b.ldflags = strings.ReplaceAll(r.word(v.keys["ldflags"], "ldflags"), "\u00a0", " ") // as in text from a web page
	for _, tag := range r.words(v.keys["tags"], "a tag") {
		b.tags = append(b.tags, tag.name)
	}
	var versioned bool
	b.pkg, b.version, versioned = strings.Cut(b.name, "@")
	switch {
	case strings.HasPrefix(b.name, ".") || strings.HasPrefix(b.name, "~") || filepath.IsAbs(b.name):
		b.dir, b.pkg, b.version = r.beside(n, b.name), ".", ""
		if info, err := os.Stat(b.dir); err != nil || !info.IsDir() {
			r.fail(n, "there is no folder %s; name the folder of a main package, as seen from this file", b.dir)
		}
	case !packagePath.MatchString(b.pkg) || strings.Contains(b.pkg, "..."):
		r.fail(n, "%q is no Go package; write ./folder, example.com/db/cmd/db or example.com/db/cmd/db@v1.2.0", b.name)
	case versioned && !fixedVersion.MatchString(b.version):
		r.fail(n, "%q is no fixed version, so a seed would not always give the same run; write one such as @v1.2.0, or a commit", b.version)
	case !versioned:
		b.dir = r.beside(n, ".")
		first, _, _ := strings.Cut(b.pkg, "/")
		if _, err := os.Stat(filepath.Join(b.dir, b.pkg, "main.go")); err == nil && !strings.Contains(first, ".") {
			r.fail(n, "a folder begins with ./, so write build: ./%s", b.pkg)
		}
	}
	return b
}

// beside returns the absolute form of a path that is relative to the cluster file. It may have been written on Windows.
func (r *reader) beside(n *yaml.Node, path string) string {
	path, err := input.Path(strings.ReplaceAll(path, `\`, "/"))
	if err == nil && !filepath.IsAbs(path) {
		path, err = filepath.Abs(filepath.Join(filepath.Dir(r.path), path))
	}
	if err != nil {
		r.fail(n, "%w", err)
	}
	return path
}

// args returns the arguments of a machine, from a list or from one text.
func (r *reader) args(n *yaml.Node, s scope) (args []string) {
	if n == nil {
		return nil
	}
	if n.Kind == yaml.SequenceNode {
		for _, item := range n.Content {
			args = append(args, r.argument(target(item), "an argument", s))
		}
		return args
	}
	args, err := split(r.argument(n, "args", s))
	if err != nil {
		r.fail(n, "args: %w", err)
	}
	return args
}

// argument returns a value for a command line or an environment, with its variables replaced.
func (r *reader) argument(n *yaml.Node, what string, s scope) string {
	text := r.expand(n, r.text(n, what), s)
	if strings.Contains(text, "\x00") {
		r.fail(n, "%s has a zero byte, which a program cannot get; remove it", what)
	}
	return text
}

// env returns the environment variables, from a mapping or from a list of NAME=value.
func (r *reader) env(n *yaml.Node) (all []entry) {
	if n == nil || n.Kind != yaml.SequenceNode {
		all = r.entries(n, "env", "LOG_LEVEL: debug")
	} else {
		for _, item := range n.Content {
			name, value, ok := strings.Cut(r.text(target(item), "an item of env"), "=")
			if !ok {
				r.fail(item, "%s has no value, and nothing is taken from the real environment; write %[1]s=value", name)
			}
			all = append(all, entry{name, item, &yaml.Node{Kind: yaml.ScalarNode, Value: value, Line: item.Line}})
		}
	}
	for _, e := range all {
		if e.name == "" || strings.ContainsAny(e.name, "= \x00") {
			r.fail(e.key, "%q cannot be the name of an environment variable; write NAME: value", e.name)
		}
	}
	return all
}
