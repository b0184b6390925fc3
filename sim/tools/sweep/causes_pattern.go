package sweep

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim/known"
)

// severalRuns is the number of runs from which it says something that all of them have the same file or kind of fault.
const severalRuns = 4

// fewFiles is the number of files up to which a single shrunk run says which of them matter.
const fewFiles = 3

// frequencies says how many failed runs have each kind of fault, and each value of a setting.
type frequencies struct {
	runs int
	with map[string]int // by the kind, or by name=value
}

func (u *frequencies) add(f *FailedRun) {
	u.runs++
	for _, kind := range f.Faults {
		u.with[kind.Text]++
	}
	for name, value := range f.Settings {
		u.with[name+"="+value]++
	}
}

// noChance reports whether n runs would hardly all have one of these by chance, given how many other runs have one.
func (u *frequencies) noChance(n int, either ...string) bool {
	const hardly = 0.002
	with := 0
	for _, one := range either {
		with += u.with[one]
	}
	share := float64(max(with-n, 0)+1) / float64(u.runs-n+2)
	return math.Pow(min(share, 1), float64(n)) < hardly
}

// notable returns those of the settings that it is no chance for all runs of a part to have.
func (p *part) notable(settings map[string]string) map[string]string {
	settings = maps.Clone(settings)
	maps.DeleteFunc(settings, func(name, value string) bool { return !p.usual.noChance(len(p.runs), name+"="+value) })
	return settings
}

// wildcards turns the # of a signature into the * of a pattern.
func wildcards(text string) known.Text {
	return known.Text{Words: strings.TrimSpace(strings.ReplaceAll(text, "#", "*"))}
}

// require sets the circumstances that a run must have to join a part with shrunk runs. Those runs had them before they
// were shrunk, too. The parameter has the kinds of faults that the sweep has injected.
func (p *part) require(kinds []string) {
	held := p.needs
	for _, m := range p.isolated {
		held = held.and(&m.has)
	}
	faults := slices.DeleteFunc(slices.Clone(held.Faults), func(kind string) bool { return !severe(kind) })
	if len(faults) == 0 {
		faults = held.Faults
	}
	p.pattern = known.Pattern{Faults: alternatives(faults, kinds), Settings: asLists(held.Settings)}
	if held.After != "" {
		p.pattern.After = []known.Text{wildcards(held.After)}
	}
	// Most files that a power loss changes do not matter. The one that does is in the most runs.
	runsWith := map[string]int{}
	for _, m := range p.members {
		for _, file := range m.has.Files {
			runsWith[file]++
		}
	}
	byRuns := func(a, b string) int { return cmp.Compare(runsWith[b], runsWith[a]) }
	p.needs.Files = slices.SortedStableFunc(slices.Values(p.needs.Files), byRuns)
	if len(p.needs.Files) > fewFiles && len(p.members) < severalRuns { // nothing says which one that is
		p.needs.Files, held.Files = nil, nil
	}
	if len(held.Files) > 0 {
		p.pattern.Files = []known.Text{{Words: slices.MinFunc(held.Files, byRuns)}}
	}
	// A line number changes with each edit, so a place is only required where nothing else tells causes apart.
	if len(held.Places) > 0 && slices.ContainsFunc(p.members, func(m *member) bool {
		return m.effort() >= Isolated && len(m.sample.Needs.Places) > 0 && !slices.Contains(p.isolated, m) && p.fits(m)
	}) {
		p.pattern.Places = []known.Text{wildcards(held.Places[0])}
	}
}

// generalize sets the needs and the circumstances of a part without shrunk runs: what all its runs have.
func (p *part) generalize(kinds []string) {
	p.needs = p.shared()
	p.needs.Settings = p.notable(p.needs.Settings)
	if len(p.runs) < severalRuns {
		p.needs.Files, p.needs.Places = nil, nil
	}
	p.pattern = known.Pattern{Faults: alternatives(slices.DeleteFunc(slices.Clone(p.needs.Faults), func(kind string) bool { return !severe(kind) }), kinds)}
	if len(p.pattern.Faults) == 0 {
		p.pattern.Faults = alternatives(p.needs.Faults, kinds)
	}
	if p.needs.After != "" {
		p.pattern.After = []known.Text{wildcards(p.needs.After)}
	}
	if len(p.needs.Files) > 0 {
		p.pattern.Files = []known.Text{{Words: p.needs.Files[0]}}
	}
}

// shared returns what all runs of a part have, before and after they were shrunk.
func (p *part) shared() Needs {
	all := p.runs[0].has
	for _, m := range p.runs {
		all = all.and(&m.has)
		if m.sample != nil {
			all = all.and(new(needsOf(&m.sample.Run, m.sample.Index)))
		}
	}
	return all
}

// injectedInAll returns the kinds of faults that each run of a part has, and that include one of the needed kinds.
func (p *part) injectedInAll(needs *Needs) []string {
	kinds := p.runs[0].has.Faults
	for _, m := range p.runs {
		kinds = common(kinds, m.has.Faults)
	}
	return slices.DeleteFunc(kinds, func(kind string) bool {
		return !slices.ContainsFunc(needs.Faults, func(needed string) bool { return includes(kind, needed) })
	})
}

// alternatives returns, for each needed kind of fault, the injected kinds that include it.
func alternatives(needed, injected []string) (all [][]string) {
	for _, kind := range needed {
		if slices.ContainsFunc(needed, func(other string) bool { return other != kind && (&Needs{Faults: []string{other}}).has(kind) }) {
			continue
		}
		either := []string{kind}
		for _, other := range injected {
			if other != kind && (&Needs{Faults: []string{other}}).has(kind) {
				either = append(either, other)
			}
		}
		all = append(all, either)
	}
	return all
}

func asLists(settings map[string]string) (lists map[string][]string) {
	for name, value := range settings {
		if lists == nil {
			lists = map[string][]string{}
		}
		lists[name] = []string{value}
	}
	return lists
}

// complete turns the circumstances of a group's parts into patterns that each match one cause.
func complete(parts []*part, kinds []string) []*part {
	for _, p := range parts {
		p.narrow(kinds)
	}
	exceptions := make([][]known.Pattern, len(parts))
	for i, p := range parts {
		for _, other := range parts {
			if other != p && p.hides(other) && !other.hides(p) {
				exceptions[i] = append(exceptions[i], other.pattern)
			}
		}
	}
	for i, p := range parts {
		p.pattern.Except = exceptions[i]
		p.describe()
	}
	return parts
}

// hides reports whether naming p would leave no run of another part, or match the smallest one.
func (p *part) hides(other *part) bool {
	all := !slices.ContainsFunc(other.runs, func(m *member) bool { return !p.pattern.Matches(&m.Run, m.index) })
	return all || len(other.isolated) > 0 && p.covers(other)
}

// narrow adds to the pattern what so many runs have in common that it probably matters.
func (p *part) narrow(kinds []string) {
	own, all := &p.pattern, p.shared()
	for _, either := range alternatives(all.Faults, kinds) {
		if p.usual.noChance(len(p.runs), either...) && !slices.ContainsFunc(own.Faults, func(had []string) bool { return slices.Contains(had, either[0]) }) {
			own.Faults = append(own.Faults, either)
		}
	}
	if settings := asLists(p.notable(all.Settings)); settings != nil {
		maps.Copy(settings, own.Settings)
		own.Settings = settings
	}
}

// describe adds the violation itself to the pattern.
func (p *part) describe() {
	own, v := &p.pattern, p.runs[0].violation()
	own.Oracle, own.Promise = p.wording()
	calls := blamed(v)
	if len(calls) == 0 {
		return
	}
	own.Function = known.Text{Words: stack.Function(calls[0])}
	if !strings.Contains(calls[0], " ") { // a program without symbols has only addresses
		own.Stack = append(own.Stack, known.Text{Words: calls[0]})
	}
	if len(calls) > 1 {
		own.Stack = append(own.Stack, known.Text{Words: stack.Function(calls[1])})
	}
}

// wording returns the narrowest oracle and promise that match all violations of a part. Only those of a crash can differ.
func (p *part) wording() (oracle string, promise known.Text) {
	oracle = p.runs[0].violation().Oracle
	lines := map[string]bool{}
	for _, m := range p.runs {
		for i := range m.Violations {
			v := &m.Violations[i]
			if v.Known != p.known || groupOf(v) != p.Signature {
				continue
			}
			if v.Oracle != oracle {
				oracle = ""
			}
			line := withoutNumbers(v.Promise())
			if utf8.RuneCountInString(v.Promise()) > keptMessage { // the report lacks its end
				line = strings.TrimRight(line, ".#") + "#"
			}
			lines[line] = true
		}
	}
	all := slices.Sorted(maps.Keys(lines))
	for _, widen := range []func(string) string{anyReport, func(line string) string { return runtimeError.ReplaceAllString(line, "panic: #runtime#") }} {
		if len(all) == 1 {
			break
		}
		for i := range all {
			all[i] = widen(all[i])
		}
		slices.Sort(all)
		all = slices.Compact(all)
	}
	return oracle, wildcards(all[0])
}

// tellPanicsApart adds the line to the pattern of a panic if another one is in the same function.
func tellPanicsApart(all []*part) {
	for _, p := range all {
		calls := blamed(p.runs[0].violation())
		if len(calls) > 0 && slices.ContainsFunc(all, func(other *part) bool { return other.group != p.group && p.covers(other) }) {
			p.pattern.Stack = append(p.pattern.Stack, known.Text{Words: calls[0]})
		}
	}
}
