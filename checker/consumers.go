package checker

import "time"

// Consumers is what the members of consumer groups did, and what the coordinators of their groups
// answered. CheckConsumers judges it.
//
// The elements of the lists below contain logical times: Asked, Stamp, Call, Return, First and Last. All
// clients share one logical clock, which advances with each event. So no two events have the same
// logical time.
type Consumers struct {
	Assignments []Assignment // from groups whose members assign the partitions
	Tenures     []Tenure     // from groups whose coordinators assign the partitions
	Rosters     []Roster     // members of the groups in Tenures
	Offsets     []OffsetOp
	Waits       []Wait
}

// Place is a partition that a consumer group reads.
type Place struct {
	Topic     string
	Partition int32
}

// Assignment is a coordinator's answer with the partitions of a member that uses the classic
// protocol.
type Assignment struct {
	AtNs             int64
	Asked, Stamp     uint64 // when the member asked for its partitions, and when it received the answer
	Group            string
	Member, Instance string // Instance is empty if the member is not static
	Generation       int32
	Places           []Place
	// Claimed has the partitions that the member kept when it joined this generation. Only members
	// that use cooperative rebalancing keep partitions (KIP-429). ClaimedIn is the generation in
	// which the member received them.
	Claimed   []Place
	ClaimedIn int32
}

// OffsetOp is a commit of the offset of one partition, or a request for the committed offset.
type OffsetOp struct {
	Commit           bool // false if the operation asks for the offset
	Group            string
	Place            Place
	Member, Instance string // the member that commits
	Generation       int32  // in the consumer protocol, the epoch of the member
	Offset           int64  // -1 if there is no committed offset
	// Tag is the metadata of the committed offset. Each commit has a different tag, so the tag
	// shows which commit a client has read. It is empty if there is no committed offset.
	Tag              string
	Call, Return     uint64 // Return is 0 if there was no answer
	CallNs, ReturnNs int64
	Outcome          Outcome
	Client           int
}

// Wait is a partition that no member of the group owned from SinceNs to AtNs. During this time, nobody
// joined or left the group, and the cluster worked. So the group could have assigned the partition.
type Wait struct {
	Group         string
	Place         Place
	SinceNs, AtNs int64
	LimitNs       int64 // how long a partition may have no owner
}

// CheckConsumers judges the answers of coordinators with the oracles for consumer groups.
func CheckConsumers(c *Consumers) Report {
	j := &judge{}
	j.owners(c.Assignments)
	j.tenures(c.Tenures)
	j.rosters(c.Rosters)
	j.committed(c)
	for i := range c.Waits {
		w := &c.Waits[i]
		j.checked[oGroupProgress]++
		if w.AtNs-w.SinceNs > w.LimitNs {
			j.fail(oGroupProgress, Violation{AtNs: w.AtNs}, "group %s: %s/%d has no owner, %v after the last change of the group", w.Group, w.Place.Topic, w.Place.Partition, time.Duration(w.AtNs-w.SinceNs))
		}
	}
	return Report{Violations: j.violations, Verdicts: j.verdicts(), Excused: j.excuses.Costs()}
}
