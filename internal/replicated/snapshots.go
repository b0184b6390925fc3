package replicated

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/memstate"
)

// refusedSnapshot is a state of another node that this program could not load. The replica stays in service, and
// asks again and again, because another leader may send a state that it can load.
type refusedSnapshot struct {
	group env.GroupID
	index uint64
	err   error
}

// restored notes the outcome of an attempt to install a snapshot.
func (l *Live) restored(g env.GroupID, index uint64, err error) {
	if l != nil && errors.Is(err, memstate.ErrLoad) {
		l.refused = refusedSnapshot{g, index, err}
	}
}

// CannotCatchUp returns an error while a replica is behind a snapshot that it could not load. It must be called on
// the node's event loop.
func (l *Live) CannotCatchUp(n *engine.Node) error {
	if l.refused.err == nil {
		return nil
	}
	if r := n.Replica(l.refused.group); r == nil || r.AppliedIndex() >= l.refused.index {
		return nil
	}
	return fmt.Errorf("its copy is behind, and it cannot read the state that the leader sends: %w", l.refused.err)
}
