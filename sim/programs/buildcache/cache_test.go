package buildcache

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// withEachLock runs a test with this system's way to lock a folder, and with that of Windows.
func withEachLock(t *testing.T, test func(*testing.T, Cache)) {
	usual := lockBeside
	defer func() { lockBeside = usual }()
	for _, beside := range slices.Compact([]bool{usual, true}) {
		lockBeside = beside
		t.Run(fmt.Sprint("beside=", beside), func(t *testing.T) { test(t, Cache(t.TempDir())) })
	}
}

func enter(t *testing.T, c Cache, name string, access Access) *Folder {
	t.Helper()
	f, err := c.Enter(t.Context(), name, access, func() { t.Fatalf("%s is locked", name) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Leave)
	return f
}

func TestTheCacheKeepsWhatIsNewOrInUse(t *testing.T) {
	withEachLock(t, func(t *testing.T, c Cache) {
		folders := []struct { // the oldest first
			name         string
			inUse, stays bool
		}{
			{name: "notes", stays: true},
			{name: Build + Digest([]byte("held")), inUse: true, stays: true},
			{name: Test + Digest([]byte("running")), inUse: true, stays: true},
			{name: Build + Digest([]byte("old"))},
			{name: Test + Digest([]byte("old"))},
			{name: Cluster + Digest([]byte("new")), stays: true},
		}
		for i, want := range folders {
			f, used := enter(t, c, want.name, Shared), time.Now().Add(time.Duration(i-10)*time.Hour)
			if !want.inUse {
				f.Leave()
			}
			err := os.WriteFile(filepath.Join(f.Path, "file"), []byte(strings.Repeat("x", 100_000)), 0o600)
			if err = errors.Join(err, os.Chtimes(f.Path, used, used)); err != nil {
				t.Fatal(err)
			}
		}
		c.trim(builtFolder, 150_000)
		for _, want := range folders {
			if _, err := os.Stat(filepath.Join(string(c), want.name)); (err == nil) != want.stays {
				t.Errorf("%+v: %v", want, err)
			}
		}
	})
}

func TestImagesThatShareAllFilesDoNotPileUp(t *testing.T) {
	const images, files, limit = 12, 10, 50 * linkBytes
	c := Cache(t.TempDir())
	content := filepath.Join(t.TempDir(), "content")
	if err := os.WriteFile(content, make([]byte, 10*linkBytes), 0o600); err != nil {
		t.Fatal(err)
	}
	for i := range byte(images) {
		f := enter(t, c, Image+Digest([]byte{i}), Shared)
		f.Leave()
		for n := range files {
			if err := os.Link(content, filepath.Join(f.Path, fmt.Sprint(n))); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.trim(imageFolder, limit)
	if left, _ := filepath.Glob(filepath.Join(string(c), "*", "0")); len(left) < 3 || len(left) > 4 { // folders have a size, too
		t.Errorf("%d of %d images are left", len(left), images)
	}
}

func TestABuilderWaitsForAllUsers(t *testing.T) {
	withEachLock(t, func(t *testing.T, c Cache) {
		first, second := enter(t, c, "folder", Shared), enter(t, c, "folder", Shared)
		first.Leave()
		ctx, giveUp := context.WithCancel(t.Context())
		if _, err := c.Enter(ctx, "folder", Exclusive, giveUp); !errors.Is(err, context.Canceled) {
			t.Fatalf("a builder has not waited for the lock: %v", err)
		}
		f, err := c.Enter(t.Context(), "folder", Exclusive, second.Leave)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Leave()
		if _, err := lock(f.Path, Shared); !errors.Is(err, errLocked) {
			t.Errorf("the builder is not alone: %v", err)
		}
	})
}

func TestAFolderThatWasRemovedIsMadeAgain(t *testing.T) {
	withEachLock(t, func(t *testing.T, c Cache) {
		trimmed := enter(t, c, "folder", Exclusive)
		f, err := c.Enter(t.Context(), "folder", Shared, func() {
			_ = os.Remove(trimmed.Path)
			if !trimmed.removed() {
				t.Error("the removal goes unnoticed")
			}
			trimmed.Leave()
		})
		if err != nil {
			t.Fatal(err)
		}
		defer f.Leave()
		if _, err := os.Stat(f.Path); err != nil {
			t.Error(err)
		}
	})
}
