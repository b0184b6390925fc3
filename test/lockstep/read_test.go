package lockstep_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// TestASlowReadDelaysOnlyItsOwnCommands keeps a read open on each node, and so on the leader, while a command waits.
func TestASlowReadDelaysOnlyItsOwnCommands(t *testing.T) {
	ctx, c := limited(t), newCluster(t, newNotes, func(c *lockstep.Config) { c.Partitions = 2 })
	keys, err := c.nodes[0].PartitionKeys(ctx)
	noErrors(t, err)
	var reading sync.WaitGroup
	end, answers := make(chan struct{}), make(chan error, 4)
	release := sync.OnceFunc(func() { close(end) })
	defer release()
	for _, n := range c.nodes[:3] {
		reading.Add(1)
		go func() {
			answers <- n.Read(ctx, keys[0], func(s *notes) error {
				reading.Done()
				if <-end; len(s.texts) > 0 {
					return errors.New("a command was applied during a read")
				}
				return nil
			})
		}()
	}
	reading.Wait()
	go func() { answers <- errorOf(c.nodes[0].ProposeOnce(ctx, keys[0], "id", note{"held", "x"})) }()
	for i := range 30 {
		n := c.nodes[i%3]
		noErrors(t, errorOf(n.ProposeOnce(ctx, keys[1], fmt.Sprint(i), note{"other", "x"})), n.ReadStale(ctx, keys[0], func(*notes) error { return nil }))
	}
	release()
	noErrors(t, <-answers, <-answers, <-answers, <-answers)
	for i, want := range []string{"held", "other"} {
		noErrors(t, c.nodes[2].Read(ctx, keys[i], func(s *notes) error {
			if len(s.texts) != 1 || s.texts[want] == "" {
				return fmt.Errorf("state %d has %v", i, s.texts)
			}
			return nil
		}))
	}
}

// ponderous is a state that cannot be encoded after the command true, until the channel `pondered` is closed.
type ponderous struct {
	slow            bool
	begun, pondered chan struct{} `lockstep:"-"`
}

func (p *ponderous) Apply(slow bool) (int, error) { p.slow = p.slow || slow; return 0, nil }
func (p *ponderous) UnmarshalBinary([]byte) error { return nil }

func (p *ponderous) MarshalBinary() ([]byte, error) {
	if p.slow {
		select {
		case p.begun <- struct{}{}:
		default:
		}
		<-p.pondered
	}
	return nil, nil
}

func TestASlowSaveDelaysOnlyItsOwnCommands(t *testing.T) {
	ctx, begun, pondered := limited(t), make(chan struct{}, 1), make(chan struct{})
	cfg := local(t, 1)[0]
	cfg.Admin, cfg.Nodes, cfg.Partitions, cfg.Tuning.CheckpointBytes = "", []string{livetest.Address(t)}, 2, 1
	n, err := lockstep.Start(ctx, cfg, func() *ponderous { return &ponderous{begun: begun, pondered: pondered} })
	noErrors(t, err)
	keys, err := n.PartitionKeys(ctx)
	noErrors(t, err, errorOf(n.Propose(ctx, keys[0], true)))
	<-begun
	noErrors(t, errorOf(n.Propose(ctx, keys[1], false)), n.Read(ctx, keys[0], func(*ponderous) error { return nil }))
	close(pondered)
	noErrors(t, errorOf(n.Propose(ctx, keys[0], false)), n.Stop(ctx))
}

// TestWaitsAndStaleReads uses a node with a copy of the state, and one without.
func TestWaitsAndStaleReads(t *testing.T) {
	ctx, c := limited(t), newCluster(t, newNotes, nil)
	noErrors(t, errorOf(c.nodes[0].ProposeOnce(ctx, "", "first", note{"first", "x"})))
	admin, err := adapter.NewAdmin(ctx, []string{c.configs[0].Address})
	noErrors(t, err)
	noErrors(t, errorOf(admin.Do(ctx, metadata.RegisterNode{Node: 4, Address: c.configs[3].Address})))
	nodes := []*lockstep.Node[*notes, note, int]{c.nodes[0], c.start(4)}
	for i, n := range nodes {
		var calls atomic.Int32
		key, ended := fmt.Sprint(i), make(chan error, 1)
		go func() {
			ended <- n.WaitUntil(ctx, "", func(s *notes) bool { calls.Add(1); return s.texts[key] != "" })
		}()
		if !livetest.Eventually(func() bool { return calls.Load() > 0 }) {
			t.Fatal("the condition is not called")
		}
		short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		err := n.WaitUntil(short, "", func(*notes) bool { return false })
		if cancel(); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a wait in vain returns %v", err)
		}
		noErrors(t, errorOf(c.nodes[1].ProposeOnce(ctx, "", key, note{key, "x"})), <-ended)
		if calls.Load() > 6 { // an election also adds entries to the log
			t.Errorf("the condition was called %d times for one command", calls.Load())
		}
	}
	c.stop(2)
	c.stop(3)
	for _, n := range nodes {
		noErrors(t, n.ReadStale(ctx, "", func(s *notes) error {
			if s.texts["0"] == "" {
				return fmt.Errorf("without a majority, the state has %v", s.texts)
			}
			return nil
		}))
	}
}
