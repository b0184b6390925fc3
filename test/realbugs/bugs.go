package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
)

// home is the folder of the systems, as seen from the root of the repository.
const home = "test/realbugs"

// knownName is the file with the patterns of a system's bugs. It is not cluster.known.yaml, because the commands of sim
// would then let these bugs pass.
const knownName = "known.yaml"

// system is a program with known bugs, as its file bugs.yaml describes it.
type system struct {
	Module   string // whose release is exchanged
	Install  string // the script in the folder install that installs a release
	Server   string // with Module and Install: the release of the server that the script installs
	OneFault bool   `yaml:"one-fault"` // the bugs count in that benchmark
	Bugs     []*bug

	known  known.List // from known.yaml
	name   string
	chosen bool // the command line has named some of its bugs, and Bugs has only these
}

// bug is a known bug, and how to recognize it.
type bug struct {
	ID, URL, Promise string
	Bad, Fixed       string // releases, to which a system with Install may add settings; Fixed is empty for an open bug
	Kind             string // "setting" for documented behaviour; otherwise "defect" or empty
	Note             string // corrects the report
	Missed           string // where the bug gets lost, in case it is not found
	Earlier          string // the faults of a schedule that was removed, and a commit at which it replays

	system   *system
	patterns known.List // any of them shows the bug; there are none if it cannot be measured
}

func (s *system) path(names ...string) string {
	return filepath.Join(append([]string{home, s.name}, names...)...)
}

// benchmark returns the benchmark in which the system's bugs count.
func (s *system) benchmark() benchmark {
	if s.OneFault {
		return oneFault
	}
	if s.Install != "" {
		return otherLanguages
	}
	return goPrograms
}

func (b *bug) String() string { return b.system.name + "/" + b.ID }

// schedulePath returns the file of the schedule that shows the bug.
func (b *bug) schedulePath() string { return b.system.path("found", b.ID+".json") }

// criteria changes whenever something does that decides whether the bug was found.
func (b *bug) criteria() string {
	text := fmt.Appendf(nil, "%q %q", b.Bad, b.Fixed)
	for _, f := range b.patterns {
		pattern, _ := json.Marshal(f.Pattern) // it has only texts and numbers
		text = append(text, pattern...)
	}
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%x", sum[:6])
}

var (
	bugID   = regexp.MustCompile(`^\w[\w.-]*$`)
	version = regexp.MustCompile(`^v\d+\.\d+\.\d+[\w.+-]*$`)
	side    = regexp.MustCompile(`^\w[\w.+-]*( [\w.-]+=[^\s/|]*)*$`)
)

// readSystems reads all systems, in the order of their names.
func readSystems() (all []*system, err error) {
	if _, err := os.Stat(home); err != nil {
		return nil, fmt.Errorf("run this command in the root of the repository: %w", err)
	}
	paths, _ := filepath.Glob(filepath.Join(home, "*", "bugs.yaml")) // the pattern is valid
	for _, path := range paths {
		s := &system{name: filepath.Base(filepath.Dir(path))}
		if s.known, err = clusterfile.ReadKnown(s.path(knownName)); err != nil {
			return nil, err
		}
		if err := s.read(path); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, s)
	}
	return all, nil
}

func (s *system) read(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(s); err != nil {
		return err
	}
	if both := s.Module != "" && s.Install != ""; s.Module+s.Install == "" || both != (s.Server != "") {
		return errors.New("it needs either module or install, or both and server")
	}
	if _, err := os.Stat(s.scriptPath()); s.Install != "" && err != nil {
		return err
	}
	for i, b := range s.Bugs {
		if b == nil || !bugID.MatchString(b.ID) || slices.ContainsFunc(s.Bugs[:i], func(other *bug) bool { return other.ID == b.ID }) {
			return fmt.Errorf("bug number %d needs an id of its own, such as the number of its issue", i+1)
		}
		b.system, b.patterns = s, s.patterns(b.ID)
		if err := b.check(); err != nil {
			return fmt.Errorf("%s: %w", b.ID, err)
		}
	}
	return nil
}

// patterns returns the known failures that are called ID or ID/VARIANT.
func (s *system) patterns(id string) known.List {
	return slices.DeleteFunc(slices.Clone(s.known), func(f known.Failure) bool { return !strings.HasPrefix(f.Name+"/", id+"/") })
}

func (b *bug) check() error {
	switch {
	case b.URL == "" || b.Promise == "":
		return errors.New("it needs a url and a promise")
	case b.system.Module != "" && !b.sidesMatch(version):
		return errors.New("bad and fixed must be releases such as v1.2.0; leave fixed out if the bug is open")
	case !b.sidesMatch(side):
		return errors.New(`bad and fixed must be a release and any settings, as in "7.0.4 appendonly=no"; leave fixed out if the bug is open`)
	case !slices.Contains([]string{"", "defect", "setting"}, b.Kind):
		return errors.New("kind must be defect or setting")
	case len(b.patterns) == 0 && b.Missed == "":
		return errors.New("it needs a pattern of this name in " + knownName + ", or missed with the reason why it cannot be measured")
	}
	return nil
}

func (b *bug) sidesMatch(form *regexp.Regexp) bool {
	return form.MatchString(b.Bad) && (b.Fixed == "" || form.MatchString(b.Fixed))
}

// choose returns the systems that the arguments name, with the bugs that they name and that can be measured.
func choose(names []string) ([]*system, error) {
	all, err := readSystems()
	if err != nil {
		return nil, err
	}
	var known []string
	for _, s := range all {
		known = append(known, s.name)
		for _, b := range s.Bugs {
			known = append(known, b.String())
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("%q is no command, system or bug; see --help, or name some of %s", name, strings.Join(known, " "))
		}
	}
	return slices.DeleteFunc(all, func(s *system) bool {
		s.chosen = len(names) > 0 && !slices.Contains(names, s.name)
		s.Bugs = slices.DeleteFunc(s.Bugs, func(b *bug) bool { return len(b.patterns) == 0 || s.chosen && !slices.Contains(names, b.String()) })
		return s.chosen && len(s.Bugs) == 0
	}), nil
}

// byRelease calls do for each release of some bugs, with its bugs. It goes on after an error, unless that is an
// interruption.
func (b *bench) byRelease(ctx context.Context, bugs []*bug, of func(*bug) string, do func(*release, []*bug) error) (err error) {
	groups := map[string][]*bug{}
	for _, one := range bugs {
		groups[of(one)] = append(groups[of(one)], one)
	}
	delete(groups, "")
	for _, version := range slices.Sorted(maps.Keys(groups)) {
		r, failed := b.open(ctx, bugs[0].system, version)
		if failed == nil {
			failed = do(r, groups[version])
			r.close()
		} else if b.skipsMissing && errors.Is(failed, errNotInstalled) {
			fmt.Fprintf(b.out, "%v: skipped: %v\n", groups[version], failed)
			failed = nil
		}
		if err = errors.Join(err, failed); ctx.Err() != nil {
			break
		}
	}
	return err
}

func bad(b *bug) string   { return b.Bad }
func fixed(b *bug) string { return b.Fixed }
