package scenarios_test

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// engineBugs is the folder of the schedules that have revealed bugs of the engine.
const engineBugs = "regressions"

// regression is a saved schedule. Its probes and planted bugs are the proof that it still reaches its bug.
type regression struct {
	name, file   string
	probes, bugs []string
}

// TestRegressions runs the schedules that once revealed a bug, and checks that they pass now.
// Each one must name a proof, and reach the probes among these.
func TestRegressions(t *testing.T) {
	all := allRegressions(t)
	reached := map[string][]string{} // the schedules that reach each probe
	for _, r := range all {
		t.Run(r.name, func(t *testing.T) {
			result := runSaved(t, r.file)
			for _, v := range result.Violations {
				t.Errorf("at %v: %v", time.Duration(v.AtNs), v)
			}
			if result.Ops.OK == 0 {
				t.Error("no operation succeeded: nothing was proven")
			}
			for probe := range result.Probes {
				reached[probe] = append(reached[probe], r.name)
			}
			for _, probe := range r.probes {
				if result.Probes[probe] == 0 {
					t.Errorf("it does not reach the probe %s; regressions/README.md says how to find a schedule that does", probe)
				}
			}
		})
	}
	for _, r := range all {
		if err := r.checkProof(reached); err != nil {
			t.Errorf("%s: %v", r.file, err)
		}
	}
}

// mostReaching is the number of saved schedules that may reach a probe if it is to count as a proof.
const mostReaching = 3

// checkProof returns an error if the schedule names no proof, or a probe that says nothing about its bug.
func (r regression) checkProof(reached map[string][]string) error {
	if len(r.probes)+len(r.bugs) == 0 {
		return fmt.Errorf("its row in %s/README.md names no planted bug and no probe", path.Dir(r.file))
	}
	known := cluster.Probes()
	for _, name := range r.probes {
		switch i := slices.IndexFunc(known, func(p cluster.Probe) bool { return p.Name == name }); {
		case i < 0:
			return fmt.Errorf("there is no probe %s; sim list shows them", name)
		case known[i].Required:
			return fmt.Errorf("the probe %s proves nothing, because every sweep reaches it; name a planted bug", name)
		case len(reached[name]) > mostReaching:
			return fmt.Errorf("the probe %s proves nothing, because %d saved schedules reach it; name a planted bug", name, len(reached[name]))
		}
	}
	return nil
}

func TestRegressionsNeedASpecificProof(t *testing.T) {
	reached := map[string][]string{"damage/rot": {"a", "b", "c", "d"}, "cluster/taken-over": {"a", "b", "c"}}
	for proof, want := range map[string]string{
		"bug `B01`":                              "",
		"[patch](a.patch)":                       "",
		"probe `cluster/taken-over`":             "",
		"it is obvious":                          "no planted bug and no probe",
		"probe `no/such`":                        "no probe no/such",
		"probe `isr/shrunk`":                     "every sweep",
		"bug `B01`, probe `damage/rot`":          "4 saved schedules",
		"probe `cluster/taken-over`, probe `no`": "no probe no",
	} {
		var r regression
		r.readProof(proof)
		if err := r.checkProof(reached); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: error %v, want %q", proof, err, want)
		}
	}
}

var (
	regressionRow = regexp.MustCompile("(?m)^\\| `([\\w-]+)` \\|([^|]*)\\|")
	proofItem     = regexp.MustCompile("probe `([^`]+)`|bug `([^`]+)`|\\[patch\\]\\(([^)]+)\\.patch\\)")
)

func allRegressions(t *testing.T) []regression {
	t.Helper()
	return readRegressions(t, engineBugs)
}

// readRegressions returns the schedules of a folder, and checks that they are those in the table of its README.md.
func readRegressions(t *testing.T, dir string) (all []regression) {
	t.Helper()
	page, err := os.ReadFile(path.Join(dir, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(path.Join(dir, "*.json"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no schedules in %s: %v", dir, err)
	}
	for _, row := range regressionRow.FindAllStringSubmatch(string(page), -1) {
		r := regression{name: row[1], file: path.Join(dir, row[1]+".json")}
		i := slices.Index(files, filepath.FromSlash(r.file))
		if i < 0 {
			t.Errorf("%s/README.md has a row too many: %s is missing, or listed twice", dir, r.file)
			continue
		}
		files = slices.Delete(files, i, i+1)
		r.readProof(row[2])
		all = append(all, r)
	}
	for _, file := range files {
		t.Errorf("%s/README.md has no row for %s", dir, file)
	}
	return all
}

// readProof reads a cell of the column "proof". A patch beside the schedules has its file name as its id.
func (r *regression) readProof(cell string) {
	for _, item := range proofItem.FindAllStringSubmatch(cell, -1) {
		if item[1] != "" {
			r.probes = append(r.probes, item[1])
		} else {
			r.bugs = append(r.bugs, item[2]+item[3])
		}
	}
}

func readSaved(t *testing.T, file string) cluster.Schedule {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := cluster.ParseSchedule(b)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func runSaved(t *testing.T, file string) *cluster.Result {
	t.Helper()
	s := readSaved(t, file)
	sc, err := scenarios.Lookup(s.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	r, err := scenarios.Run(sc, s, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}
