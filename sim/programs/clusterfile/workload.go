package clusterfile

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/sim/programs/workloads"
)

// workloadKeys are the keys of a group that runs a ready client.
var workloadKeys = []string{"workload", "servers", "promises"}

// workload has what a ready client is told. Each text has items with commas between them.
type workload struct {
	Servers  template
	Promises *template `json:",omitzero"`
}

// checkWorkload refuses the keys of a workload where they have no effect, and the keys that have none beside it.
func (r *reader) checkWorkload(keys map[string]*yaml.Node, what string) {
	n := keys["workload"]
	if n == nil {
		for _, key := range workloadKeys {
			if keys[key] != nil {
				r.fail(keys[key], "%s only concerns a client with a workload; name one, or pass the value in args", key)
			}
		}
		return
	}
	if what != "clients" {
		r.fail(n, "a workload is a client; move this group below clients")
	}
	for _, key := range []string{"build", "run", "image", "tags", "ldflags", "versions"} {
		if keys[key] != nil {
			r.fail(keys[key], "a workload is a whole program, so it cannot have %s; remove one of them", key)
		}
	}
	if keys["servers"] == nil {
		r.fail(n, `a workload needs the addresses of its servers, as in servers: "${each db ${name}:5432}"`)
	}
}

// workload reads the keys of a ready client, and returns its build, too.
func (r *reader) workload(keys map[string]*yaml.Node) (*workload, *build) {
	n := keys["workload"]
	name := strings.ToLower(r.word(n, "workload"))
	if usual, ok := otherNames[name]; ok {
		name = usual
	}
	if names := workloads.Names(); !slices.Contains(names, name) {
		r.fail(n, "there is no workload %q; there are %s. For a client of your own, write build or run", name, strings.Join(names, ", "))
	}
	w := &workload{Servers: r.joined(keys["servers"], "servers")}
	if n := keys["promises"]; n != nil {
		w.Promises = new(r.joined(n, "promises"))
	}
	return w, &build{name: "the workload " + name, place: fmt.Sprintf("%s:%d", r.path, n.Line), workload: name, pkg: "."}
}

// otherNames has the workload for each server that is known by another name.
var otherNames = map[string]string{"postgresql": "postgres", "mariadb": "mysql", "valkey": "redis"}

// joined returns a single value, or the items of a list with commas between them.
func (r *reader) joined(n *yaml.Node, what string) template {
	if n.Kind != yaml.SequenceNode {
		return r.template(n, what)
	}
	var items []string
	for _, item := range n.Content {
		items = append(items, r.text(target(item), "an item of "+what))
	}
	return template{strings.Join(items, ","), n}
}

// flags returns the arguments that tell a workload its keys.
func (r *reader) flags(w *workload, s scope) []string {
	flags := []string{r.flag("servers", w.Servers, s)}
	if w.Promises != nil {
		flags = append(flags, r.flag("promises", *w.Promises, s))
	}
	return flags
}

// flag returns a flag whose items have nothing but commas between them.
func (r *reader) flag(name string, value template, s scope) string {
	var items []string
	for item := range strings.FieldsFuncSeq(r.argument(value, name, s), func(c rune) bool { return c == ',' || c == '\n' }) {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	if len(items) == 0 {
		r.fail(value.at, "%s is empty; give it a value", name)
	}
	return "-" + name + "=" + strings.Join(items, ",")
}
