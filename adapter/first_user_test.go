package adapter_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
)

// TestNoClientComesBeforeTheFirstUser lets a super user with a certificate add a user as soon as a new cluster serves.
func TestNoClientComesBeforeTheFirstUser(t *testing.T) {
	t.Parallel()
	all := secured(t, 3)
	_, client := certified(t, all)
	for i := range all {
		all[i].TLS.Clients, all[i].TLS.Peers = "accept", "accept"
		all[i].Security.SuperUsers = []string{"admin", "CN=client"}
	}
	formatAll(t, all)
	start(t, all)
	ctx := withTLS(t, client)
	admin, err := adapter.NewAdmin(ctx, []string{all[0].Nodes[0].Address})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Do(ctx, adapter.NewPassword("other", "another password")); err != nil {
		t.Fatal(err)
	}
	state, err := admin.Cluster(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if state.Users().Find("admin") == nil {
		t.Error("the cluster has a user, but not the one of firstPassword")
	}
}
