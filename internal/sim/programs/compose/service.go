package compose

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockstep-log/lockstep/internal/shell"
)

// convert writes the keys of the group, and notes what they leave out.
func (g *group) convert() {
	if g.name != g.Name {
		g.note("Its group is called %s, because its own name is not valid or is taken.", g.name)
	}
	g.image()
	g.command()
	if n := g.GetScale(); n > 1 {
		g.set("count", fmt.Sprint(n))
		g.note("The name %s leads to the first replica. The replicas are called %s-1 and so on.", g.Name, g.name)
	}
	g.aliases()
	if g.User != "" {
		g.set("user", scalar(g.User))
	}
	if folder := g.WorkingDir; path.IsAbs(folder) && !strings.Contains(folder, "${") {
		g.set("workdir", scalar(folder))
	} else if folder != "" {
		g.note("working_dir is left out, because workdir cannot be such a path as %q.", folder)
	}
	g.environment()
	g.mounts()
	g.start()
	g.noteOtherKeys()
}

func (g *group) image() {
	if g.Build == nil {
		g.set("image", scalar(g.Image))
		return
	}
	archive, tag := "./"+g.name+".tar", cmp.Or(g.Image, strings.ToLower(g.file.project.Name+"-"+g.Name))
	g.set("image", archive)
	g.note("sim builds no images. Make this one beside the cluster file: docker compose build %s && docker save -o %s %s", g.Name, archive, shell.Quote(tag))
}

func (g *group) command() {
	if slices.Equal(g.Entrypoint, []string{""}) { // Docker takes this for none
		g.Entrypoint = types.ShellCommand{}
	}
	whole := slices.Concat(g.Entrypoint, g.Command)
	switch {
	case g.Entrypoint == nil && len(g.Command) > 0:
		g.set("args", g.list(g.Command))
	case len(whole) > 0:
		g.set("run", g.list(whole))
	case g.Entrypoint != nil:
		g.note("The empty entrypoint is not carried over, because there is no command. Write one with run.")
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
	var aliases []string
	for _, name := range g.hostNames() {
		switch {
		case name == g.name && g.GetScale() == 1:
		case strings.EqualFold(name, "localhost") || strings.ContainsFunc(name, func(c rune) bool { return !inHostName(c) }):
			g.note("No other machine can reach it as %q.", name)
		default:
			aliases = append(aliases, name)
		}
	}
	if len(aliases) > 0 {
		g.set("aliases", g.list(aliases))
	}
	if g.Hostname != "" && g.Hostname != g.name {
		g.note("hostname is only an alias. The machine's own name is that of the group.")
	}
}

func (g *group) environment() {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(g.Environment)) {
		switch value := g.Environment[name]; {
		case value == nil:
			g.note("The variable %s is left out, because it has no value here.", name)
		case name == "" || strings.ContainsAny(name, "= \x00") || strings.Contains(name, "${") || strings.Contains(*value, "\x00"):
			g.note("The variable %q is left out, because a cluster file cannot have it.", name)
		default:
			lines = append(lines, scalar(name)+": "+g.literal(*value))
		}
	}
	g.setBlock("env", lines)
}

// start writes what later groups wait for.
func (g *group) start() {
	for _, name := range slices.Sorted(maps.Keys(g.DependsOn)) {
		if other := g.file.find(name); other != nil && other.client {
			g.note("It does not wait for %s, because all clients start together, after the servers.", name)
		}
	}
	check := g.healthCheck()
	switch peer := g.laterPeer(); {
	case g.client:
		if check != nil {
			g.note("healthcheck is not carried over, because nobody waits for a client.")
		}
	case g.awaited(types.ServiceConditionCompletedSuccessfully):
		g.set("once", "true")
	case check != nil && peer != nil:
		g.keys = append(g.keys, "# ready: "+g.list(check))
		g.note("ready is commented out, because the check may need %s, which would only start after it.", peer.Name)
	case check != nil:
		g.set("ready", g.list(check))
	case g.awaited(types.ServiceConditionHealthy):
		g.note("Nobody waits for it, because the HEALTHCHECK of an image is not used. Write that command as ready.")
	}
}

// healthCheck returns the command of the service's health check, or nil.
func (g *group) healthCheck() []string {
	h := g.HealthCheck
	switch {
	case h == nil || h.Disable || len(h.Test) < 2:
		return nil
	case h.Test[0] == "CMD":
		return h.Test[1:]
	case h.Test[0] == "CMD-SHELL":
		return slices.Concat([]string{"/bin/sh", "-c"}, h.Test[1:])
	}
	return nil
}

// handled has the keys of a service that are carried over, or that have a note of their own.
var handled = []string{
	"name", "image", "build", "entrypoint", "command", "environment", "env_file", "user", "working_dir", "volumes", "configs", "secrets",
	"healthcheck", "depends_on", "scale", "deploy", "deploy.replicas", "container_name", "hostname", "links", "networks", "profiles", "extends",
}

// needless has the keys that a simulated machine does without: all its ports are open, it restarts, and its log is kept.
var needless = []string{"ports", "expose", "restart", "deploy.restart_policy", "logging", "labels", "pull_policy", "develop"}

func (g *group) noteOtherKeys() {
	keys := keysOf(reflect.ValueOf(g.ServiceConfig), "")
	if g.Deploy != nil {
		keys = append(keys, keysOf(reflect.ValueOf(*g.Deploy), "deploy.")...)
	}
	var unneeded, lost []string
	for _, key := range keys {
		if slices.Contains(needless, key) {
			unneeded = append(unneeded, key)
		} else if !slices.Contains(handled, key) {
			lost = append(lost, key)
		}
	}
	if len(g.Networks) > 1 || len(g.Networks) == 1 && !reflect.DeepEqual(g.Networks, map[string]*types.ServiceNetworkConfig{"default": nil}) {
		g.note("Of networks, only aliases are carried over. All machines share one network, and sim chooses their addresses.")
	}
	if len(lost) > 0 {
		g.note("Not carried over: %s.", strings.Join(lost, ", "))
	}
	if len(unneeded) > 0 {
		g.note("Not needed in the simulator: %s.", strings.Join(unneeded, ", "))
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
