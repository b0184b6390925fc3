package adapter_test

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestOneOpenNodeAmongNodesWithLogins checks that the status shows such a node, and that a new node does not follow it.
func TestOneOpenNodeAmongNodesWithLogins(t *testing.T) {
	t.Parallel()
	all := secured(t, 2)
	all[0].Security.Authentication = "none"
	formatAll(t, all)
	start(t, all)
	ctx := loggedIn(t, all)
	a := awaitAdmin(ctx, t, all[1])
	var differences []adapter.SettingStatus
	if !livetest.Eventually(func() bool {
		differences = a.Status(ctx).Differences
		return len(differences) == 1 && differences[0].Key == "security.authentication"
	}) {
		t.Fatalf("the status has the differences %v", differences)
	}
	c := all[0]
	c.Security = adapter.SecurityConfig{}
	if !a.Protect(ctx, &c) || c.Validate() != nil {
		t.Errorf("the configuration of a new node is incomplete: %v", c.Validate())
	}
	s := c.Security
	if s.Authentication != "required" || s.NodeSecret == "" || !slices.Equal(s.SuperUsers, []string{"admin"}) {
		t.Errorf("a new node gets the section %+v", s)
	}
}
