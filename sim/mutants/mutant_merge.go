package mutants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// merger puts many planted bugs into one copy of the source, because a build takes much longer than
// the runs that find a bug. A function that several patches change gets a branch for each patch:
//
//	func (j *Journal) submit() {
//		if plantedBugs["B01"] {
//			... the body as B01 changes it
//			return
//		}
//		... the body without a bug
//	}
//
// plantedBugs is a variable of each changed package. It is read from the environment when the
// program starts. Functions, types and fields that a patch adds are always in the program,
// whichever bug is selected. A patch that changes anything else, such as a constant or a signature,
// cannot be merged.
type merger struct {
	tree  *tree
	files []*mergedFile
	added map[string]string // text of the added declarations and fields, by folder and name
}

// plantedBugVariable is the environment variable with the ids of the planted bugs to switch on, separated by
// commas. Programs that contain several planted bugs read it.
const plantedBugVariable = "LOCKSTEP_PLANTED_BUG"

const selectorSource = `package %s

import (
	"os"
	"strings"
)

var plantedBugs = func() map[string]bool {
	on := map[string]bool{}
	for _, id := range strings.Split(os.Getenv(%q), ",") {
		on[id] = true
	}
	return on
}()
`

// errNotMerged means that a planted bug cannot be in the same program as the others, so it needs a
// build of its own.
var errNotMerged = errors.New("the patch cannot be merged with others")

// mergedFile is an original source file, together with the insertions that plant bugs in it.
type mergedFile struct {
	path    string
	source  *sourceFile
	inserts []insertion
}

// insertion is text to be inserted into a source file.
type insertion struct {
	at   int    // offset in the original file
	name string // name of an added declaration or field; "" for a patched function body
	text string
}

// add plants another bug. If it returns an error, it has planted nothing.
func (m *merger) add(ctx context.Context, mutant *Mutant) error {
	changed, err := m.tree.patched(ctx, mutant)
	if err != nil {
		return err
	}
	next := make([]mergedFile, 0, len(changed))
	for _, c := range changed {
		f, err := m.file(ctx, c.path)
		if err != nil {
			return err
		}
		patched, err := parseSource(c.text)
		if err != nil {
			return err
		}
		inserts, err := branches(mutant.ID, f.source, patched)
		if err != nil {
			return fmt.Errorf("%s: %w", c.path, err)
		}
		for _, i := range inserts {
			if other, ok := m.added[path.Dir(c.path)+" "+i.name]; ok && i.name != "" && other != i.text {
				return fmt.Errorf("%s: %w: another one adds a different %s", c.path, errNotMerged, i.name)
			}
		}
		next = append(next, mergedFile{f.path, f.source, inserts})
	}
	for _, f := range next {
		m.insert(f)
	}
	return nil
}

// file returns the original file with this path, without any insertions.
func (m *merger) file(ctx context.Context, path string) (mergedFile, error) {
	if i := m.index(path); i >= 0 {
		return mergedFile{path: path, source: m.files[i].source}, nil
	}
	text, err := m.tree.read(ctx, path)
	if err != nil {
		return mergedFile{}, err
	}
	source, err := parseSource(text)
	return mergedFile{path: path, source: source}, err
}

func (m *merger) index(path string) int {
	return slices.IndexFunc(m.files, func(f *mergedFile) bool { return f.path == path })
}

// insert adds the text that a planted bug inserts into the file f. It skips declarations and fields
// that another bug has already added.
func (m *merger) insert(f mergedFile) {
	i := m.index(f.path)
	if i < 0 {
		i, m.files = len(m.files), append(m.files, &mergedFile{path: f.path, source: f.source})
	}
	for _, insert := range f.inserts {
		if insert.name != "" {
			name := path.Dir(f.path) + " " + insert.name
			if _, ok := m.added[name]; ok {
				continue
			}
			m.added[name] = insert.text
		}
		m.files[i].inserts = append(m.files[i].inserts, insert)
	}
}

// merged returns the changed files, and for each package the file that declares plantedBugs.
func (m *merger) merged() []change {
	var changed []change
	for _, f := range m.files {
		changed = append(changed, change{f.path, f.text()})
		selector := change{
			path: path.Join(path.Dir(f.path), "planted_bug.go"),
			text: fmt.Appendf(nil, selectorSource, f.source.pkg, plantedBugVariable),
		}
		if !slices.ContainsFunc(changed, func(c change) bool { return c.path == selector.path }) {
			changed = append(changed, selector)
		}
	}
	return changed
}

func (f *mergedFile) text() []byte {
	inserts := slices.Clone(f.inserts)
	slices.SortStableFunc(inserts, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var out strings.Builder
	done := 0
	for _, i := range inserts {
		out.Write(f.source.text[done:i.at])
		out.WriteString(i.text)
		done = i.at
	}
	out.Write(f.source.text[done:])
	return []byte(out.String())
}
