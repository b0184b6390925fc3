package clients_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write docs/kafka/clients.md")

const page = "../../docs/kafka/clients.md"

// features are the rows of the table in docs/kafka/clients.md. The name is what the clients' programs print,
// and the text is for readers.
var features = []struct{ name, text string }{
	{"produce", "write and read records with keys, headers and timestamps"},
	{"compression", "gzip, Snappy, LZ4 and Zstandard"},
	{"idempotence", "idempotent producer"},
	{"transactions", "commit and abort transactions, and read only what is committed"},
	{"time", "find an offset by time"},
	{"group", "consumer group whose members share a topic, and continue at its offsets"},
	{"new group", "the same with the new protocol (KIP-848)"},
	{"offsets", "change the offsets of a group"},
	{"groups", "list, describe and delete groups"},
	{"topics", "create, extend, describe and delete topics"},
	{"settings", "change and describe the settings of a topic"},
	{"delete records", "delete records below an offset"},
	{"cluster", "describe the cluster"},
}

// results are the results of a client: for each feature "" if it works, or else the client's message.
type results map[string]string

// TestFeatures uses each feature of each client, and compares the results with docs/kafka/clients.md. With
// -update, it writes the page.
func TestFeatures(t *testing.T) {
	tested := chosen(t)
	c := startCluster(t)
	all := map[string]results{}
	for _, one := range tested {
		t.Run(one.name, func(t *testing.T) {
			prefix := "features-" + one.name
			c.adapter("topic", "create", prefix+"-data", "--partitions", "1", "--timeout", "2m")
			c.adapter("topic", "create", prefix+"-group", "--partitions", "2", "--timeout", "2m")
			all[one.name] = one.features(t, c.servers(), prefix)
			for _, f := range features {
				if reason := all[one.name][f.name]; reason != "" {
					t.Errorf("%s: %s", f.text, reason)
				}
			}
		})
	}
	if t.Failed() || len(tested) < len(clients) {
		return
	}
	text := describe(all)
	if *update {
		if err := os.WriteFile(page, []byte(text), 0o644); err != nil { //nolint:gosec // everybody may read the documentation
			t.Fatal(err)
		}
	}
	if old, err := os.ReadFile(page); err != nil || string(old) != text {
		t.Errorf("docs/kafka/clients.md is outdated (%v); run: LOCKSTEP_CLIENTS=all go test ./test/clients -run Features -update", err)
	}
}

// features makes the client's program try each of the client's features, and returns the results.
func (c *client) features(t *testing.T, servers, prefix string) results {
	t.Helper()
	log := logFile(t, c.name+" features")
	cmd := exec.CommandContext(t.Context(), c.run[0], append(c.run[1:len(c.run):len(c.run)], "features", servers, prefix)...)
	cmd.Stderr = log
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v; see %s", err, log.Name())
	}
	found := results{}
	for lines := json.NewDecoder(bytes.NewReader(out)); ; {
		var line struct{ Feature, Reason string }
		if err := lines.Decode(&line); errors.Is(err, io.EOF) {
			return found
		} else if err != nil {
			t.Fatalf("%v in %s", err, out)
		}
		found[line.Feature] = line.Reason
	}
}

// describe returns the text of docs/kafka/clients.md.
func describe(all map[string]results) string {
	var b strings.Builder
	b.WriteString(`# Tested Kafka clients

What each client can do with a cluster of three nodes. A dash means that the client itself does not have the feature.

| feature |`)
	for _, c := range clients {
		fmt.Fprintf(&b, " %s |", strings.TrimSpace(c.name+" "+c.version()))
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(clients)) + "\n")
	for _, f := range features {
		fmt.Fprintf(&b, "| %s |", f.text)
		for _, c := range clients {
			if _, used := all[c.name][f.name]; used {
				b.WriteString(" yes |")
			} else {
				b.WriteString(" – |")
			}
		}
		b.WriteString("\n")
	}
	b.WriteString("\nWith transactions, programs with franz-go, Java and confluent-kafka copy a topic exactly once while they and the nodes are killed. " +
		"Kafka Streams with `exactly_once_v2` counts words correctly while nodes, instances and stream threads are killed.\n")
	b.WriteString("\n`franz-go` has a large test suite, which also passes with this cluster. Some of its tests are left out:\n\n| tests | reason |\n|---|---|\n")
	for _, one := range suiteWithout {
		fmt.Fprintf(&b, "| %s | %s |\n", strings.Join(one.tests, ", "), one.reason)
	}
	b.WriteString(`
[kafka.md](kafka.md) says how to connect, and lists all requests and the differences to Apache Kafka. The programs behind this table are in [` +
		"`test/clients`](../../test/clients/doc.go), and show how to use each client. One command runs them and writes this page:" + `

` + "```\nLOCKSTEP_CLIENTS=all go test ./test/clients -run Features -update\n```\n")
	return b.String()
}

// version returns the version of the client library that the test program demands, or "" if it uses the
// installed one.
func (c *client) version() string {
	if c.versionFile == "" {
		return ""
	}
	text, err := os.ReadFile(c.versionFile)
	if err != nil {
		return err.Error()
	}
	if found := regexp.MustCompile(c.versionAfter + `v?([0-9.]+)`).FindSubmatch(text); found != nil {
		return string(found[1])
	}
	return "of unknown version"
}
