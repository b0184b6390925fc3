package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// client is a Kafka client, with the program that tests it. All paths are relative to this directory.
type client struct {
	name  string
	needs []string   // commands that must be installed
	build [][]string // commands that build the program and install what it needs
	run   []string   // the program, without its arguments

	// versionFile is a file that contains the version of the client. The version follows the text
	// that the regular expression versionAfter matches.
	versionFile, versionAfter string
	onlyFeatures              bool // the program only has the task "features"
	groups                    bool // the program has the task "group", for the test of consumer groups
}

// built is the directory for everything that the programs need. Later runs use it again.
const built = "../../out/clients/"

var clients = []client{
	{
		name:  "franz-go",
		build: [][]string{{"go", "build", "-o", built + "franz-go", "./franz-go"}},
		run:   []string{built + "franz-go"},

		versionFile: "../../go.mod", versionAfter: `twmb/franz-go `,
		groups: true,
	},
	{
		name:  "java",
		needs: []string{"java", "mvn"},
		build: [][]string{{"mvn", "-q", "-B", "-f", "java", "compile", "dependency:copy-dependencies"}},
		// The first two options make short runs of many processes cheaper.
		run: []string{
			"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
			"-cp", built + "java/classes:" + built + "java/dependency/*", "Client",
		},
		versionFile: "java/pom.xml", versionAfter: `kafka-clients</artifactId>\s*<version>`,
		groups: true,
	},
	python("confluent-kafka"),
	python("kafka-python"),
	{name: "kcat", needs: []string{"kcat"}, run: []string{"kcat/features.sh"}, onlyFeatures: true},
}

// python returns a client whose folder has the files client.py and requirements.txt.
func python(name string) client {
	environment := built + name
	pip := environment + "/bin/pip"
	return client{
		name:  name,
		needs: []string{"python3"},
		build: [][]string{
			{"sh", "-c", "test -x " + pip + " || python3 -m venv " + environment},
			{pip, "install", "-q", "--disable-pip-version-check", "-r", name + "/requirements.txt"},
		},
		run: []string{environment + "/bin/python", name + "/client.py"},

		versionFile: name + "/requirements.txt", versionAfter: name + "==",
		groups: name == "confluent-kafka",
	}
}

// ready has the names of the clients that this process has built.
var ready = map[string]bool{}

// chosen builds the clients that LOCKSTEP_CLIENTS names, and returns them. It leaves out a client if a
// command that the client needs is not installed, or if `only` has names and lacks that of the client.
// A test must call it before t.Parallel.
func chosen(t *testing.T, only ...string) (out []client) {
	t.Helper()
	names := os.Getenv("LOCKSTEP_CLIENTS")
	if names == "" {
		t.Skip("set LOCKSTEP_CLIENTS=all to run it, or name clients: LOCKSTEP_CLIENTS=java,franz-go")
	}
	for name := range strings.SplitSeq(names, ",") {
		if name != "all" && !slices.ContainsFunc(clients, func(c client) bool { return c.name == name }) {
			t.Fatalf("LOCKSTEP_CLIENTS: there is no client %q", name)
		}
	}
	if err := os.MkdirAll(built, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range clients {
		if names != "all" && !slices.Contains(strings.Split(names, ","), c.name) || len(only) > 0 && !slices.Contains(only, c.name) {
			continue
		}
		t.Run("build "+c.name, func(t *testing.T) {
			for _, command := range c.needs {
				if _, err := exec.LookPath(command); err != nil {
					t.Skipf("%s is not tested, because %s is not installed", c.name, command)
				}
			}
			if !ready[c.name] {
				for _, command := range c.build {
					execute(t, command...)
				}
				ready[c.name] = true
			}
			out = append(out, c)
		})
	}
	if t.Failed() {
		t.FailNow()
	}
	if len(out) == 0 {
		t.Skip("no client can be tested")
	}
	return out
}

// execute runs a command that has to succeed, and returns its output.
func execute(t *testing.T, command ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
	return string(out)
}

// command builds a command of this repository, and returns its path.
func command(t *testing.T, name string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), name)
	execute(t, "go", "build", "-o", binary, "../../cmd/"+name)
	return binary
}
