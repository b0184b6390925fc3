//go:build linux && (amd64 || arm64)

package expect

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/simtest/whole"
)

// TestWholeStory is a user's test. Other tests run it.
func TestWholeStory(t *testing.T) {
	file := os.Getenv("CLUSTER")
	if file == "" {
		t.Skip("most stories fail on purpose")
	}
	whole.Run(t, file)
}

func TestWhole(t *testing.T) {
	text, err := os.ReadFile("cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	teller, err := filepath.Abs("testdata/teller")
	if err != nil {
		t.Fatal(err)
	}
	for story, want := range stories {
		t.Run(story, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "cluster.yaml")
			if err := os.WriteFile(file, []byte(strings.NewReplacer("fine", story, "./testdata/teller", teller).Replace(string(text))), 0o600); err != nil {
				t.Fatal(err)
			}
			t.Setenv("CLUSTER", file)
			tell(t, "TestWholeStory", story, want != nil, want)
		})
	}
}

// TestAnAnomalyIsOneCauseAndCanBeKnown sweeps seeds whose cycles have different keys.
func TestAnAnomalyIsOneCauseAndCanBeKnown(t *testing.T) {
	teller, err := filepath.Abs("testdata/teller")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const cluster = "servers:\n  server: {build: %[1]s, args: server fine}\nclients:\n  client: {build: %[1]s, args: client write-skew}\nfaults: none\nduration: 2s"
	write("cluster.yaml", fmt.Sprintf(cluster, teller))
	t.Setenv("CLUSTER", filepath.Join(dir, "cluster.yaml"))
	sweep := []string{"sweep", "--seeds", "1..3", "--workers", "1", "--probes", "off"}
	for promise, known := range map[string]bool{"a lost update": false, "write skew (G2-item)": true} {
		write("cluster.known.yaml", "- {name: anomaly, reason: A test., oracle: transactions, promise: '*: "+promise+"'}")
		tell(t, "TestWholeStory", "write-skew", !known, []string{map[bool]string{false: "1 cause", true: "only known failures"}[known]}, sweep...)
	}
}

// TestAssertionsOfTheSDKAreNotLost runs a server with the variables of Antithesis, and one from a module of its own.
func TestAssertionsOfTheSDKAreNotLost(t *testing.T) {
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("CLUSTER", filepath.Join(dir, "cluster.yaml"))
	const cluster = "servers:\n  server: {build: %[1]s, args: server %[2]s, env: {%[3]s}}\nclients:\n  client: {build: %[1]s, args: client %[2]s}\nfaults: none\nduration: 2s"
	for _, env := range []string{"SDK_LOCAL_OUTPUT: /tmp/out", "SDK_LOCAL_OUTPUT: ''", "OUTPUT_DIR: /tmp", "OUTPUT_DIR: new/folder/", "OUTPUT_DIR: /dev/null"} {
		write("cluster.yaml", fmt.Sprintf(cluster, filepath.Join(here, "testdata", "teller"), "sdk-always", "ANTITHESIS_"+env))
		tell(t, "TestWholeStory", "sdk-always", true, stories["sdk-always"], "run", "--seed", "1")
	}

	writeOuterModule(t, dir)
	write("cluster.yaml", fmt.Sprintf(cluster, module+"/testdata/teller", "sdk-sometimes", ""))
	tell(t, "TestWholeStory", "sdk-sometimes", true, stories["sdk-sometimes"])
}
