package adapter_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestOnlyCertificatesForKnownHostsAreNodes gives a service a server certificate of the cluster's authority. The
// service is an ordinary user, until a node with its host is announced.
func TestOnlyCertificatesForKnownHostsAreNodes(t *testing.T) {
	t.Parallel()
	all := secured(t, 2)
	authority, files := certified(t, all)
	for i := range all {
		all[i].Security.NodeSecret = ""
	}
	formatAll(t, all)
	start(t, all)
	root := adapter.WithLogin(withTLS(t, files), adapter.Login{User: "admin", Password: adminPassword})
	a := awaitAdmin(root, t, all[0])
	if err := authority.Issue("orders", []string{"127.0.0.2"}, files.Certificate, files.Key); err != nil {
		t.Fatal(err)
	}
	service := withTLS(t, files)
	create := func() error {
		_, err := awaitAdmin(service, t, all[0]).Do(service, metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1})
		return err
	}
	if err := create(); err == nil || !strings.Contains(err.Error(), "no access rule") {
		t.Fatalf("a service without rules creates a topic: %v", err)
	}
	s, err := rpc.Status(service, all[0].Listen)
	namesUsers := func(one rpc.Setting) bool { return one.Key == rpc.SuperUsersKey }
	if err != nil || slices.ContainsFunc(s.Settings, namesUsers) {
		t.Errorf("a service without rules gets the settings %v, %v", s.Settings, err)
	}

	third := all[0]
	third.Node = 3
	third.Data = filepath.Join(t.TempDir(), "data")
	third.Listen = strings.Replace(livetest.Address(t), "127.0.0.1", "127.0.0.2", 1)
	third.Nodes = append(slices.Clone(third.Nodes), adapter.NodeConfig{ID: 3, Address: third.Listen})
	third.TLS = adapter.TLSConfig{Certificate: files.Certificate, Key: files.Key, Authority: files.Authority}
	err = adapter.Format(t.Context(), third, false)
	if !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "adapter node add") {
		t.Fatalf("a node that was not announced is formatted: %v", err)
	}
	if _, err := a.Do(root, metadata.RegisterNode{Node: 3, Address: third.Listen}); err != nil {
		t.Fatal(err)
	}
	if !livetest.Eventually(func() bool {
		err = adapter.Format(t.Context(), third, false)
		return err == nil
	}) {
		t.Errorf("a node that was announced is not formatted: %v", err)
	}
}

// awaitAdmin returns an Admin once the cluster has its first user, and can check logins.
func awaitAdmin(ctx context.Context, t *testing.T, c adapter.Config) (a *adapter.Admin) {
	t.Helper()
	var err error
	if !livetest.Eventually(func() bool {
		a, err = adapter.NewAdmin(ctx, []string{c.Listen})
		return err == nil
	}) {
		t.Fatal(err)
	}
	return a
}
