package lockstep_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// meter is a program, and nextMeter its next version: it has a renamed field, a new command and a larger result.
type (
	meter        struct{ Count int }
	meterCommand struct{ N int }
	meterResult  struct{ Count int }

	nextMeter struct {
		Total  int `lockstep:"Count"`
		Resets int
	}
	nextCommand struct {
		N     int
		Reset bool
	}
	nextResult struct {
		Count int
		Note  string
	}
)

func newMeter() *meter         { return new(meter) }
func newNextMeter() *nextMeter { return new(nextMeter) }

func (t *meter) Apply(c meterCommand) (meterResult, error) {
	t.Count += c.N
	return meterResult{t.Count}, nil
}

func (t *nextMeter) Apply(c nextCommand) (nextResult, error) {
	if t.Total += c.N; c.Reset {
		t.Total, t.Resets = 0, t.Resets+1
	}
	return nextResult{t.Total, "new"}, nil
}

func TestCommandsDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	ctx, old := limited(t), newCluster(t, newMeter, watched(t))
	next := &testCluster[*nextMeter, nextCommand, nextResult]{t: t, newState: newNextMeter, configs: old.configs, nodes: make([]*lockstep.Node[*nextMeter, nextCommand, nextResult], 3)}
	t.Cleanup(func() {
		for i, n := range next.nodes {
			if n != nil {
				next.stop(i + 1)
			}
		}
	})
	count := 0
	add := func(node int) {
		t.Helper()
		count++
		var got nextResult
		var err error
		if n := next.nodes[node-1]; n != nil {
			got, err = n.ProposeOnce(ctx, "", fmt.Sprint(count), nextCommand{N: 1})
		} else {
			var r meterResult
			r, err = old.nodes[node-1].ProposeOnce(ctx, "", fmt.Sprint(count), meterCommand{N: 1})
			got.Count = r.Count
		}
		if err != nil || got.Count != count {
			t.Fatalf("command %d on node %d: %v, %v", count, node, got, err)
		}
	}
	refused := func(why string) {
		t.Helper()
		_, err := next.nodes[0].Propose(ctx, "", nextCommand{Reset: true})
		if !errors.Is(err, lockstep.ErrUnreadable) || errors.Is(err, lockstep.ErrOutcomeUnknown) || !strings.Contains(err.Error(), "nextCommand.Reset") {
			t.Fatalf("%s, the new command is answered with %v", why, err)
		}
	}
	update := func(node int) { old.stop(node); next.start(node); add(node) }
	add(1)
	update(1)
	refused("with two old nodes")
	update(2)
	add(3)

	old.stop(3)
	next.stop(1)
	next.start(1)
	refused("while the old node is down, and after a restart")
	add(1) // the leader has the new program, and the state remembers its result
	if r, err := old.start(3).ProposeOnce(ctx, "", fmt.Sprint(count), meterCommand{N: 1}); err != nil || r.Count != count {
		t.Fatalf("the old program reads a new result as %v, %v", r, err)
	}

	for node := 1; node <= 2; node++ { // the rollback, after the new program has saved its state
		next.stop(node)
		old.start(node)
		add(node)
	}
	for node := 1; node <= 3; node++ {
		update(node)
	}
	var err error
	if !livetest.Eventually(func() bool {
		_, err = next.nodes[0].ProposeOnce(ctx, "", "reset", nextCommand{Reset: true})
		return err == nil
	}) {
		t.Errorf("after the upgrade, the new command is answered with %v", err)
	}
}

// oneWay cannot read what it writes.
type oneWay struct{}

func (oneWay) MarshalBinary() ([]byte, error) { return []byte("x"), nil }
func (*oneWay) UnmarshalBinary([]byte) error  { return errors.New("no way back") }

type sink struct{}

func (*sink) Apply(oneWay) (int, error) { return 0, nil }

func TestACommandThatNoNodeCanRead(t *testing.T) {
	t.Parallel()
	cfg := lockstep.Config{Dir: t.TempDir(), Node: 1, Nodes: []string{livetest.Address(t)}}
	_, err := startAs(t, cfg, func() *sink { return new(sink) }).Propose(limited(t), "", oneWay{})
	if !errors.Is(err, lockstep.ErrUnreadable) || !strings.Contains(err.Error(), "no way back") {
		t.Errorf("Propose returns %v", err)
	}
}
