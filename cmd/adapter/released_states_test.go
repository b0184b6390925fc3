package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// TestReleasedStatesAreOpenedWhole checks that a program for package lockstep keeps its states, its
// version and the ids of its commands when it is built with today's version instead of a release.
func TestReleasedStatesAreOpenedWhole(t *testing.T) {
	onlyLive(t)
	fromEachRelease(t, openReleasedStates)
}

// TestReleasedStatesAreUpgradedNodeByNode is like TestReleasedStatesAreOpenedWhole, for a rolling upgrade.
func TestReleasedStatesAreUpgradedNodeByNode(t *testing.T) {
	onlyLive(t)
	today := buildProgram(t, "counters", "../..")
	c := startCounters(t, buildProgram(t, "counters", releasedSource(t, newestRelease)))
	c.work()
	for i := range c.processes {
		c.end(i, os.Interrupt)
		c.start(i, today)
		c.work()
	}
}

// fromEachRelease runs a test with testdata/counters, for each release that has package lockstep.
func fromEachRelease(t *testing.T, test func(t *testing.T, old, today string)) {
	today := buildProgram(t, "counters", "../..")
	for _, release := range releasesFrom(thirdRelease) {
		t.Run(release, func(t *testing.T) { test(t, buildProgram(t, "counters", releasedSource(t, release)), today) })
	}
}

func openReleasedStates(t *testing.T, old, today string) {
	for _, upgrade := range []string{"killed", "stopped"} {
		t.Run(upgrade, func(t *testing.T) {
			t.Parallel()
			c := startCounters(t, old)
			c.work()
			c.replaceAll(today, map[string]os.Signal{"killed": os.Kill, "stopped": os.Interrupt}[upgrade])
			c.work()
		})
	}
}

// TestReleasedStatesAreRecovered continues with the directory of a killed node of a release, which has
// commands in its journal.
func TestReleasedStatesAreRecovered(t *testing.T) {
	onlyLive(t)
	fromEachRelease(t, recoverReleasedStates)
}

func recoverReleasedStates(t *testing.T, old, today string) {
	c := startCounters(t, old)
	c.work()
	c.end(1, os.Interrupt)
	c.added++
	for _, key := range counterKeys { // node 1 has these commands, because only two nodes run
		c.ask(0, key+"?id=last-"+key)
	}
	c.end(0, os.Kill)
	c.end(2, os.Kill)
	commandWorks(t, "", "recover", "--dir", filepath.Join(c.dir, "node-1"), "--accept-data-loss")
	for i := range c.processes {
		if i > 0 {
			if err := os.RemoveAll(filepath.Join(c.dir, fmt.Sprint("node-", i+1))); err != nil {
				t.Fatal(err)
			}
		}
		c.start(i, today)
	}
	for _, key := range counterKeys {
		if got := c.ask(2, key+"?id=last-"+key); got != c.added {
			t.Errorf("counter %s is %d instead of %d", key, got, c.added)
		}
		if got := c.ask(1, key+"?id=new-"+key); got != c.added+1 {
			t.Errorf("counter %s goes on with %d instead of %d", key, got, c.added+1)
		}
	}
}

// buildProgram builds a program of testdata with the version whose source is in the directory `module`.
func buildProgram(t *testing.T, name, module string) string {
	t.Helper()
	dir := t.TempDir()
	source, err := filepath.Abs(filepath.Join("testdata", name, "main.go"))
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{name + "/main.go": source}})
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-trimpath", "-overlay", filepath.Join(dir, "overlay.json"), "-o", dir, "./"+name)
	build.Dir = module
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(dir, name)
}

// programs is a cluster of a program of testdata.
type programs struct {
	t          *testing.T
	dir        string
	nodes, web []string // addresses
	processes  [3]*live.Process
}

func startPrograms(t *testing.T, binary string) *programs {
	t.Helper()
	c := &programs{t: t, dir: t.TempDir()}
	for range c.processes {
		c.nodes, c.web = append(c.nodes, livetest.Address(t)), append(c.web, livetest.Address(t))
	}
	t.Cleanup(func() {
		if t.Failed() {
			log, err := os.ReadFile(filepath.Join(c.dir, "log"))
			t.Log(string(log), err)
		}
	})
	for i := range c.processes {
		c.start(i, binary)
	}
	return c
}

// counters is a cluster of the program testdata/counters.
type counters struct {
	*programs
	added int // to each counter
}

func startCounters(t *testing.T, binary string) *counters {
	t.Helper()
	c := &counters{programs: startPrograms(t, binary)}
	// The counters stand still until the first version of the rules applies.
	for _, key := range counterKeys {
		probes := 0
		if !livetest.Eventually(func() bool { probes++; return c.ask(0, fmt.Sprintf("%s?id=probe-%[1]s-%d", key, probes)) == 1 }) {
			t.Fatal("the state was not upgraded")
		}
	}
	c.added = 1
	return c
}

// counterKeys has enough keys for both partitions.
var counterKeys = []string{"a", "b", "c", "d"}

func (c *programs) start(i int, binary string) {
	c.t.Helper()
	args := append([]string{filepath.Join(c.dir, fmt.Sprint("node-", i+1)), strconv.Itoa(i + 1), c.web[i]}, c.nodes...)
	p, err := live.StartProcess(filepath.Join(c.dir, "log"), binary, args...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(p.Kill)
	c.processes[i] = p
}

func (c *programs) end(i int, signal os.Signal) {
	c.t.Helper()
	if err := c.processes[i].Signal(signal); err != nil {
		c.t.Fatal(err)
	}
	if err := c.processes[i].Wait(); err != nil && signal != os.Kill {
		c.t.Fatal(err)
	}
}

// replaceAll ends all nodes, and then starts them with another program.
func (c *programs) replaceAll(binary string, signal os.Signal) {
	c.t.Helper()
	for i := range c.processes {
		c.end(i, signal)
	}
	for i := range c.processes {
		c.start(i, binary)
	}
}

// work reads each counter on each node, repeats its last command, and adds to it.
func (c *counters) work() {
	c.t.Helper()
	const commands = 12
	expect := func(node int, path string, want int) {
		c.t.Helper()
		if got := c.ask(node, path); got != want {
			c.t.Fatalf("node %d answers %s with %d, want %d", node+1, path, got, want)
		}
	}
	for _, key := range counterKeys {
		for node := range c.processes {
			expect(node, key, c.added)
		}
		for value := max(c.added, 2); value <= c.added+commands; value++ {
			expect(value%len(c.processes), fmt.Sprintf("%s?id=%[1]s-%d", key, value), value)
		}
	}
	c.added += commands
}

// ask repeats a request until it succeeds.
func (c *programs) ask(node int, path string) (value int) {
	c.t.Helper()
	var body []byte
	var err error
	if !livetest.Eventually(func() bool {
		var r *http.Response
		if r, err = (&http.Client{Timeout: 10 * time.Second}).Get("http://" + c.web[node] + "/" + path); err != nil {
			return false
		}
		defer r.Body.Close()
		if body, err = io.ReadAll(r.Body); err == nil {
			value, err = strconv.Atoi(string(body))
		}
		return err == nil
	}) {
		c.t.Fatalf("node %d, %s: %v: %s", node+1, path, err, body)
	}
	return value
}
