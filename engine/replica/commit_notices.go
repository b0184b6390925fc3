package replica

import (
	"math"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// commitNotices drops messages (notices) that raft sends only to tell a follower the new commit
// index. After each commit, raft sends a notice to each follower, and each follower answers it.
// Under load, this would be more than half of all messages.
//
// A notice is dropped only if the leader's log already has entries after the commit index in the
// notice. When these entries are committed, raft sends another notice, with a higher index. So a
// follower learns of the last commit without a delay. If these entries are never committed, the
// follower learns the commit index from the next heartbeat.
//
// On a node with many busy logs, each has few entries, so nearly every commit is the last one. There, all
// notices are dropped, and followers learn of a commit from the next append or heartbeat.
type commitNotices struct{ told []toldCommit }

// toldCommit has the highest commit index of all messages to one follower, including the messages
// that were dropped.
type toldCommit struct {
	to     env.ReplicaID
	commit uint64
}

// dropsNotice reports whether a leader's message is a notice that need not be sent.
func (r *Replica) dropsNotice(m *raftpb.Message) bool {
	if r.amongMany() {
		return r.notices.drops(m, math.MaxUint64, &r.insync)
	}
	return r.notices.drops(m, r.lastIndex, &r.insync)
}

// drops reports whether the message can be dropped. The parameter `last` is the index of the
// leader's last entry.
//
// Most messages without entries only tell a follower the new commit index. But raft also uses
// messages without entries to find out which entries a follower has. Until raft knows this, the
// follower is paused (insync.paused). So messages to paused followers are never dropped.
func (c *commitNotices) drops(m *raftpb.Message, last uint64, s *insync) bool {
	if m.GetType() != raftpb.MsgApp {
		return false
	}
	to, commit := env.ReplicaID(m.GetTo()), m.GetCommit()
	for i := range c.told {
		if c.told[i].to == to {
			isNew := commit > c.told[i].commit
			c.told[i].commit = max(commit, c.told[i].commit)
			return isNew && len(m.GetEntries()) == 0 && commit < last && !s.paused(to)
		}
	}
	c.told = append(c.told, toldCommit{to, commit})
	return false
}

// stopLeading forgets the followers and the commit indexes that were sent to them. So when this
// replica leads again, every follower counts as new. The first message to a new follower is never
// dropped.
func (c *commitNotices) stopLeading() { c.told = c.told[:0] }
