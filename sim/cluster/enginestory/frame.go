package enginestory

import (
	"fmt"
	"strings"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// shownMessages is the maximum number of messages that are described for one frame.
const shownMessages = 4

// DescribeFrame describes the messages in a frame. It mentions heartbeats only if the frame
// contains nothing else.
func DescribeFrame(b []byte) string {
	f, err := wire.Decode(b)
	if err != nil {
		return ""
	}
	var parts []string
	beats := 0
	for i := range f.Messages {
		m := &f.Messages[i]
		if isHeartbeat(m) {
			beats++
			continue
		}
		parts = append(parts, fmt.Sprintf("group %d: %s", m.Group, describeMessage(m)))
	}
	if len(parts) == 0 && beats > 0 {
		return "heartbeat"
	}
	if more := len(parts) - shownMessages; more > 0 {
		parts = append(parts[:shownMessages], fmt.Sprintf("%d more", more))
	}
	return strings.Join(parts, "; ")
}

// Votes returns the messages of elections in a frame.
func (Narrator) Votes(frame []byte) (votes []story.Vote) {
	f, err := wire.Decode(frame)
	if err != nil {
		return nil
	}
	for i := range f.Messages {
		r := f.Messages[i].Raft
		v := story.Vote{Group: uint64(f.Messages[i].Group), Term: r.GetTerm()}
		v.Pre = r.GetType() == raftpb.MsgPreVote || r.GetType() == raftpb.MsgPreVoteResp
		switch r.GetType() {
		case raftpb.MsgPreVote, raftpb.MsgVote:
			v.Last = r.GetIndex()
			v.LastTerm = r.GetLogTerm()
		case raftpb.MsgPreVoteResp, raftpb.MsgVoteResp:
			v.Answer = true
			v.Refused = r.GetReject()
		default:
			continue
		}
		votes = append(votes, v)
	}
	return votes
}

// isHeartbeat reports whether a message is a leader's heartbeat, a list of them, or the answer to either.
func isHeartbeat(m *wire.Message) bool {
	switch m.Control.(type) {
	case *wire.Heartbeats, *wire.Heard:
		return true
	}
	return m.Raft.GetType() == raftpb.MsgHeartbeat || m.Raft.GetType() == raftpb.MsgHeartbeatResp
}

func describeMessage(m *wire.Message) string {
	if m.Control != nil {
		return wire.Describe(m.Control)
	}
	r := m.Raft
	refused := map[bool]string{true: "refuses ", false: "grants "}[r.GetReject()]
	switch r.GetType() {
	case raftpb.MsgApp:
		if entries := r.GetEntries(); len(entries) > 0 {
			return fmt.Sprintf("entries %d to %d in term %d, committed %d", r.GetIndex()+1, r.GetIndex()+uint64(len(entries)), r.GetTerm(), r.GetCommit())
		}
		return fmt.Sprintf("no entries after %d in term %d, committed %d", r.GetIndex(), r.GetTerm(), r.GetCommit())
	case raftpb.MsgAppResp:
		if r.GetReject() {
			return fmt.Sprintf("refuses entries after %d in term %d, has up to %d", r.GetIndex(), r.GetTerm(), r.GetRejectHint())
		}
		return fmt.Sprintf("has entries up to %d in term %d", r.GetIndex(), r.GetTerm())
	case raftpb.MsgVote:
		return fmt.Sprintf("asks for a vote in term %d, log ends at %d (term %d)", r.GetTerm(), r.GetIndex(), r.GetLogTerm())
	case raftpb.MsgPreVote:
		return fmt.Sprintf("asks whether it would get a vote in term %d, log ends at %d (term %d)", r.GetTerm(), r.GetIndex(), r.GetLogTerm())
	case raftpb.MsgVoteResp:
		return fmt.Sprintf("%sa vote in term %d", refused, r.GetTerm())
	case raftpb.MsgPreVoteResp:
		return fmt.Sprintf("%sa preliminary vote in term %d", refused, r.GetTerm())
	case raftpb.MsgSnap:
		return fmt.Sprintf("offers a snapshot up to %d in term %d", r.GetSnapshot().GetMetadata().GetIndex(), r.GetTerm())
	case raftpb.MsgTimeoutNow:
		return fmt.Sprintf("asks for an election at once, in term %d", r.GetTerm())
	default:
		return strings.ToLower(strings.TrimPrefix(r.GetType().String(), "Msg"))
	}
}
