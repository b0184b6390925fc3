// Package controller makes the decisions of a managed cluster's controller, which is the leader of the metadata group.
//
// Package metadata applies commands in the same way on every node, so it cannot depend on which nodes are silent, how
// they are configured, or which versions they run. The controller knows that, and uses it before a command is proposed:
//
//	What does it add to a command, such as the nodes of new partitions?   complete.go
//	Which commands does it refuse, although the metadata would not?       admit.go, own_topics.go
//	When may a node be drained or removed?                                remove.go
//	Which commands wait until all nodes are upgraded?                     features.go
//	Which partitions does it move by itself, and when?                    moves.go
//	Why is a late copy of a command not executed again?                   answers.go
//
// Every node has a Controller, because any of them may lead next. Package engine proposes the commands.
//
// # Promises
//
//   - A command that some nodes do not know yet is refused until all are upgraded.
//   - The last node that works is not removed.
//   - Only one plan of moves is proposed at a time, and partitions are not spread evenly while a node is silent.
//   - A late copy of a command gets the first answer again, as long as the same controller remembers it.
package controller
