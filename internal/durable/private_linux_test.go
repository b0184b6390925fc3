package durable_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep-log/lockstep/internal/durable"
)

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func haveModes(t *testing.T, modes map[string]fs.FileMode) {
	t.Helper()
	for name, want := range modes {
		info, err := os.Stat(name)
		succeed(t, err)
		if info.Mode().Perm() != want {
			t.Errorf("%s has the mode %v instead of %v", name, info.Mode(), want)
		}
	}
}

func TestOnlyTheLinkToTheDirectoryIsFollowed(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	t.Chdir(t.TempDir())
	succeed(t, os.MkdirAll("disk/data/log", 0o777), os.WriteFile("disk/data/log/1", nil, 0o666),
		os.WriteFile("disk/other", nil, 0o666), os.Symlink("../other", "disk/data/other"),
		os.Symlink("disk/data", "link"), durable.MakePrivate("link"))
	haveModes(t, map[string]fs.FileMode{
		"disk": 0o777, "disk/other": 0o666, "disk/data": 0o700, "disk/data/log": 0o700, "disk/data/log/1": 0o600,
	})
}

func TestALeftoverDoesNotGiveAFileItsMode(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, os.WriteFile("key.new", nil, 0o600), os.Chmod("key.new", 0o644), durable.WriteFile("key", nil, 0o600))
	haveModes(t, map[string]fs.FileMode{"key": 0o600})
}

func TestAVolumeThatBelongsToRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can make files of two users")
	}
	const user = 65532
	asUser := func() error {
		result := make(chan error)
		go func() {
			runtime.LockOSThread() // the thread ends with the goroutine
			result <- errors.Join(syscall.Setfsuid(user), durable.MakePrivate("."))
		}()
		return <-result
	}
	defer syscall.Umask(syscall.Umask(0))
	t.Chdir(t.TempDir())
	record := filepath.Join("log", "1")
	succeed(t, os.Chmod(".", 0o777), os.Mkdir("lost+found", 0o700), os.Mkdir("log", 0o755),
		os.WriteFile(record, nil, 0o644))
	if err := asUser(); err == nil || !strings.Contains(err.Error(), "other users have access to "+record) {
		t.Errorf("a file of root that all can read: %v", err)
	}
	succeed(t, os.Chown("log", user, user), os.Chown(record, user, user), asUser())
	haveModes(t, map[string]fs.FileMode{".": 0o777, "log": 0o700, record: 0o600})
}
