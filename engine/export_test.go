package engine

// ReportDamage is the function that the journal calls when it cannot read entries of a group. Tests
// call it themselves to simulate such damage.
var ReportDamage = (*Node).damaged

// GroupPartition returns the partition of GroupTopic that stores a group.
var GroupPartition = hashedPartition

// Confirmed reports whether other nodes have confirmed that the node's directory was not rolled back.
func (n *Node) Confirmed() bool { return n.rollback.Confirmed() }
