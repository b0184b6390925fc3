package osenv

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

const largeBytes = 3*freeStepBytes + 1

// largeFile makes a file that takes several steps to free, and returns its path.
func largeFile(t *testing.T, dir, name string) string {
	name = filepath.Join(dir, name)
	if err := errors.Join(os.WriteFile(name, nil, 0o644), os.Truncate(name, largeBytes)); err != nil {
		t.Error(err)
	}
	return name
}

// unlinkedSizes returns the sizes of the removed files of a directory that this process still has open.
func unlinkedSizes(dir string) (sizes []int64) {
	descriptors, _ := filepath.Glob("/proc/self/fd/*")
	for _, fd := range descriptors {
		name, _ := os.Readlink(fd)
		info, err := os.Stat(fd)
		if err == nil && strings.HasPrefix(name, dir) && strings.HasSuffix(name, "(deleted)") {
			sizes = append(sizes, info.Size())
		}
	}
	return sizes
}

func removeSlowly(task *env.Task, d *Disk, name string) error {
	return task.AwaitError(func(done func(error)) { d.RemoveSlowly(name, done) })
}

func TestASlowRemovalFreesInStepsAndDelaysNothingElse(t *testing.T) {
	dir := t.TempDir()
	largeFile(t, dir, "old")
	OnDisk(t, dir, func(task *env.Task, d *Disk) {
		d.ampleBytes = 0
		release := holdPacer(&d.pacer)
		defer release()
		var sizes []int64
		d.pacer.add(laneWrite, &testChore{do: func() bool { // it takes turns with the removal
			open := unlinkedSizes(dir)
			sizes = append(sizes, open...)
			return len(open) > 0
		}})
		ended := false
		d.RemoveSlowly("old", func(err error) {
			if open := unlinkedSizes(dir); err != nil || len(open) > 0 {
				t.Errorf("the removal has ended with %v, and left %v bytes", err, open)
			}
			ended = true
		})
		if _, err := task.Open(d, "old", env.OpenNew); err != nil || ended {
			t.Errorf("creating the name again: %v; the removal has ended: %v", err, ended)
		}
		release()
		for awaitPacer(task, d); !ended; {
			task.Sleep(d.loop, time.Millisecond)
		}
		if want := []int64{largeBytes, 2*freeStepBytes + 1, freeStepBytes + 1, 1}; !slices.Equal(sizes, want) {
			t.Errorf("the file had the sizes %v, want %v", sizes, want)
		}
	})
}

func TestASlowRemovalLeavesTheFileToItsOtherUsers(t *testing.T) {
	dir := t.TempDir()
	backup := filepath.Join(dir, "backup")
	if err := os.Link(largeFile(t, dir, "linked"), backup); err != nil {
		t.Fatal(err)
	}
	reader, err := os.Open(largeFile(t, dir, "read"))
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	OnDisk(t, dir, func(task *env.Task, d *Disk) {
		d.ampleBytes = 0
		if err := errors.Join(removeSlowly(task, d, "linked"), removeSlowly(task, d, "read")); err != nil {
			t.Error(err)
		}
	})
	if info, err := os.Stat(backup); err != nil || info.Size() != largeBytes {
		t.Errorf("the hard link has changed: %v, %v", info, err)
	}
	if info, err := reader.Stat(); err != nil || info.Size() != largeBytes {
		t.Errorf("the open file has changed: %v, %v", info, err)
	}
}

func TestANearlyFullDiskFreesAtOnce(t *testing.T) {
	for name, fill := range map[string]func(*Disk){
		"little is free": func(d *Disk) { d.ampleBytes = math.MaxUint64 },
		"over its quota": func(d *Disk) {
			d.ampleBytes = 0
			d.tally.add(&operation{verb: verbWrite, err: env.ErrNoSpace}, "log", 0)
		},
	} {
		dir := t.TempDir()
		largeFile(t, dir, "old")
		OnDisk(t, dir, func(task *env.Task, d *Disk) {
			fill(d)
			defer holdPacer(&d.pacer)()
			if err := removeSlowly(task, d, "old"); err != nil || len(unlinkedSizes(dir)) > 0 {
				t.Errorf("%s: the removal returned %v, and left %v bytes", name, err, unlinkedSizes(dir))
			}
		})
	}
}

func TestSlowRemovalsKeepFewDescriptorsAndNoneAfterClose(t *testing.T) {
	dir := t.TempDir()
	OnDisk(t, dir, func(task *env.Task, d *Disk) {
		d.ampleBytes = 0
		release := holdPacer(&d.pacer)
		go func() {
			<-d.closing
			release()
		}()
		for i := range mostUnlinked + 3 {
			largeFile(t, dir, fmt.Sprint(i))
			d.RemoveSlowly(fmt.Sprint(i), func(error) {})
		}
		names, err := task.List(d, "")
		if open := len(unlinkedSizes(dir)); err != nil || slices.Contains(names, "0") || open != mostUnlinked {
			t.Errorf("%d files are open, and the directory has %v, %v", open, names, err)
		}
	})
	if open := unlinkedSizes(dir); len(open) > 0 {
		t.Errorf("%d files are open after Close", len(open))
	}
}

func TestAFileDoesNotShrinkUnlessItsNameIsDurablyGone(t *testing.T) {
	dir := t.TempDir()
	largeFile(t, dir, "old")
	OnDisk(t, dir, func(task *env.Task, d *Disk) {
		d.ampleBytes = 0
		_ = d.dirSyncs.run(func() error { return errors.New("lost") })
		f := d.holdLarge("old")
		f.done = func(error) {}
		if err := d.root.Remove("old"); err != nil {
			t.Error(err)
		}
		if f.step(false) || f.size != largeBytes {
			t.Errorf("the file has shrunk to %d bytes", f.size)
		}
		if err := task.SyncDir(d, ""); !errors.Is(err, env.ErrIO) {
			t.Errorf("after a failed sync in the background, SyncDir returns %v", err)
		}
	})
}
