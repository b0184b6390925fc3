package lockstep_test

import (
	"context"
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep"
)

// TestWorkOfTheLeader runs work on the node that leads, and then stops that node. The work must end there,
// and begin on another node in a higher term.
func TestWorkOfTheLeader(t *testing.T) {
	type began struct {
		node int
		term uint64
		ctx  context.Context
	}
	ctx, c := limited(t), newCluster(t, newBank, nil)
	leaders, ended := make(chan began, 1000), make(chan error, 10)
	for i, n := range c.nodes[:3] {
		go func() {
			err := n.WhileLeading(ctx, "", func(leading context.Context, term uint64) error {
				leaders <- began{i + 1, term, leading}
				<-leading.Done()
				return context.Cause(leading) // this is no failure
			})
			if i == 0 {
				ended <- err
			}
		}()
	}
	nodeOf := map[uint64]int{}
	next := func() (b began) {
		select {
		case b = <-leaders:
		case <-ctx.Done():
			t.Fatal("no node leads")
		}
		if other, known := nodeOf[b.term]; known && other != b.node {
			t.Fatalf("nodes %d and %d lead in term %d", b.node, other, b.term)
		}
		nodeOf[b.term] = b.node
		return b
	}
	first := next()
	for first.node != 1 {
		first = next() // node 1 is the preferred leader
	}
	c.stop(1)
	for second := next(); second.term <= first.term || second.node == 1; {
		second = next()
	}
	<-first.ctx.Done()
	if err := <-ended; !errors.Is(err, lockstep.ErrStopped) {
		t.Errorf("on a stopped node, WhileLeading returns %v", err)
	}

	failed := errors.New("no mail server")
	for _, n := range c.nodes[1:3] {
		go func() {
			ended <- n.WhileLeading(ctx, "", func(context.Context, uint64) error { return failed })
		}()
	}
	if err := <-ended; !errors.Is(err, failed) {
		t.Errorf("a failure of the leader's work is reported as %v", err)
	}
}
