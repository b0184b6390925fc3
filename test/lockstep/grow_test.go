package lockstep_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// banks is a cluster of banks in which no node runs at first.
type banks struct {
	*testCluster[*bank, transfer, int]
	ctx       context.Context
	addresses []string
}

const accounts = 12

// newBanks returns a cluster with room for five nodes. Config.Nodes has the first `listed` of them.
func newBanks(t *testing.T, listed, partitions int) *banks {
	const room = 5
	b := &banks{ctx: limited(t), testCluster: &testCluster[*bank, transfer, int]{
		t: t, newState: newBank, configs: lockstep.Local(t.TempDir(), room), nodes: make([]*lockstep.Node[*bank, transfer, int], room),
	}}
	port := livetest.Port(t, room)
	for i := range room {
		b.addresses = append(b.addresses, fmt.Sprintf("127.0.0.1:%d", port+i))
		b.configs[i].Admin, b.configs[i].Partitions, b.configs[i].Tuning.JournalFileBytes = "", partitions, 8<<20
	}
	b.list(listed)
	t.Cleanup(b.stopAll)
	return b
}

// list sets the length of Config.Nodes for the next starts.
func (b *banks) list(nodes int) {
	for i := range b.configs {
		b.configs[i].Nodes = b.addresses[:nodes]
	}
}

func (b *banks) startAll(numbers ...int) {
	b.t.Helper()
	for _, number := range numbers {
		b.start(number)
	}
}

func (b *banks) stopAll() {
	for i, n := range b.nodes {
		if n != nil {
			b.stop(i + 1)
		}
	}
}

func (b *banks) erase(numbers ...int) {
	b.t.Helper()
	for _, number := range numbers {
		if err := os.RemoveAll(b.configs[number-1].Dir); err != nil {
			b.t.Fatal(err)
		}
	}
}

// pay pays 1 into each account, once for each round. The balance must then be `expected`.
func (b *banks) pay(node int, round string, expected int) {
	b.t.Helper()
	for i := range accounts {
		name := fmt.Sprint("account ", i)
		if got, err := b.nodes[node-1].ProposeOnce(b.ctx, name, round+name, transfer{To: name, Amount: 1}); got != expected || err != nil {
			b.t.Fatalf("round %q on node %d: %s has %d instead of %d, %v", round, node, name, got, expected, err)
		}
	}
}

// awaitCopies waits until each state has so many copies that are in sync.
func (b *banks) awaitCopies(copies int) {
	b.t.Helper()
	var running []string
	for i, n := range b.nodes {
		if n != nil {
			running = append(running, b.configs[i].Nodes[i])
		}
	}
	var s adapter.Status
	if !livetest.Eventually(func() bool {
		admin, err := adapter.NewAdmin(b.ctx, running)
		if err != nil {
			return false
		}
		cluster, err := admin.Cluster(b.ctx)
		s = admin.Status(b.ctx)
		for _, p := range s.Partitions {
			if len(p.Replicas) != copies || len(p.ISR) != copies {
				return false
			}
		}
		return err == nil && len(s.Partitions) > 0 && cluster.MovingCount() == 0
	}) {
		b.t.Fatalf("the states do not get %d copies: %+v", copies, s.Sections())
	}
	if len(s.Differences) > 0 {
		b.t.Errorf("the nodes report different settings: %+v", s.Differences)
	}
}

// surviveLossOf stops a node. The others must have the states, and go on.
func (b *banks) surviveLossOf(lost, other, expected int) {
	b.t.Helper()
	b.awaitCopies(3)
	b.stop(lost)
	b.pay(other, fmt.Sprint("without node ", lost), expected)
}

func TestALongerListGrowsTheCluster(t *testing.T) {
	shorttest.Skip(t)
	for name, grow := range map[string]func(b *banks){
		"the old node starts first": func(b *banks) { b.stop(1); b.startAll(1, 2, 3) },
		"the old node starts last":  func(b *banks) { b.stop(1); b.startAll(3, 2, 1) },
		"the old node keeps running": func(b *banks) {
			b.start(2)
			b.awaitCopies(2)
			b.start(3)
		},
		"the old directory has no note": func(b *banks) { // as in the release 741a8ce1
			b.stop(1)
			if err := os.Remove(filepath.Join(b.configs[0].Dir, "data.lockstep.yaml")); err != nil {
				b.t.Fatal(err)
			}
			b.startAll(2, 1, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBanks(t, 1, 2)
			b.start(1)
			b.pay(1, "alone", 1)
			b.list(3)
			grow(b)
			b.pay(3, "grown", 2)
			b.surviveLossOf(1, 2, 3)
		})
	}
}

func TestCopiesFollowUpToThree(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 2, 1)
	b.startAll(1, 2)
	b.pay(1, "two", 1)
	b.list(5)
	b.startAll(5, 4, 3)
	b.pay(4, "five", 2)
	b.awaitCopies(3)
}

// TestTheFirstNodeLosesItsDisk checks that the only first node does not begin its cluster a second time.
func TestTheFirstNodeLosesItsDisk(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 1, 1)
	b.start(1)
	b.pay(1, "alone", 1)
	b.list(3)
	b.startAll(2, 3)
	b.surviveLossOf(1, 2, 2)
	b.stopAll()
	b.erase(1)
	b.startAll(1, 2, 3)
	b.pay(1, "replaced", 3)
	b.awaitCopies(3)
}

func TestNewNodesWithDifferentLists(t *testing.T) {
	b := newBanks(t, 2, 1)
	b.configs[1].Nodes = b.addresses[:3]
	b.start(2)
	if err := ending(b, b.configs[0]); !strings.Contains(err.Error(), "the list must be the same on all nodes when a cluster begins") {
		t.Error(err)
	}
}

// TestAShorterListBeforeTheBeginning shortens the list of a node that has only waited for the others. It cannot
// ask them any more whether it has lost its disk, so it must not vote.
func TestAShorterListBeforeTheBeginning(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 3, 1)
	b.start(1)
	b.stop(1)
	b.list(1)
	refuses(t, ending(b, b.configs[0]), "Config.Nodes has no node 2")
	b.erase(1)
	b.start(1)
	b.pay(1, "first", 1)
}

// ending starts a node that must not run, and returns the error of Start or Wait.
func ending(b *banks, cfg lockstep.Config) error {
	b.t.Helper()
	n, err := lockstep.Start(b.ctx, cfg, newBank)
	if err != nil {
		return err
	}
	return awaitEnd(b, n)
}

func awaitEnd(b *banks, n *lockstep.Node[*bank, transfer, int]) error {
	b.t.Helper()
	defer context.AfterFunc(b.ctx, func() { _ = n.Stop(context.Background()) })()
	err := n.Wait()
	if err == nil {
		b.t.Fatal("the node does not end by itself")
	}
	return err
}
