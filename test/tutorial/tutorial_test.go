// Package tutorial_test follows the README and the manual's tutorials as a new user does.
//
// It reads the code blocks of a page in order. A block of Go, Python or YAML is a file, and names it in a comment on its
// first line. A diff changes a file. A console block has commands after "$ ", each followed by a part of its output.
package tutorial_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
)

var (
	codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	prompt    = regexp.MustCompile(`(?m)^\$ `)
	firstSeed = regexp.MustCompile(`(?m)^FAIL .* first seed=(\d+)`)

	// varying matches numbers, times and hashes.
	varying = regexp.MustCompile(`\b[0-9a-f]{16}\b|\d+(\.\d+)?([mµ]?s\b)?`)
)

func TestTutorial(t *testing.T) {
	r := newReader(t, `^(PASS|FAIL|KEPT|ok|runs|faults #|got client at|needs) |not true: |was not synced|crash of server, for`)
	r.follow("tutorial.md")
}

func TestPostgresTutorial(t *testing.T) {
	if os.Getenv("LOCKSTEP_POSTGRES") == "" {
		t.Skip("it takes minutes; set LOCKSTEP_POSTGRES=1")
	}
	// Which seed fails, and by which fault, depends on the versions of the installed packages.
	r := newReader(t, `^(PASS|FAIL|KEPT|runs) |^client exits with code |is a repetition$`)
	if runtime.GOARCH != "amd64" {
		t.Skip("programs of other languages need amd64")
	}
	const installed = `/usr/lib/postgresql/15/bin/postgres -V && /usr/bin/gunicorn -v && /usr/bin/python3 -c 'import flask, psycopg2'`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", installed).CombinedOutput(); err != nil {
		t.Skipf("a package that the page names is missing: %s", out)
	}
	r.run(`go -C "$LOCKSTEP" install ./cmd/sim && mkdir app`, "")
	r.follow("tutorial-postgres.md")
}

// follow does what the code blocks of a page say.
func (r *reader) follow(page string) {
	t := r.t
	for _, block := range codeBlock.FindAllStringSubmatch(read(t, "../../docs/simulate/"+page), -1) {
		language, text := block[1], block[2]
		first, rest, _ := strings.Cut(text, "\n")
		_, file, _ := strings.Cut(first, " ")
		switch language {
		case "go", "python", "yaml":
			r.write(file, text)
		case "diff":
			r.patch(file, rest)
		case "console":
			for _, step := range prompt.Split(text, -1)[1:] {
				command, shown, _ := strings.Cut(step, "\n")
				r.run(command, shown)
			}
		default:
			t.Fatalf("cannot follow a block of %q:\n%s", language, text)
		}
	}
	if r.compared == 0 {
		t.Error("no output was compared")
	}
}

// reader has the folder and the environment of somebody who follows the page.
type reader struct {
	t        *testing.T
	dir      string
	env      []string
	stable   *regexp.Regexp
	compared int    // lines of output
	printed  string // by all commands

	shownSeed, seed string // the first seed that has failed in a sweep, on the page and here
}

// newReader returns a reader who compares the lines of output that match stable, which are those that the text relies
// on. The others change with each detail of the simulator.
func newReader(t *testing.T, stable string) *reader {
	t.Helper()
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	return &reader{t: t, dir: t.TempDir(), stable: regexp.MustCompile(stable), env: append(os.Environ(),
		"LOCKSTEP="+root, "GOBIN="+bin, "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"),
		"SIM_CACHE="+t.TempDir(), "TMPDIR="+t.TempDir(), "SIM_SEEDS=", "GOWORK=off",
	)}
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(b), "\r\n", "\n")
}

func (r *reader) write(file, text string) {
	r.t.Helper()
	if err := os.WriteFile(filepath.Join(r.dir, file), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// patch replaces the lines that begin with "-" in the diff by those that begin with "+".
func (r *reader) patch(file, diff string) {
	r.t.Helper()
	var removed, added strings.Builder
	for line := range strings.Lines(diff) {
		if line[0] != '+' {
			removed.WriteString(line[1:])
		}
		if line[0] != '-' {
			added.WriteString(line[1:])
		}
	}
	text := read(r.t, filepath.Join(r.dir, file))
	if n := strings.Count(text, removed.String()); n != 1 {
		r.t.Fatalf("%s has these lines %d times, want once:\n%s", file, n, &removed)
	}
	r.write(file, strings.Replace(text, removed.String(), added.String(), 1))
}

// run runs a command. It must fail if the page shows a failure, and print the stable lines that are shown, in order.
func (r *reader) run(command, shown string) {
	r.t.Helper()
	if command == "go mod tidy" {
		// That would download modules for other systems and for the tests of dependencies. This needs no network.
		r.write("go.sum", read(r.t, "../../go.sum"))
		command = "GOPROXY=off go list -mod=mod -test ./..."
	}
	if r.seed != "" {
		command = strings.Replace(command, "--seed "+r.shownSeed+" ", "--seed "+r.seed+" ", 1)
	}
	c := exec.CommandContext(r.t.Context(), "sh", "-c", command)
	c.Dir, c.Env = r.dir, r.env
	out, err := c.CombinedOutput()
	r.t.Logf("$ %s\n%s", command, out)
	r.printed += string(out)
	fails := firstSeed.MatchString(shown) || strings.HasPrefix(command, "sim explain")
	if (err != nil) != fails {
		r.t.Fatalf("%s: got the error %v, but the page shows\n%s", command, err, shown)
	}
	if a, b := firstSeed.FindStringSubmatch(shown), firstSeed.FindSubmatch(out); a != nil && b != nil {
		r.shownSeed, r.seed = a[1], string(b[1])
	}
	got := r.stableLines(string(out))
	for _, want := range r.stableLines(shown) {
		i := slices.Index(got, want)
		if i < 0 {
			r.t.Fatalf("%s does not print %q, so update the page.", command, want)
		}
		got = got[i+1:]
		r.compared++
	}
}

// stableLines returns the stable lines of an output, with single spaces, and with # for what varies.
func (r *reader) stableLines(output string) (lines []string) {
	for line := range strings.Lines(varying.ReplaceAllString(output, "#")) {
		if line = strings.Join(strings.Fields(line), " "); r.stable.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
