package previous_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// simulator is the path of today's sim.
type simulator string

func buildSimulator(t *testing.T) simulator {
	t.Helper()
	sim := filepath.Join(t.TempDir(), "sim")
	output(t, exec.Command("go", "build", "-o", sim, module+"/cmd/sim"))
	return simulator(sim)
}

// The exit codes of "sim run" that are expected. With programs that do nothing, a run may also fail or prove nothing.
var (
	pass       = []int{0}
	anyVerdict = []int{0, 1, 4}
)

// run reports a problem unless "sim run" exits with one of the codes.
func (sim simulator) run(t *testing.T, what string, codes []int, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), string(sim), append([]string{"run"}, args...)...)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	code := cmd.ProcessState.ExitCode()
	if !slices.Contains(codes, code) {
		report(t, fmt.Sprintf("%s: %v\n%s", what, err, out))
	}
	t.Logf("ran %s: exit code %d", what, code)
}

// runSchedules runs schedules that the release's simulator writes, and those in its user docs. The faults that the
// docs show on their own are only read.
func (sim simulator) runSchedules(t *testing.T, release, releasedSim string) {
	dir := t.TempDir()
	for seed := range shorttest.ChooseLong(5, 100) {
		file := filepath.Join(dir, fmt.Sprint(seed+1, ".json"))
		cmd := exec.Command(releasedSim, "run", "--seed", fmt.Sprint(seed+1), "--schedule-out", file)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); !exists(file) { // the verdict does not matter
			t.Fatalf("the release writes no schedule: %v\n%s", err, out)
		}
		sim.run(t, fmt.Sprint("the schedule of seed ", seed+1), pass, "--schedule", file)
	}

	idle := fmt.Sprintf("servers: {server: {build: %q, count: 3}}\nclients: {client: {build: %[1]q}}", idleProgram(t))
	around := schedule.Defaults(1)
	around.Managed = true
	around.Joiners = 1
	var schedules, faults int
	for _, b := range blocksOf(t, release, "json") {
		var keys struct {
			Version  int
			Programs bool
			Kind     string
		}
		if b.page != "docs/reference/schedule.md" || json.Unmarshal([]byte(b.text), &keys) != nil {
			continue
		}
		switch {
		case keys.Kind != "":
			faults++
			text := strings.Replace(string(around.JSON()), `"faults": []`, `"faults": [`+b.text+`]`, 1)
			if s, err := schedule.Parse([]byte(text)); err != nil || len(s.Faults) != 1 {
				report(t, fmt.Sprintf("the fault at %s cannot be read: %v", b, err))
			}
		case keys.Version != 0:
			schedules++
			file := write(t, dir, "page.json", b.text)
			if keys.Programs {
				sim.run(t, b.String(), anyVerdict, write(t, dir, "cluster.yaml", idle), "--schedule", file)
			} else {
				sim.run(t, b.String(), pass, "--schedule", file)
			}
		}
	}
	if schedules == 0 || faults == 0 {
		t.Errorf("%d schedules and %d faults were found in the docs", schedules, faults)
	}
}

// runClusterFiles runs the cluster files of the release's examples and user docs, and the schedules that are saved
// with them.
func (sim simulator) runClusterFiles(t *testing.T, release string) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(release)))
	ran := 0
	for _, name := range filesOf(t, release, regexp.MustCompile(`^examples/.*\.yaml$`)) {
		c := cluster{what: name, file: filepath.Join(dir, name), built: shorttest.Long()}
		codes := anyVerdict
		// These programs build in seconds, and show that today's simulator understands the release's package expect.
		if name == "examples/bbolt/cluster.yaml" {
			c.built = true
			codes = pass
		}
		if !c.prepare(t, read(t, release, name)) {
			continue
		}
		ran++
		sim.run(t, name, codes, c.file, "--seed", "1")
		for _, saved := range filesOf(t, release, regexp.MustCompile("^"+path.Dir(name)+`/testdata/.*\.json$`)) {
			sim.run(t, saved, anyVerdict, c.file, "--schedule", filepath.Join(dir, saved))
		}
	}
	for _, b := range blocksOf(t, release, "yaml") {
		c := cluster{what: b.String(), file: filepath.Join(t.TempDir(), "cluster.yaml")}
		if c.prepare(t, b.text) {
			ran++
			sim.run(t, c.what, anyVerdict, c.file, "--seed", "1")
		}
	}
	if ran == 0 {
		t.Error("no cluster file was run")
	}
}

// cluster is a copy of a cluster file.
type cluster struct {
	what, file string
	built      bool // its Go programs are built; otherwise one that does nothing takes their place
}

// prepare writes the file, and lets today's simulator read it. It reports whether the file can be run. That is not so
// if the text is no cluster file, or if it needs installed programs or images.
func (c cluster) prepare(t *testing.T, text string) bool {
	t.Helper()
	if !regexp.MustCompile(`(?m)^servers:`).MatchString(text) {
		return false
	}
	var top yaml.Node
	must(t, yaml.Unmarshal([]byte(text), &top))
	onlyGo := true
	eachScalar(&top, "", func(parent, key string, value *yaml.Node) {
		switch {
		case (key == "build" || parent == "versions") && !c.built:
			value.Value = idleProgram(t)
		case slices.Contains([]string{"run", "image", "root", "prepare", "workload"}, key):
			onlyGo = false
		case parent == "mount" || key == "copy" || key == "template":
			if !filepath.IsAbs(value.Value) && !exists(filepath.Dir(c.file), value.Value) {
				write(t, filepath.Dir(c.file), value.Value, "") // the user would write or install it
			}
		}
	})
	changed, err := yaml.Marshal(&top)
	must(t, err)
	write(t, "", c.file, string(changed))
	if _, err := clusterfile.Sources(t.Context(), c.file); err != nil {
		report(t, fmt.Sprintf("%s cannot be read: %v", c.what, err))
		return false
	}
	if !onlyGo {
		t.Logf("only read %s, because it needs more than Go", c.what)
	}
	return onlyGo
}

// eachScalar calls f for each scalar in a mapping, with its key and the key of that mapping.
func eachScalar(n *yaml.Node, parent string, f func(parent, key string, value *yaml.Node)) {
	for i, child := range n.Content {
		key := ""
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			key = n.Content[i-1].Value
		}
		if key != "" && child.Kind == yaml.ScalarNode {
			f(parent, key, child)
		}
		eachScalar(child, cmp.Or(key, parent), f)
	}
}

func idleProgram(t *testing.T) string {
	t.Helper()
	return filepath.Join(today(t), "test/previous/testdata/idle")
}
