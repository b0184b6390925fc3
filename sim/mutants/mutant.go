package mutants

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/input"
)

// Mutant is a planted bug: a patch, and the oracle that must find it.
type Mutant struct {
	ID    string // such as "B01"
	About string
	// Oracle is the oracle that must report a violation. Other oracles may report violations, too. With
	// AnyOracle, each of them is enough.
	Oracle   string
	Scenario string
	File     string // path of the patch
	files    []FilePatch
}

// AnyOracle stands for all oracles in the header of a patch. It is for bugs whose first symptom differs from run to
// run.
const AnyOracle = "any"

// ErrMutant means that a planted bug does not exist, cannot be read or cannot be built.
var ErrMutant = errors.New("planted bug")

// LoadMutants reads the patches of a directory, sorted by file name.
func LoadMutants(dir string) ([]Mutant, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.patch"))
	if err != nil {
		return nil, err
	}
	if len(paths) == 0 {
		if _, err := os.Stat(dir); err != nil {
			return nil, fmt.Errorf("%w: %w; --dir names the folder with the patches (default scenarios/mutants)", ErrMutant, err)
		}
		return nil, fmt.Errorf("%w: there is no *.patch in %s; --dir names the folder with the patches (default scenarios/mutants)", ErrMutant, dir)
	}
	slices.Sort(paths)
	mutants := make([]Mutant, 0, len(paths))
	for _, path := range paths {
		b, err := input.Patch.Read(path)
		if err != nil {
			return nil, err
		}
		m, err := ParseMutant(b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		m.File = path
		if i := slices.IndexFunc(mutants, func(o Mutant) bool { return o.ID == m.ID }); i >= 0 {
			return nil, fmt.Errorf("%w: %s and %s have the same id %s", ErrMutant, mutants[i].File, path, m.ID)
		}
		mutants = append(mutants, m)
	}
	return mutants, nil
}

// ParseMutant reads a patch. The patch consists of a header and a unified diff. The header must
// have four lines such as these, in any order and with any other text between them:
//
//	# id: B01
//	# about: ...
//	# oracle: durability
//	# scenario: mixed
func ParseMutant(b []byte) (Mutant, error) {
	header, files, err := ParsePatch(b)
	if err != nil {
		return Mutant{}, err
	}
	m := Mutant{files: files}
	fields := map[string]*string{"id": &m.ID, "about": &m.About, "oracle": &m.Oracle, "scenario": &m.Scenario}
	for _, line := range header {
		rest, ok := strings.CutPrefix(line, "#")
		name, value, colon := strings.Cut(rest, ":")
		field := fields[strings.TrimSpace(name)]
		if !ok || !colon || field == nil {
			continue
		}
		if *field != "" {
			return Mutant{}, fmt.Errorf("%w: the header of the patch has %q twice", ErrMutant, strings.TrimSpace(name))
		}
		*field = strings.TrimSpace(value)
	}
	for _, name := range []string{"id", "about", "oracle", "scenario"} {
		if *fields[name] == "" {
			return Mutant{}, fmt.Errorf("%w: the header of the patch has no line \"# %s: ...\"", ErrMutant, name)
		}
	}
	return m, nil
}
