package repo_test

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// exampleFile is the file that "adapter config --example" prints.
const exampleFile = "cmd/adapter/example.yaml"

const exampleHeader = `# The configuration of a node, with all settings. It makes a cluster of one node:
#
#   adapter config --example > node-1.yaml
#   adapter format --config node-1.yaml
#   adapter serve --config node-1.yaml
#
# Lines such as "#log: info" show settings that are not set, with their defaults. To set one, remove
# the "#". If the default is not a plain value, the line shows an example instead.
`

// exampleValues has values for the settings whose default is not a plain value.
var exampleValues = map[string]string{
	"cluster": "1", "node": "1", "data": "node-1", "firstNodes": "[1]",
	"listen": "127.0.0.1:9101", "admin": "127.0.0.1:9201", "kafka": "127.0.0.1:9092", "kafkaAdvertised": "127.0.0.1:9092",
	"kafkaListeners.name": "host", "kafkaListeners.listen": "127.0.0.1:29092", "advertised": "localhost:29092", "clientCertAuth": "false",
	"adminNames":  "[localhost]",
	"certificate": "node-1.crt", "key": "node-1.key", "authority": "ca.crt",
	"id": "1", "address": "127.0.0.1:9101", "rack": "a",
	"authentication": "none", "superUsers": "[admin]", "firstPassword": "admin.password", "nodeSecret": "nodes.secret",
	"name": "demo", "replicas": "1", "minISR": "1", "unreplicated": "false",
}

// exampleSections maps each setting that contains further settings to the struct type of these
// settings.
var exampleSections = map[string]struct {
	of   string
	list bool
}{"kafkaListeners": {"KafkaListenerConfig", true}, "kafkaListeners.tls": {"ListenerTLSConfig", false}, "nodes": {"NodeConfig", true}, "topics": {"TopicConfig", true}, "tuning": {"TuningConfig", false}, "tls": {"TLSConfig", false}, "security": {"SecurityConfig", false}}

// exampleIsSet matches the settings that the example sets. All other settings appear as comments.
var exampleIsSet = regexp.MustCompile(`^(cluster|node|data|nodes|id|address|firstNodes|topics|tuning|tls|security)$`)

// TestBoundsExampleHasTheCommentsOfTheFields fails if a comment at a field of the configuration has
// changed since the example was written. To update it, run: go test ./test/repo -run Bounds -update
func TestBoundsExampleHasTheCommentsOfTheFields(t *testing.T) {
	t.Chdir(repository)
	var b strings.Builder
	b.WriteString(exampleHeader)
	writeExample(t, &b, "Config", "", "")
	if *updateBounds {
		if err := os.WriteFile(exampleFile, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if is, err := os.ReadFile(exampleFile); err != nil || string(is) != b.String() {
		t.Errorf("%s is out of date (%v): run go test ./test/repo -run Bounds -update", exampleFile, err)
	}
}

// plainDefault matches a default that begins with a plain value, such as "64 MiB, or less". The
// example file then shows this value.
var plainDefault = regexp.MustCompile(`^(\w+)( [KMG]iB)?(,|$)`)

// writeExample adds settings to the text of the example. They are the fields of the struct type `name`
// in package adapter, and stand below the key `section`. An entry for "section.key" takes precedence over one for "key".
func writeExample(t *testing.T, b *strings.Builder, name, section, indent string) {
	fields := fieldsOf(t, "adapter", name)
	for i := range fields {
		f := &fields[i]
		meaning, usual := f.describe(fields, true)
		if i > 0 || indent == "" {
			b.WriteString("\n")
		}
		writeComment(b, indent, meaning)
		if usual != "" {
			writeComment(b, indent, "Default: "+usual+".")
		}
		mark := "#"
		if exampleIsSet.MatchString(f.key) {
			mark = ""
		}
		if below := cmp.Or(exampleSections[section+"."+f.key], exampleSections[f.key]); below.of != "" {
			fmt.Fprintf(b, "%s%s%s:\n", indent, map[bool]string{true: "#"}[section != ""], f.key)
			inner := indent + "  "
			if below.list {
				// In the example, all settings of a topic or a listener are comments. So the "-" before them must be a
				// comment, too.
				fmt.Fprintf(b, "%s%s-\n", inner, map[bool]string{true: "#"}[f.key != "nodes"])
				inner += "  "
			}
			writeExample(t, b, below.of, f.key, inner)
			continue
		}
		value := cmp.Or(exampleValues[section+"."+f.key], exampleValues[f.key])
		if m := plainDefault.FindStringSubmatch(usual); value == "" && m != nil {
			value = m[1] + strings.TrimSpace(m[2])
		}
		if value == "" {
			t.Errorf("%s has no plain default: add an example to exampleValues, or its type to exampleSections", f.key)
		}
		fmt.Fprintf(b, "%s%s%s: %s\n", indent, mark, f.key, value)
	}
}

// writeComment adds a text to the example, as comment lines of at most 100 characters.
func writeComment(b *strings.Builder, indent, text string) {
	line := indent + "#"
	text = strings.NewReplacer("`", "", `\|`, "|").Replace(text)
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > 100 {
			b.WriteString(line + "\n")
			line = indent + "#"
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
}
