package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// simInit runs the command, and returns what it prints.
func simInit(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out strings.Builder
	c := Command()
	c.SetArgs(append([]string{}, args...))
	c.SetOut(&out)
	c.SetErr(&out)
	c.SilenceErrors, c.SilenceUsage = true, true
	err := c.ExecuteContext(t.Context())
	return out.String(), err
}

// inShop changes to a copy of testdata/shop.
func inShop(t *testing.T) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "shop")
	if err := os.CopyFS(dir, os.DirFS("testdata/shop")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	write(t, ".env", "TAG=16\nTOKEN='a\"b'\n")
	write(t, "web_2.tar", "")
}

func TestAProjectBecomesAClusterFileThatLoads(t *testing.T) {
	want, clean := read(t, "testdata/shop.yaml"), read(t, "testdata/shop/compose.yaml")
	inShop(t)
	for _, text := range []string{clean, "\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n")} {
		write(t, "compose.yaml", text)
		out, err := simInit(t, "--client", "tests", "--force")
		if err != nil {
			t.Fatal(err)
		}
		if got := dateLine.ReplaceAllString(read(t, "cluster.yaml"), ""); got != want {
			t.Fatalf("got\n%s", got)
		}
		for _, line := range strings.Split(want, "\n")[1:] {
			line = strings.Replace(line, "etcd1, etcd2:", "etcd1 and 1 more:", 1)
			line = strings.Replace(line, "etcd2, web-1, web:", "etcd2 and 2 more:", 1)
			if note, is := strings.CutPrefix(strings.TrimSpace(line), "# "); is && !strings.HasPrefix(note, "ready:") && !strings.Contains(out, note) {
				t.Errorf("the terminal lacks %q", note)
			}
		}
	}
	t.Setenv("NO_SUCH_VARIABLE", "")
	if _, err := clusterfile.Sources(t.Context(), "cluster.yaml"); err != nil {
		t.Error(err)
	}
}

func TestPathsAreRelativeToTheClusterFile(t *testing.T) {
	inShop(t)
	t.Setenv("NO_SUCH_VARIABLE", "")
	write(t, "test/sim/web_2.tar", "")
	write(t, "compose.override.yaml", "services: {db: {image: other}}\n")
	if _, err := simInit(t, "-o", "test/sim/c.yml", "--profile", "debug"); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"/app: ../../app\n", "image: other\n", "  adminer:\n", "There is no client"} {
		if got := read(t, "test/sim/c.yml"); !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	if _, err := clusterfile.Sources(t.Context(), "test/sim/c.yml"); err != nil {
		t.Error(err)
	}
}

func TestWhatDockerIgnoresIsLeftOut(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "compose.yaml", `services: {db: {image: db, restart: always, entrypoint: [""], command: serve, volumes: [{type: tmpfs, target: /dev/shm}]}}`)
	if _, err := simInit(t); err != nil {
		t.Fatal(err)
	}
	if got := read(t, "cluster.yaml"); !strings.HasSuffix(got, "  db:\n    image: db\n    run: [serve]\n    ports: auto\n") {
		t.Errorf("got\n%s", got)
	}
}

func TestMistakesAreNamedAndOverwriteNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	if _, err := simInit(t); err == nil || !strings.Contains(err.Error(), "no compose.yaml") {
		t.Errorf("without a file: %v", err)
	}
	files := map[string]string{
		"compose.yaml": "services: {db: {image: db}}\n",
		"cluster.yaml": "servers: {db: {run: db}}\n",
		"cycle.yaml":   "services: {a: {image: a, depends_on: [b]}, b: {image: b, depends_on: [a]}}\n",
		"unset.yaml":   "services: {a: {image: '${NO_SUCH_IMAGE:?set it}'}}\n",
	}
	for name, text := range files {
		write(t, name, text)
	}
	for args, want := range map[string]string{
		"compose.yaml":                 "cluster.yaml exists; add --force",
		"--force -o ./compose.yaml":    "is the compose file itself",
		"-o c.json":                    "must end in .yaml",
		"--force --client web":         "--client web: there is no such service",
		"--force --client db":          "no service is left to be a server",
		"--force --load web":           "--load web: there is no such service",
		"--force --tests db --load db": "only one kind of client",
		"--force --installed":          "give the service a command",
		"--force missing.yaml":         "missing.yaml",
		"--force cycle.yaml":           "cycle",
		"--force unset.yaml":           "NO_SUCH_IMAGE",
		"-o other.yaml cluster.yaml":   "servers",
	} {
		if _, err := simInit(t, strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
	for name, text := range files {
		if read(t, name) != text {
			t.Errorf("%s has changed", name)
		}
	}
}

func TestSuitesLoadsAndDependencies(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "compose.yaml", `services:
  db: {image: "example.com:5000/library/postgres:16-alpine", command: [run]}
  metrics: {image: redis-exporter, command: [run]}
  e2e: {image: e2e, command: pytest -v, profiles: [test]}
  wrk: {image: wrk, entrypoint: wrk, command: "http://db"}
`)
	for flags, want := range map[string]string{
		"":            "    tests: entrypoint\n    args: [pytest, -v]\n",
		"--installed": "  e2e:\n    tests: [pytest, -v]\n",
	} {
		out, err := simInit(t, strings.Fields("--force --tests e2e --load wrk "+flags)...)
		if err != nil || !strings.Contains(out, "sim: db: It gets only faults that") {
			t.Fatal(err, out)
		}
		got := read(t, "cluster.yaml")
		if !strings.Contains(got, want) || !strings.Contains(got, "load: [wrk, http://db]") || strings.Count(got, "    faults: [stop") != 1 {
			t.Errorf("got\n%s", got)
		}
		if _, err := clusterfile.Sources(t.Context(), "cluster.yaml"); err != nil {
			t.Error(err)
		}
	}
}
