package lockstep_test

import (
	"errors"
	"fmt"
	"testing"
)

// bank is a state with fields that are not exported.
type bank struct{ balance map[string]int }

type transfer struct {
	From, To string // From is empty for a payment into the bank
	Amount   int
}

var errPoor = errors.New("not enough money")

func newBank() *bank { return &bank{balance: map[string]int{}} }

func (b *bank) Apply(t transfer) (int, error) {
	if t.From != "" && b.balance[t.From] < t.Amount {
		return 0, fmt.Errorf("transfer from %s: %w", t.From, errPoor)
	}
	if t.From != "" {
		b.balance[t.From] -= t.Amount
	}
	b.balance[t.To] += t.Amount
	return b.balance[t.To], nil
}

// TestEveryNodeServes sends commands and reads to each node.
func TestEveryNodeServes(t *testing.T) {
	ctx := limited(t)
	nodes := startCluster(t, newBank, nil).nodes[:3]
	for i, n := range nodes {
		if got, err := n.ProposeOnce(ctx, "", fmt.Sprint("to ada ", i), transfer{To: "ada", Amount: 10}); err != nil || got != 10*(i+1) {
			t.Fatalf("node %d: the balance is %d, %v", i+1, got, err)
		}
		_, err := n.ProposeOnce(ctx, "", fmt.Sprint("from bob ", i), transfer{From: "bob", To: "ada", Amount: 1})
		if !errors.Is(err, errPoor) || err.Error() != "transfer from bob: not enough money" {
			t.Errorf("node %d: error %v", i+1, err)
		}
		for k, reader := range nodes {
			var got int
			if err := reader.Read(ctx, "", func(b *bank) error { got = b.balance["ada"]; return nil }); err != nil || got != 10*(i+1) {
				t.Errorf("after a write on node %d, node %d reads %d, %v", i+1, k+1, got, err)
			}
		}
		for range 3 {
			if got, err := n.ProposeOnce(ctx, "", "gift", transfer{To: "eve", Amount: 1}); err != nil || got != 1 {
				t.Errorf("node %d: a command with an id was applied again: %d, %v", i+1, got, err)
			}
		}
	}
}
