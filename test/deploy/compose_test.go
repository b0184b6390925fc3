package deploy_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestCompose runs the node of the Compose file in network namespaces, with the file's configuration, ports and
// health check, and with the command of the image.
func TestCompose(t *testing.T) {
	var file struct {
		Services map[string]struct {
			Ports       []string
			Configs     []struct{ Source, Target string }
			Healthcheck struct{ Test []string }
		}
		Configs map[string]struct{ Content string }
	}
	if err := yaml.Unmarshal([]byte(text(t, "deploy/compose/compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	const name = "lockstep"
	service, e := file.Services[name], newContainers(t, name)
	for _, c := range service.Configs {
		e.copy(t, c.Target, file.Configs[c.Source].Content)
	}
	for _, port := range service.Ports {
		e.publish(t, port)
	}
	startUntilEnd(t, e.adapter(words(t, find(t, "deploy/container/Containerfile", `CMD \[(.*)\]`))...)...)
	if check := service.Healthcheck.Test; check[0] != "CMD" || check[1] != "/usr/bin/adapter" {
		t.Fatalf("the image cannot run the health check %q", check)
	}
	succeeds(t, e.adapter(service.Healthcheck.Test[2:]...))
	succeeds(t, e.host.command("curl", "--noproxy", "*", "-sf", "http://127.0.0.1:9201/readyz"))
	e.exchange(t, "lockstep:9092", "127.0.0.1:9092")
}

// TestTestcontainersRecipe follows the recipe of the manual: it starts the node first, and writes the
// configuration once the port on the host is known.
func TestTestcontainersRecipe(t *testing.T) {
	const manual = "docs/kafka/listeners.md"
	e := newContainers(t, find(t, manual, `withNetworkAliases\("(\w+)"\)`))
	startUntilEnd(t, e.adapter(words(t, find(t, manual, `withCommand\((.*)\)`))...)...)
	e.publish(t, "127.0.0.1:32768:"+find(t, manual, `getMappedPort\((\d+)\)`))
	e.publish(t, "127.0.0.1:32769:"+find(t, manual, `forPort\((\d+)\)`))
	configuration := fmt.Sprintf(find(t, manual, `(?s)"""\n(.*?)"""`), "localhost:32768")
	e.copy(t, find(t, manual, `copyFileToContainer\(.*"(/.*)"\)`), configuration)
	succeeds(t, e.host.command("curl", "--noproxy", "*", "-sf", "http://127.0.0.1:32769"+find(t, manual, `forHttp\("(.*?)"\)`)))
	e.exchange(t, "lockstep:9092", "localhost:32768")
}

// containers does what a container engine would. The neighbour reaches the node by its name. The host does not know
// this name, and its clients use only the published ports.
type containers struct{ node, neighbour, host *machine }

func newContainers(t *testing.T, name string) *containers {
	t.Helper()
	needs(t, "unshare", "nsenter", "ip", "socat", "curl", "kcat")
	e := &containers{newMachine(t, ""), newMachine(t, "10.1.0.1 "+name), newMachine(t, "")}
	connect(t, 1, e.node, e.neighbour)
	connect(t, 2, e.node, e.host)
	run(t, "go", "build", "-o", e.node.root+"/var/lib/adapter", "./cmd/adapter")
	run(t, "chown", imageUser, e.node.root+"/var/lib/lockstep")
	return e
}

const imageUser = "65532"

// adapter returns the words that run the program of the image in the node's container.
func (e *containers) adapter(arguments ...string) []string {
	return e.node.command(slices.Concat([]string{"--setuid", imageUser, "--setgid", imageUser, "/var/lib/adapter"}, arguments)...)
}

// copy puts a file into the node's container. It belongs to root, and everybody may read it.
func (e *containers) copy(t *testing.T, file, content string) {
	t.Helper()
	if err := os.WriteFile(e.node.root+file, []byte(content), 0o444); err != nil {
		t.Fatal(err)
	}
}

// publish forwards a port of the host to one of the node. The mapping has the form HOST:PORT:PORT.
func (e *containers) publish(t *testing.T, mapping string) {
	t.Helper()
	p := strings.Split(mapping, ":")
	startUntilEnd(t, e.host.command("socat", "TCP4-LISTEN:"+p[1]+",fork,bind="+p[0], "TCP4:10.2.0.1:"+p[2])...)
}

// exchange lets a client in the neighbour and one on the host write to a new topic. Then each reads both records
// as a member of a group, so it also needs the address of a coordinator.
func (e *containers) exchange(t *testing.T, inside, outside string) {
	t.Helper()
	clients := []struct {
		name, address string
		on            *machine
	}{{"neighbour", inside, e.neighbour}, {"host", outside, e.host}}
	for _, c := range clients {
		runWith(t, c.name+"\n", c.on.command("timeout", "60", "kcat", "-b", c.address, "-P", "-t", "greetings")...)
		if listed := run(t, c.on.command("kcat", "-b", c.address, "-L")...); !strings.Contains(listed, "broker 1 at "+c.address) {
			t.Errorf("the %s does not get the address %s:\n%s", c.name, c.address, listed)
		}
	}
	for _, c := range clients {
		read := strings.Fields(run(t, c.on.command("timeout", "60", "kcat", "-b", c.address, "-G", c.name, "-X", "auto.offset.reset=earliest", "-c", "2", "greetings")...))
		if slices.Sort(read); !slices.Equal(read, []string{"host", "neighbour"}) {
			t.Errorf("the %s reads %q", c.name, read)
		}
	}
}

// succeeds repeats a command until it succeeds.
func succeeds(t *testing.T, command []string) {
	t.Helper()
	if !livetest.Eventually(func() bool { return exec.CommandContext(t.Context(), command[0], command[1:]...).Run() == nil }) {
		t.Fatalf("%q keeps failing", command)
	}
}

// text returns the content of a file of the repository.
func text(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(root + "/" + file)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// find returns what the group of a regular expression matches first in a file of the repository.
func find(t *testing.T, file, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text(t, file))
	if m == nil {
		t.Fatalf("%s does not contain %s", file, pattern)
	}
	return m[1]
}

// words parses quoted strings with commas between them.
func words(t *testing.T, list string) (all []string) {
	t.Helper()
	if err := json.Unmarshal([]byte("["+list+"]"), &all); err != nil {
		t.Fatal(err)
	}
	return all
}
