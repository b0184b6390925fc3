package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/live"
)

// The commits of the releases.
const (
	firstRelease   = "1e04403"  // 0.1.0
	secondRelease  = "8fbb8ade" // 0.2.0
	thirdRelease   = "741a8ce1" // 0.3.0
	fourthRelease  = "74781e88" // 0.4.0
	fifthRelease   = "acc26355" // 0.5.0
	sixthRelease   = "e4689635" // 0.6.0
	seventhRelease = "f5c91d55" // 0.7.0
	newestRelease  = "6f45d1aa" // 0.8.0
)

// releases has all releases, the oldest first. None is ever removed, because the data of each must open.
var releases = []string{
	firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, seventhRelease, newestRelease,
}

// TestEveryReleaseIsTested checks that the tests of upgrades know the releases of the changelog.
func TestEveryReleaseIsTested(t *testing.T) {
	find := func(file, pattern string) (commits []string) {
		text, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			commits = append(commits, string(m[1]))
		}
		return commits
	}
	logged := find("CHANGELOG.md", `(?m)^## [\d.]+ \((\w+)\)$`)
	slices.Reverse(logged)
	if !slices.Equal(logged, releases) {
		t.Errorf("CHANGELOG.md has the releases %v, and the tests have %v", logged, releases)
	}
	if built := find("scripts/released.sh", `released=\$\{1:-(\w+)\}`); !slices.Equal(built, []string{newestRelease}) {
		t.Errorf("scripts/released.sh builds %v, and the newest release is %s", built, newestRelease)
	}
}

// releasesFrom returns a release and all later ones.
func releasesFrom(oldest string) []string { return releases[slices.Index(releases, oldest):] }

// released builds a released version, and returns the path of its adapter command.
func released(t *testing.T, commit string) string {
	t.Helper()
	cmd := exec.Command("../../scripts/released.sh", commit)
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Fatalf("the released version cannot be built: %s", exit.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(strings.TrimSpace(string(out)), "bin", "adapter")
}

// releasedSource returns the directory with the source of a released version.
func releasedSource(t *testing.T, commit string) string {
	t.Helper()
	return filepath.Join(released(t, commit), "../../src")
}

// releasedCluster formats and starts three nodes with the released version. A managed cluster
// has no topics yet.
func releasedCluster(t *testing.T, binary string, managed bool) live.Cluster {
	t.Helper()
	return startNodes(t, binary, func(c *adapter.Config) {
		c.Log = "warn"
		c.Tuning = adapter.TuningConfig{JournalFileBytes: 4 << 20, SegmentBytes: 64 << 10, ZeroBytes: 16 << 10, MaxBatchBytes: 32 << 10, CheckpointBytes: 128 << 10}
		if managed {
			c.FirstNodes = []uint64{1, 2, 3}
		} else {
			c.Topics = []adapter.TopicConfig{{Name: "text", Partitions: 2}, {Name: "alone", Partitions: 3, Replicas: 1, Unreplicated: true}}
		}
	})
}

// releasedCommand runs a command of the released version until it succeeds, because a new cluster
// refuses some commands until all nodes are known.
func releasedCommand(t *testing.T, n *live.Node, binary, line string) {
	t.Helper()
	var out []byte
	var err error
	if !livetest.Eventually(func() bool {
		out, err = exec.Command(binary, append(strings.Fields(line), "--server", n.Config.Listen)...).CombinedOutput()
		return err == nil
	}) {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
}

// TestReleasedDataIsOpenedWhole checks that the current version can start on data directories of
// each released version. Every replica must keep its id, and every acknowledged record its offset.
// Deleted records must stay deleted, and the retry of a producer must be recognized.
func TestReleasedDataIsOpenedWhole(t *testing.T) {
	onlyLive(t)
	for _, release := range releases {
		for _, managed := range []bool{false, true} {
			for _, end := range []string{"killed", "stopped"} {
				kind := map[bool]string{false: "static", true: "managed"}[managed]
				t.Run(release+", "+kind+", "+end, func(t *testing.T) {
					binary := released(t, release)
					t.Parallel()
					nodes := releasedCluster(t, binary, managed)
					if managed {
						releasedCommand(t, nodes[0], binary, "topic create text --partitions 2 --replicas 3")
						releasedCommand(t, nodes[0], binary, "topic create alone --partitions 3 --unreplicated")
					}
					d := &releasedData{t: t, binary: binary, nodes: nodes}
					d.write()
					before := d.replicas()
					replaceNodes(t, nodes, end)
					if after := d.replicas(); !slices.Equal(before, after) {
						t.Errorf("the replicas were\n%s\nand are\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
					}
					d.check()
				})
			}
		}
	}
}

// releasedData holds what a client knows about the records that it wrote to the released
// version.
type releasedData struct {
	t      *testing.T
	binary string
	nodes  live.Cluster

	records map[releasedPartition]map[int64]string // values of the records, by partition and offset
	starts  map[releasedPartition]int64
	retries []releasedRetry
}

type releasedPartition struct {
	topic  string
	number int32
}

// releasedRetry is a batch that an idempotent producer wrote to the released version, and its offset.
// The test sends the batch again to the current version.
type releasedRetry struct {
	releasedPartition
	batch  []byte
	offset int64
}

var releasedPartitions = []releasedPartition{{"text", 0}, {"text", 1}, {"alone", 0}, {"alone", 1}, {"alone", 2}}

func (d *releasedData) connect() *adapter.Client {
	d.t.Helper()
	cfg := clientConfig(10 * time.Second)
	c, err := adapter.Connect(d.t.Context(), []string{d.nodes[0].Config.Listen}, cfg)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(c.Close)
	return c
}

// write fills several segments of each partition and deletes the oldest records of some. It
// returns right after the last write.
func (d *releasedData) write() {
	d.t.Helper()
	awaitLeader(d.t, d.nodes[0].Config.Listen, nil)
	c := d.connect()
	d.records, d.starts = map[releasedPartition]map[int64]string{}, map[releasedPartition]int64{}
	const batches, trimAt, trimTo = 60, 50, 1234
	for i := range batches {
		for _, p := range releasedPartitions {
			if d.records[p] == nil {
				d.records[p] = map[int64]string{}
			}
			d.produce(c, p, i, i == batches-1)
			if i == trimAt && p.number == 0 {
				releasedCommand(d.t, d.nodes[0], d.binary, fmt.Sprintf("delete-records %s 0 %d", p.topic, trimTo))
				d.starts[p] = trimTo
			}
		}
	}
	for p, start := range d.starts {
		maps.DeleteFunc(d.records[p], func(offset int64, _ string) bool { return offset < start })
	}
}

// produce writes batch i to a partition. If `last` is set, it keeps the batch to send it again
// later.
func (d *releasedData) produce(c *adapter.Client, p releasedPartition, i int, last bool) {
	d.t.Helper()
	var lines [][]byte
	for n := range batchLines {
		lines = append(lines, []byte(p.topic+strconv.Itoa(int(p.number))+textLine(i*batchLines+n)))
	}
	batch := build(lines)
	again := slices.Clone(batch)
	r, err := c.ProduceOnce(d.t.Context(), p.topic, p.number, batch, time.Minute)
	if err != nil || r.Err != engine.None {
		d.t.Fatal(r.Err, err)
	}
	for n, line := range lines {
		d.records[p][r.BaseOffset+int64(n)] = string(line)
	}
	if last {
		record.SetProducer(again, c.ProducerID(), 0, int32(i*batchLines))
		d.retries = append(d.retries, releasedRetry{p, again, r.BaseOffset})
	}
}

// replicas waits until all replicas serve and are in sync, and returns them with their ids.
func (d *releasedData) replicas() (all []string) {
	d.t.Helper()
	s := awaitStatus(d.t, d.nodes[0].Config.Listen, "whole", func(s *adapter.Status) bool {
		return len(s.Partitions) == len(releasedPartitions) && live.Whole(s)
	})
	for _, p := range s.Partitions {
		for _, r := range p.Held {
			all = append(all, fmt.Sprintf("%s/%d on node %d: replica %d", p.Topic, p.Partition, r.Node, r.Replica))
		}
	}
	slices.Sort(all)
	return all
}

// replaceNodes stops or kills all nodes, and starts the current version in their place.
func replaceNodes(t *testing.T, nodes live.Cluster, end string) {
	t.Helper()
	for _, n := range nodes {
		if end == "killed" {
			n.Kill()
		} else {
			stop(t, n)
		}
	}
	for _, n := range nodes {
		n.Program = program(t)
		startAgain(t, n)
	}
}

// check sends the last batches again, and reads all records with the clients of both versions.
func (d *releasedData) check() {
	d.t.Helper()
	c := d.connect()
	for _, r := range d.retries {
		got, err := c.Produce(d.t.Context(), r.topic, r.number, r.batch, time.Minute)
		if err != nil || got.Err != engine.None || got.BaseOffset != r.offset {
			d.t.Errorf("%s/%d: a batch with offset %d was sent again, and the answer was offset %d, %v, %v", r.topic, r.number, r.offset, got.BaseOffset, got.Err, err)
		}
	}
	for _, p := range releasedPartitions {
		var want []string
		for _, offset := range slices.Sorted(maps.Keys(d.records[p])) {
			want = append(want, fmt.Sprintf("%d:%d\t%s", p.number, offset, d.records[p][offset]))
		}
		args := []string{"consume", p.topic, "--partition", strconv.Itoa(int(p.number)), "--from-beginning", "--to-end", "--offsets", "--server", d.nodes[1].Config.Listen}
		_, current, errs := execute("", args...)
		compareLines(d.t, "the current consume", want, current, errs)
		old, err := exec.Command(d.binary, args...).Output()
		compareLines(d.t, "the released consume", want, string(old), fmt.Sprint(err))
	}
}

// compareLines reports the first line that differs.
func compareLines(t *testing.T, what string, want []string, text, errs string) {
	t.Helper()
	got := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i := range max(len(want), len(got)) {
		if i >= len(want) || i >= len(got) || want[i] != got[i] {
			t.Errorf("%s prints %d lines, want %d; line %d is %.80q, want %.80q; %s", what, len(got), len(want), i+1, at(got, i), at(want, i), errs)
			return
		}
	}
}

func at(lines []string, i int) string {
	if i < len(lines) {
		return lines[i]
	}
	return ""
}
