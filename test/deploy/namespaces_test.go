package deploy_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

// machine stands for a container or for its host. It has its own network, /etc and /var/lib, so nothing in it
// reaches or changes the machine of the test.
type machine struct {
	pid  string // of the process that keeps the namespaces alive
	root string // has the directories that the machine sees as /etc and /var/lib
}

// newMachine returns a machine that knows only the host names in `hosts`, which has the form of /etc/hosts.
func newMachine(t *testing.T, hosts string) *machine {
	t.Helper()
	m := &machine{root: t.TempDir()}
	for _, dir := range []string{"etc/lockstep", "var/lib/lockstep"} {
		if err := os.MkdirAll(filepath.Join(m.root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write(t, m.root+"/etc/hosts", "127.0.0.1 localhost\n"+hosts+"\n")
	write(t, m.root+"/etc/nsswitch.conf", "hosts: files\n")
	const script = `ip link set lo up && mount --bind "$0/etc" /etc && mount --bind "$0/var/lib" /var/lib && echo ready && exec cat`
	cmd := exec.Command("unshare", "--net", "--mount", "sh", "-c", script, m.root)
	cmd.Stderr = os.Stderr
	input, err := cmd.StdinPipe() // the process also ends if the test is killed
	if err != nil {
		t.Fatal(err)
	}
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = input.Close() // nothing was written
		_ = cmd.Wait()    // a failure was reported below
	})
	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		t.Fatalf("cannot make namespaces, which needs root: %v", err)
	}
	m.pid = strconv.Itoa(cmd.Process.Pid)
	return m
}

// command returns the words that run a command on the machine.
func (m *machine) command(words ...string) []string {
	return slices.Concat([]string{"nsenter", "--target", m.pid, "--net", "--mount"}, words)
}

// connect puts two machines into a network of their own, in which they have the addresses 10.N.0.1 and 10.N.0.2.
func connect(t *testing.T, n int, first, second *machine) {
	t.Helper()
	device := fmt.Sprintf("net%d", n)
	run(t, first.command("ip", "link", "add", "name", device, "type", "veth", "peer", "name", device, "netns", second.pid)...)
	for i, m := range []*machine{first, second} {
		run(t, m.command("ip", "address", "add", fmt.Sprintf("10.%d.0.%d/24", n, i+1), "dev", device)...)
		run(t, m.command("ip", "link", "set", "dev", device, "up")...)
	}
}
