package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// fileSystems are the kinds of file systems that are tested with a full disk: tmpfs is in memory,
// ext4 overwrites data in place, and btrfs writes overwritten data to a new place.
var fileSystems = []string{"tmpfs", "ext4", "btrfs"}

// onEach runs a test on each kind of file system.
func onEach(t *testing.T, test func(t *testing.T, kind string)) {
	t.Helper()
	onlyLive(t)
	for _, kind := range fileSystems {
		t.Run(kind, func(t *testing.T) { test(t, kind) })
	}
}

// smallDisk mounts a new file system with a size in MiB. It skips the test if mounting is not
// permitted or the kind of file system is not available.
func smallDisk(t *testing.T, kind string, size int64) string {
	t.Helper()
	dir := t.TempDir()
	must := func(command ...string) {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Skipf("cannot mount a small %s: %v: %v: %s", kind, command, err, strings.TrimSpace(string(out)))
		}
	}
	if kind == "tmpfs" {
		must("mount", "-t", kind, "-o", fmt.Sprintf("size=%dm", size), kind, dir)
	} else {
		image := filepath.Join(t.TempDir(), "image")
		if err := os.WriteFile(image, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(image, size<<20); err != nil {
			t.Fatal(err)
		}
		must("mkfs."+kind, "-q", image)
		must("mount", "-t", kind, "-o", "loop", image, dir)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "-l", dir).CombinedOutput(); err != nil {
			t.Logf("umount %s: %v: %s", dir, err, out)
		}
	})
	return dir
}

// TestEndToEndADiskWithoutRoomForAJournal checks a new node whose disk has no room for a
// journal file. It must start all the same and report the full disk, and must accept records as soon
// as there is room.
func TestEndToEndADiskWithoutRoomForAJournal(t *testing.T) {
	onlyLive(t)
	small, probed := smallDisk(t, "tmpfs", 3), livetest.Address(t)
	nodes := cluster(t, func(c *adapter.Config) {
		if c.Node == 2 {
			c.Data, c.Admin = filepath.Join(small, "data"), probed
		}
	})
	awaitStatus(t, nodes[0].Config.Listen, "started on a full disk", func(s *adapter.Status) bool {
		return s.Nodes[1].Ready && s.Nodes[1].Full && s.Nodes[1].ShortOf == ""
	})
	awaitReadyz(t, probed, "the disk is full")
	if out, err := exec.Command("mount", "-o", "remount,size=200m", small).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	awaitStatus(t, nodes[0].Config.Listen, "whole", live.Whole)
	awaitReadyz(t, probed, "ok")
}

// awaitReadyz waits until the answer of /readyz begins with a text.
func awaitReadyz(t *testing.T, admin, want string) {
	t.Helper()
	var body []byte
	if !livetest.Eventually(func() bool {
		r, err := http.Get("http://" + admin + "/readyz")
		if err != nil {
			return false
		}
		defer r.Body.Close()
		body, err = io.ReadAll(r.Body)
		return err == nil && strings.HasPrefix(string(body), want) && (r.StatusCode == http.StatusOK) == (want == "ok")
	}) {
		t.Fatalf("/readyz answers %q, want %q", body, want)
	}
}

// TestEndToEndAFullDisk checks that a cluster keeps serving when the disk of one node becomes full
// under load. This node must report its full disk, transfer its leadership to other nodes, and
// serve again without a restart once there is room.
func TestEndToEndAFullDisk(t *testing.T) { onEach(t, aFullDisk) }

func aFullDisk(t *testing.T, kind string) {
	small, probed := smallDisk(t, kind, 200), livetest.Address(t)
	nodes := cluster(t, func(c *adapter.Config) {
		c.Tuning.SegmentBytes, c.Tuning.CheckpointBytes = 256<<10, 512<<10
		c.Tuning.JournalFileBytes = 4 << 20
		if c.Node == 2 {
			c.Data, c.Admin = filepath.Join(small, "data"), probed
		}
	})
	const lines = 90_000
	x := newText(t, "live cluster, one disk full", nodes, lines)
	x.send(0, lines/9)
	ballast := filepath.Join(small, "ballast")
	if err := fillUp(ballast); err != nil {
		t.Fatal(err)
	}
	sent := lines / 9
	full := func(s *adapter.Status) bool {
		return s.Nodes[1].Full && s.Partitions[0].Leader != 2 && s.Partitions[0].Leader != 0
	}
	for {
		if s, err := status(nodes[0].Config.Listen); err == nil && full(&s) {
			break
		}
		if sent >= lines/3*2 {
			t.Fatal("the status never reported a full disk")
		}
		x.send(sent, sent+batchLines)
		sent += batchLines
	}
	t.Logf("end-to-end: node 2 reported a full disk after %d lines", sent)
	awaitReadyz(t, probed, "the disk is full")
	x.send(sent, lines/3*2+batchLines)
	sent = lines/3*2 + batchLines
	if !nodes[1].Process().Running() {
		t.Error("node 2 has exited")
	}
	nodes[1].Kill()
	startAgain(t, nodes[1])
	awaitStatus(t, nodes[0].Config.Listen, "up on a full disk", func(s *adapter.Status) bool { return s.Nodes[1].Up })
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	awaitStatus(t, nodes[0].Config.Listen, "whole", live.Whole)
	awaitReadyz(t, probed, "ok")
	nodes[2].Kill()
	x.send(sent, lines)
	if !nodes[1].Process().Running() {
		t.Error("node 2 has exited")
	}
	x.judge()
}

// fillUp writes to a file until the disk is full.
func fillUp(file string) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	defer f.Close()
	for block := make([]byte, 64<<10); len(block) > 0; block = block[:len(block)/2] {
		for {
			if _, err := f.Write(block); err != nil {
				break
			}
		}
	}
	if info, err := f.Stat(); err != nil || info.Size() == 0 {
		return errors.New("the disk was already full")
	}
	return nil
}

// TestEndToEndDeletingRecordsFreesAFullDisk checks that deleting records, or a whole topic, makes
// room again after records have filled the disk of a cluster of one node.
func TestEndToEndDeletingRecordsFreesAFullDisk(t *testing.T) { onEach(t, aDiskFullOfRecords) }

func aDiskFullOfRecords(t *testing.T, kind string) {
	port := strconv.Itoa(livetest.Port(t, 2))
	server := "127.0.0.1:" + port
	startDev(t, server, "dev", "--dir", filepath.Join(smallDisk(t, kind, 720), "data"), "--nodes", "1", "--port", port, "--kafka-port", "0")
	run := func(stdin, line string) (code int, text string) {
		code, out, errs := execute(stdin, append(strings.Fields(line), "--server", server)...)
		return code, out + errs
	}
	do := func(stdin, line string) {
		t.Helper()
		if code, text := run(stdin, line); code != 0 {
			t.Fatalf("adapter %s: exit code %d: %s", line, code, text)
		}
	}
	much := strings.Repeat(strings.Repeat("x", 60_000)+"\n", 12_000) // as much as the whole disk
	do("", "topic create raft --set segment.bytes=8MiB")
	do("", "topic create alone --set segment.bytes=8MiB --unreplicated")
	do("", "topic create other")
	for _, topic := range []string{"raft", "alone"} {
		for _, remedy := range []string{"delete-records " + topic + " 0 end", "topic delete " + topic} {
			if code, text := run(much, "produce --timeout 3s "+topic); code != 1 || !strings.Contains(text, "KAFKA_STORAGE_ERROR") {
				t.Fatalf("%s on a disk that is too small: exit code %d: %s", topic, code, text)
			}
			awaitStatus(t, server, "full", func(s *adapter.Status) bool { return s.Nodes[0].Full })
			do("", remedy)
			awaitStatus(t, server, "free", func(s *adapter.Status) bool { return !s.Nodes[0].Full })
			do("a\n", "produce other")
			t.Logf("end-to-end: a disk full of topic %s's records: adapter %s: it takes records again", topic, remedy)
		}
	}
}

// TestFullFileSystemsAgainAndAgain fills a disk, restarts its node, deletes records and writes again. What a full file
// system refuses depends on the layout of its directories and on races, so one round proves little.
func TestFullFileSystemsAgainAndAgain(t *testing.T) {
	onlyLive(t)
	if os.Getenv("LOCKSTEP_LONG") == "" {
		t.Skip("set LOCKSTEP_LONG=1 to run it")
	}
	for _, kind := range []string{"ext4", "xfs"} {
		t.Run(kind, func(t *testing.T) { fillAgainAndAgain(t, smallDisk(t, kind, 300)) })
	}
}

func fillAgainAndAgain(t *testing.T, disk string) {
	nodes, err := live.New(t.TempDir(), program(t), 1)
	if err != nil {
		t.Fatal(err)
	}
	node := nodes[0]
	node.Config.Data = filepath.Join(disk, "data")
	node.Config.Tuning = adapter.TuningConfig{
		JournalFileBytes: 4 << 20, JournalMaxBytes: 32 << 20, CheckpointBytes: 4 << 20,
	}
	t.Cleanup(nodes.Kill)
	if err := nodes.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	server := node.Config.Listen
	run := func(stdin, line string) (ok bool, text string) {
		code, out, errs := execute(stdin, append(strings.Fields(line), "--server", server)...)
		return code == 0, out + errs
	}
	soon := func(round int, stdin, line string) {
		t.Helper()
		var ok bool
		var text string
		if !livetest.Eventually(func() bool { ok, text = run(stdin, line); return ok }) {
			t.Fatalf("round %d: adapter %s: %s\n%s", round, line, text, nodes.Output())
		}
	}
	records := strings.Repeat(strings.Repeat("x", 999)+"\n", 24_000)
	ballast := filepath.Join(disk, "ballast")
	soon(0, "", "topic create t --set segment.bytes=4MiB")
	for round := range 20 {
		soon(round, records, "produce t")
		if err := fillUp(ballast); err != nil {
			t.Fatal(err)
		}
		run(records+records, "produce --timeout 1s t") // it takes what room is left
		awaitStatus(t, server, "full", func(s *adapter.Status) bool { return s.Nodes[0].Full })
		if round%2 == 0 {
			_ = node.Stop(t.Context()) // it may report that its last checkpoints had no room
		} else {
			node.Kill()
		}
		startAgain(t, node)
		soon(round, "", "delete-records t 0 end")
		soon(round, "a\n", "produce --timeout 2s t")
		if err := os.Remove(ballast); err != nil {
			t.Fatal(err)
		}
	}
}
