package main

import (
	"bytes"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// nodesEach is the number of nodes on each machine of a hall.
const nodesEach = 3

// hall is a cluster on four machines with several nodes each. The machines are different loopback addresses.
type hall struct {
	t     *testing.T
	dir   string
	nodes map[env.NodeID]*adapter.Node
	log   journal
	admin *adapter.Admin
	first string // address of a node that runs during the whole test
}

// journal collects what the nodes log.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

// newHall writes a configuration for one node on each machine, and lets the command make those of all nodes.
func newHall(t *testing.T) *hall {
	t.Helper()
	h := &hall{t: t, dir: t.TempDir(), nodes: map[env.NodeID]*adapter.Node{}}
	list := ""
	for m := 1; m <= 4; m++ {
		list += fmt.Sprintf("  - {id: %d, address: \"127.0.0.%d:%d\"}\n", m, m, livetest.Port(t, nodesEach))
	}
	for m := 1; m <= 4; m++ {
		dir := filepath.Join(h.dir, fmt.Sprint(m))
		file := filepath.Join(dir, "node.yaml")
		text := fmt.Sprintf("cluster: 1\nnode: %d\ndata: node\nnodes:\n%sfirstNodes: [1, 2, 3, 4]\ntuning: {journalFileBytes: 4MiB}\n", m, list)
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, _, errs := execute("", "config", "--per-machine", fmt.Sprint(nodesEach), "--config", file); code != 0 {
			t.Fatal(errs)
		}
	}
	files, err := filepath.Glob(filepath.Join(h.dir, "*", "node?*.yaml"))
	if err != nil || len(files) != 4*nodesEach {
		t.Fatalf("%d configurations: %v", len(files), err)
	}
	all := make([]adapter.Config, len(files))
	for i, file := range files {
		all[i] = h.format(file)
	}
	for _, c := range all {
		h.start(c)
	}
	return h
}

func (h *hall) format(file string) adapter.Config {
	h.t.Helper()
	c, err := adapter.LoadConfig(file)
	if err == nil {
		err = adapter.Format(h.t.Context(), c, false)
	}
	if err != nil {
		h.t.Fatal(err)
	}
	return c
}

func (h *hall) start(c adapter.Config) {
	h.t.Helper()
	n, err := adapter.Start(c, slog.New(slog.NewTextHandler(&h.log, nil)))
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(n.Kill)
	h.nodes[env.NodeID(c.Node)], h.first = n, c.Listen
}

// state returns the state of the cluster.
func (h *hall) state() *metadata.State {
	h.t.Helper()
	s, err := h.admin.Cluster(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	return s
}

// await waits until a condition is true for the state of the cluster.
func (h *hall) await(what string, condition func(s *metadata.State) bool) {
	h.t.Helper()
	if !livetest.Eventually(func() bool { return condition(h.state()) }) {
		h.t.Fatalf("not in time: %s", what)
	}
}

// apart reports whether each partition has three replicas, on three machines, and none of them on a given one.
func apart(s *metadata.State, without string) bool {
	for t := range s.Topics() {
		for p := range s.Partitions(t) {
			used := map[string]bool{without: true}
			for _, id := range p.Targets {
				n, _ := s.Node(id)
				host, _, _ := net.SplitHostPort(n.Address)
				used[host] = true
			}
			if len(used) != 4 || len(p.Targets) != 3 {
				return false
			}
		}
	}
	return s.MovingCount() == 0
}

// topic creates a topic and checks where its replicas are.
func (h *hall) topic(name, without string) {
	h.t.Helper()
	if err := h.admin.CreateTopic(h.t.Context(), metadata.CreateTopic{Name: name, Partitions: 6, Factor: 3}); err != nil {
		h.t.Fatal(err)
	}
	h.await("the replicas of "+name+" are on three machines", func(s *metadata.State) bool { return apart(s, without) })
}

var votersOfTheCluster = regexp.MustCompile(`group=1 index=\d+ voters="?\[([^]]*)\]"? outgoing=\[\]`)

// votersSpread reports whether the first machine has less than a majority of those who vote about the state of the
// cluster. At first, replicas 1 to 5 vote, and nodes 1 to 3 have the first three of them.
//
// The leader's report is not enough. Until the new voters know that the change has ended, they need a majority of the old ones.
func (h *hall) votersSpread() bool {
	h.log.mu.Lock()
	defer h.log.mu.Unlock()
	reports := 0
	for _, match := range votersOfTheCluster.FindAllSubmatch(h.log.text.Bytes(), -1) {
		if voters := strings.Fields(string(match[1])); len(voters) == 5 && !slices.Contains(voters, "3") {
			reports++
		}
	}
	return reports >= len(h.nodes)-2 // the two replaced voters need not report it
}

// TestSeveralNodesOnAMachine checks that no partition ever has two replicas on one machine: when topics are created,
// after a machine is lost, and when a node is added. The cluster also has to survive the loss of the first machine.
func TestSeveralNodesOnAMachine(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	h := newHall(t)
	var err error
	if h.admin, err = adapter.NewAdmin(t.Context(), []string{h.first}); err != nil {
		t.Fatal(err)
	}
	h.await("all nodes are active", func(s *metadata.State) bool { return len(s.Capacity(nil).Active) == 4*nodesEach })
	h.topic("first", "")
	if !livetest.Eventually(h.votersSpread) {
		t.Fatal("the first machine still has a majority of the voters")
	}

	for id := range env.NodeID(nodesEach) {
		h.nodes[id+1].Kill()
	}
	for id := range env.NodeID(nodesEach) {
		if code, _, errs := execute("", "node", "remove", fmt.Sprint(id+1), "--force", "--server", h.first, "--timeout", "2m"); code != 0 {
			t.Fatal(errs)
		}
	}
	h.await("the replicas have left the lost machine", func(s *metadata.State) bool { return apart(s, "127.0.0.1") })

	file := filepath.Join(h.dir, "2", "added.yaml")
	address := fmt.Sprintf("127.0.0.2:%d", livetest.Port(t, 1))
	if code, _, errs := execute("", "node", "add", address, "--write", file, "--server", h.first); code != 0 {
		t.Fatal(errs)
	}
	h.start(h.format(file))
	h.await("the added node is active", func(s *metadata.State) bool { return len(s.Capacity(nil).Active) == 3*nodesEach+1 })
	h.topic("second", "127.0.0.1")
	if s := h.state(); s.Load(4*nodesEach+1).Held == 0 {
		t.Error("the added node has no replica")
	}
}

// TestReplicasInOneRackAreNoted checks that the list of partitions names replicas that could be in different racks.
func TestReplicasInOneRackAreNoted(t *testing.T) {
	s, err := metadata.New(metadata.Genesis{Cluster: 1})
	for id, rack := range []string{"a", "a", "b"} {
		if err == nil {
			s, _, err = s.Do(uint64(id+1), metadata.RegisterNode{Node: env.NodeID(id + 1), Address: "n:1", Rack: rack, Disk: uint64(id + 1), Incarnation: 1})
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	for want, replicas := range map[string][]uint64{"nodes 1 and 2 are in one rack: reassign it": {1, 2}, "": {1, 3}} {
		if got := crowded(s, &adapter.PlacementInfo{Replicas: replicas}); got != want {
			t.Errorf("%v: %q, want %q", replicas, got, want)
		}
	}
	if got := crowded(s, &adapter.PlacementInfo{Replicas: []uint64{1, 2, 3}}); got != "" {
		t.Errorf("there are only two racks for three replicas, but the note is %q", got)
	}
}

// TestRackOfAnAddedNode adds a node next to others, and checks which rack it gets, and whether the user is warned.
func TestRackOfAnAddedNode(t *testing.T) {
	for _, c := range []struct{ racks, given, want, warning string }{
		{"a a", "", "a", ""},
		{"a a", "b", "b", ""},
		{"- -", "", "", "has no rack"},
		{"a b", "", "", "in different racks"}, // for example, an address that leads to several machines
	} {
		s, err := metadata.New(metadata.Genesis{Cluster: 1})
		for i, rack := range strings.Fields(c.racks) {
			if err == nil {
				s, _, err = s.Do(uint64(i+1), metadata.RegisterNode{Node: env.NodeID(i + 1), Address: fmt.Sprint("n:", i+1), Rack: strings.Trim(rack, "-")})
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		n, warnings := newNode{rack: c.given}, strings.Builder{}
		n.chooseRack(&warnings, s, 3, "n:3")
		if n.rack != c.want || !strings.Contains(warnings.String(), c.warning) || (c.warning == "") != (warnings.Len() == 0) {
			t.Errorf("%+v: got rack %q, %q", c, n.rack, warnings.String())
		}
	}
}

// TestPerMachineInAnotherDirectory names the configuration by a relative path. The new nodes must have their data
// where that of the given configuration would be.
func TestPerMachineInAnotherDirectory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.Mkdir("conf", 0o700); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join("conf", "node.yaml")
	text := "cluster: 1\nnode: 1\ndata: node\nnodes: [{id: 1, address: '127.0.0.1:9101'}]\nfirstNodes: [1]\ntls: {certificate: n.crt, key: n.key, authority: ca.crt}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := execute("", "config", "--per-machine", "2", "--config", file); code != 0 {
		t.Fatal(errs)
	}
	c, err := adapter.LoadConfig(filepath.Join(dir, "conf", "node2.yaml"))
	if err != nil || c.Data != filepath.Join(dir, "conf", "node2") || c.TLS.Key != filepath.Join(dir, "conf", "n.key") {
		t.Errorf("the data is in %s, and the key in %s: %v", c.Data, c.TLS.Key, err)
	}
}

// TestPerMachineRefuses checks that the command explains why it cannot write configurations.
func TestPerMachineRefuses(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "node.yaml")
	for want, c := range map[string]struct{ text, count string }{
		"all of them in firstNodes":       {"nodes: [{id: 1, address: '127.0.0.1:9101'}]", "2"},
		"a number above 0":                {"nodes: [{id: 1, address: '127.0.0.1:9101'}]\nfirstNodes: [1]", "0"},
		"there are not enough ports":      {"nodes: [{id: 1, address: '127.0.0.1:65535'}]\nfirstNodes: [1]", "2"},
		"two nodes would use port 9102;":  {"nodes: [{id: 1, address: '127.0.0.1:9101'}]\nfirstNodes: [1]\nadmin: 127.0.0.1:9102", "2"},
		"node1.yaml already exists; remo": {"nodes: [{id: 1, address: '127.0.0.1:9101'}]\nfirstNodes: [1]", "2"},
	} {
		if strings.Contains(want, "exists") {
			if err := os.WriteFile(filepath.Join(dir, "node1.yaml"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.WriteFile(file, []byte("cluster: 1\nnode: 1\ndata: node\n"+c.text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, _, errs := execute("", "config", "--per-machine", c.count, "--config", file); code != 2 || !strings.Contains(errs, want) {
			t.Errorf("exit %d, %q; want %q", code, errs, want)
		}
	}
}
