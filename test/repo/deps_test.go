package repo_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

const module = "github.com/lockstep-log/lockstep"

// floors is the policy for imports. A package may only import packages of lower floors. A floor begins with its
// number, and lists its packages in alphabetical order. "x/..." stands for all packages below x, and "." for the root
// package. A line "a b !> c d" forbids a and b to import c and d, which the floors would allow.
// Test files may import any package. engine_free_test.go keeps most of the simulator free of the engine.
const floors = `
	0:  engine/internal/crc
	1:  checker/excuse checker/models/dice
	    engine/env engine/internal/ordered engine/internal/periodic engine/internal/reads engine/machine
	    engine/record engine/varints
	    files
	    internal/archivelinks internal/backup internal/browser internal/drops internal/durable internal/freeport
	    internal/input internal/input/decimal internal/memory internal/processes internal/shell internal/shorttest
	    internal/stable internal/stack internal/version
	    sim sim/linux/driver/host sim/linux/driver/overlay sim/programs/buildcache sim/programs/testreport
	    sim/programs/workloads sim/protocols
	    simtest/expect
	    test/internal/ignored test/realbugs/badger/api test/realbugs/raft/api
	2:  adapter/internal/dropping adapter/livetest adapter/secure
	    checker
	    diskmodel
	    engine/access engine/announce engine/checkpoints engine/clocks engine/env/envtest engine/internal/admit
	    engine/internal/panics engine/isr engine/journal engine/lease engine/membership engine/producer
	    engine/quiet engine/quota engine/wire
	    internal/input/flags internal/input/waiting
	    netmodel
	    sim/eventloop sim/programs/bubble sim/programs/image sim/programs/workloads/pack
	    simtest/workloads/transactions
	3:  checker/models/logmodel checker/models/span
	    engine/internal/peers engine/internal/transactions engine/metadata engine/wal
	    sim/programs/image/sources sim/schedule sim/timeline
	    simtest/workloads/kafka simtest/workloads/mysql simtest/workloads/postgres simtest/workloads/redis
	4:  checker/models/delivery checker/models/isolation
	    engine/direct engine/groups engine/hosting engine/internal/controller engine/internal/nodeview
	    engine/internal/rollback engine/memstate engine/ship
	    internal/buildinfo
	    sim/linux sim/runs
	5:  checker/models/accessmodel checker/models/linearizable checker/userprograms
	    engine/internal/nodeview/viewtest engine/readiness engine/replica
	    sim/known sim/linux/driver/native sim/linux/driver/ptrace sim/tools/story sim/world
	6:  engine sim/programs/expected sim/programs/rules sim/steps sim/tools/page sim/tools/perfetto
	7:  adapter/login adapter/osenv adapter/rpc/clientpb adapter/rpc/raftpb
	    checker/clientside checker/models/groupmodel
	    engine/client engine/kafka engine/kafka/kafkatest
	    examples/kv/store
	    internal/replicated
	    sim/cluster/enginestory sim/cluster/probes sim/cluster/view sim/tools/sweep
	8:  adapter/kafka adapter/rpc
	    sim/cluster/clients sim/cluster/rehearsal sim/programs/binaries sim/tools/commands
	9:  adapter checker/judge sim/programs/clusterfile sim/programs/compose sim/tools/harness
	10: internal/embedded sim/cluster simtest/programs simtest/whole
	11: . sim/requests
	12: internal/live scenarios
	13: adapter/bench
	14: sim/explore sim/mutants
	15: sim/cli
	16: simtest
	17: cmd/... examples/... files/... sim/programs/workloads/compile test/...

	# The engine never learns that a simulator exists, nor does the real world.
	engine/... !> checker/... diskmodel netmodel sim/...
	. adapter/... cmd/adapter internal/embedded !> checker/judge/... diskmodel netmodel scenarios sim/...

	# The simulated Linux knows its drivers only through its interfaces.
	sim/linux !> sim/linux/driver/...
`

func TestFloors(t *testing.T) {
	t.Chdir(repository)
	for _, fault := range checkFloors(os.DirFS("."), parsePolicy(t, floors)) {
		t.Error(fault)
	}
}

// TestFloorsFindsFaults checks that each kind of violation is found.
func TestFloorsFindsFaults(t *testing.T) {
	ours := func(p string) string { return "package p\n\nimport _ \"" + module + "/" + p + "\"\n" }
	policy := parsePolicy(t, "0: low other\n1: mid\n.\n2: high/...\nlow high/... !> other")
	for name, c := range map[string]struct {
		file, text string
		want       string // expected violation, or "" for none
	}{
		"down":             {"mid/a.go", ours("low"), ""},
		"down two":         {"high/deep/a.go", ours("mid"), ""},
		"same floor":       {"low/a.go", ours("other"), "low/a.go:3: low (floor 0) imports other (floor 0)"},
		"up":               {"low/a.go", ours("high/x"), "low/a.go:3: low (floor 0) imports high/x (floor 2)"},
		"below a pattern":  {"high/a/a.go", ours("high/b"), "high/a/a.go:3: high/a (floor 2) imports high/b (floor 2)"},
		"forbidden":        {"high/a/a.go", ours("other"), "high/a/a.go:3: high/a must not import other"},
		"unknown package":  {"new/a.go", "package p\n", "new: on no floor; add it to the table"},
		"unknown import":   {"mid/a.go", ours("new"), "mid/a.go:3: mid imports new, which is on no floor"},
		"a sub-package":    {"mid/sub/a.go", "package p\n", "mid/sub: on no floor; add it to the table"},
		"not Go":           {"mid/a.go", "pakage p\n", "mid/a.go:1:1: expected 'package', found pakage"},
		"test":             {"low/a_test.go", ours("high/x"), ""},
		"testdata":         {"new/testdata/a.go", ours("high/x"), ""},
		"built":            {"out/a/a.go", ours("high/x"), ""},
		"hidden":           {".cache/a.go", ours("high/x"), ""},
		"other platform":   {"low/a_plan9.go", "//go:build plan9\n\n" + ours("mid"), "low/a_plan9.go:5: low (floor 0) imports mid (floor 1)"},
		"standard library": {"low/a.go", "package p\n\nimport _ \"os\"\n", ""},
		"root":             {"a.go", ours("high/x"), "a.go:3: . (floor 1) imports high/x (floor 2)"},
		"imports the root": {"low/a.go", "package p\n\nimport _ \"" + module + "\"\n", "low/a.go:3: low (floor 0) imports . (floor 1)"},
	} {
		got := checkFloors(fstest.MapFS{c.file: {Data: []byte(c.text)}}, policy)
		if c.want == "" && len(got) > 0 || c.want != "" && !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// policy is the parsed form of the table `floors`.
type policy struct {
	floor  map[string]int // the key is a package, or a pattern such as "x/..."
	forbid []forbidden
}

type forbidden struct{ from, to []string }

func parsePolicy(t *testing.T, text string) policy {
	t.Helper()
	p := policy{floor: map[string]int{}}
	floor := 0
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if from, to, isRule := strings.Cut(line, "!>"); isRule {
			p.forbid = append(p.forbid, forbidden{strings.Fields(from), strings.Fields(to)})
			continue
		}
		if number, packages, begins := strings.Cut(line, ":"); begins {
			var err error
			if floor, err = strconv.Atoi(number); err != nil {
				t.Fatalf("floors table: line %q: %v", line, err)
			}
			line = packages
		}
		for pkg := range strings.FieldsSeq(line) {
			if _, twice := p.floor[pkg]; twice {
				t.Fatalf("floors table: %s stands twice", pkg)
			}
			p.floor[pkg] = floor
		}
	}
	return p
}

// of returns the floor of a package. A package may only import packages of lower floors.
func (p policy) of(pkg string) (floor int, known bool) {
	if floor, known = p.floor[pkg]; known {
		return floor, true
	}
	for dir := pkg; dir != "."; dir = path.Dir(dir) {
		if floor, known = p.floor[dir+"/..."]; known {
			return floor, true
		}
	}
	return 0, false
}

// covers reports whether a pattern of the policy matches pkg.
func covers(pattern, pkg string) bool {
	base, all := strings.CutSuffix(pattern, "/...")
	return pkg == base || all && strings.HasPrefix(pkg, base+"/")
}

func anyCovers(patterns []string, pkg string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return covers(pattern, pkg) })
}

// judge returns "" if pkg may import the package `imported`. Otherwise, it describes the violation.
func (p policy) judge(pkg, imported string) string {
	above, known := p.of(imported)
	if !known {
		return fmt.Sprintf("%s imports %s, which is on no floor", pkg, imported)
	}
	if floor, _ := p.of(pkg); above >= floor {
		return fmt.Sprintf("%s (floor %d) imports %s (floor %d)", pkg, floor, imported, above)
	}
	for _, f := range p.forbid {
		if anyCovers(f.from, pkg) && anyCovers(f.to, imported) {
			return fmt.Sprintf("%s must not import %s", pkg, imported)
		}
	}
	return ""
}

// checkFloors returns all violations of the policy p, in the order of the files. It reads the module's
// Go files for all platforms, except tests.
func checkFloors(module fs.FS, p policy) (faults []string) {
	unknown := map[string]bool{}
	err := fs.WalkDir(module, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if notSource(name) {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		pkg := path.Dir(name)
		if _, known := p.of(pkg); !known {
			if !unknown[pkg] {
				faults = append(faults, pkg+": on no floor; add it to the table")
			}
			unknown[pkg] = true
			return nil
		}
		more, err := fileFaults(module, name, pkg, p)
		faults = append(faults, more...)
		return err
	})
	if err != nil {
		faults = append(faults, err.Error())
	}
	return faults
}

// notSource reports whether the go command or .gitignore excludes a directory.
func notSource(dir string) bool {
	base := path.Base(dir)
	return base == "testdata" || base != "." && (base[0] == '.' || base[0] == '_') || dir == "bin" || dir == "out"
}

func fileFaults(fsys fs.FS, name, pkg string, p policy) (faults []string, err error) {
	text, err := fs.ReadFile(fsys, name)
	if err != nil {
		return nil, err
	}
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, name, text, parser.ImportsOnly)
	if err != nil {
		return nil, err
	}
	for _, spec := range file.Imports {
		whole, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return nil, err
		}
		imported, ours := strings.CutPrefix(whole, module+"/")
		if whole == module {
			imported, ours = ".", true
		}
		if !ours {
			continue
		}
		if fault := p.judge(pkg, imported); fault != "" {
			faults = append(faults, fmt.Sprintf("%s:%d: %s", name, fset.Position(spec.Pos()).Line, fault))
		}
	}
	return faults, nil
}
