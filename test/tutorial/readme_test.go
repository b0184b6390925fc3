package tutorial_test

import (
	"bufio"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/internal/freeport"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

var kafkaAddress = regexp.MustCompile(`Kafka (127\.0\.0\.1:\d+)`)

// TestReadmeCommands runs the README's commands for the engine, with fewer seeds, free ports and a temporary folder.
func TestReadmeCommands(t *testing.T) {
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-o", dir, "../../cmd/sim", "../../cmd/adapter")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var ran []string
	for line := range strings.Lines(readmeBlocks(t, "sh")) {
		line, _, _ = strings.Cut(line, "#")
		if strings.TrimSpace(line) == "go test ./..." {
			continue // it includes this test
		}
		command, ours := strings.CutPrefix(line, "go run ./cmd/")
		if !ours {
			t.Fatalf("cannot run %q", line)
		}
		args := strings.Fields(strings.ReplaceAll(command, "/tmp/", ""))
		if i := slices.Index(args, "--seeds"); i >= 0 {
			args[i+1] = strings.TrimSuffix(args[i+1], "000")
		}
		c := exec.CommandContext(t.Context(), filepath.Join(dir, args[0]), args[1:]...)
		c.Dir = dir
		if args[1] == "dev" {
			servesKafka(t, c)
		} else if out, err := c.CombinedOutput(); err != nil || !strings.Contains(string(out), "\nPASS ") {
			t.Errorf("%s does not pass: %v\n%s", line, err, out)
		}
		ran = append(ran, args[1])
	}
	if want := []string{"run", "sweep", "replay", "dev"}; !slices.Equal(slices.Compact(ran), want) {
		t.Errorf("the README has the commands %q, want %q", ran, want)
	}
}

// TestReadmeStory checks that the README's sweep finds the failure that is shown, with whichever seed.
func TestReadmeStory(t *testing.T) {
	shorttest.OnlyLong(t, "it builds etcd, which takes minutes")
	r := newReader(t, `^not true: `)
	r.dir = "../.."
	r.env = append(os.Environ(), "ARTEFACTS="+t.TempDir()) // keeps the user's cache, which may have etcd
	blocks := readmeBlocks(t, "console")
	story := blocks[strings.LastIndex(blocks, "$ ")+len("$ "):] // the commands before it plant a bug in the engine
	command, shown, _ := strings.Cut(story, "\n")
	r.run(command+` --artefacts "$ARTEFACTS"`, shown)
	if r.compared == 0 {
		t.Error("the README must show the broken promise")
	}
}

// readmeBlocks returns the text of all the README's code blocks in a language.
func readmeBlocks(t *testing.T, language string) string {
	t.Helper()
	var text strings.Builder
	for _, block := range codeBlock.FindAllStringSubmatch(read(t, "../../README.md"), -1) {
		if block[1] == language {
			text.WriteString(block[2])
		}
	}
	return text.String()
}

// servesKafka starts "adapter dev" on free ports, and produces a record at the address that it prints.
func servesKafka(t *testing.T, dev *exec.Cmd) {
	t.Helper()
	addresses, err := freeport.Addresses(9) // each node has one for its peers, one for HTTP and one for Kafka
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(addresses[0])
	_, kafkaPort, _ := net.SplitHostPort(addresses[6])
	dev.Args = append(dev.Args, "--port", port, "--kafka-port", kafkaPort)
	dev.Stderr = t.Output()
	out, err := dev.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := dev.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = dev.Wait() }) // the end of the test's context kills it
	var address []string
	for lines := bufio.NewScanner(out); address == nil; {
		if !lines.Scan() {
			t.Fatal("adapter dev has ended without an address for Kafka")
		}
		address = kafkaAddress.FindStringSubmatch(lines.Text())
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(address[1]))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "demo", Value: []byte("hello")}).FirstErr(); err != nil {
		t.Error(err)
	}
}
