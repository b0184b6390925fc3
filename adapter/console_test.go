package adapter

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// whats returns the problems of a status, each in a line.
func whats(s *Status) string {
	var all []string
	for _, p := range s.problems() {
		all = append(all, p.What)
	}
	return strings.Join(all, "\n")
}

func healthy() *Status {
	s := &Status{Cluster: 7}
	for id := range uint64(3) {
		s.Nodes = append(s.Nodes, NodeStatus{ID: id + 1, Up: true, Ready: true, DiskFreeBytes: 50, DiskSizeBytes: 100})
	}
	p := PartitionStatus{Topic: "t", Leader: 1, MinISR: 2, Replicas: []uint64{1, 2, 3}, ISR: []uint64{1, 2, 3}}
	for id := range uint64(3) {
		p.Held = append(p.Held, ReplicaStatus{Node: id + 1, Replica: id + 1, State: "serving"})
	}
	s.Partitions = []PartitionStatus{p}
	return s
}

// TestProblems changes a healthy cluster, and checks which problems the console then names, and that severe
// ones come first.
func TestProblems(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Status)
		want   string
	}{
		"healthy":           {func(*Status) {}, ""},
		"a dead node":       {func(s *Status) { s.Nodes[1] = NodeStatus{ID: 2} }, "node 2 does not answer"},
		"a dead leader":     {func(s *Status) { s.Nodes[0] = NodeStatus{ID: 1} }, "1 partition has no leader\nnode 1 does not answer"},
		"a node to come":    {func(s *Status) { s.Nodes = append(s.Nodes, NodeStatus{ID: 4}); s.Nodes[0].Full = true }, "the disk of node 1 is full\nnode 4 does not answer"},
		"two dead nodes":    {func(s *Status) { s.Nodes[1], s.Nodes[2] = NodeStatus{ID: 2}, NodeStatus{ID: 3} }, "nodes 2 and 3 do not answer"},
		"too few in sync":   {func(s *Status) { s.Partitions[0].ISR = []uint64{1} }, "1 partition accepts no records\n2 copies are out of sync"},
		"out of sync":       {func(s *Status) { s.Partitions[0].ISR = []uint64{1, 2} }, "1 copy is out of sync"},
		"a full disk":       {func(s *Status) { s.Nodes[2].Full = true }, "the disk of node 3 is full"},
		"a shared disk":     {func(s *Status) { s.Nodes[0].DiskFreeBytes, s.Nodes[1].DiskFreeBytes = 9, 9 }, "the disks of nodes 1 and 2 are almost full"},
		"little room":       {func(s *Status) { s.Nodes[2].DiskFreeBytes = 10 }, "the disk of node 3 is almost full"},
		"a damaged copy":    {func(s *Status) { s.Partitions[0].Held[1].State = "repairing" }, "1 copy is damaged or not complete"},
		"a node starts":     {func(s *Status) { s.Nodes[1].Ready, s.Partitions[0].Held[1].State = false, "recovering" }, "node 2 has started and recovers from its data directory"},
		"a wrong clock":     {func(s *Status) { s.Nodes[1].ClockAheadMs = new(int64(-100_000)) }, "node 2: the wall clock is 1m40s behind, compared with the other nodes"},
		"severe ones first": {func(s *Status) { s.Nodes[0].DiskFreeBytes, s.Nodes[1].Full = 1, true }, "the disk of node 2 is full\nthe disk of node 1 is almost full"},
		"one address": {func(s *Status) { s.Nodes[0].Kafka, s.Nodes[1].Kafka, s.Nodes[2].Kafka = "a:1", "b:1", "A:1" }, "node 1 gives Kafka clients the same address as node 3, so clients cannot reach each of them\n" +
			"node 3 gives Kafka clients the same address as node 1, so clients cannot reach each of them"},
		"settings": {func(s *Status) {
			s.Differences = []SettingStatus{{"tuning.tick", []SettingValue{{"1s", []uint64{1}}, {"2s", []uint64{2, 3}}}}}
		}, "the nodes have different values of tuning.tick"},
	} {
		s := healthy()
		if c.change(s); whats(s) != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, whats(s), c.want)
		}
	}
}

// TestElectionsNeedNoRecovery checks that the console advises to recover a partition from one copy only if a
// majority of the copies is lost. That may cost records, and an election ends by itself.
func TestElectionsNeedNoRecovery(t *testing.T) {
	s := healthy()
	s.Nodes[0] = NodeStatus{ID: 1}
	if p := s.problems()[0]; !strings.HasPrefix(p.Do, "wait a moment") || strings.HasPrefix(p.Link, "recovery") {
		t.Errorf("two of three copies are left, and the advice is: %s (%s)", p.Do, p.Link)
	}
	s.Nodes[2] = NodeStatus{ID: 3}
	if p := s.problems()[0]; !strings.HasPrefix(p.Do, "start nodes 1 and 3. If a disk is permanently lost") {
		t.Errorf("one of three copies is left, and the advice is: %s", p.Do)
	}
}

// TestAddedNodesAreNoOutage checks that the console distinguishes a dead node from one that has never started.
func TestAddedNodesAreNoOutage(t *testing.T) {
	s := healthy()
	s.Nodes[1] = NodeStatus{ID: 2}
	s.Nodes = append(s.Nodes, NodeStatus{ID: 4, Address: "d:1"})
	all := s.problems()
	if len(all) != 2 || !all[0].Severe || !strings.HasPrefix(all[0].Effect, "1 partition has fewer copies") {
		t.Errorf("node 2 has died: %+v", all)
	}
	if p := all[len(all)-1]; p.Severe || p.Do != "start the node at d:1. If it is new, format it first" {
		t.Errorf("node 4 has never started: %+v", p)
	}
}

// TestManyStuckGroupsAreFewProblems checks that groups which nobody uses any more do not hide other problems.
func TestManyStuckGroupsAreFewProblems(t *testing.T) {
	now := time.UnixMilli(1e12)
	member := []MemberStatus{{"app", "10.0.0.1"}}
	group := func(id string, members []MemberStatus) groupOverview {
		return groupOverview{GroupStatus{ID: id, Members: members, Offsets: []OffsetStatus{{CommittedMs: 1e12 - 600_000}}}, true}
	}
	all := []groupOverview{group("a", nil), group("b", member), group("c", nil), {GroupStatus: GroupStatus{ID: "d"}}}
	for _, want := range []string{"group b is stuck, 2 consumer groups are stuck", "4 consumer groups are stuck, 2 consumer groups are stuck"} {
		var got []string
		for _, p := range stuckProblems(all, now) {
			got = append(got, p.What)
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("got %q, want %s", got, want)
		}
		all = append(all, group("e", member), group("f", member), group("g", member))
	}
}

// TestSmallTopicsDoNotFillADisk checks that the console does not blame a topic for a disk that other files fill.
func TestSmallTopicsDoNotFillADisk(t *testing.T) {
	s := healthy()
	s.Nodes[0].DiskSizeBytes, s.Nodes[0].DiskFreeBytes = 1e12, 1e10
	for bytes, want := range map[int64]string{1e6: "Remove files that are not Lockstep's", 5e11: "The largest topic is t"} {
		s.Partitions[0].Bytes = bytes
		if p := s.problems()[0]; !strings.Contains(p.Do, want) {
			t.Errorf("with a topic of %d bytes: %s", bytes, p.Do)
		}
	}
}

// TestRatesOnlyCountWhatIsKnown takes partition 1 and the figures of node 1 away, and brings them back. Neither
// may look as if everything had been written in between.
func TestRatesOnlyCountWhatIsKnown(t *testing.T) {
	c, s, now := newConsole(&Node{ctx: t.Context()}), healthy(), time.Now()
	s.Partitions = append(s.Partitions, s.Partitions[0])
	s.Partitions[1].Partition = 1
	rates := func(first, second int64, down bool) string {
		s.Partitions[0].HighWatermark = first
		s.Partitions[1].HighWatermark = second
		s.Nodes[0].Up = !down
		now = now.Add(2 * time.Second)
		o, err := json.Marshal(c.overview(s, nil, now))
		if err != nil {
			t.Fatal(err)
		}
		var got struct{ Nodes, Topics []struct{ In *int64 } }
		if err := json.Unmarshal(o, &got); err != nil {
			t.Fatal(err)
		}
		text, _ := json.Marshal([]*int64{got.Topics[0].In, got.Nodes[0].In})
		return string(text)
	}
	for _, step := range []struct {
		first, second int64
		down          bool
		want          string
	}{{1000, 1000, true, "[null,null]"}, {1001, 1001, true, "[1,null]"}, {1003, -1, false, "[1,null]"}, {1005, 1003, false, "[1,0]"}, {1006, 1004, false, "[1,0]"}} {
		if got := rates(step.first, step.second, step.down); got != step.want {
			t.Errorf("%+v: got %s", step, got)
		}
	}
}

// TestLinksIntoTheDocumentation checks that each section exists to which a problem or the page links.
func TestLinksIntoTheDocumentation(t *testing.T) {
	var links []string
	for _, file := range []string{"problems.go", "hanging.go", "console.go", "console.html"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`"([a-z/-]+\.md)(?:#([a-z-]+))?"`).FindAllStringSubmatch(string(text), -1) {
			links = append(links, m[1]+"#"+m[2])
		}
	}
	slices.Sort(links)
	if len(links) < 10 {
		t.Errorf("only %d links were found", len(links))
	}
	for _, link := range slices.Compact(links) {
		page, section, _ := strings.Cut(link, "#")
		text, err := os.ReadFile(filepath.Join("..", "docs", page))
		if err != nil {
			t.Error(err)
		}
		found := section == ""
		for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(string(text), -1) {
			anchor := regexp.MustCompile(`[^a-z0-9 -]`).ReplaceAllString(strings.ToLower(m[1]), "")
			found = found || strings.ReplaceAll(anchor, " ", "-") == section
		}
		if !found {
			t.Errorf("%s has no section %s", page, section)
		}
	}
}
