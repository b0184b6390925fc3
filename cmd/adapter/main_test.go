package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// asCommand is an environment variable that makes the test binary behave like the adapter
// command, so that tests can start, signal and kill real processes.
const asCommand = "LOCKSTEP_ADAPTER_AS_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		main()
		return
	}
	livetest.Main(m)
}

// process prepares a process that runs the adapter command. The caller has to start it.
func process(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return exec.Command(program(t), args...)
}

// execute runs a command in this process and returns its exit code and output. If no node answers in time, it
// runs the command again: the machine was too busy, and nothing has changed yet.
func execute(stdin string, args ...string) (code int, out, errs string) {
	for range 20 {
		var o, e bytes.Buffer
		code = run(context.Background(), args, strings.NewReader(stdin), &o, &e)
		if out, errs = o.String(), e.String(); !strings.Contains(errs, "no node answers") || !strings.Contains(errs, "no answer in time") {
			break
		}
	}
	return code, out, errs
}

func TestInvalidUsageIsOneLineAndExitCode2(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "node.yaml")
	if err := os.WriteFile(file, []byte("cluster: 1\ncolour: red\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	wild := filepath.Join(dir, "wild.yaml")
	const open = "cluster: 1\nnode: 1\ndata: none\nsecurity: {authentication: none}\n"
	if err := os.WriteFile(wild, []byte(open+"nodes: [{id: 1, address: 0.0.0.0:9101}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	racks := filepath.Join(dir, "racks.yaml")
	if err := os.WriteFile(racks, []byte("cluster: 1\nnode: 1\ndata: none\nnodes: [{id: 1, address: '127.0.0.1:9101', rack: zone b}]\nfirstNodes: [1]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	nobody := livetest.Address(t)
	for _, test := range []struct {
		want string
		args []string
	}{
		{`unknown command "sevre" for "adapter" (did you mean serve?)`, []string{"sevre"}},
		{`unknown command "ad" for "adapter node" (did you mean add?); usage: `, []string{"node", "ad"}},
		{`unknown command "produec" for "adapter bench" (did you mean produce?)`, []string{"bench", "produec"}},
		{`unknown command "make" for "adapter topic"`, []string{"topic", "make", "orders"}},
		{`use --config FILE to name the node's configuration`, []string{"serve"}},
		{`unknown flag: --cofnig (did you mean --config?); see "adapter serve --help"`, []string{"serve", "--cofnig", "x"}},
		{`unknown key "colour"`, []string{"serve", "--config", file}},
		{`no such file or directory; write one, or start from an example`, []string{"format", "--config", filepath.Join(dir, "none.yaml")}},
		{`use --dir DIR to name the cluster's directory`, []string{"dev"}},
		{`dev: 0 nodes; use 1 to 15`, []string{"dev", "--dir", filepath.Join(dir, "d"), "--nodes", "0"}},
		{`dev: port 0; give`, []string{"dev", "--dir", filepath.Join(dir, "d"), "--port", "0"}},
		{`write NAME:PARTITIONS`, []string{"dev", "--dir", filepath.Join(dir, "d"), "--topic", "a:b"}},
		{`accepts 3 arg(s), received 1; usage: adapter delete-records TOPIC PARTITION OFFSET`, []string{"delete-records", "demo"}},
		{`offset "-5" is not a valid number`, []string{"delete-records", "--", "demo", "0", "-5"}},
		{`--batch 0: must be at least 1`, []string{"bench", "produce", "--batch", "0"}},
		{`--rounds 0: must be at least 1`, []string{"bench", "produce", "--rounds", "0"}},
		{`--starts 0: must be at least 1`, []string{"bench", "start", "--starts", "0"}},
		{`--log -1: must be at least 1`, []string{"bench", "start", "--log", "-1"}},
		{`dev: 99 nodes; use 1 to 15`, []string{"dev", "--dir", filepath.Join(dir, "d"), "--nodes", "99"}},
		{`contains node.yaml but not a complete cluster`, []string{"dev", "--dir", dir}},
		{`produce takes one topic, as in "adapter produce demo"; 0 were given`, []string{"produce"}},
		{`no node answers at ` + nobody, []string{"status", "--server", nobody}},
		{`"nowhere" is no host:port`, []string{"consume", "demo", "--server", "nowhere"}},
		{`":9101" names no machine`, []string{"node", "add", ":9101"}},
		{`"0.0.0.0:9101" names no machine`, []string{"node", "add", "0.0.0.0:9101"}},
		{`"127.0.0.1:0" has port 0`, []string{"node", "add", "127.0.0.1:0"}},
		{`"node-4" is no host:port`, []string{"node", "add", "node-4"}},
		{`as in [::1]:9101`, []string{"status", "--server", "::1:9101"}},
		{`names no machine, so the others cannot connect to it`, []string{"format", "--config", wild}},
		{`node 1: the rack "zone b" contains a space`, []string{"format", "--config", racks}},
		{`--rack: the rack "machine 1" contains a space`, []string{"serve", "--config", racks, "--rack", "machine 1"}},
		{`--timeout must be more than 0`, []string{"topic", "list", "--timeout", "0"}},
		{`--batch must be more than 0`, []string{"produce", "demo", "--batch", "0"}},
	} {
		code, out, errs := execute("", test.args...)
		lines := strings.Split(strings.TrimSuffix(errs, "\n"), "\n")
		if last := lines[len(lines)-1]; code != 2 || out != "" || !strings.HasPrefix(last, "adapter: ") || !strings.Contains(last, test.want) {
			t.Errorf("%v: exit %d, out %q, errors %q; want exit 2 and %q", test.args, code, out, errs, test.want)
		}
	}
}

func TestHelp(t *testing.T) {
	for _, args := range [][]string{{}, {"--help"}, {"dev", "--help"}, {"completion", "bash"}} {
		if code, out, _ := execute("", args...); code != 0 || !strings.Contains(out, "adapter") {
			t.Errorf("%v: exit %d, %q", args, code, out)
		}
	}
}

func TestVersionIsThreeLines(t *testing.T) {
	code, out, errs := execute("", "--version")
	lines := strings.Split(out, "\n")
	if code != 0 || errs != "" || len(lines) != 4 || !strings.HasPrefix(lines[0], "version: ") ||
		!strings.HasPrefix(lines[1], "Go: "+runtime.Version()) || !strings.HasPrefix(lines[2], "log files: version ") {
		t.Errorf("exit %d, %q, %q", code, out, errs)
	}
}

// TestDevClusterFromTheShell checks the first steps of a new user: start a cluster, produce,
// consume, press Ctrl-C, and start the cluster again.
func TestDevClusterFromTheShell(t *testing.T) {
	t.Parallel()
	dir, port := filepath.Join(t.TempDir(), "cluster"), strconv.Itoa(livetest.Port(t, 2))
	server := "127.0.0.1:" + port
	dev := startDev(t, server, "dev", "--dir", dir, "--nodes", "1", "--port", port, "--kafka-port", "0", "--topic", "demo:2")

	code, _, errs := execute("hello\nworld\n", "produce", "demo", "--server", server, "--partition", "1")
	if code != 0 || !strings.Contains(errs, "records acknowledged: 2, batches: ") {
		t.Fatalf("produce: exit %d, %s", code, errs)
	}
	if code, _, errs := execute("x", "produce", "demo", "--server", server, "--partition", "2"); code != 2 || !strings.Contains(errs, "no partition 2; it has partitions 0 to 1") {
		t.Errorf("produce to a missing partition: exit %d, %s", code, errs)
	}
	if code, _, errs := execute("x", "produce", "nothing", "--server", server); code != 2 || !strings.Contains(errs, `there is no topic "nothing"`) {
		t.Errorf("produce to a missing topic: exit %d, %s", code, errs)
	}
	code, out, errs := execute("", "status", "--server", server)
	if code != 0 || !strings.Contains(out, "serves") || !strings.Contains(out, "demo") {
		t.Errorf("status: exit %d, %s%s", code, out, errs)
	}
	if code, _, errs := execute("short\n"+strings.Repeat("x", 101)+"\n", "produce", "demo", "--server", server, "--batch-bytes", "100", "--partition", "0"); code != 2 ||
		!strings.Contains(errs, "line 2 is longer than 100 bytes") || !strings.Contains(errs, "records acknowledged: 1,") {
		t.Errorf("produce of a line that is too long: exit %d, %s", code, errs)
	}
	dev.interrupt(t)

	dev = startDev(t, server, "dev", "--dir", dir)
	code, out, errs = execute("", "consume", "demo", "--server", server, "--from-beginning", "--to-end", "--offsets")
	if want := []string{"0:0\tshort", "1:0\thello", "1:1\tworld"}; code != 0 || !slices.Equal(slices.Sorted(strings.SplitSeq(strings.TrimSpace(out), "\n")), want) {
		t.Errorf("consume after a restart: exit %d, %q %s", code, out, errs)
	}
	if code, out, _ := execute("", "status", "--server", server, "--json"); code != 0 || !strings.Contains(out, `"highWatermark": 2`) {
		t.Errorf("status --json: exit %d, %s", code, out)
	}
	samePage(t, server, port)
	recordAndJudge(t, server)
	dev.interrupt(t)
}

// TestDevPrintsCommandsThatWork checks the commands that "go run ./cmd/adapter dev" prints for another shell.
// The program of this test is in a folder with the name that "go run" uses.
func TestDevPrintsCommandsThatWork(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "go-build1", "adapter")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", program, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	dev := exec.Command(program, "dev", "--dir", filepath.Join(t.TempDir(), "my cluster"), "--nodes", "1", "--port", strconv.Itoa(livetest.Port(t, 2)), "--kafka-port", "0", "--tls")
	out, err := dev.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := dev.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = dev.Process.Kill(); _ = dev.Wait() })
	script := "cd ../..\n"
	for lines := bufio.NewScanner(out); lines.Scan() && !strings.HasPrefix(lines.Text(), "Ctrl-C"); {
		if strings.Contains(lines.Text(), " export ") || strings.Contains(lines.Text(), " status ") {
			script += lines.Text() + "\n"
		}
	}
	if !strings.Contains(script, "  go run ./cmd/adapter status") {
		t.Fatalf("the commands are\n%s", script)
	}
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput(); err != nil || !strings.Contains(string(out), "demo") {
		t.Errorf("%v\n%s\n%s", err, script, out)
	}
}

// samePage checks that /status returns the same as "status --json", except for what is measured anew each time.
func samePage(t *testing.T, server, port string) {
	t.Helper()
	n, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	measured := regexp.MustCompile(`"(uptimeMs|clockAheadMs|diskFreeBytes|memoryBytes)": -?\d+`)
	var shown, printed string
	// The state may change between the two requests, for example because the node has become the
	// controller.
	if !livetest.Eventually(func() bool {
		// In a cluster of one node, the admin port is the port after the node's own.
		r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/status", n+1))
		if err != nil {
			t.Fatal(err)
		}
		defer r.Body.Close()
		page, err := io.ReadAll(r.Body)
		if err != nil {
			t.Fatal(err)
		}
		_, out, _ := execute("", "status", "--json", "--server", server)
		shown, printed = measured.ReplaceAllString(string(page), ""), measured.ReplaceAllString(out, "")
		return shown == printed
	}) {
		t.Errorf("/status is\n%s\nand status --json\n%s", shown, printed)
	}
}

// TestServeRefusesADirectoryOfAnotherNode checks that "serve" refuses a directory that does
// not belong to the node, with a single line that says what to do.
func TestServeRefusesADirectoryOfAnotherNode(t *testing.T) {
	dir := t.TempDir()
	write := func(name, from, to string) string {
		text := fmt.Sprintf("cluster: 5\nnode: 1\ndata: data\nnodes:\n  - {id: 1, address: 127.0.0.1:%d}\ntopics:\n  - name: a\n"+
			"tuning:\n  journalFileBytes: 4194304\n", livetest.Port(t, 2))
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(strings.Replace(text, from, to, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	refused := func(file, want string) {
		t.Helper()
		code, out, errs := execute("", "serve", "--config", file)
		if code != 2 || out != "" || strings.Count(errs, "\n") != 1 || !strings.Contains(errs, want) {
			t.Errorf("exit %d, out %q, errors %q; want exit 2 and one line with %q", code, out, errs, want)
		}
	}
	file, data := write("node.yaml", "", ""), filepath.Join(dir, "data")
	refused(file, "does not exist; create it with")
	if err := os.Mkdir(data, 0o700); err != nil {
		t.Fatal(err)
	}
	refused(file, `is not formatted; run "adapter format" first`)
	if code, _, errs := execute("", "format", "--config", file); code != 0 {
		t.Fatal(errs)
	}
	refused(write("foreign.yaml", "cluster: 5", "cluster: 6"), "check cluster, node and data")
	refused(write("topology.yaml", "name: a", "name: a\n    partitions: 2"), "must stay as they were")
}

// recordAndJudge runs "produce --history" on a topic that already contains records, and checks
// the history with "sim check".
func recordAndJudge(t *testing.T, server string) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "h.jsonl")
	produce := []string{"produce", "demo", "--server", server, "--history", name}
	if code, _, errs := execute("1 a\n2 b\n3 c\n", produce...); code != 0 || !strings.Contains(errs, "records acknowledged: 3,") {
		t.Fatalf("produce --history: exit %d, %s", code, errs)
	}
	simCheck(t, name)
	page := filepath.Join(t.TempDir(), "h.html")
	if code, out := runSim(t, "check", name, "--html", page); code != 0 {
		t.Errorf("sim check --html: exit %d, %s", code, out)
	}
	if b, err := os.ReadFile(page); err != nil || !strings.Contains(string(b), "adapter produce demo") {
		t.Errorf("the page of a live history: %d bytes, %v", len(b), err)
	}
	if code, _, errs := execute("4 d\n", produce...); code != 2 || !strings.Contains(errs, "h.jsonl already exists") {
		t.Errorf("produce with an existing history file: exit %d, %s", code, errs)
	}
	produce[len(produce)-1] = filepath.Join(t.TempDir(), "h.jsonl")
	if code, _, errs := execute("5 e\n5 e\n", produce...); code != 2 || !strings.Contains(errs, "line 2 is the same as line 1") {
		t.Errorf("produce --history of a duplicated line: exit %d, %s", code, errs)
	}
}

// startDev starts a development cluster in its own process, and waits until all partitions have
// leaders.
func startDev(t *testing.T, server string, args ...string) *running {
	t.Helper()
	r := &running{cmd: process(t, args...), ended: make(chan struct{})}
	r.cmd.Stderr = os.Stderr
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { r.err = r.cmd.Wait(); close(r.ended) }()
	t.Cleanup(func() { _ = r.cmd.Process.Kill(); <-r.ended })
	awaitLeader(t, server, r.ended)
	return r
}

// running is a running process. The field `err` is the result of the process. It is valid once the
// channel `ended` is closed.
type running struct {
	cmd   *exec.Cmd
	ended chan struct{}
	err   error
}

// interrupt stops the process like Ctrl-C.
func (r *running) interrupt(t *testing.T) {
	t.Helper()
	if err := r.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if <-r.ended; r.err != nil {
		t.Errorf("after an interrupt: %v", r.err)
	}
}

// awaitLeader waits until all partitions have leaders, and returns the leader of the first one. The
// test fails if the channel "ended" is closed first.
func awaitLeader(t *testing.T, server string, ended <-chan struct{}) uint64 {
	t.Helper()
	var s adapter.Status
	var err error
	leaderless := func(p adapter.PartitionStatus) bool { return p.Leader == 0 }
	if !livetest.Eventually(func() bool {
		select {
		case <-ended:
			t.Fatal("the process ended")
		default:
		}
		s, err = status(server)
		return err == nil && len(s.Partitions) > 0 && !slices.ContainsFunc(s.Partitions, leaderless)
	}) {
		t.Fatalf("not all partitions have a leader: %+v, %v", s, err)
	}
	return s.Partitions[0].Leader
}
