package wire

import "github.com/lockstep-log/lockstep/engine/env"

// Probe measures whether large frames get through. A leader whose entries are not acknowledged sends a large frame to
// a follower, and asks another node to do the same. The follower reports both arrivals to the leader. The group is 0.
type Probe struct {
	Step    ProbeStep
	ID      uint64 // the round
	Node    env.NodeID
	Padding []byte
}

func (o *Probe) layout() layout {
	return layout{kind: kindProbe, count: uint32(o.Step), id: o.ID, term: uint64(o.Node), data: o.Padding}
}

// ProbeStep says what a Probe asks for or reports.
type ProbeStep uint32

// These are the steps of a probe. "The node" is Probe.Node.
const (
	ProbeAsk     ProbeStep = iota + 1 // the receiver should send padding to the node
	ProbePadding                      // the receiver should report the arrival to the node
	ProbeArrived                      // the padding of the node has arrived
	ProbeEcho                         // the same for the receiver's own padding, on the lane of acknowledgements
)

// lane returns the lane of a step. Padding and echoes take the way of entries and of their acknowledgements.
func (s ProbeStep) lane() env.Lane {
	if s == ProbePadding || s == ProbeEcho {
		return env.Append
	}
	return env.Urgent
}
