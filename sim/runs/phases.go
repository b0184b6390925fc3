package runs

import "slices"

// GroupPhase is a protocol phase of a group, such as an election. What a fault does to a group
// depends on the phase in which it strikes. These phases have nothing to do with the three phases
// of a run.
type GroupPhase struct {
	Name  string `json:"name"`
	About string `json:"about"`
}

// GroupPhases returns all protocol phases, from the usual to the unusual ones. A group can be in
// several of them at once. Only "steady" excludes all others.
func GroupPhases() []GroupPhase { return slices.Clone(groupPhases[:]) }

// PhaseSet is a set of protocol phases. Bit i stands for element i of GroupPhases.
type PhaseSet uint16

// Names returns the names of the phases in the set.
func (s PhaseSet) Names() []string {
	var names []string
	for at := range groupPhases {
		if s&(1<<at) != 0 {
			names = append(names, groupPhases[at].Name)
		}
	}
	return names
}

// These are the indexes of the phases in groupPhases.
const (
	inSteady = iota
	inQuiescence
	inLag
	inSnapshot
	inMemberChange
	inHandOver
	inElection
	inNewLeader
	inOutageOfNode
	inRecovery
	inLossOfQuorum
	inFullDisk
	phaseCount
)

var groupPhases = [phaseCount]GroupPhase{
	inSteady:       {"steady", "a leader replicates to all other replicas, and no other phase applies"},
	inQuiescence:   {"quiescent", "the group is idle, and its leader sends no heartbeats"},
	inLag:          {"lagging", "a replica that serves is not in the in-sync set"},
	inSnapshot:     {"snapshot", "the leader sends a snapshot to a replica"},
	inMemberChange: {"member-change", "a replica is being added, replaced or moved"},
	inHandOver:     {"hand-over", "the leader transfers its leadership to another replica"},
	inElection:     {"electing", "no replica leads, or a replica campaigns against the leader"},
	inNewLeader:    {"new-leader", "the leader has not committed an entry of its term yet"},
	inOutageOfNode: {"node-down", "no process runs on the node of a replica"},
	inRecovery:     {"recovery", "the node of a replica has started and still reads its disk"},
	inLossOfQuorum: {"no-quorum", "the nodes of fewer than a majority of the replicas serve"},
	inFullDisk:     {"disk-full", "the node of a replica has found its disk full"},
}

// Condition is the state of a group that determines its protocol phases.
type Condition struct {
	Replicas int // number of replicas with a vote
	Serving  int // number of replicas with a vote whose nodes serve

	Down, Recovering, Full bool // at least one replica's node is down, recovers, or has a full disk

	Led       bool // a replica leads; an unreplicated log always counts as led
	Contested bool // a replica campaigns for a newer term than the leader's
	Confirmed bool // the leader has committed an entry of its term

	HandsOver, Changing, Sending, Lagging, Quiet bool
}

// Phases returns the protocol phases that a condition stands for.
func (s *Condition) Phases() (all PhaseSet) {
	quorum := s.Serving > s.Replicas/2
	for at, applies := range [phaseCount]bool{
		inQuiescence:   s.Quiet,
		inLag:          s.Lagging,
		inSnapshot:     s.Sending,
		inMemberChange: s.Changing,
		inHandOver:     s.HandsOver,
		inElection:     quorum && (!s.Led || s.Contested),
		inNewLeader:    s.Led && !s.Confirmed,
		inOutageOfNode: s.Down,
		inRecovery:     s.Recovering,
		inLossOfQuorum: !quorum,
		inFullDisk:     s.Full,
	} {
		if applies {
			all |= 1 << at
		}
	}
	if all == 0 {
		all = 1 << inSteady
	}
	return all
}
