// Package netmodel implements env.Network in the simulator, and TCP and UDP for other programs. Links between addresses
// lose, delay, duplicate, reorder and damage frames, and can be cut in one or both directions.
//
// # The fault contract
//
//   - Each ordered pair of addresses is a link with its own knobs (Link). The delay of a frame is
//     Base, plus a random part up to Jitter, plus PerKiB for its length, and sometimes a draw from
//     a heavy tail.
//   - A link has several lanes (env.Lane), which differ in urgency. Frames on one lane arrive in
//     the order in which they were sent, except those that the knobs reorder or duplicate. Lanes
//     are independent except for the bandwidth that they share.
//   - The receiver of a damaged frame gets a damaged copy. Other receivers of the same bytes get
//     them intact.
//   - Every node is connected to all others, also to those that it does not know. In the live
//     network (adapter/rpc), a node instead refuses connections from nodes that it does not know.
//     So a live node is cut off if all nodes that it knows have left the cluster. It stays cut off
//     until its configuration names a node that is still in the cluster.
//   - A cut link drops every frame that is sent on it, and every frame that reaches its end. The
//     sender is not told, but Stats counts these frames. If a link was cut several times, it
//     carries frames again when all cuts are healed.
//   - When a node attaches a receiver, the node and each of its peers get PeerUp after a link
//     delay. If one of the two directions is cut, they get PeerUp only after both directions were
//     healed. After Close (the process crashed), every peer gets PeerDown, unless its link is cut.
//     After PowerOff no peer gets a notice.
//   - Frames that a process sent before it died may still arrive. Frames that are under way to a
//     process when it dies are lost, and the node's next process does not get them. A frame to a
//     node without a receiver, or to the sender itself, is dropped.
//   - Clients use Transfer. Latency, loss, cuts, bandwidth and clogs apply to it as to frames. A
//     damaged message counts as lost. Messages of clients are never duplicated or reordered.
//
// # Bandwidth
//
// If Link.BytesPerSecond is set, a link sends one frame at a time: the most urgent lane first, and
// in order within a lane. A more urgent frame interrupts a less urgent one, whose remaining bytes
// are sent later. So a vote waits only for other urgent frames. Base, Jitter, PerKiB and the heavy
// tail are added after a frame was sent.
//
// Link.QueueBytes limits the bytes that wait on each lane, not counting the frame that is being
// sent. When the queue is full, the urgent lane drops its oldest frames, and the append and bulk
// lanes drop the new one, as adapter/rpc does. An empty queue accepts a frame of any size. The
// queues model memory of the processes: if the sender or the receiver dies, the frames that wait
// between them are lost. A frame that the link loses, and the copy of a duplicated frame, use no
// bandwidth.
//
// # Clogs and resets
//
//   - A clogged link holds all messages at its far end, also PeerUp and PeerDown. When the clog
//     ends, they arrive at once and in order, before other messages that reach the far end at that
//     moment. If the link is cut or reset, or if the receiver dies, the held messages are lost like
//     all others that are under way. Only PeerUp and PeerDown survive a reset.
//   - Reset models a TCP reset that reaches both ends. Both ends then dial again at once.
//     Everything under way in both directions is lost, also in queues and clogs. Both nodes get
//     PeerDown after a link delay. The new connection is established after a round trip, and both
//     nodes get PeerUp a link delay later. Before the connection is established, frames of a node
//     are lost, because a node queues nothing for a peer without a connection. A client's transfer
//     waits, because a client dials before it sends. If the link is cut, the frames are lost, but
//     the nodes get neither PeerDown nor PeerUp.
//
// # TCP and UDP
//
// Programs that are no nodes (see package simtest/programs) use Listen, Dial and OpenSocket. Their packets are transfers, so
// latency, loss, cuts, bandwidth and clogs apply to them. Datagrams are also duplicated and reordered.
//
//   - Bytes arrive in order, once, or not at all. What the link loses is sent again after 200 ms, and then ever later,
//     or at once if later packets arrive. After 15 attempts, the connection has timed out.
//   - What was written in one piece may become readable in several, and the other way round: see Link.SplitPPM and
//     Link.JoinPPM.
//   - A listener or a socket may be at only some IP addresses of its machine. The caller knows which addresses a machine
//     has, and which of them others can reach.
//   - Each direction has a buffer of 256 KiB at both ends. If nobody reads, Write takes nothing more. Either direction
//     can be closed alone.
//   - After the crash of a process, its machine closes the connections. After a power loss, nobody is told: the other
//     end notices when it sends something, and gets a reset once the machine is back. An end that has nothing to send
//     asks every 15 seconds whether the other one exists, unless Conn.SetPatience says otherwise.
//   - Reset breaks the connections of two machines at both ends. Silence lets them hang for good, and
//     ForgetIdle only the idle ones. After Move, nothing answers at a machine's old address.
//   - After 1,000 packets within one second, those from a machine to itself take 5 ms longer until that second ends.
//   - Conn and Listener never wait. Their owner is notified when it can go on.
//
// # The trace
//
// Each message is recorded when it is sent, with its fate and its delay. A message that waits for
// bandwidth is recorded as queued, and again with its fate and delay when it departs. Another
// record follows if a message is held by a clog, or is dropped because of a full queue, the death
// of a process or a reset. Describe returns a text for each record. Bandwidth limits, clogs and
// resets change neither the records nor the random draws of links that do not use them.
//
// Each link has its own random stream, which depends only on its two ends. So traffic on other
// links does not change what happens on this link.
//
// # Known gaps
//
//   - Nodes can exchange frames before they get PeerUp for each other. For example, if one
//     direction between two nodes is cut when they start, frames in the other direction still
//     arrive. Only after a reset are frames lost until the nodes are connected again.
//   - The number of messages that a clog holds is not limited.
//   - A client does not notice a reset. It waits for its answer until its own timeout.
package netmodel
