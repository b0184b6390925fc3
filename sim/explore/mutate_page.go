package explore

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
)

// SurvivorGroup is a group of mutations that no run has noticed.
type SurvivorGroup struct {
	Title string // says what should have noticed these mutations, such as an oracle
	Fates []*Fate
}

// Survivors returns groups of mutations that were tried but that no oracle found. The mutations
// that changed no run form one group, because only another fault or load could reveal them. The
// other mutations changed runs, so an oracle should have noticed them. They are grouped by package.
// The title of a package's group names the oracles that did find mutations in that package.
func Survivors(fates []*Fate) []SurvivorGroup {
	const unchanged = "They changed no run, so another fault or load would have to reveal them"
	oracles := map[string]map[string]int{}
	for _, f := range fates {
		if f.Found() {
			folder := path.Dir(f.File)
			if oracles[folder] == nil {
				oracles[folder] = map[string]int{}
			}
			oracles[folder][f.Oracle]++
		}
	}
	groups := []SurvivorGroup{{Title: unchanged}}
	for _, f := range sortedFates(fates) {
		if f.Found() || f.Tried == 0 {
			continue
		}
		if f.Changed == 0 {
			groups[0].Fates = append(groups[0].Fates, f)
			continue
		}
		folder := path.Dir(f.File)
		title := "They changed runs in " + folder + ", where no oracle found any mutation"
		if found := oracles[folder]; found != nil {
			title = "They changed runs in " + folder + ", where others were found by " + Counts(found)
		}
		if last := &groups[len(groups)-1]; last.Title != title {
			groups = append(groups, SurvivorGroup{Title: title})
		}
		last := &groups[len(groups)-1]
		last.Fates = append(last.Fates, f)
	}
	if len(groups[0].Fates) == 0 {
		return groups[1:]
	}
	return groups
}

func sortedFates(fates []*Fate) []*Fate {
	return slices.SortedFunc(slices.Values(fates), func(a, b *Fate) int {
		return cmp.Or(cmp.Compare(path.Dir(a.File), path.Dir(b.File)), cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.ID, b.ID))
	})
}

// mutationsHead is the title of the section that MutationsPage writes.
const mutationsHead = "## Random mutations\n"

const survivorsHead = "| id | function | change | seeds | runs changed | verdict |\n|---|---|---|---|---|---|\n"

// equivalentVerdict is how the verdict on a mutation begins if the changed code does the same as
// the original.
const equivalentVerdict = "equivalent"

// MutationsPage returns a Markdown page with a section about the mutations of a hunt. If `page`
// already has such a section, it is replaced.
//
// The section has a table of the mutations that survived. People write a verdict into its last
// column, and MutationsPage copies these verdicts into the new table. A verdict that begins with
// "equivalent" means that no test can find the mutation. The page counts these mutations
// separately.
func MutationsPage(page []byte, fates []*Fate, command string) []byte {
	before, section, found := strings.Cut(withLF(page), mutationsHead)
	after := ""
	if i := strings.Index(section, "\n## "); i >= 0 {
		after = section[i:]
	}
	if !found && before != "" {
		before = strings.TrimRight(before, "\n") + "\n\n"
	}
	verdicts := mutationVerdicts(section)
	var survivors core.Markdown
	n := struct{ found, equivalent, survived, open int }{}
	for _, f := range sortedFates(fates) {
		switch {
		case f.Found():
			n.found++
			continue
		case f.Tried == 0:
			if n.open++; verdicts[f.ID] == "" {
				continue
			}
		case strings.HasPrefix(verdicts[f.ID], equivalentVerdict):
			n.equivalent++
		default:
			n.survived++
		}
		survivors.Row(f.ID, path.Dir(f.File)+" "+f.Func, f.Change, fmt.Sprint(f.Tried), fmt.Sprintf("%d of %d", f.Changed, f.Runs), verdicts[f.ID])
	}
	var p core.Markdown
	p.Text.WriteString(before + mutationsHead)
	p.Line("\nWritten by `%s`. The column *seeds* says how many seeds a mutation has survived.\n", command)
	p.Row("mutations", "number")
	p.Line("|---|---|")
	p.Row("found", fmt.Sprint(n.found))
	p.Row("equivalent: the program does the same, or nothing that anybody has to notice", fmt.Sprint(n.equivalent))
	p.Row("survived", fmt.Sprint(n.survived))
	p.Row("not run", fmt.Sprint(n.open))
	if survivors.Text.Len() > 0 {
		p.Text.WriteString("\n" + survivorsHead + survivors.Text.String())
	}
	p.Text.WriteString(after)
	return []byte(p.Text.String())
}

// mutationVerdicts reads the verdicts from the table of surviving mutations. The keys of the result
// are the ids of the mutations. A "|" inside a cell of the table is written as "\|".
func mutationVerdicts(section string) map[string]string {
	verdicts := map[string]string{}
	_, rows, _ := strings.Cut(section, survivorsHead)
	for row := range strings.Lines(rows) {
		if !strings.HasPrefix(row, "| ") {
			break
		}
		const bar = "\x00"
		cells := strings.Split(strings.ReplaceAll(strings.TrimSpace(row), `\|`, bar), "|")
		if len(cells) == 8 {
			verdicts[strings.TrimSpace(cells[1])] = strings.ReplaceAll(strings.TrimSpace(cells[6]), bar, "|")
		}
	}
	return verdicts
}
