//go:build linux && amd64

package expect

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// runClient runs seed 1 of a cluster whose client has this command, and the folders of this test under /languages and
// /built. The run must fail if and only if something is wanted in its output.
func runClient(t *testing.T, built, command string, want ...string) {
	t.Helper()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	const visit = "; bash -c 'sleep 1; echo >/dev/tcp/server/80'" // otherwise the run proves nothing
	file := filepath.Join(t.TempDir(), "cluster.yaml")
	save(t, file, fmt.Sprintf(`servers:
  server: {build: %q, args: server fine}
clients:
  client: {run: %q, user: app, mount: {/languages: %q, /built: %q}}
faults: none
duration: 1s`, here+"/testdata/teller", command+visit, here+"/languages", built))
	t.Setenv("CLUSTER", file)
	tell(t, "TestWholeStory", command, want != nil, want, "run", "--seed", "1")
}

func save(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestAShellWritesTheLines(t *testing.T) {
	for argument, want := range map[string][]string{
		"fine":      nil,
		"assertion": {"not true: no money is lost", "client at shell.sh: the total is 999"},
		"operation": {`Nobody has written "old" to "key"`},
		"line":      {"there are too many words", "The line is: always no money is lost"},
		"newline":   {"end it with a newline"},
		"fault":     {`"nobody" is not a machine`},
		"late":      {"not true: the server recovers", "109.0"},
		"folder":    {"not true: no money is lost"},
	} {
		t.Run(argument, func(t *testing.T) { runClient(t, t.TempDir(), "sh /languages/shell.sh "+argument, want...) })
	}
}

// TestTheSDKsOfOtherLanguages installs each SDK, and runs a program that uses it. Python's has changed its format.
func TestTheSDKsOfOtherLanguages(t *testing.T) {
	shorttest.OnlyByName(t, "it needs pip, Maven and Cargo")
	const python = "env PYTHONPATH=/built python3 /languages/sdk.py"
	for name, c := range map[string]struct{ install, run string }{
		"python":     {"/usr/bin/python3 -m pip install -q --target $BUILT antithesis==0.4.0", python},
		"old python": {"/usr/bin/python3 -m pip install -q --target $BUILT antithesis==0.1.17", python},
		"java": {
			`mvn -q dependency:copy-dependencies -DoutputDirectory=$BUILT && javac -proc:none -cp "$BUILT/*" -d $BUILT Sdk.java`,
			`java -XX:TieredStopAtLevel=1 -cp "/built:/built/*" Sdk`,
		},
		"rust": {"cargo install -q --debug --locked --path . --root $BUILT --target-dir $SCRATCH", "/built/bin/sdk"},
	} {
		t.Run(name, func(t *testing.T) {
			built := t.TempDir()
			install := exec.CommandContext(t.Context(), "sh", "-c", c.install)
			install.Dir, install.Env = "languages", append(os.Environ(), "BUILT="+built, "SCRATCH="+t.TempDir())
			if out, err := install.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			runClient(t, built, c.run+" always", "not true: no money is lost", `{"total":999}`)
			runClient(t, built, c.run+" unreachable", "reached, although it must not be: a dead end")
			runClient(t, built, c.run+" fine")
			tell(t, "TestWholeStory", name, true, []string{`a Sometimes held in no run: "the client is lucky"`}, "sweep", "--seeds", "1..1", "--artefacts", t.TempDir())
		})
	}
}

// TestThePythonClientOfTheManual runs the client and the cluster file as they are printed.
func TestThePythonClientOfTheManual(t *testing.T) {
	if exec.CommandContext(t.Context(), "sh", "-c", "/usr/bin/python3 -c 'import redis' && redis-server --version").Run() != nil {
		t.Skip("it needs the Debian packages redis-server and python3-redis")
	}
	page, err := os.ReadFile("../../docs/simulate/checks.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```python\n(.*?)```.*?```yaml\n(.*?)```").FindStringSubmatch(string(page))
	if blocks == nil || strings.Count(blocks[1], "\n") >= 40 {
		t.Fatal("the page has no client of under 40 lines with a cluster file")
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "cluster.yaml")
	t.Setenv("CLUSTER", file)
	save(t, filepath.Join(dir, "client.py"), blocks[1])
	sweep := []string{"sweep", "--seeds", "1..3", "--workers", "1", "--shrink", "0%", "--artefacts", t.TempDir()}
	save(t, file, blocks[2])
	tell(t, "TestWholeStory", "in memory", true, []string{"oracle=delivery"}, sweep...)
	save(t, file, strings.Replace(blocks[2], "--appendonly no", "--appendonly yes", 1))
	tell(t, "TestWholeStory", "on disk", false, nil, sweep...)
}
