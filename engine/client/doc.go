// Package client sends an application's requests to a cluster. It decides which node to ask and
// when to ask again, and determines whether a failed request may still have had an effect. It does
// no I/O itself: simulated and real clients use the same code with different implementations of
// Conn.
//
// # Promises
//
//   - Every operation ends, at the latest at its timeout. Its done function is called exactly once,
//     on the event loop, and never before the call that started the operation has returned.
//   - If a produce ends with an error and Unknown is not set, the batch was not written and never
//     will be. If Unknown is set, the batch may have been written or may still be written. With
//     RetryUnknown it may even be in the log several times: UnknownAttempts is the number of
//     attempts that may have written it.
//   - If an attempt was given up and its answer arrives later, the answer changes nothing.
//   - A batch that a Producer sends is in the log at most once, no matter how often it was sent.
//     The batches are in the order of the calls.
//
// # How attempts continue
//
// The client remembers the leader of each partition from earlier answers. If an attempt fails and
// the answer names a leader with a newer epoch, the next attempt goes to this leader at once.
// Otherwise there is a pause first. The pauses grow exponentially and are partly random. If no
// leader is known, the nodes are asked in turn, beginning with one whose last request has not timed out.
//
// If the known leader does not answer, the client asks the other nodes in turn, until one of them
// answers as the leader or names another leader. If an operation fails before that, the next one
// for the partition goes on with the next node. Normally, the client accepts only a leader with a
// newer epoch. But if the topic was deleted and created again, its epochs have started from the
// beginning. So while the known leader does not answer, the client also accepts a leader with an
// older epoch. It asks that leader only after a pause, because the answer that named the leader may
// be out of date.
//
// Some errors would occur again for the same request, for example because it is too large, corrupt
// or out of range. They end the operation. After all other errors the client tries again, until the
// timeout or the largest number of attempts is reached. If a produce has an unknown outcome, the
// client tries again only with Config.RetryUnknown.
//
// # Idempotent producers
//
// A Producer (producer.go) writes its id, its epoch and a sequence into each batch, so that the
// partition recognizes repeated batches (package producer). So a Producer can always send a batch
// again after an unknown outcome.
//
// At most producer.Window batches are in flight. If a partition does not know a producer, it
// accepts any batch as the first batch of this producer. So a later batch could overtake the first
// one. To prevent that, only one batch is in flight until the partition has acknowledged the first
// batch. After that, a batch that arrives too early is refused with OUT_OF_ORDER_SEQUENCE_NUMBER
// and sent again.
//
// If a batch ends without success, its sequence may be missing for good, and the partition would
// refuse all later batches. So the producer sends no new batches until all batches in flight have
// ended. Then it begins the next epoch at sequence 0, and sends those batches again that were
// certainly not written. The new epoch also makes the partition refuse batches of the previous one
// that are still on their way (as in KIP-360). So an unknown outcome of one batch can affect only
// the later batches that were in flight at the same time.
//
// # Limits
//
// Config limits the number of operations in flight and the number of remembered leaders. If too
// many operations are in flight, a new one ends with THROTTLING_QUOTA_EXCEEDED and without an
// attempt.
//
// # Known gaps
//
// A partition forgets a producer after a day without batches, or if there are thousands of newer
// ones. If the forgotten producer sends a batch again, the partition appends it a second time. If
// batches of the forgotten producer overtake each other, the partition may append them in the wrong
// order.
package client
