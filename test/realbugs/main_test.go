//go:build linux && (amd64 || arm64)

package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestMain(m *testing.M) {
	if last := os.Args[len(os.Args)-1]; last == sweep.WorkerCommand || last == judgeCommand {
		main()
		return
	}
	m.Run()
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// server cannot start again after a crash, unless its library tolerates the file that it has left.
const server = `package main

import ("os"; "time"; "example.com/db")

func main() {
	f, err := os.OpenFile("/lock", os.O_CREATE|db.Flags, 0o600)
	if err != nil {
		panic(err)
	}
	for {
		f.Sync()
		time.Sleep(100 * time.Millisecond)
	}
}`

const bugs = `module: example.com/db
bugs:
  - {id: real, url: u, promise: p, bad: v1.0.0, fixed: v1.2.0, earlier: a crash at 0123abcd}
  - {id: unfixed, url: u, promise: p, bad: v1.0.0, fixed: v1.1.0}
  - {id: other, url: u, promise: p, bad: v1.0.0, missed: No comet strikes.}
  - {id: absent, url: u, promise: p, bad: v0.1.0, missed: The release is gone.}
`

const patterns = `- {name: real/1, link: u, message: no such thing}
- {name: real/2, link: u, message: file exists, timeline: crash}
- {name: unfixed, link: u, message: file exists}
- {name: other, link: u, message: file exists, timeline: a comet}
`

// inRepository changes to a repository with one system, whose releases come from a folder.
func inRepository(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for version, flags := range map[string]string{"v1.0.0": "os.O_EXCL", "v1.1.0": "os.O_EXCL", "v1.2.0": "os.O_RDWR"} {
		var archive bytes.Buffer
		z, mod := zip.NewWriter(&archive), "module example.com/db\ngo 1.26\n"
		for name, text := range map[string]string{"go.mod": mod, "db.go": `package db; import "os"; const Flags = ` + flags, "cmd/main.go": server} {
			w, _ := z.Create("example.com/db@" + version + "/" + name) // in memory, nothing fails
			_, _ = io.WriteString(w, text)
		}
		_ = z.Close()
		for ending, text := range map[string]string{".zip": archive.String(), ".mod": mod, ".info": `{"Version":"` + version + `"}`} {
			write(t, "proxy/example.com/db/@v/"+version+ending, text)
		}
	}
	for name, value := range map[string]string{
		"GOPROXY": "file://" + dir + "/proxy", "GOSUMDB": "off", "GONOPROXY": "none", "SIM_CACHE": dir + "/cache",
		"GOMODCACHE": dir + "/modules", "GOFLAGS": os.Getenv("GOFLAGS") + " -modcacherw",
	} {
		t.Setenv(name, value)
	}
	write(t, home+"/db/go.mod", "module example.com/test\ngo 1.26\nrequire example.com/db v1.2.0\n")
	write(t, home+"/db/server/main.go", server)
	write(t, home+"/db/client/main.go", "package main\n\nfunc main() {}\n")
	write(t, home+"/db/cluster.yaml", "servers: {db: {build: ./server}}\nclients: {c: {build: ./client}}\nfaults: crash\nduration: 2s\n")
	write(t, home+"/db/bugs.yaml", bugs)
	write(t, home+"/db/known.yaml", patterns)
	write(t, goPrograms.page, "before\n"+pageBegin+pageEnd+"after\n")
	write(t, oneFault.page, pageBegin+pageEnd)
	write(t, otherLanguages.page, pageBegin+pageEnd)
}

// command runs a command line, and returns its output followed by its error.
func command(t *testing.T, line string) string {
	var out strings.Builder
	if err := run(t.Context(), strings.Fields(line), &out, &out); err != nil {
		out.WriteString("error: " + err.Error())
	}
	return out.String()
}

func expect(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("%s is missing in\n%s", pattern, text)
		}
	}
}

func TestFromASweepToThePage(t *testing.T) {
	inRepository(t)
	expect(t, command(t, "db/real db/unfixed --budget 1m --shrink 10 --control 300ms"), "db/real: counts", "db/unfixed: does not count: the fixed release fails")
	expect(t, command(t, "db/other --budget 100ms"), "db/other: not found", "other failures")
	expect(t, command(t, "page"), "^$")
	page, fresh, err := goPrograms.pages()
	if err != nil || page != fresh {
		t.Fatal(err, page, fresh)
	}
	expect(t, page, "^before\n", "after\n$", `1 of 4 bugs are found.* 1 not measured; 1 not found in a short sweep; 1 missed`,
		`real.*\[1 server; .*crash\].*v1.2.0: not in`, "unfixed.*v1.1.0: the schedule shows the bug", "No comet strikes", "The release is gone")
	expect(t, command(t, "compare db/real --ranges 3"), "from seed 2000001", `db/real: median \d`)

	expect(t, command(t, "db/real --shrink 0 --control 0"), "db/real: counts") // by the saved schedule
	expect(t, command(t, "replay db/real"), `real.json: .*file exists.*\n$`)
	write(t, home+"/db/known.yaml", strings.Replace(patterns, "crash", "a flood", 1))
	expect(t, command(t, "replay db/real --budget 100ms"), "error: .*does not show its bug")
	expect(t, command(t, "confirm db/real"), "does not count: not measured")

	expect(t, command(t, "replay db/real --budget 100ms --update"), "real.json: removed .*1 server; .*crash\n$")
	write(t, home+"/db/known.yaml", patterns)
	_, page, _ = goPrograms.pages()
	expect(t, page, `0 of 4 bugs are found.* 2 not measured`, `real.* not measured \| a crash at 0123abcd`)
	expect(t, command(t, "db/real --shrink 0 --control 0"), "db/real: found")
	expect(t, command(t, "replay db/real"), `real.json: .*file exists.*\n$`)
}

func TestANewBugMustFailInItsOwnWay(t *testing.T) {
	inRepository(t)
	write(t, home+"/db/server/main.go", "package main\n\nfunc main() { panic(`a comet`) }\n")
	write(t, home+"/db/found/new-comet.json", string(new(schedule.Draw(1, 1, 1, time.Second, nil)).JSON()))
	expect(t, command(t, "replay"), "error: .*write how it fails into known.yaml, .* new-comet")
	write(t, home+"/db/known.yaml", patterns+"- {name: new-comet, link: u, message: a flood}\n")
	expect(t, command(t, "replay --budget 1ms"), "error: .*does not show its bug")
	write(t, home+"/db/known.yaml", patterns+"- {name: new-comet, link: u, message: a comet}\n")
	expect(t, command(t, "replay"), `new-comet.json: .*crash: .*a comet.*\n$`)
}

func TestANeighbourReplacesAScheduleWhoseRunHasShifted(t *testing.T) {
	inRepository(t)
	write(t, home+"/db/server/main.go", strings.Replace(server, "main() {", "main() {\ntime.Sleep(time.Second)", 1))
	early := schedule.Draw(1, 1, 1, 2*time.Second, nil)
	early.Faults = []schedule.Fault{{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: int64(990 * time.Millisecond), ForNs: 1000}}
	write(t, home+"/db/found/real.json", string(early.JSON()))
	expect(t, command(t, "replay db/real --update"), `, [1-9]\d* neighbours?: .*file exists.*\n$`)
	expect(t, command(t, "replay db/real"), `, 0 neighbours: .*file exists.*\n$`)
}

func TestACopyHasAnotherReleaseAndTheSameClient(t *testing.T) {
	inRepository(t)
	write(t, home+"/db/cluster.yaml", "servers: {db: {build: example.com/db/cmd@v1.2.0}}\nclients: {c: {build: ./client}}\n")
	expect(t, command(t, "copy db/unfixed"), "^out/realbugs/db-v1.0.0/cluster.yaml\nout/realbugs/db-v1.1.0/cluster.yaml\n$")
	text, err := os.ReadFile("out/realbugs/db-v1.1.0/cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	expect(t, string(text), `example.com/db/cmd@v1.1.0}`, `build: \.\./\.\./\.\./test/realbugs/db/client}`)

	write(t, home+"/db/cluster.yaml", "# not example.com/db@v1.2.0\nservers: {db: {build: ./server}}\n")
	write(t, home+"/db/server/main.go", "package main\n\nfunc main() {}\n")
	expect(t, command(t, "copy db/real"), "error: .*no program .* is built with example.com/db v1.0.0")
	expect(t, command(t, "copy db/unreal"), `error: "db/unreal" is no command, system or bug`)
}
