package engine

import (
	"fmt"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// The files of the journal have their full length before they are used, so the journal still has room when
// the disk is full. Consumer groups and transactional ids use this reserve (journal.Journal.Reserve), so that
// consumers go on reading and transactions end. The rest of the room is for small entries: the markers of
// transactions, and commands that free space.

// usesReserve reports whether entries of this class may use the reserve in this partition.
func (p *partition) usesReserve(c journal.Class) bool {
	// After a proposal has timed out, the followers may have used up their reserves. Further entries would
	// only fill the memory that all groups share for uncommitted entries.
	return p.spec.Groups && (c != journal.NewRecords || !p.replica.InDoubt())
}

// proposeCommand proposes a command that has come through Node.Propose. In a log, that is the marker of a
// transaction. Once the reserve is used up, only a log with an open transaction takes markers. A coordinator whose
// own disk has room could otherwise fill the journal with the markers of transactions that have written nothing.
func (p *partition) proposeCommand(command []byte, timeout time.Duration, done func(replica.Outcome)) {
	log, ok := p.machine.(*wal.Log)
	if ok && len(command) > 1 && !p.fills(command[1:]) && (p.node.journal.Reserve() > 0 || len(log.Transactions()) > 0) {
		p.replica.ProposeSmall(command, timeout, done)
		return
	}
	p.replica.Propose(command, timeout, done)
}

// FullDisks returns a message for clients that names the nodes whose disks are full, or "" if this node knows
// of none.
func (n *Node) FullDisks() string {
	var full []string
	for _, one := range n.nodes() {
		if n.isFull(one.ID) || one.ID == n.cfg.Node && n.Ready() && (n.space.out || n.journal.NoSpace()) {
			full = append(full, strconv.FormatUint(uint64(one.ID), 10))
		}
	}
	const remedy = "delete records or topics, or add disk space"
	switch len(full) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("the disk of node %s is full: %s", full[0], remedy)
	default:
		return fmt.Sprintf("the disks of nodes %s are full: %s", metadata.Enumerate(full), remedy)
	}
}
