package lockstep_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/backup"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

const replaced = "was replaced by cluster"

func (b *banks) backup(node int) []byte {
	b.t.Helper()
	var saved bytes.Buffer
	if err := b.nodes[node-1].Backup(b.ctx, &saved); err != nil {
		b.t.Fatal(err)
	}
	return saved.Bytes()
}

func (b *banks) restore(saved []byte) error {
	return lockstep.Restore(b.ctx, b.configs[0], bytes.NewReader(saved), newBank)
}

// term returns the term of the first state, which the node must lead.
func (b *banks) term(node int) (term uint64) {
	b.t.Helper()
	enough := errors.New("enough")
	err := b.nodes[node-1].WhileLeading(b.ctx, "", func(_ context.Context, now uint64) error { term = now; return enough })
	if !errors.Is(err, enough) {
		b.t.Fatal(err)
	}
	return term
}

func refuses(t testing.TB, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("instead of %q: %v", text, err)
	}
}

func succeeds(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestRestoreInPlace restores a cluster at its own addresses, and lets the old nodes return.
func TestRestoreInPlace(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 3, 3)
	b.startAll(1, 2, 3)
	b.pay(1, "saved", 1)
	saved := b.backup(2)
	b.pay(1, "lost", 2)
	b.stop(1)
	refuses(t, b.restore(saved), "has the data of a node")
	b.erase(1)
	refuses(t, b.restore(saved), "stop all nodes of the old cluster first")
	b.stopAll()
	succeeds(t, b.restore(saved))

	b.startAll(2, 3) // a majority of the old cluster, which knows no better
	b.pay(2, "old", 3)
	b.start(1)
	for number := 2; number <= 3; number++ {
		refuses(t, awaitEnd(b, b.nodes[number-1]), replaced)
		b.nodes[number-1] = nil
	}
	b.pay(1, "saved", 1) // the ids are remembered
	b.pay(1, "restored", 2)
	b.stop(1)
	refuses(t, ending(b, b.configs[1]), replaced) // also without the new cluster

	b.erase(2, 3)
	b.start(2)
	b.stop(2) // it has only waited
	b.startAll(3, 1, 2)
	b.surviveLossOf(1, 3, 3)
}

// TestRestoreElsewhere restores a backup twice beside a running cluster, which must not notice.
func TestRestoreElsewhere(t *testing.T) {
	b := newBanks(t, 1, 1)
	b.start(1)
	b.pay(1, "saved", 1)
	from := b
	for i := range 2 {
		other := newBanks(t, 1, 1)
		succeeds(t, other.restore(from.backup(1)))
		other.start(1)
		if before, after := from.term(1), other.term(1); after <= before {
			t.Errorf("the term goes from %d to %d, so fences would refuse the new leader", before, after)
		}
		other.pay(1, fmt.Sprint("restored ", i), 2+i)
		from = other
	}
	b.pay(1, "untouched", 2)
}

// TestASecondRestoreRepeatsNoTerm restores one backup into two clusters, of which the second cannot know the first.
func TestASecondRestoreRepeatsNoTerm(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 1, 1)
	b.start(1)
	b.pay(1, "saved", 1)
	saved := b.backup(1)
	last := b.term(1)
	for range 2 {
		other := newBanks(t, 1, 1)
		succeeds(t, other.restore(saved))
		other.start(1)
		term := other.term(1)
		if term <= last {
			t.Errorf("the term goes from %d to %d, so fences would refuse the new leader", last, term)
		}
		last = term
	}
}

func TestRestoreRefuses(t *testing.T) {
	b := newBanks(t, 1, 2)
	b.start(1)
	b.pay(1, "saved", 1)
	saved := b.backup(1)
	b.stop(1)
	b.erase(1)
	refuses(t, b.restore(saved[:len(saved)-1]), "ends too early")
	changed := bytes.Clone(saved)
	changed[len(changed)/3]++
	refuses(t, b.restore(changed), "damaged")
	refuses(t, lockstep.Restore(b.ctx, b.configs[0], bytes.NewReader(saved), newNotes), "balance")
	cfg := b.configs[0]
	cfg.Partitions = 3
	refuses(t, lockstep.Restore(b.ctx, cfg, bytes.NewReader(saved), newBank), "Config.Partitions is 3, and the backup has 2")
	b.list(2)
	refuses(t, lockstep.Restore(b.ctx, b.configs[1], bytes.NewReader(saved), newBank), "only for node 1")
	if _, err := os.Stat(cfg.Dir); err == nil {
		t.Error("a refused restore has created the directory")
	}
	ended, cancel := context.WithCancel(b.ctx)
	cancel()
	refuses(t, lockstep.Restore(ended, b.configs[0], bytes.NewReader(saved), newBank), "canceled")
	succeeds(t, b.restore(saved))
}

func TestRestoreKeepsTheRules(t *testing.T) {
	ctx, cfg := limited(t), newBanks(t, 1, 1).configs[0]
	cfg.Version = 1
	n, err := lockstep.Start(ctx, cfg, newScores)
	succeeds(t, err)
	if !livetest.Eventually(func() bool {
		rules := 0
		succeeds(t, n.Read(ctx, "", func(s *scores) error { rules = s.rules; return nil }))
		return rules == 1
	}) {
		t.Fatal("the old rules still apply")
	}
	var saved bytes.Buffer
	succeeds(t, errors.Join(n.Backup(ctx, &saved), n.Stop(ctx)))
	cfg.Dir, cfg.Version = t.TempDir(), 0
	refuses(t, lockstep.Restore(ctx, cfg, bytes.NewReader(saved.Bytes()), newScores), "follows version 1 of its rules")
	cfg.Version = 1
	succeeds(t, lockstep.Restore(ctx, cfg, &saved, newScores))
	n, err = lockstep.Start(ctx, cfg, newScores)
	succeeds(t, err)
	if points, err := n.Propose(ctx, "", "ada"); points != 3 {
		t.Errorf("a win counts %d points, %v", points, err)
	}
	succeeds(t, n.Stop(ctx))
}

// TestAnOldBackup restores a backup of format 1, which every later version has to read.
func TestAnOldBackup(t *testing.T) {
	b := newBanks(t, 1, 2)
	saved, err := os.ReadFile(filepath.Join("..", "..", "internal", "backup", "testdata", "bank-1.backup"))
	succeeds(t, err)
	succeeds(t, b.restore(saved))
	b.start(1)
	b.pay(1, "saved", 1)
	b.pay(1, "restored", 2)
}

// TestBackupsUnderLoad makes backups while several clients each go round the partitions. So at any moment, a
// client's balances differ by at most 1, and do not rise in the order of its round.
func TestBackupsUnderLoad(t *testing.T) {
	shorttest.Skip(t)
	const clients, partitions = 4, 3
	b := newBanks(t, 3, partitions)
	b.startAll(1, 2, 3)
	b.pay(1, "first", 1)
	keys, err := b.nodes[0].PartitionKeys(b.ctx)
	succeeds(t, err)
	var load sync.WaitGroup
	progress := make(chan struct{}, 1)
	loading, stop := context.WithCancel(b.ctx)
	for client := range clients {
		load.Go(func() {
			for i := 0; loading.Err() == nil; i++ {
				if _, err := b.nodes[client%3].ProposeOnce(b.ctx, keys[i%partitions], fmt.Sprint(client, " ", i), transfer{To: fmt.Sprint(client), Amount: 1}); err != nil {
					t.Error(err)
					return
				}
				select {
				case progress <- struct{}{}:
				default:
				}
			}
		})
	}
	defer load.Wait()
	defer stop()
	for i, total := 0, 0; i < 60 || total < 200; i++ {
		for range 2 * clients {
			select {
			case <-progress:
			case <-b.ctx.Done():
				t.Fatal("the clients do not go on after a backup")
			}
		}
		saved, err := backup.Read(bytes.NewReader(b.backup(i%3 + 1)))
		succeeds(t, err)
		total = 0
		for client := range clients {
			var has [partitions]int
			for p := range has {
				has[p] = balanceIn(t, saved.States[p], fmt.Sprint(client))
			}
			if total += has[0]; has[0] < has[1] || has[1] < has[2] || has[0] > has[2]+1 {
				t.Fatalf("backup %d: client %d never had the balances %v", i, client, has)
			}
		}
	}
}

func balanceIn(t *testing.T, saved []byte, name string) int {
	t.Helper()
	kind, err := replicated.NewKind(newBank, 0)
	succeeds(t, err)
	state, err := kind.Load(saved)
	succeeds(t, err)
	return state.balance[name]
}

// crash copies the directory of a running node, which leaves its commands in the journal, as a crash does.
func (b *banks) crash(number int) {
	b.t.Helper()
	copied := filepath.Join(b.t.TempDir(), "node")
	succeeds(b.t, os.CopyFS(copied, os.DirFS(b.configs[number-1].Dir)))
	b.stop(number)
	b.configs[number-1].Dir = copied
}

func TestRecoverToOneNode(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 3, 2)
	b.startAll(1, 2, 3)
	b.pay(1, "first", 1)
	b.awaitCopies(3)
	b.stop(1)
	b.pay(2, "second", 2) // node 2 has these, because only two nodes run
	b.crash(2)
	refuses(t, lockstep.Recover(b.ctx, b.configs[1]), "node 3 answers")
	b.stop(3)
	succeeds(t, lockstep.Recover(b.ctx, b.configs[1]))
	succeeds(t, lockstep.Recover(b.ctx, b.configs[1]))

	old := b.configs[2]
	b.addresses = []string{b.addresses[0], b.addresses[1], b.addresses[3]} // node 3 gets another machine
	b.list(3)
	b.configs[2].Dir = t.TempDir()
	b.start(2)
	b.pay(2, "second", 2)
	b.pay(2, "alone", 3)
	refuses(t, ending(b, b.configs[0]), replaced)
	refuses(t, ending(b, old), replaced)
	b.stop(2)
	refuses(t, lockstep.Recover(b.ctx, b.configs[1]), "works without the others")

	b.erase(1)
	b.startAll(1, 2, 3)
	b.surviveLossOf(2, 3, 4)
	b.erase(2) // this must not repeat the recovery
	b.start(2)
	b.pay(2, "replaced", 5)
}

// TestRecoverWithAnotherType checks that a program that cannot read the states does not take them for lost.
func TestRecoverWithAnotherType(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 2, 1)
	b.startAll(1, 2)
	b.pay(1, "first", 1)
	b.awaitCopies(2)
	b.crash(1)
	b.stopAll()
	succeeds(t, lockstep.Recover(b.ctx, b.configs[0]))
	_, err := lockstep.Start(b.ctx, b.configs[0], newNotes)
	refuses(t, err, "this program cannot read state/0")
	b.start(1)
	b.pay(1, "second", 2)
}

// TestRecoverAfterAnOldProgram checks that a recovery is not dropped because a program of the release 741a8ce1 was
// started in between. That program finds no data, formats a directory, and waits for the other nodes.
func TestRecoverAfterAnOldProgram(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 2, 1)
	dir, waited := b.configs[0].Dir, t.TempDir()
	b.configs[0].Dir = waited
	b.start(1)
	b.stop(1)
	b.configs[0].Dir = dir
	b.startAll(1, 2)
	b.pay(1, "first", 1)
	b.awaitCopies(2)
	b.stopAll()
	succeeds(t, lockstep.Recover(b.ctx, b.configs[0]))
	succeeds(t, os.Rename(filepath.Join(waited, "data"), filepath.Join(dir, "data")))
	n, err := lockstep.Start(b.ctx, b.configs[0], newBank)
	b.nodes[0] = n
	refuses(t, err, "was not made by the recovery")
	succeeds(t, os.RemoveAll(filepath.Join(dir, "data")))
	b.start(1)
	b.pay(1, "second", 2)

	// This is what a crash before the last step of the recovery leaves.
	b.stop(1)
	succeeds(t, os.Rename(filepath.Join(dir, "data.before-recovery"), filepath.Join(dir, "data.recovering")))
	b.start(1)
	b.pay(1, "third", 3)
}

// TestAnInterruptedRestore checks that a program which starts by itself after a crash does not begin an empty cluster.
func TestAnInterruptedRestore(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 1, 1)
	b.start(1)
	b.pay(1, "saved", 1)
	saved := b.backup(1)
	b.stop(1)
	b.erase(1)
	ctx, interrupt := context.WithCancel(b.ctx)
	defer interrupt()
	refuses(t, lockstep.Restore(ctx, b.configs[0], bytes.NewReader(saved), func() *bank {
		if _, err := os.Stat(b.configs[0].Dir); err == nil {
			interrupt()
		}
		return newBank()
	}), "canceled")
	n, err := lockstep.Start(b.ctx, b.configs[0], newBank)
	b.nodes[0] = n
	refuses(t, err, "a restore was interrupted")
	succeeds(t, b.restore(saved))
	b.start(1)
	b.pay(1, "restored", 2)
}
