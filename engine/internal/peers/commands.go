package peers

import "github.com/lockstep-log/lockstep/engine/env"

// idWindow is how many ids of a node's newest requests are remembered.
const idWindow = 1 << 16

// commands has the ids of the commands that another node has passed on. The network may deliver a message
// twice, and a command must not be executed twice.
type commands struct {
	newest uint64
	seen   [idWindow / 64]uint64 // a bit for each id, at id % idWindow
}

// first reports whether a command arrives for the first time. If so many newer ones have arrived that nobody
// remembers, it counts as repeated.
func (r *commands) first(id uint64) bool {
	word, bit := &r.seen[id%idWindow/64], uint64(1)<<(id%64)
	switch {
	case r.newest == 0 || id > r.newest && id-r.newest >= idWindow:
		*r = commands{newest: id}
	case id > r.newest:
		for ; r.newest < id; r.newest++ {
			next := r.newest + 1
			r.seen[next%idWindow/64] &^= 1 << (next % 64)
		}
	case r.newest-id >= idWindow || *word&bit != 0:
		return false
	}
	*word |= bit
	return true
}

// FirstArrival notes that a node has passed on a command, and reports whether it arrives for the first time.
func (t *Table) FirstArrival(from env.NodeID, id uint64) bool {
	p := t.edit(from)
	if p.commands == nil {
		p.commands = new(commands)
	}
	return p.commands.first(id)
}
