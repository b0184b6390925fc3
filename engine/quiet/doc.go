// Package quiet makes idle groups cost almost nothing. Their replicas become quiescent, which means
// that they do not tick and send no heartbeats. Instead the nodes that host them monitor each
// other.
//
// When a leader has nothing to do and all its followers have the whole log, it gives each of them a
// Grant and stops ticking. A follower stops ticking as well if the grant fits its own state. Grants
// travel in beats, which are heartbeats between nodes. Each node sends one beat to each other node
// every BeatEvery, regardless of the number of groups. Any event other than a read wakes a quiescent
// group again. Package replica sends and receives the beats, and implements Host.
//
// A group changes its state on each node as follows. Offer and Wake are methods of Groups, and Rest
// is a method of Host:
//
//	the leader's node
//	  awake -> offered               Offer
//	  offered -> settled             the nodes of all followers have acknowledged the grants
//	  offered or settled -> awake    Wake, a follower refused its grant, or not settled in time
//	the follower's node
//	  awake -> quiescent             Rest
//	  quiescent -> awake             Wake, the grant was taken back, or the two nodes have lost contact
//
// # Beats
//
// A node has one set of grants for each other node: those for the groups that it leads and that
// have a follower on the other node. Only the leader's node changes this set. It numbers the
// changes, and each beat carries all changes that are not acknowledged yet. So a lost beat delays a
// change only until the next one, and a beat without changes has about 40 bytes. The follower's
// node keeps a copy of the set, the mirror. If a follower wakes by itself, its node asks for the
// removal of the grant. For this, the node names the follower in its beats until the leader's node
// has removed the grant.
//
// Each beat carries a digest of the set. Each change updates the digest with a hash of the grant's
// group, term and replica. After each change, the mirror must have the digest that the set had
// after the same change. Because the changes are numbered, both sides compare the same state,
// however fast groups quiesce and wake. (A digest of the replicas that are quiescent at the moment
// would differ whenever a change is on its way. With a thousand changes a second that is always the
// case, and idle groups would wake for nothing.) If the digests differ, the mirror is wrong, for
// example because a bug of this program has removed a grant without numbering the change. Then all
// groups of the mirror wake at once, and the answer says that the mirror is void. When the answer
// arrives, the leader's node wakes all groups of the set and begins a new, empty set with the next
// number (Beat.Era).
//
// Two nodes that exchange beats are a pair. A node regards the pair as up while the other node
// answers its beats. Each beat has a stamp, which is the time on the sender's own clock, and echoes
// the newest stamp that was received from the other node. The newest stamp that has come back to
// its sender must not be older than PeerTimeout. The arrival of a beat alone proves nothing: it may
// have been on its way for long, and the other direction may be cut. When a pair is down, both
// nodes wake all groups between them and say so in their beats.
//
// # Promises
//
//   - A follower becomes quiescent only when it has committed and applied the whole log that its leader had
//     when it gave the grant. Oracle: rest.
//   - The leader may have woken since then, because grants can be late. If its log has grown, the follower
//     ticks again within PeerTimeout and one tick. Oracle: quiescence.
//   - A follower does not stay quiescent if its node cannot reach the leader. Oracle: quiescence.
//   - A leader does not stay quiescent if it can reach a member that lacks entries. Oracle: quiescence.
//   - A group that nobody uses becomes quiescent. Oracle: convergence.
//
// # Proof of the promises
//
// The caller of this package must call Wake when a quiescent replica stops, changes its role, term,
// leader or membership, or gets a request or a raft message. It must do so in the same turn of the
// event loop. Reads, heartbeats of the replica's own term, and the responses to those need no Wake,
// because they change neither a log nor a role. The caller must also call Tick at every tick, and
// send Beat to every node each BeatEvery. Then the following theorems hold. While more than
// Config.Crowd replicas are quiescent, PeerTimeout in these theorems means twice the configured time.
//
// Theorem 1. Let a follower be quiescent at a moment t of its node's clock, with a grant (group,
// term) of node A. Then A has stated that it hosts the leader of this term, and that the grant is
// still valid. A made this statement after its last restart, and at most PeerTimeout and one tick
// before t. This holds even if messages were lost, late, repeated or reordered.
//
// Proof. The follower is quiescent, so the pair was up at the last Tick. This means that A has sent
// a beat b since its last restart, and that b echoed a stamp s >= t - PeerTimeout - tick. Stamps
// from before the last restart of the follower's node do not count (Beat.Yours), and neither do
// stamps from before the last PeerDown. A could echo s only after s had arrived, so b was made
// after the time s.
//
// When b arrived, one of three things happened. (1) The mirror got all changes that A had made
// before b, because a beat carries all changes that are not acknowledged. (2) The mirror already
// had changes that A made after b. (3) The mirror became void. A void mirror stays empty until A
// begins a new set. So in each case, a grant that is in the mirror now was in A's set when b was
// made, or at a later time.
//
// A grant is in A's set only while its leader leads: only a leader calls Offer, and whatever ends
// its leadership calls Wake, which removes the grant. After a restart A has no grants, and its
// first beat empties the mirror.
//
// Corollary (time limit). If a leader stops, for whatever reason (crash, power loss, pause, a
// network cut in either direction, stepping down, being fenced), each of its quiescent followers
// ticks again within PeerTimeout and one tick. From then on the time limits of raft hold, as in a
// group that was never quiescent. This needs no help of other nodes, so no pattern of network cuts
// keeps a follower quiescent if it cannot reach its leader. The same limit holds for a follower that
// became quiescent because of a late grant: the leader took the grant back before its log grew.
//
// Theorem 2. If A takes a grant back, the follower wakes when the next beat arrives. Both sides
// also wake if a bug of this program removes a grant from A's set or from the mirror without
// numbering this as a change. In this case, the wake-up takes one beat and a round trip, or two
// beats and a round trip if a beat is lost.
//
// Proof. If A takes a grant back, the next beat that arrives carries this change. If a bug removes
// a grant without numbering a change, the set and the mirror differ, although both have had the
// same changes. Their digests then differ as well, except with a probability of 2^-64. The next
// beat that arrives carries the digest of the set. The follower's node compares the digests, and
// wakes the groups of the mirror. The answer is sent at once, and A's groups wake when the answer
// arrives. If the answer is lost, the next beats repeat it.
//
// Theorem 3. A leader does not stay quiescent for long if one of its followers is awake. There are
// three cases. (1) The follower's node is down. Then A wakes the group after PeerTimeout. (2) The
// next beat of that node asks for the removal of the grant, or says that the mirror is void. Then A
// wakes the group. (3) The change that added the grant has not arrived. Then the follower's node
// has not acknowledged the grant, so the group is not settled within SettleTimeout, and wakes.
//
// # Safety does not depend on this package
//
// Quiescence affects only ticks. It grants no vote and commits nothing. The worst effect of a
// follower that is quiescent without reason is an election that is delayed by PeerTimeout.
//
// # Cost
//
// The cost of a beat does not depend on the number of quiescent groups: about 0.2 us to make, send,
// receive and compare. A quiescent group takes about 370 bytes on the leader's and the follower's
// node together. Quiescing and waking a group takes about 2.5 us.
//
// # Limits and known gaps
//
// At most MaxChanges changes for one peer wait for their acknowledgement. While half of that number
// or more are waiting, no further group with a follower on the peer quiesces. If a wake-up would
// exceed the limit, all groups that the node leads and that have a follower on the peer wake. Each
// node hosts at most one member of a group. If a node pauses for longer than PeerTimeout, all
// groups of its pairs wake at once, and quiesce again after IdleAfter.
//
// The theorems apply to followers that were given a grant. A leader may leave out members whose
// nodes are down, as package replica does. Such a member was given no grant, so it ticks. The leader
// must wake when the node of such a member answers again.
package quiet
