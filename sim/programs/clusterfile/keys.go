package clusterfile

import (
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// keys has the keys that say what happens to the machines. Their variables are not replaced yet. A key that the file
// lacks is nil.
type keys struct {
	Warmup, Settle, Filesystem, Sectors, Rollback *template

	Date *template `json:",omitzero"`

	Faults        []template
	FaultsOfGroup map[string][]template
}

func (r *reader) keys(nodes map[string]*yaml.Node, servers []*group) *keys {
	one := func(key string) *template { return r.optional(nodes[key], key) }
	k := &keys{
		Warmup: one("warmup"), Settle: one("settle"), Filesystem: one("filesystem"), Sectors: one("sectors"), Rollback: one("rollback"),
		Date: one("date"), Faults: r.listOfFaults(nodes["faults"]), FaultsOfGroup: map[string][]template{},
	}
	for _, g := range servers {
		if g.faults != nil {
			k.FaultsOfGroup[g.Name] = r.listOfFaults(g.faults)
		}
	}
	return k
}

// listOfFaults reads a list or a single value.
func (r *reader) listOfFaults(n *yaml.Node) []template {
	if n == nil {
		return nil
	}
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	list, seen := []template{}, map[string]bool{}
	for _, item := range items {
		if text := r.text(target(item), "a kind of fault"); !seen[text] { // aliases can repeat an item millions of times
			seen[text], list = true, append(list, template{text, item})
		}
	}
	return list
}

// keepFixedKeys replaces the keys by their values unless a setting draws one of them. So the digest of such a file, by
// which reports are merged and resumed, does not depend on how the keys are spelled.
func (f *file) keepFixedKeys() {
	k := f.Keys
	all := slices.Clone(k.Faults)
	for _, list := range k.FaultsOfGroup {
		all = append(all, list...)
	}
	for _, t := range []*template{k.Warmup, k.Settle, k.Filesystem, k.Sectors, k.Rollback, k.Date} {
		if t != nil {
			all = append(all, *t)
		}
	}
	if slices.ContainsFunc(all, func(t template) bool { return strings.Contains(t.Text, "${") }) {
		return
	}
	f.Keys = nil
	for _, m := range f.Trial.Cluster.Servers {
		f.groupOf(&m).Faults = m.Faults
	}
}

func (f *file) groupOf(server *binaries.Machine) *group {
	return f.Servers[slices.IndexFunc(f.Servers, func(g *group) bool { return g.Name == server.Group })]
}

var damages = map[string]binaries.Damage{"any": binaries.DamageAny, "minority": binaries.DamageMinority, "none": binaries.DamageNone}

// applyKeys sets the keys of a trial that has its machines.
func (r *reader) applyKeys(f *file, t *binaries.Trial, s scope) {
	t.Duration = r.duration(f.Duration, s, "duration", usualDuration)
	t.Cluster.Damage = damages[r.choice(f.Damage, s, "damage cannot be %q; write any, minority or none", "any", "minority", "none")]
	k := f.Keys
	if k == nil {
		return
	}
	r.applyFaults(f, t, s)
	t.Warmup, t.Settle = r.duration(k.Warmup, s, "warmup", 0), r.duration(k.Settle, s, "settle", usualSettle)
	t.Cluster.StrictNames = r.choice(k.Filesystem, s, "there is no file system %q; write journaling, which is like ext4 and XFS, or posix", "journaling", "posix") == "posix"
	t.Cluster.AtomicSectors = r.choice(k.Sectors, s, "sectors cannot be %q; write tearing or atomic", "tearing", "atomic") == "atomic"
	t.NoRollback = r.choice(k.Rollback, s, "rollback cannot be %q; write true or false", "true", "false") == "false"
	t.Cluster.Date = r.date(k.Date, s)
	if k.Warmup != nil && t.Warmup+t.Duration > longestTime {
		r.fail(k.Warmup.at, "warmup and duration together are more than 24h; shorten one")
	}
}

// choice returns the value of a key that must be one of some words. The first is the default. The complaint is a format
// for any other value.
func (r *reader) choice(t *template, s scope, complaint string, words ...string) string {
	if t == nil {
		return words[0]
	}
	word := strings.ToLower(strings.TrimSpace(r.expand(*t, s)))
	if !slices.Contains(words, word) {
		r.fail(t.at, complaint, word)
	}
	return word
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

func (r *reader) duration(t *template, s scope, key string, usual time.Duration) time.Duration {
	if t == nil {
		return usual
	}
	d, err := input.Duration(strings.TrimSpace(r.expand(*t, s)))
	if err != nil {
		r.fail(t.at, "%s: %w", key, err)
	} else if d != usual && (d < time.Millisecond || d > longestTime) {
		r.fail(t.at, "%s is %v; give a time from 1ms to 24h, such as %v", key, d, max(usual, time.Second))
	}
	return d
}

// date returns the value for binaries.Cluster.Date.
func (r *reader) date(t *template, s scope) string {
	if t == nil {
		return ""
	}
	date, err := schedule.ParseDate(r.expand(*t, s))
	if err != nil {
		r.fail(t.at, "date: %w", err)
	}
	return date.Format(time.RFC3339Nano)
}

// applyFaults sets the kinds of faults. If groups have their own, seeds draw from the kinds of all groups.
func (r *reader) applyFaults(f *file, t *binaries.Trial, s scope) {
	usual := t.Cluster.UsualFaults()
	ofFile := []entry{{name: "usual"}}
	if f.Keys.Faults != nil {
		ofFile = r.namesOfFaults(f.Keys.Faults, s)
	}
	if t.Faults = r.faults(ofFile, usual); len(f.Keys.FaultsOfGroup) == 0 {
		return
	}
	var all []string
	ofGroup := map[string][]string{}
	for _, g := range f.Servers {
		kinds := t.Faults
		if list, own := f.Keys.FaultsOfGroup[g.Name]; own {
			names := r.namesOfFaults(list, s)
			kinds = r.faults(names, usual)
			r.refuseKillChild(g, names)
		}
		ofGroup[g.Name], all = append([]string{}, kinds...), append(all, kinds...)
	}
	for i, m := range t.Cluster.Servers {
		t.Cluster.Servers[i].Faults = ofGroup[m.Group]
	}
	t.Faults = inOrder(all)
}

// namesOfFaults returns the different words of a list of faults. The value of a setting may be several words, or a list
// in quotes.
func (r *reader) namesOfFaults(list []template, s scope) (all []entry) {
	seen := map[string]bool{}
	for _, t := range list {
		for name := range strings.FieldsSeq(strings.NewReplacer(",", " ", "[", " ", "]", " ").Replace(r.expand(t, s))) {
			if !seen[name] && len(all) <= len(possibleFaults)+2 { // with more words, one of these is wrong
				seen[name], all = true, append(all, entry{name: name, key: t.at})
			}
		}
	}
	return all
}

var possibleFaults = func() (names []string) {
	for _, k := range schedule.Kinds() {
		if k.ForWhole() {
			names = append(names, k.Name)
		}
	}
	return names
}()

// inOrder returns kinds of faults in the order of schedule.Kinds, so that their order in the file changes no seed.
func inOrder(kinds []string) []string {
	return slices.DeleteFunc(slices.Clone(possibleFaults), func(kind string) bool { return !slices.Contains(kinds, kind) })
}

// faults returns the kinds of faults that some words stand for.
func (r *reader) faults(words []entry, usual []string) []string {
	var chosen []string
	for _, w := range words {
		switch {
		case w.name == "none" && len(words) > 1:
			r.fail(w.key, "faults has none beside other kinds; remove either")
		case w.name == "none":
		case w.name == "usual":
			chosen = append(chosen, usual...)
		case !slices.Contains(possibleFaults, w.name):
			r.fail(w.key, "there is no kind of fault %q for whole programs; write usual, none, or some of %s", w.name, strings.Join(possibleFaults, ", "))
		case w.name == schedule.Upgrade && !slices.Contains(usual, w.name):
			r.fail(w.key, "there is nothing to upgrade to; give a server two versions instead of its build")
		case w.name == schedule.KillChild && !slices.Contains(usual, w.name):
			r.fail(w.key, noChildren)
		case w.name == schedule.SwapDisks:
			r.swaps, chosen = w.key, append(chosen, w.name)
		default:
			chosen = append(chosen, w.name)
		}
	}
	return inOrder(chosen)
}

const noChildren = schedule.KillChild + " needs a server with run, because a build has no child processes; remove this kind"

// refuseKillChild fails if the faults of a group that cannot have children name that kind.
func (r *reader) refuseKillChild(g *group, words []entry) {
	for _, w := range words {
		if w.name == schedule.KillChild && !slices.ContainsFunc(g.Versions, func(p program) bool { return p.Traced }) {
			r.fail(w.key, noChildren)
		}
	}
}
