package kafka

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// newest reads the newest metadata of the cluster and calls `then` with the state. If the metadata
// cannot be read, it calls `then` with the reason instead.
func (s *Server) newest(timeout time.Duration, then func(*metadata.State, *metadata.Error)) {
	s.node.ClusterBarrier(timeout, func(c engine.Code) {
		state := s.node.Cluster()
		switch {
		case c != engine.None:
			then(nil, &metadata.Error{Code: int16(c), Text: "this node cannot reach the controller"})
		case state == nil:
			then(nil, &metadata.Error{Code: metadata.InvalidRequest, Text: "this cluster is static: its nodes, topics and settings are fixed by its configuration"})
		default:
			then(state, nil)
		}
	})
}

// administer carries out a command, and then calls `done` with the newest metadata. If onlyCheck is
// true, the command changes nothing, and `done` gets the metadata as the command would have left
// it. The metadata is nil if the command fails or if the metadata cannot be read.
func (s *Server) administer(c metadata.Command, onlyCheck bool, timeout time.Duration, done func(*metadata.State, engine.AdminResponse)) {
	if onlyCheck {
		s.newest(timeout, func(_ *metadata.State, bad *metadata.Error) {
			if bad != nil {
				done(nil, engine.AdminResponse{Err: engine.Code(bad.Code), Text: bad.Text})
				return
			}
			done(s.node.DryRun(c))
		})
		return
	}
	s.node.AskController(c, timeout, func(a engine.AdminResponse) {
		if a.Leaderless > 0 { // as in Kafka, the client learns that the command may need more time
			a.Err, a.Text = engine.RequestTimedOut, fmt.Sprintf("new partitions without a leader: %d; the nodes that store them may be down", a.Leaderless)
		}
		if a.Err != engine.None {
			done(nil, a)
			return
		}
		s.newest(timeout, func(state *metadata.State, _ *metadata.Error) { done(state, a) })
	})
}

// text returns a pointer to the message, or nil if the message is empty. If a response has no
// message, clients show a text of their own for the error code.
func text(message string) *string {
	if message == "" {
		return nil
	}
	return &message
}

// groupOf returns the raft group of a partition, or 0 if there is no such partition.
func groupOf(state *metadata.State, topic string, partition int32) env.GroupID {
	if t := state.Topic(topic); t != nil {
		return t.Group(partition)
	}
	return 0
}

func nodes(ids []int32) []env.NodeID {
	out := make([]env.NodeID, len(ids))
	for i, id := range ids {
		out[i] = env.NodeID(max(id, 0)) // a negative id becomes 0, which no node has, and is refused
	}
	return out
}

// place identifies a partition.
type place struct {
	topic     string
	partition int32
}

// selection contains the partitions that a request names. A nil selection contains all partitions.
type selection map[place]bool

func (s selection) has(topic string, partition int32) bool {
	return s == nil || s[place{topic, partition}]
}

func (s selection) add(topic string, partitions []int32) {
	for _, p := range partitions {
		s[place{topic, p}] = true
	}
}
