// Package hosting decides what a node of a managed cluster does next about its groups: which ones
// it starts hosting, which ones it removes, and what it reports to the metadata group. It only
// computes. Package engine carries out the decisions.
//
// Nothing is remembered between two decisions. Each decision compares two things: the state of
// package metadata, which may be old, and the groups in the node's journal, which survive a crash.
// So after an interruption the node simply decides again.
//
// # Promises
//
//   - A node never uses a replica id that it may have used before. Oracle: fenced-speaks.
//   - A node keeps a healthy replica until its group has removed it, or its topic was deleted. Oracle:
//     membership.
//   - A node that has no replica of a group does not keep files of it. Oracle: convergence.
//   - The metadata group has voters on nodes that respond. Oracle: leadership.
//
// # Why an old state does no harm
//
//   - The first replicas of a group get their ids when the group is created. A replica starts with
//     such an id only if the id has certainly never been used. This is so under two conditions.
//     First, the disk has not begun a new life since the id was assigned. A new life begins when
//     the disk is formatted, or when it has lost a part of its journal. Second, the id of the group
//     is higher than that of any group that has started with a replica id in the present life of
//     the disk. The journal remembers only the highest of these group ids.
//   - In all other cases a group starts without a replica id, and its leader decides whether the
//     node gets a replica at all.
//   - An unreplicated log is also listed in the journal. So if its files are gone, the log is known
//     to be lost and is not started again. On another disk, or in another life of the disk, the log
//     starts with the files that exist there, if any.
//   - A group is removed if its topic was deleted, because a deletion is final. It is also removed
//     if the node is not among the partition's target replicas and has no replica of the group.
//     That is safe, because the group has never given the node a replica id, or has removed the
//     node's replica.
//   - A healthy replica stays until its group removes it, even if the node is no longer among the
//     partition's target replicas.
package hosting
