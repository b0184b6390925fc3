package lockstep_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

const listAllNodes = "list all nodes of the other cluster in Config.Nodes"

// grownFromOne returns a cluster that has grown to three nodes. Node 1 has lost its disk, and lists only itself.
func grownFromOne(t *testing.T) *banks {
	b := newBanks(t, 1, 1)
	b.start(1)
	b.pay(1, "alone", 1)
	b.list(3)
	b.startAll(2, 3)
	b.surviveLossOf(1, 2, 2)
	b.erase(1)
	b.configs[0].Nodes = b.addresses[:1]
	return b
}

func TestALoneNodeBeginsNoClusterBesideItsOwn(t *testing.T) {
	t.Parallel()
	b := grownFromOne(t)
	n, err := lockstep.Start(b.ctx, b.configs[0], newBank)
	if err == nil {
		if balance, err := n.Propose(b.ctx, "account 0", transfer{To: "account 0", Amount: 1}); err == nil {
			_ = n.Stop(b.ctx)
			t.Fatalf("the node acknowledges a balance of %d", balance)
		}
		err = awaitEnd(b, n)
	}
	refuses(t, err, listAllNodes)

	b.stopAll()
	refuses(t, ending(b, b.configs[0]), listAllNodes)

	b.list(3)
	b.startAll(1, 2, 3)
	b.pay(1, "replaced", 3)
}

func TestAClusterThatALoneNodeHasBegunEndsWhenItsOwnReturns(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := grownFromOne(t)
	b.stopAll()
	lone := b.start(1)
	b.pay(1, "beside", 1)
	b.nodes[0] = nil
	b.startAll(2, 3)
	refuses(t, awaitEnd(b, lone), listAllNodes)

	b.list(3)
	refuses(t, ending(b, b.configs[0]), listAllNodes)

	// The clusters must not mix even if the node knows neither of the call nor its own token.
	note := filepath.Join(b.configs[0].Dir, "data.lockstep.yaml")
	claim := filepath.Join(b.configs[0].Dir, "data", "claimed")
	text, err := os.ReadFile(note)
	if err != nil {
		t.Fatal(err)
	}
	text = regexp.MustCompile(`(?m)^token:.*\n( .*\n)*`).ReplaceAll(text, nil)
	if err := errors.Join(os.WriteFile(note, text, 0o600), os.Remove(claim)); err != nil {
		t.Fatal(err)
	}
	refuses(t, ending(b, b.configs[0]), listAllNodes)
	b.pay(2, "unharmed", 3)

	b.erase(1)
	b.start(1)
	b.pay(1, "replaced", 4)
}
