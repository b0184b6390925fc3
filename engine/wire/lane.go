package wire

import (
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// largeRequest is the size above which a command or an answer must not delay urgent messages.
const largeRequest = 16 << 10

// LaneOf returns the lane of a message, which is the queue in which it is sent. The data that a
// leader replicates uses env.Append. Messages that elect and keep a leader must not wait for this
// data, so they use env.Urgent. Parts of files and raft's snapshot messages use env.Bulk. Other
// messages about files are small and use env.Urgent, too.
func LaneOf(m Message) env.Lane {
	if m.Control != nil {
		return controlLane(m.Control)
	}
	switch m.Raft.GetType() {
	case raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgProp:
		return env.Append
	case raftpb.MsgSnap:
		return env.Bulk
	default:
		return env.Urgent
	}
}

func controlLane(c Control) env.Lane {
	switch l := c.layout(); l.kind {
	case kindChunk:
		return env.Bulk
	case kindProbe:
		return ProbeStep(l.count).lane()
	case kindLeads:
		// This message may be long and is sent repeatedly, so it must not delay urgent ones.
		return env.Append
	case kindCommand, kindAnswer:
		if len(l.data) > largeRequest {
			return env.Append
		}
	default:
	}
	return env.Urgent
}

// leavesNode reports whether a message of this type is sent from node to node. Raft uses the other
// types only inside a node, for example to report a completed write. If a node accepted them from
// outside, a peer could forge such a report. MsgForgetLeader stays inside the node, too: only the
// node itself may make its replica forget the leader.
func leavesNode(t raftpb.MessageType) bool {
	switch t {
	case raftpb.MsgProp, raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgSnap,
		raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote, raftpb.MsgPreVoteResp,
		raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgReadIndex, raftpb.MsgReadIndexResp,
		raftpb.MsgTransferLeader, raftpb.MsgTimeoutNow:
		return true
	default:
		return false
	}
}
