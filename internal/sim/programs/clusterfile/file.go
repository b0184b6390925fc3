package clusterfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/input"
	"github.com/lockstep-log/lockstep/internal/sim/programs/whole"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

const (
	usualDuration = 15 * time.Second
	usualSettle   = 2 * time.Minute
	longestTime   = 24 * time.Hour // the limit of schedules

	mostClients   = 254 // their addresses differ only in the last byte
	mostFileBytes = 4 << 20
)

// leastFile tells those who have no servers what to write.
const leastFile = "it needs at least a server, as in servers: {db: {build: ./cmd/db}}"

// file is a cluster file that has been read. Its exported fields are all that a worker needs.
type file struct {
	Trial            whole.Trial
	Servers, Clients []*group  // their programs have the key of a build where the path of a binary belongs
	Duration, Damage *template // nil if the file lacks the key

	RealFiles map[string]string `json:",omitempty"` // see digestsOfRealFiles

	builds   map[string]*build // by key
	warnings []string
}

// read reads and checks a cluster file.
func read(path string) (*file, error) {
	b, err := readAtMost(path, mostFileBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: no such file; docs/simulate/cluster-file.md says how to write one", path)
	} else if err != nil {
		return nil, err
	}
	return parse(path, b)
}

// readAtMost is os.ReadFile with a limit.
func readAtMost(path string, limit int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	b, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if len(b) > limit {
		return nil, fmt.Errorf("%s has more than the %d MiB that are possible", path, limit>>20)
	}
	return b, err
}

// parse checks the text of the cluster file at path, and reads the files that it names.
func parse(path string, text []byte) (*file, error) {
	r := &reader{path: path, used: map[string]bool{}, searched: map[*yaml.Node]bool{}}
	top, err := r.document(text)
	if err != nil {
		return nil, err
	}
	keys := r.fields(top, "the file", "servers:", "servers", "clients", "settings", "faults", "warmup", "duration", "settle", "filesystem", "sectors", "damage", "rollback")
	f := &file{builds: map[string]*build{}}
	f.Servers, f.Clients = r.groups(keys["servers"], "servers", f.builds), r.groups(keys["clients"], "clients", f.builds)
	if len(f.Servers) == 0 {
		r.fail(top, "the file has no servers; %s", leastFile)
	}
	settings := r.entries(keys["settings"], "settings", "cache-size: [1000, 10]")
	f.Trial.Settings, f.Trial.Machines, f.Trial.Limits = r.settings(settings), f.machines, f.limits
	f.Duration, f.Damage = r.optional(keys["duration"], "duration"), r.optional(keys["damage"], "damage")
	mostServers := r.trySettings(f, settings)
	f.Trial.Faults = r.faults(keys["faults"], &f.Trial.Cluster, mostServers)
	r.faultsOfGroups(f, mostServers)
	f.Trial.Warmup = r.duration(keys["warmup"], "warmup", 0)
	f.Trial.Cluster.StrictNames = r.strictNames(keys["filesystem"])
	f.Trial.Cluster.AtomicSectors = r.atomicSectors(keys["sectors"])
	f.Trial.NoRollback = !r.boolean(keys["rollback"], "rollback", true)
	f.Trial.Settle = r.duration(keys["settle"], "settle", usualSettle)
	if f.Trial.Warmup+f.Trial.Duration > longestTime {
		r.fail(keys["warmup"], "warmup and duration together are more than 24h; shorten one")
	}
	if r.err != nil {
		return nil, r.err
	}
	f.warnings = r.warnings
	return f, nil
}

// strictNames reports whether the file system promises no more than POSIX does.
func (r *reader) strictNames(n *yaml.Node) bool {
	if n == nil {
		return false
	}
	name := strings.ToLower(r.word(n, "filesystem"))
	if name != "journaling" && name != "posix" {
		r.fail(n, "there is no file system %q; write journaling, which is like ext4 and XFS, or posix", name)
	}
	return name == "posix"
}

// atomicSectors reports whether the disks write each sector as a whole or not at all.
func (r *reader) atomicSectors(n *yaml.Node) bool {
	if n == nil {
		return false
	}
	name := strings.ToLower(r.word(n, "sectors"))
	if name != "tearing" && name != "atomic" {
		r.fail(n, "sectors cannot be %q; write tearing or atomic", name)
	}
	return name == "atomic"
}

// boolean reads true or false.
func (r *reader) boolean(n *yaml.Node, key string, usual bool) bool {
	if n == nil {
		return usual
	}
	word := strings.ToLower(r.word(n, key))
	if word != "true" && word != "false" {
		r.fail(n, "%s cannot be %q; write true or false", key, word)
	}
	return word == "true"
}

// faults returns the kinds of faults in the order of schedule.Kinds, so that their order in the file changes no seed.
func (r *reader) faults(n *yaml.Node, c *whole.Cluster, mostServers int) (kinds []string) {
	if n == nil {
		n = &yaml.Node{Kind: yaml.ScalarNode, Value: "usual"}
	}
	var possible, chosen []string
	for _, k := range schedule.Kinds() {
		if k.ForWhole() {
			possible = append(possible, k.Name)
		}
	}
	words := r.words(n, "a kind of fault")
	for _, w := range words {
		switch {
		case r.err != nil:
			return nil
		case slices.Contains(chosen, w.name): // aliases can repeat a word millions of times
		case w.name == "none" && len(words) > 1:
			r.fail(w.key, "faults has none beside other kinds; remove either")
		case w.name == "none":
		case w.name == "usual":
			chosen = slices.Concat(chosen, []string{w.name}, c.UsualFaults())
		case !slices.Contains(possible, w.name):
			r.fail(w.key, "there is no kind of fault %q for whole programs; write usual, none, or some of %s", w.name, strings.Join(possible, ", "))
		case w.name == schedule.Upgrade && !slices.Contains(c.UsualFaults(), w.name):
			r.fail(w.key, "there is nothing to upgrade to; give a server two versions instead of its build")
		case w.name == schedule.KillChild && !slices.Contains(c.UsualFaults(), w.name):
			r.fail(w.key, noChildren)
		case w.name == schedule.SwapDisks && mostServers < 2:
			r.fail(w.key, "%s needs at least two servers; raise count, or remove this kind", w.name)
		default:
			chosen = append(chosen, w.name)
		}
	}
	return slices.DeleteFunc(possible, func(kind string) bool { return !slices.Contains(chosen, kind) })
}

// faultsOfGroups reads the kinds that groups have in place of those of the file. Seeds then draw from all of them.
func (r *reader) faultsOfGroups(f *file, mostServers int) {
	if !slices.ContainsFunc(f.Servers, func(g *group) bool { return g.faults != nil }) {
		return
	}
	usual := f.Trial.Faults
	var all []string
	for _, g := range f.Servers {
		kinds := usual
		if g.faults != nil {
			kinds = r.faults(g.faults, &f.Trial.Cluster, mostServers)
			r.refuseKillChild(g)
		}
		g.Faults, all = append([]string{}, kinds...), append(all, kinds...)
	}
	f.Trial.Faults = nil
	for _, k := range schedule.Kinds() {
		if slices.Contains(all, k.Name) {
			f.Trial.Faults = append(f.Trial.Faults, k.Name)
		}
	}
}

const noChildren = schedule.KillChild + " needs a server with run, because a build has no child processes; remove this kind"

// refuseKillChild fails if the faults of a group that cannot have children name that kind.
func (r *reader) refuseKillChild(g *group) {
	for _, w := range r.words(g.faults, "a kind of fault") {
		if w.name == schedule.KillChild && !slices.ContainsFunc(g.Versions, func(p program) bool { return p.Traced }) {
			r.fail(w.key, noChildren)
		}
	}
}

func (r *reader) duration(n *yaml.Node, key string, usual time.Duration) time.Duration {
	if n == nil {
		return usual
	}
	return r.durationOf(r.word(n, key), n, key, usual)
}

// durationOf returns the time in a text that stands at n.
func (r *reader) durationOf(text string, n *yaml.Node, key string, usual time.Duration) time.Duration {
	d, err := input.Duration(text)
	if err != nil {
		r.fail(n, "%s: %w", key, err)
	} else if d != usual && (d < time.Millisecond || d > longestTime) {
		r.fail(n, "%s is %v; give a time from 1ms to 24h, such as %v", key, d, max(usual, time.Second))
	}
	return d
}
