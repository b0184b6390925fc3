package wire

import "github.com/lockstep-log/lockstep/engine/env"

// ProbeStep says what a message of the kind ControlProbe is. A leader whose entries are not acknowledged sends a large
// frame to a follower, and asks another node to do the same. The follower reports both arrivals to the leader.
type ProbeStep uint32

// These are the steps of a probe. Each has a node as its argument.
const (
	ProbeAsk     ProbeStep = iota + 1 // the receiver should send padding to the node
	ProbePadding                      // the receiver should report the arrival to the node
	ProbeArrived                      // the padding of the node has arrived
	ProbeEcho                         // the same for the receiver's own padding, on the lane of acknowledgements
)

// Probe returns a message for a step of the probe with the given id.
func Probe(step ProbeStep, id uint64, node env.NodeID) *Control {
	return &Control{Kind: ControlProbe, Count: uint32(step), ID: id, Term: uint64(node)}
}

// ProbeStep returns the step and the node of a message that Probe has made.
func (o *Control) ProbeStep() (ProbeStep, env.NodeID) { return ProbeStep(o.Count), env.NodeID(o.Term) }

// probeLane returns the lane of a step. Padding and echoes take the way of entries and of their acknowledgements.
func probeLane(o *Control) env.Lane {
	if step, _ := o.ProbeStep(); step == ProbePadding || step == ProbeEcho {
		return env.Append
	}
	return env.Urgent
}
