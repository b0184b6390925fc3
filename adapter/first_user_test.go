package adapter_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestFirstUser lets a super user with a certificate add a user between two attempts of the first node to create
// the configured one. The first attempt fails, because the last node has not started yet.
func TestFirstUser(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := secured(t, 3)
	_, client := certified(t, all)
	for i := range all {
		all[i].TLS.Clients, all[i].TLS.Peers = "accept", "accept"
		all[i].Security.SuperUsers = []string{"admin", "CN=client"}
	}
	all[1].Security.FirstPassword, all[2].Security.FirstPassword = "", ""
	formatAll(t, all)
	var log syncBuffer
	failed, goOn := make(chan struct{}), make(chan struct{})
	hold := sync.OnceFunc(func() {
		close(failed)
		select {
		case <-goOn:
		case <-t.Context().Done():
		}
	})
	options := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.String() == "the first user could not be created yet" {
			hold()
		}
		return a
	}}
	begin := func(i int) *adapter.Node {
		n, err := adapter.Start(all[i], slog.New(slog.NewTextHandler(&log, options)))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(n.Kill)
		return n
	}
	first := begin(0)
	begin(1)
	<-failed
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
	begin(2)
	do(adapter.NewPassword("other", "another password"))
	close(goOn)
	loggedIn(t, all)

	// A restart does not bring back a user who was removed.
	do(metadata.AlterUser{Name: "admin", Remove: access.Mechanisms()})
	first.Kill()
	begin(0)
	if !livetest.Eventually(func() bool { return strings.Contains(log.String(), "security.firstPassword has no effect") }) {
		t.Errorf("the node does not say that it leaves the users alone:\n%s", &log)
	}
}
