package clusterfile

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

var suiteKeys = []string{"tests", "load", "reset", "always"}

// ownCommand is the value of tests or load that stands for the command of the image.
const ownCommand = "entrypoint"

// suite is a binaries.Suite whose variables are not replaced yet.
type suite struct {
	Load   bool     `json:",omitzero"`
	Reset  *command `json:",omitzero"`
	Always []string `json:",omitzero"`
}

// suite reads the keys of a client that repeats, or returns nil. It moves the command to the key run.
func (r *reader) suite(keys map[string]*yaml.Node, what string) *suite {
	key := "tests"
	if keys[key] == nil {
		key = "load"
		if n := cmp.Or(keys["reset"], keys["always"]); n != nil {
			r.fail(n, "reset and always only concern a client with tests; write its command under that key")
		}
	}
	n := keys[key]
	if n == nil {
		return nil
	}
	if what != "clients" {
		r.fail(n, "only a client can have %s; move this group below clients", key)
	}
	isOwn := n.Kind == yaml.ScalarNode && strings.TrimSpace(n.Value) == ownCommand
	for _, other := range []string{"load", "run", "build", "workload", "tags", "ldflags", "args"} {
		if keys[other] != nil && other != key && (other != "args" || !isOwn) {
			r.fail(keys[other], "%s has the whole command, so the client cannot have %s; remove one of them", key, other)
		}
	}
	switch {
	case isOwn && keys["image"] == nil:
		r.fail(n, "%s stands for the command of an image; add the image, or write the command", ownCommand)
	case n.ShortTag() == "!!bool":
		r.fail(n, "%s needs a command, or the word %s for that of an image", key, ownCommand)
	case !isOwn:
		warnings := r.warnings // they come again
		r.command(n, key)
		r.warnings = warnings
		keys["run"] = n
	}
	return &suite{Load: key == "load", Reset: r.command(keys["reset"], "reset"), Always: r.namesOfTests(keys["always"])}
}

// namesOfTests reads a list or a single name, which may have spaces.
func (r *reader) namesOfTests(n *yaml.Node) (all []string) {
	const most, longest = 1000, 1000
	if n == nil {
		return nil
	}
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	for _, item := range items {
		name := r.word(target(item), "the name of a test")
		if name == "" || len(name) > longest || len(items) > most {
			r.fail(item, `always needs up to %d names of tests, each of 1 to %d bytes, or "*" for all`, most, longest)
			return nil
		}
		all = append(all, name)
	}
	return all
}

// checkSuites tries the tests and loads without faults, unless the cluster's folder in the cache says that they work.
func checkSuites(t *binaries.Trial, dir string, log io.Writer) error {
	mark := filepath.Join(dir, "suites-pass")
	if _, err := os.Stat(mark); err == nil || !slices.ContainsFunc(t.Cluster.Clients, func(m binaries.Machine) bool { return m.Suite != nil }) {
		return nil
	}
	fmt.Fprintln(log, "sim: trying the clients without faults")
	passed, err := t.CheckSuites()
	if !passed {
		return err
	}
	return sweep.WriteBytes(mark, nil)
}
