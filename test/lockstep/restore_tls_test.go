package lockstep_test

import (
	"path/filepath"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestRestoreWithTLS checks that nodes with TLS are not taken for absent ones: by a restore, by an old node, by one
// that joins, and by "adapter recover", which has only the directory.
func TestRestoreWithTLS(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b, dir := newBanks(t, 2, 1), t.TempDir()
	files := adapter.TLSConfig{Certificate: filepath.Join(dir, "node"), Key: filepath.Join(dir, "key"), Authority: filepath.Join(dir, "authority")}
	authority, err := secure.NewAuthority("banks")
	succeeds(t, err)
	succeeds(t, authority.Write(files.Authority))
	succeeds(t, authority.Issue("bank", []string{"127.0.0.1"}, files.Certificate, files.Key))
	b.configs[0].TLS, b.configs[1].TLS = files, files
	b.startAll(1, 2)
	b.pay(1, "saved", 1)
	saved := b.backup(2)
	b.stop(1)
	b.erase(1)
	refuses(t, b.restore(saved), "stop all nodes of the old cluster first")
	b.stop(2)
	succeeds(t, b.restore(saved))
	b.start(1)
	refuses(t, ending(b, b.configs[1]), replaced)
	b.erase(2)
	b.start(2)
	b.pay(2, "restored", 2)
	b.stop(1)
	c, err := adapter.LoadDirectory(b.configs[0].Dir)
	succeeds(t, err)
	refuses(t, adapter.Recover(b.ctx, c, func(engine.Remains) error { return nil }), "node 2 answers, so it is not lost")
}
