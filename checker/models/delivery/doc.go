// Package delivery judges what a queue has delivered, or what was read from a set that only grows. It finds items that
// are unexpected, lost, duplicated or reordered, as far as the promises forbid that.
//
// Each finding holds whatever became of the operations of unknown outcome. An add of unknown outcome may take effect at
// any later time. A take of unknown outcome may have removed one item, and a drain any number. Unless
// the queue delivers at most once, such items may come again, and late.
//
// An item may be added more than once, as by a retry. It may then be delivered once for each attempt that has not failed,
// and is never too late for the order.
//
// The order is judged for pairs of items that one consumer gets in takes that do not overlap, or that one read has.
//
// Time is linear in the size of the history. A read of all members is judged when it ends, and not kept.
//
//	history.go   the operations
//	check.go     what is wrong with them
//	order.go     the order of items
//	window.go    the losses that a server which syncs periodically may have
package delivery
