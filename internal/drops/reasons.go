package drops

// Reason says what was dropped, and why.
type Reason uint8

// Reason.Describe explains each of these.
const (
	FrameDamaged Reason = iota
	FrameMalformed
	FrameForeign
	FrameOutdated
	FrameEarly
	FrameQueueFull
	FrameUnknownPeer
	FramePeerDown
	FrameTooLarge
	MessageMalformed
	MessageNoReplica
	MessageRefused
	MessageNoRoom
	MessageQueueFull
	MessageLate
	RequestMalformed
	RequestTooLarge
	RequestStalled
	RequestUnauthenticated
	AnswerNoRoom
	ConnectionHandshake
	ConnectionBadRequest
	ConnectionCutOff
	ConnectionRefusedRecords
	ConnectionUnread
	ConnectionEvicted
	LineQueueFull

	// Reasons is the number of reasons.
	Reasons
)

// Frames is the Description.What of frames between nodes. A frame has messages of many groups.
const Frames = "frames"

// Description has the words for a Reason.
type Description struct {
	What, Label string // the labels in metrics, which must not change after a release
	Cause       string
	Advice      string // empty if this also happens in a healthy cluster, for example during a restart
}

// Describe returns the words for r.
func (r Reason) Describe() Description { return descriptions[r] }

var descriptions = [Reasons]Description{
	FrameDamaged: {
		What: Frames, Label: "damaged", Cause: "the checksum or the length is wrong",
		Advice: "check the network and the memory of both machines",
	},
	FrameMalformed: {
		What: Frames, Label: "malformed", Cause: "the content cannot be decoded",
		Advice: "check that the versions of both nodes can work together",
	},
	FrameForeign: {
		What: Frames, Label: "foreign", Cause: "the cluster, sender or receiver is wrong",
		Advice: "check the addresses and cluster ids",
	},
	FrameOutdated: {
		What: Frames, Label: "outdated_sender", Cause: "the sender is not known to be the newest process of its node",
	},
	FrameEarly: {
		What: Frames, Label: "early", Cause: "this node does not serve at the moment",
	},
	FrameQueueFull: {
		What: Frames, Label: "queue_full", Cause: "the queue for a peer is full",
		Advice: "look for a slow network or an overloaded peer",
	},
	FrameUnknownPeer: {
		What: Frames, Label: "unknown_peer", Cause: "the peer is not in the list of nodes",
	},
	FramePeerDown: {
		What: Frames, Label: "peer_down", Cause: "the peer is not connected",
	},
	FrameTooLarge: {
		What: Frames, Label: "too_large", Cause: "the size exceeds the receiver's limit",
		Advice: "make tuning.maxBatchBytes equal on all nodes",
	},
	MessageMalformed: {
		What: "messages", Label: "malformed", Cause: "the content cannot be decoded",
		Advice: "check that the versions of both nodes can work together",
	},
	MessageNoReplica: {
		What: "messages", Label: "no_replica", Cause: "this node has no replica of the group",
	},
	MessageRefused: {
		What: "messages", Label: "refused", Cause: "the replica is out of service, or the message does not fit the members of its group",
	},
	MessageNoRoom: {
		What: "messages", Label: "no_room", Cause: "the journal has no room for more entries, so the leader has to repeat them",
	},
	MessageQueueFull: {
		What: "messages", Label: "queue_full", Cause: "too much waits to be sent",
		Advice: "look for a slow network or an overloaded peer",
	},
	MessageLate: {
		What: "messages", Label: "late", Cause: "nobody waits for the answer any more",
	},
	RequestMalformed: {
		What: "requests", Label: "malformed", Cause: "a gRPC message cannot be decoded",
		Advice: "check the client and the network",
	},
	RequestTooLarge: {
		What: "requests", Label: "too_large", Cause: "a gRPC message exceeds the limit",
		Advice: "send smaller batches, or raise tuning.maxBatchBytes on all nodes",
	},
	RequestStalled: {
		What: "requests", Label: "stalled", Cause: "a gRPC message arrives too slowly, or there is no memory for it",
		Advice: "look for slow clients, or raise tuning.requestBytes",
	},
	RequestUnauthenticated: {
		What: "requests", Label: "unauthenticated", Cause: "a peer or gRPC client has no valid credentials",
		Advice: "check its login, or security.nodeSecret",
	},
	AnswerNoRoom: {
		What: "answers", Label: "no_room", Cause: "there is no memory for fetched records, so the Kafka client has to ask again",
	},
	ConnectionHandshake: {
		What: "connections", Label: "handshake", Cause: "the handshake has failed",
		Advice: "check the client's port and TLS settings",
	},
	ConnectionBadRequest: {
		What: "connections", Label: "bad_request", Cause: "a Kafka client has failed to log in, or sent a request that cannot be served",
		Advice: "earlier lines name the clients and the reasons",
	},
	ConnectionCutOff: {
		What: "connections", Label: "cut_off", Cause: "a Kafka client has sent only a part of a request",
	},
	ConnectionRefusedRecords: {
		What: "connections", Label: "refused_records", Cause: "records with acks=0 were refused, and are lost",
		Advice: "use acks=all for records that matter",
	},
	ConnectionUnread: {
		What: "connections", Label: "unread", Cause: "a client does not read its answers",
		Advice: "look for a client that hangs",
	},
	ConnectionEvicted: {
		What: "connections", Label: "evicted", Cause: "the admin port has too many connections",
		Advice: "find the clients that do not close theirs",
	},
	LineQueueFull: {
		What: "log_lines", Label: "queue_full", Cause: "the log is not read in time",
		Advice: "check the program or the disk that takes the log",
	},
}
