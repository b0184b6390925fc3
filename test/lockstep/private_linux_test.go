package lockstep_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
)

// eachFile calls visit for a directory and all that it contains.
func eachFile(t *testing.T, dir string, visit func(name string, mode fs.FileMode)) {
	t.Helper()
	succeeds(t, filepath.Walk(dir+"/", func(name string, info fs.FileInfo, err error) error {
		if err == nil {
			visit(name, info.Mode())
		}
		return err
	}))
}

// openToAll gives the files of a directory the modes that earlier releases gave them.
func openToAll(t *testing.T, dir string) {
	t.Helper()
	eachFile(t, dir, func(name string, mode fs.FileMode) { succeeds(t, os.Chmod(name, mode|0o044|mode&0o100>>6)) })
}

func allPrivate(t *testing.T, dir string) {
	t.Helper()
	eachFile(t, dir, func(name string, mode fs.FileMode) {
		if mode&0o077 != 0 {
			t.Errorf("%s has the mode %v", name, mode)
		}
	})
}

func hasMode(t *testing.T, name string, want fs.FileMode) {
	t.Helper()
	info, err := os.Stat(name)
	succeeds(t, err)
	if info.Mode().Perm() != want {
		t.Errorf("%s has the mode %v instead of %v", name, info.Mode(), want)
	}
}

func TestDirectoriesAndBackupsArePrivate(t *testing.T) {
	b := newBanks(t, 1, 1)
	dir := b.configs[0].Dir
	b.start(1)
	b.pay(1, "saved", 1)
	backups := t.TempDir()
	file, err := os.Create(filepath.Join(backups, "backup"))
	succeeds(t, err)
	defer file.Close()
	noErrors(t, os.Chmod(backups, 0o755), file.Chmod(0o644), b.nodes[0].Backup(b.ctx, file))
	hasMode(t, file.Name(), 0o600)
	hasMode(t, backups, 0o755)
	saved := b.backup(1)
	b.stop(1)
	allPrivate(t, dir)

	succeeds(t, os.CopyFS(filepath.Join(dir, "data.before-recovery"), os.DirFS(filepath.Join(dir, "data"))))
	openToAll(t, dir)
	b.start(1)
	b.pay(1, "after the upgrade", 2)
	b.stop(1)
	allPrivate(t, dir)

	noErrors(t, os.RemoveAll(filepath.Join(dir, "data.before-recovery")), os.Mkdir(filepath.Join(dir, "site"), 0o700))
	openToAll(t, dir)
	b.start(1)
	b.stop(1)
	allPrivate(t, filepath.Join(dir, "data"))
	hasMode(t, filepath.Join(dir, "data.lockstep.yaml"), 0o600)
	hasMode(t, dir, 0o745) // the program has files of its own there

	other := newBanks(t, 1, 1)
	parent := filepath.Join(t.TempDir(), "new")
	other.configs[0].Dir = filepath.Join(parent, "node")
	succeeds(t, other.restore(saved))
	allPrivate(t, parent)
}

func TestOnlyADataDirectoryBecomesPrivate(t *testing.T) {
	dir := t.TempDir()
	c := adapter.Config{
		Cluster: 1, Node: 1, Data: dir, FirstNodes: []uint64{1},
		Nodes: []adapter.NodeConfig{{ID: 1, Address: local(t, 1)[0].Nodes[0]}},
	}
	foreign := filepath.Join(dir, "journal")
	noErrors(t, os.Chmod(dir, 0o755), os.Mkdir(foreign, 0o755))
	refuses(t, adapter.Format(t.Context(), c, false), "is not empty")
	hasMode(t, dir, 0o755)
	noErrors(t, os.Remove(foreign), adapter.Format(t.Context(), c, false))
	allPrivate(t, dir)
}
