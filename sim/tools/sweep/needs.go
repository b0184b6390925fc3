package sweep

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Needs are the circumstances of a violation.
type Needs struct {
	Faults   []string          `json:"faults,omitempty"`   // kinds
	Files    []string          `json:"files,omitempty"`    // see kindOfFile
	Places   []string          `json:"places,omitempty"`   // see known.Run
	Settings map[string]string `json:"settings,omitempty"` // those that do not have their first values
	After    string            `json:"after,omitempty"`    // an earlier violation, as in Signature.Message
}

// needsOf returns the circumstances of a violation of a run, with all its settings.
func needsOf(r *known.Run, i int) Needs {
	v := &r.Violations[i]
	n := Needs{Faults: slices.Sorted(slices.Values(v.Before(r.Faults))), Settings: maps.Clone(r.Settings)}
	for _, file := range v.Before(r.Files) {
		n.Files = append(n.Files, kindOfFile(file))
	}
	for _, place := range v.Before(r.Places) {
		innermost, _, _ := strings.Cut(place, " from ")
		if !strings.Contains(innermost, " ") { // otherwise it is a line of a log
			innermost = path.Base(innermost)
		}
		if !slices.Contains(n.Places, innermost) {
			n.Places = append(n.Places, innermost)
		}
	}
	first := &r.Violations[0]
	ownPanic := blamed(v) != nil && !slices.Equal(blamed(v), blamed(first)) // which is a bug whatever has happened before
	if i > 0 && !ownPanic && v.Follows(first.AtNs) && withoutNumbers(first.Promise()) != withoutNumbers(v.Promise()) {
		n.After = withoutNumbers(first.Promise())
	}
	return n
}

// severe reports whether a kind of fault takes something from a program: its memory, its data or its disk. The other kinds
// mostly change when things happen. A shrunk schedule often keeps some of those only for their effect on the timing.
func severe(kind string) bool {
	k := schedule.KindOf(kind)
	return k.Damages || k.Span == schedule.Returns && !k.Topics ||
		slices.Contains([]string{schedule.KillChild, schedule.FailSync, schedule.SyncErrors, schedule.FullDisk, schedule.Shortage, schedule.BadRead}, kind)
}

// includes reports whether one kind of fault does all that another does, as a power loss does what a crash does.
func includes(kind, weaker string) bool {
	for ; kind != ""; kind = schedule.KindOf(kind).Weaker {
		if kind == weaker {
			return true
		}
	}
	return false
}

// has reports whether one of the faults includes a kind.
func (n *Needs) has(kind string) bool {
	return slices.ContainsFunc(n.Faults, func(own string) bool { return includes(own, kind) && severe(own) == severe(kind) })
}

// severeFaults returns the severe kinds. A clean stop counts as a crash, because a short search may not have tried it.
func (n *Needs) severeFaults() (kinds []string) {
	for _, kind := range n.Faults {
		if kind == schedule.Stop {
			kind = schedule.Crash
		}
		if severe(kind) && !slices.ContainsFunc(n.Faults, func(other string) bool { return other != kind && includes(other, kind) }) {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// differ reports whether two shrunk runs with the same signature have different causes. What only one of them needs tells
// them apart if it is a severe fault; otherwise the two must need different things.
func (n *Needs) differ(o *Needs) bool {
	apart := func(a, b []string) bool { return len(a) > 0 && len(b) > 0 && len(common(a, b)) == 0 }
	both, worst := n.and(o), n.severeFaults()
	return !slices.Equal(worst, o.severeFaults()) || len(worst) == 0 && apart(n.Faults, o.Faults) ||
		apart(n.Files, o.Files) || apart(n.Places, o.Places) ||
		len(both.Settings) == 0 && len(n.Settings) > 0 && len(o.Settings) > 0
}

// and returns what both have.
func (n *Needs) and(o *Needs) Needs {
	both := Needs{Files: common(n.Files, o.Files), Places: common(n.Places, o.Places)}
	for _, kind := range slices.Concat(n.Faults, o.Faults) {
		if n.has(kind) && o.has(kind) && !slices.Contains(both.Faults, kind) {
			both.Faults = append(both.Faults, kind)
		}
	}
	shared := slices.Sorted(slices.Values(both.Faults))
	both.Faults = slices.DeleteFunc(slices.Clone(shared), func(kind string) bool { // a power loss does not also need a crash
		others := Needs{Faults: slices.DeleteFunc(slices.Clone(shared), func(other string) bool { return other == kind })}
		return others.has(kind) && (!slices.Contains(n.Faults, kind) || !slices.Contains(o.Faults, kind))
	})
	for name, value := range n.Settings {
		if other, has := o.Settings[name]; has && other == value {
			if both.Settings == nil {
				both.Settings = map[string]string{}
			}
			both.Settings[name] = value
		}
	}
	if n.After == o.After {
		both.After = n.After
	}
	return both
}

func common(a, b []string) (both []string) {
	for _, one := range a {
		if slices.Contains(b, one) {
			both = append(both, one)
		}
	}
	return both
}

// shownNeeds is how many files and places a text names.
const shownNeeds = 2

// String returns a text such as "power-loss; file data/*.log; sync=never". It omits After.
func (n *Needs) String() string {
	parts := []string{strings.Join(n.Faults, ", ")}
	if len(n.Faults) == 0 {
		parts[0] = "no fault"
	}
	if len(n.Files) > 0 {
		parts = append(parts, "file "+strings.Join(n.Files[:min(len(n.Files), shownNeeds)], ", "))
	}
	if len(n.Places) > 0 {
		parts = append(parts, "at "+strings.Join(n.Places[:min(len(n.Places), shownNeeds)], ", "))
	}
	if len(n.Settings) > 0 {
		parts = append(parts, settingsText(n.Settings))
	}
	return strings.Join(parts, "; ")
}

func settingsText(settings map[string]string) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		value := settings[name]
		if value == "" || strings.ContainsAny(value, " ,\n") {
			value = `"` + strings.ReplaceAll(value, "\n", " ") + `"`
		}
		all = append(all, name+"="+value)
	}
	return strings.Join(all, ", ")
}
