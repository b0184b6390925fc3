package compose

import (
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// convert writes the keys of the group, and notes what they leave out.
func (g *group) convert() {
	if g.name != g.Name {
		g.note("Its group is called %s, because its own name is not valid or is taken.", g.name)
	}
	if !g.file.installed {
		g.image()
	} else if _, isBuilt := g.builder(); isBuilt {
		g.warn("With --installed, its Dockerfile is not read. Write what its ENV, WORKDIR, USER, ENTRYPOINT and COPY do as env, workdir, user, run and mount.")
	}
	g.command()
	if n := g.GetScale(); n > 1 || hasVariable(fmt.Sprint(g.written("scale"), g.written("deploy", "replicas"))) {
		g.set("count", referring(g.written("scale"), referring(g.written("deploy", "replicas"), fmt.Sprint(n))))
		if g.name != g.Name {
			g.note("The name of the service leads to the first replica. The replicas have the name of the group with -1, -2 and so on.")
		}
	}
	g.aliases()
	if g.User != "" {
		g.set("user", referring(g.written("user"), scalar(g.User)))
	}
	if folder := g.WorkingDir; path.IsAbs(folder) && !strings.Contains(folder, "${") {
		g.set("workdir", referring(g.written("working_dir"), scalar(folder)))
	} else if folder != "" {
		g.note("working_dir is left out, because workdir cannot be such a path as %q.", folder)
	}
	g.environment()
	g.mounts()
	g.start()
	g.faults()
	g.noteOtherKeys()
}

func (g *group) command() {
	if slices.Equal(g.Entrypoint, []string{""}) { // Docker takes this for none
		g.Entrypoint = types.ShellCommand{}
	}
	args := g.words(g.written("command"), g.Command)
	whole := append(g.words(g.written("entrypoint"), g.Entrypoint), args...)
	key := g.file.flagOf(g.Name)
	if key == "client" {
		key = "run"
	}
	switch {
	case g.Entrypoint == nil && !g.file.installed:
		if key != "run" {
			g.set(key, "entrypoint")
		}
		if len(args) > 0 {
			g.set("args", sequence(args))
		}
	case len(whole) > 0:
		g.set(key, sequence(whole))
	case g.Entrypoint != nil:
		g.warn("The empty entrypoint is not carried over, because there is no command. Write one with %s.", key)
	}
	if key == "tests" {
		g.keys = append(g.keys, "# always: [TEST] # the tests that must also pass during the faults", "# reset: COMMAND # removes what an earlier repetition has left behind")
	}
}

// hostNames returns the names under which other containers reach the service.
func (g *group) hostNames() []string {
	names := []string{g.Name, g.ContainerName, g.Hostname}
	for _, name := range slices.Sorted(maps.Keys(g.Networks)) {
		if network := g.Networks[name]; network != nil {
			names = append(names, network.Aliases...)
		}
	}
	for _, other := range g.file.groups {
		for _, link := range other.Links {
			if service, alias, _ := strings.Cut(link, ":"); service == g.Name {
				names = append(names, alias)
			}
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

func (g *group) aliases() {
	written := []any{g.written("container_name"), g.written("hostname"), g.written("networks")}
	for _, other := range g.file.groups {
		written = append(written, other.written("links"))
	}
	var aliases []string
	for _, name := range g.hostNames() {
		switch {
		case name == g.name:
		case strings.EqualFold(name, "localhost") || strings.ContainsFunc(name, func(c rune) bool { return !inHostName(c) }):
			g.note("No other machine can reach it as %q.", name)
		default:
			aliases = append(aliases, g.part(name, written...))
			if slices.ContainsFunc(g.file.groups, func(other *group) bool { return other != g && slices.Contains(other.hostNames(), name) }) {
				g.warn("The name %s leads only to the first of these services. Under Compose, such an alias "+
					"leads to all of them.", name)
			} else if g.GetScale() > 1 && name != g.Name {
				g.warn("The alias %s leads only to the first replica. Under Compose it leads to all of them, as "+
					"the name %s does here.", name, g.name)
			}
		}
	}
	if len(aliases) > 0 {
		g.set("aliases", sequence(aliases))
	}
	if g.Hostname != "" && g.Hostname != g.name {
		g.note("hostname is only an alias. The machine's own name is that of the group.")
	}
}

func (g *group) environment() {
	var lines []string
	var written types.MappingWithEquals                      // without the variables of env_file
	_ = written.DecodeMapstructure(g.written("environment")) // it fails if the key is missing
	for _, name := range slices.Sorted(maps.Keys(written)) {
		switch value := g.Environment[name]; {
		case hasVariable(name):
			g.warn("The entry %s of environment is left out, because its name has a variable.", name)
		case value == nil:
			g.file.add(ordinary, g.Name, "Variables that have no value here are left out", name)
		case name == "" || strings.ContainsAny(name, "= \x00") || strings.Contains(name, "${") || strings.Contains(*value, "\x00"):
			g.note("The variable %q is left out, because a cluster file cannot have it.", name)
		case written[name] == nil || (*written[name] == "${"+name+"}" && *value != ""):
			g.file.original.values[name] = *value
			lines = append(lines, scalar(name)+": "+referring("${"+name+"}", ""))
		default:
			lines = append(lines, scalar(name)+": "+referring(*written[name], g.literal(*value)))
		}
	}
	g.setBlock("env", lines)
	var files []string
	for _, f := range g.file.original.envFiles[g.Name] {
		item := g.file.path(g.written("env_file"), f.Path)
		if !f.Required {
			item = "{path: " + item + ", required: false}"
		}
		files = append(files, item)
	}
	if len(files) > 0 {
		g.set("env_file", sequence(files))
	}
}

// handled has the keys of a service that are carried over, or that have a note of their own.
var handled = []string{
	"name", "image", "build", "entrypoint", "command", "environment", "env_file", "user", "working_dir", "volumes", "configs", "secrets",
	"healthcheck", "depends_on", "scale", "deploy", "deploy.replicas", "container_name", "hostname", "links", "networks", "profiles", "extends",
	"ports", "expose", "restart", "deploy.restart_policy",
}

// needless has the keys that a simulated machine does without.
var needless = []string{"logging", "labels", "pull_policy", "develop"}

// sharing has the keys by which a container uses a part of another one, or of the host.
var sharing = []string{"volumes_from", "network_mode", "ipc", "pid"}

func (g *group) noteOtherKeys() {
	keys := keysOf(reflect.ValueOf(g.ServiceConfig), "")
	if g.Deploy != nil {
		keys = append(keys, keysOf(reflect.ValueOf(*g.Deploy), "deploy.")...)
	}
	for _, key := range keys {
		switch {
		case slices.Contains(handled, key):
		case slices.Contains(needless, key):
			g.file.add(harmless, "", "Not needed in the simulator", key)
		case slices.Contains(sharing, key):
			g.warn("Not carried over: %s. Machines share no files, processes or addresses.", key)
		default:
			g.note("Not carried over: %s.", key)
		}
	}
	if len(g.Networks) > 1 || len(g.Networks) == 1 && !reflect.DeepEqual(g.Networks, map[string]*types.ServiceNetworkConfig{"default": nil}) {
		g.note("Of networks, only aliases are carried over. All machines share one network, and sim chooses their addresses.")
	}
}

// keysOf returns the keys for the fields of a structure that are set. So keys that compose-go learns later get a note, too.
func keysOf(v reflect.Value, prefix string) (keys []string) {
	for field, value := range v.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		switch {
		case field.Anonymous:
			keys = append(keys, keysOf(value, prefix)...)
		case key == "" || key == "-" || key == "#extensions" || value.IsZero():
		case value.Kind() != reflect.Map && value.Kind() != reflect.Slice || value.Len() > 0:
			keys = append(keys, prefix+key)
		}
	}
	return keys
}
