package lockstep_test

import (
	"path/filepath"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/secure"
)

func TestAnOpenPortNeedsAChoice(t *testing.T) {
	t.Parallel()
	cfg := lockstep.Config{Dir: t.TempDir(), Node: 1, Nodes: []string{livetest.Address(t)}, Listen: "192.0.2.7:9101"}
	_, err := lockstep.Start(limited(t), cfg, newSum)
	refuses(t, err, "Config.TrustNetwork")
}

func TestTLSAdmitsOnlyAdministratorsWithACertificate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files := adapter.ClientTLS{
		Certificate: filepath.Join(dir, "crt"), Key: filepath.Join(dir, "key"), Authority: filepath.Join(dir, "ca"),
	}
	authority, err := secure.NewAuthority("sums")
	succeeds(t, err)
	succeeds(t, authority.Write(files.Authority))
	succeeds(t, authority.Issue("sum", []string{"127.0.0.1"}, files.Certificate, files.Key))
	for _, trusted := range []bool{false, true} {
		cfg := lockstep.Config{Dir: t.TempDir(), Node: 1, Nodes: []string{livetest.Address(t)}, TrustNetwork: trusted}
		cfg.TLS = adapter.TLSConfig{Certificate: files.Certificate, Key: files.Key, Authority: files.Authority}
		n, err := lockstep.Start(limited(t), cfg, newSum)
		succeeds(t, err)
		for client, want := range map[adapter.ClientTLS]bool{files: true, {Authority: files.Authority}: trusted} {
			ctx, err := adapter.WithTLS(limited(t), client)
			succeeds(t, err)
			if _, err := adapter.AskStatus(ctx, cfg.Nodes); (err == nil) != want {
				t.Errorf("TrustNetwork %v, certificate %q: %v", trusted, client.Certificate, err)
			}
		}
		succeeds(t, n.Stop(limited(t)))
	}
}
