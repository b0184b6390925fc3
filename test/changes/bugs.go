package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
)

const (
	patches = "scenarios/mutants/*.patch"
	// mostTouched limits the bugs that run because a change touches them, so that a large change stays quick.
	mostTouched = 16
	// sampled is the number of other bugs that run. They notice changes that make the simulator blind.
	sampled = 4
)

// bug is a planted bug.
type bug struct {
	id      string
	patch   string
	patched []string // the files that the patch changes
}

var (
	idLine      = regexp.MustCompile(`(?m)^#\s*id\s*:\s*(\S+)`)
	patchedLine = regexp.MustCompile(`(?m)^\+\+\+ (?:b/)?(\S+)`)
)

func readBugs(repository fs.FS) ([]bug, error) {
	names, err := fs.Glob(repository, patches)
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("no file matches %s; run this program in the root of the repository", patches)
	}
	var bugs []bug
	for _, name := range names {
		text, err := fs.ReadFile(repository, name)
		if err != nil {
			return nil, err
		}
		id, files := idLine.FindSubmatch(text), patchedLine.FindAllSubmatch(text, -1)
		if id == nil || files == nil {
			return nil, fmt.Errorf(`%s needs a line "# id: ..." and a diff`, name)
		}
		b := bug{id: string(id[1]), patch: name}
		for _, file := range files {
			b.patched = append(b.patched, string(file[1]))
		}
		bugs = append(bugs, b)
	}
	return bugs, nil
}

// chooseBugs returns the ids of the bugs to plant for a change. Bugs whose patch has changed come before those whose
// code has changed. Among equals, the hash of the newest commit decides, so that all bugs get their turn.
func chooseBugs(bugs []bug, c change) (ids []string, reason string) {
	const patchChanged, codeChanged, untouched = 0, 1, 2
	rank := func(b bug) int {
		switch {
		case c.touches(b.patch):
			return patchChanged
		case slices.ContainsFunc(b.patched, c.touches):
			return codeChanged
		}
		return untouched
	}
	lot := func(b bug) []byte {
		sum := sha256.Sum256([]byte(c.head + b.id))
		return sum[:]
	}
	bugs = slices.SortedFunc(slices.Values(bugs), func(a, b bug) int {
		return cmp.Or(rank(a)-rank(b), bytes.Compare(lot(a), lot(b)))
	})
	touched := slices.IndexFunc(bugs, func(b bug) bool { return rank(b) == untouched })
	if touched < 0 {
		touched = len(bugs)
	}
	first, others := bugs[:min(touched, mostTouched)], bugs[touched:min(touched+sampled, len(bugs))]
	for _, b := range slices.Concat(first, others) {
		ids = append(ids, b.id)
	}
	slices.Sort(ids)
	return ids, fmt.Sprintf("%d of %d planted bugs: %d of the %d that the change touches, and %d others",
		len(ids), len(bugs), len(first), touched, len(others))
}
