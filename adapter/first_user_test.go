package adapter_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestFirstUser lets a super user with a certificate add a user after the first node has seen the cluster without
// users, and before it has created the configured one.
func TestFirstUser(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := secured(t, 3)
	_, client := certified(t, all)
	passwordFile := all[0].Security.FirstPassword
	for i := range all {
		all[i].Security.FirstPassword = "" // the test chooses the moment
		all[i].TLS.Clients, all[i].TLS.Peers = "accept", "accept"
		all[i].Security.SuperUsers = []string{"admin", "CN=client"}
	}
	formatAll(t, all)
	var log syncBuffer
	begin := func(i int) *adapter.Node {
		n, err := adapter.Start(all[i], slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(n.Kill)
		return n
	}
	first := begin(0)
	begin(1)
	begin(2)
	if !livetest.Eventually(func() bool { return first.SeesNoUsers(t.Context()) }) {
		t.Fatal("the node does not learn that the cluster has no users")
	}
	ctx := withTLS(t, client)
	admin, err := adapter.NewAdmin(ctx, []string{all[0].Nodes[1].Address})
	if err != nil {
		t.Fatal(err)
	}
	do := func(c metadata.Command) {
		if !livetest.Eventually(func() bool { _, err = admin.Do(ctx, c); return err == nil }) {
			t.Fatal(err)
		}
	}
	do(adapter.NewPassword("other", "another password"))
	go first.CreateFirstUser(adminPassword) // it ends with the node
	loggedIn(t, all)

	// A restart does not bring back a user who was removed.
	do(metadata.AlterUser{Name: "admin", Remove: access.Mechanisms()})
	first.Kill()
	all[0].Security.FirstPassword = passwordFile
	begin(0)
	if !livetest.Eventually(func() bool { return strings.Contains(log.String(), "security.firstPassword has no effect") }) {
		t.Errorf("the node does not say that it leaves the users alone:\n%s", &log)
	}
}
