package clusterfile

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
)

// group is an entry of servers or clients: machines that differ only in their variables. These are not replaced yet.
type group struct {
	Name     string
	Count    *template // nil for one machine without a number
	Versions []program
	Files    []source

	User           string           `json:",omitzero"`
	Workdir        string           `json:",omitzero"`
	Mounts         []binaries.Mount `json:",omitzero"`
	Prepare, Ready *command         `json:",omitzero"`
	Faults         []string         `json:",omitzero"` // nil unless some group of the file has its own, and file.Keys is nil
	Aliases        []string         `json:",omitzero"`
	Timing         binaries.Timing  `json:",omitzero"`
	Ports          []template       `json:",omitzero"`
	Once           bool             `json:",omitzero"`
	Suite          *suite           `json:",omitzero"`

	Restart rules.Restart `json:",omitzero"`

	key, faults *yaml.Node
}

// program is a binaries.Program whose variables are not replaced yet.
type program struct {
	Version, Binary string
	Line            *template // the arguments, if they are one text
	Args, Env       []template
	Run             *command  `json:",omitzero"` // in place of a Binary
	Traced          bool      `json:",omitzero"`
	Image           *imageUse `json:",omitzero"`
	Workload        *workload `json:",omitzero"`
}

var (
	// programKeys has the keys that a version may replace.
	programKeys = []string{"build", "run", "image", "args", "env", "env_file", "tags", "ldflags"}
	groupKeys   = slices.Concat(programKeys, workloadKeys, suiteKeys, []string{
		"count", "files", "versions", "mount", "user", "prepare", "ready", "faults", "once", "aliases", "workdir",
		"ports", "restart",
	})

	hostName     = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,58}$`)
	aliasName    = regexp.MustCompile(`^[\w.-]+$`)
	packagePath  = regexp.MustCompile(`^[A-Za-z0-9][\w.~+/-]*$`)
	fixedVersion = regexp.MustCompile(`^(v\d+\.\d+\.\d+[\w.+-]*|[0-9a-f]{7,40})$`)
)

// groups reads the servers or the clients, and adds what must be built for them to builds.
func (r *reader) groups(n *yaml.Node, what string, builds map[string]*build) (all []*group) {
	for _, e := range r.entries(n, what, "db: {build: ./cmd/db}") {
		if slices.Contains(groupKeys, e.name) && e.value.Kind != yaml.MappingNode {
			r.fail(e.key, "%s stands where the name of a group belongs; indent it below a name, such as db:", e.name)
		} else if !hostName.MatchString(e.name) || strings.EqualFold(e.name, "localhost") {
			r.fail(e.key, "%q cannot be the name of a machine; begin with a letter, and use up to 59 letters, digits and hyphens", e.name)
		}
		g, keys := &group{Name: e.name, key: e.key}, r.fields(e.value, e.name, "build: ./cmd/"+e.name, groupKeys...)
		if n := keys["versions"]; n != nil && what == "clients" {
			r.fail(n, "a client never restarts, so it cannot have versions; add a client for each build")
		}
		if n := keys["count"]; n != nil {
			g.Count = new(r.template(n, "count"))
		}
		g.Suite = r.suite(keys, what)
		r.checkWorkload(keys, what)
		for _, v := range r.versions(g, keys) {
			if r.err != nil {
				return nil
			}
			g.Versions = append(g.Versions, r.program(v, builds))
		}
		g.Files, g.Mounts, g.User = r.files(keys["files"]), r.mounts(keys["mount"]), r.user(keys["user"], g)
		g.Prepare = r.command(keys["prepare"], "prepare")
		g.Ready, g.Timing = r.ready(keys["ready"])
		g.Ports = r.listOfPorts(keys["ports"])
		g.faults = keys["faults"]
		g.Aliases, g.Once = r.aliases(keys["aliases"]), r.boolean(keys["once"], "once", false)
		g.Workdir = r.workdir(keys["workdir"])
		g.Restart = r.restart(keys["restart"])
		r.checkUseOf(g, keys, what)
		all = append(all, g)
	}
	return all
}

// aliases reads the further host names of a group's machines.
func (r *reader) aliases(n *yaml.Node) (all []string) {
	for _, w := range r.words(n, "an alias") {
		if !aliasName.MatchString(w.name) || strings.EqualFold(w.name, "localhost") {
			r.fail(w.key, "%q cannot be an alias; write a host name such as db.example.com", w.name)
		}
		all = append(all, w.name)
	}
	return all
}

// checkUseOf refuses keys that would have no effect on the group.
func (r *reader) checkUseOf(g *group, keys map[string]*yaml.Node, what string) {
	for _, key := range []string{"ready", "ports", "faults", "once", "restart"} {
		if n := keys[key]; n != nil && what == "clients" {
			r.fail(n, "only servers can have %s, because a client never fails and nobody waits for it", key)
		} else if n != nil && g.Once && key != "once" && key != "restart" {
			r.fail(n, "a server with once is ready when it exits, and gets no faults; remove %s", key)
		}
	}
	hasCommand := g.Prepare != nil || g.Ready != nil || slices.ContainsFunc(g.Versions, func(p program) bool { return p.Traced })
	for _, key := range []string{"mount", "user", "workdir"} {
		if n := keys[key]; n != nil && !hasCommand {
			r.fail(n, "%s only concerns run, prepare and ready; a program with build runs as root, and gets its files from the key files", key)
		}
	}
}

// program reads a version, and adds what must be built for it to builds.
func (r *reader) program(v version, builds map[string]*build) program {
	p := program{Version: v.name, Env: r.withEnvFiles(r.env(v.keys["env"]), v.keys["env_file"])}
	p.Line, p.Args = r.args(v.keys["args"])
	if v.keys["image"] != nil {
		p.Image, p.Run, p.Traced = r.image(v), r.command(v.keys["run"], "run"), true
		return p
	}
	if v.keys["run"] == nil {
		var b *build
		if v.keys["workload"] != nil {
			p.Workload, b = r.workload(v.keys)
		} else {
			b = r.build(v)
		}
		p.Binary = b.key()
		builds[p.Binary] = cmp.Or(builds[p.Binary], b)
		return p
	}
	for _, key := range []string{"build", "args", "tags", "ldflags"} {
		if n := v.keys[key]; n != nil {
			r.fail(n, "%s belongs to a Go program that is built, and run has the whole command of another program; remove one of them", key)
		}
	}
	p.Run, p.Traced = r.command(v.keys["run"], "run"), true
	return p
}

// version is a program of a group. Its name is empty if the group has a build instead of versions.
type version struct {
	name string
	keys map[string]*yaml.Node
}

func (r *reader) versions(g *group, keys map[string]*yaml.Node) (all []version) {
	for _, e := range r.entries(keys["versions"], "versions", "old: example.com/db@v1.2.0") {
		v := version{e.name, maps.Clone(keys)}
		if e.value.Kind == yaml.ScalarNode && !absent(e.value) {
			v.keys["build"] = e.value
		} else {
			maps.Copy(v.keys, r.fields(e.value, "a version", "build: ./cmd/db", programKeys...))
		}
		if !namesProgram(v.keys) || e.name == "" {
			r.fail(e.key, "a version needs a name and a build, as in new: ./cmd/%s", g.Name)
			return nil
		}
		all = append(all, v)
	}
	switch {
	case len(all) > 0:
		return all
	case !namesProgram(keys):
		r.fail(g.key, "%s has no build; name its main package, as in build: ./cmd/%[1]s, or give the command of any program with run, an image, or for a client a workload or tests", g.Name)
		return nil
	default:
		return []version{{keys: keys}}
	}
}

func namesProgram(keys map[string]*yaml.Node) bool {
	return keys["build"] != nil || keys["run"] != nil || keys["image"] != nil || keys["workload"] != nil
}

// build reads what is built for a version, and how.
func (r *reader) build(v version) *build {
	for _, key := range []string{"build", "tags", "ldflags"} {
		r.warnOfComments(v.keys[key], key)
		if n := v.keys[key]; slices.ContainsFunc(r.words(n, key), func(w entry) bool { return strings.Contains(w.name, "${") }) {
			r.fail(n, "%s cannot have variables, because all machines and seeds share a build; pass the value in args or env", key)
		}
	}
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

// args reads the arguments, which are one text or a list.
func (r *reader) args(n *yaml.Node) (line *template, list []template) {
	if n == nil {
		return nil, nil
	}
	if n.Kind != yaml.SequenceNode {
		r.warnOfComments(n, "args")
		return new(r.template(n, "args")), nil
	}
	for _, item := range n.Content {
		if list = append(list, r.template(target(item), "an argument")); r.err != nil {
			return nil, nil
		}
		r.warnOfComments(target(item), "an argument")
		r.warnOfJoinedFlag(target(item))
	}
	r.warnOfSplitArguments(n)
	return nil, list
}

// env returns the environment variables as NAME=value. The file has a mapping, or a list of these.
func (r *reader) env(n *yaml.Node) (env []template) {
	var all []entry
	if n == nil || n.Kind != yaml.SequenceNode {
		all = r.entries(n, "env", "LOG_LEVEL: debug")
		r.warnOfSplitVariables(n)
	} else {
		for _, item := range n.Content {
			name, value, ok := strings.Cut(r.text(target(item), "an item of env"), "=")
			if !ok {
				r.fail(item, "%s has no value; write %[1]s=value, or %[1]s=${env %[1]s} for the real one", name)
			}
			if r.err != nil {
				return nil
			}
			r.warnOfComments(target(item), "an environment variable")
			all = append(all, entry{name, item, &yaml.Node{Kind: yaml.ScalarNode, Value: value, Line: item.Line}})
		}
	}
	seen := map[string]bool{}
	for _, e := range all {
		if seen[e.name] {
			r.fail(e.key, "%q stands twice in env; remove one", e.name)
		} else if e.name == "" || strings.ContainsAny(e.name, "= \x00") || strings.Contains(e.name, "${") {
			r.fail(e.key, "%q cannot be the name of an environment variable; write NAME: value", e.name)
		}
		seen[e.name] = true
		env = append(env, template{e.name + "=" + r.text(e.value, "the value of "+e.name), e.value})
		r.warnOfComments(e.value, "an environment variable")
	}
	return env
}
