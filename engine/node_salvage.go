package engine

import (
	"cmp"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// Salvage reads the states in the data directory of a stopped node, with all entries that TakeOver would apply. It
// changes no more than a start of the node would. The result `states` has what machine.Exporter returns for each
// usable copy in Config.StateTopic.
func Salvage(e env.Env, cfg Config, done func(r Remains, states map[env.GroupID][]byte, err error)) (stop func()) {
	states := map[env.GroupID][]byte{}
	return onRemains(e, cfg, func(t *env.Task, n *Node, r *Remains) error {
		for i, p := range n.replicated {
			c := &r.Copies[i]
			m, exports := p.machine.(machine.Exporter)
			if !c.Usable || c.Topic != cfg.StateTopic || !exports {
				continue
			}
			if err := p.replica.ReadRest(t); err != nil {
				return fmt.Errorf("engine: the end of %s cannot be read: %w", c.Name(), err)
			}
			var saved machine.Result
			t.Await(func(done func()) { m.Export(func(r machine.Result) { saved = r; done() }) })
			if saved.Err != nil {
				return fmt.Errorf("engine: %s: %w", c.Name(), saved.Err)
			}
			states[c.Group] = saved.Data
		}
		return nil
	}, func(r Remains, err error) { done(r, states, err) })
}

// Rebase is for the stopped node of a cluster that has no other nodes. Each group of Config.StateTopic writes
// a checkpoint, and forgets its log, as in a takeover. So replicas that are added later begin with this
// checkpoint, whatever the state machine has put into it. The terms of the groups are then higher than `term`.
func Rebase(e env.Env, cfg Config, term uint64, done func(error)) (stop func()) {
	return onRemains(e, cfg, func(t *env.Task, n *Node, r *Remains) error {
		for i, p := range n.replicated {
			c := &r.Copies[i]
			if !c.Stands {
				return fmt.Errorf("engine: %s: %s", c.Name(), cmp.Or(c.Problem, "other nodes have copies"))
			}
			if c.Topic != cfg.StateTopic {
				continue
			}
			if _, err := p.replica.TakeOver(t, replica.Sole{Node: cfg.Node, Term: term, Reason: replica.ErrTakenOver}); err != nil {
				return fmt.Errorf("engine: %s: %w", c.Name(), err)
			}
		}
		return nil
	}, func(_ Remains, err error) { done(err) })
}
