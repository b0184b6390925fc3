// Package admit decides when the leaders of a node propose the batches that producers send.
//
// If they proposed everything at once, the excess would wait in the queues of the event loop, the network and the
// journal, where heartbeats and other topics have to wait behind it. Here it waits in the memory of its requests.
// The batches that have gathered for a partition are proposed together, so overload makes each of them cheaper.
//
// A node has one Window, and each partition a Queue in front of it. A batch takes room in the window from its
// proposal until its answer:
//
//	Queue.Add -> (waits for its turn) -> Partition.Propose -> Ticket.Answered
//	                                  -> Partition.Refuse
//
// The type parameter R is the caller's request, which the package only stores and hands back.
//
// # Promises
//
//   - Each batch is either proposed or refused, once. A partition's batches are proposed in their order.
//   - Partitions with the same followers form a route. Each route may use an equal share of the window even if
//     other routes have filled it, so a slow follower delays only the partitions that need it.
//   - Routes take turns, and so do the topics of a route and the partitions of a topic.
//   - A few small batches of a quiet topic pass the waiting batches of other topics. If they still wait in the
//     queue of a link or a disk, their route gets a smaller window for a while.
//   - A partition whose batches are not acknowledged leaves the window to the others after a second.
//
// Oracle: backpressure.
package admit
