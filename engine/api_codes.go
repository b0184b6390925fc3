package engine

import "github.com/lockstep-log/lockstep/engine/metadata"

// Code is an error code of Kafka's protocol.
type Code int16

// These are the error codes that the engine returns.
const (
	UnknownServerError           Code = -1
	None                         Code = 0
	OffsetOutOfRange             Code = 1
	CorruptMessage               Code = 2
	UnknownTopicOrPartition      Code = 3
	LeaderNotAvailable           Code = 5
	NotLeaderOrFollower          Code = 6
	RequestTimedOut              Code = 7
	MessageTooLarge              Code = 10
	NotEnoughReplicas            Code = 19
	NotEnoughReplicasAfterAppend Code = 20
	TopicAuthorizationFailed     Code = 29
	GroupAuthorizationFailed     Code = 30
	ClusterAuthorizationFailed   Code = 31
	InvalidTimestamp             Code = 32
	NotController                Code = 41
	OutOfOrderSequenceNumber     Code = 45
	InvalidProducerEpoch         Code = 47
	InvalidTxnState              Code = 48
	InvalidProducerIDMapping     Code = 49
	KafkaStorageError            Code = 56
	FencedLeaderEpoch            Code = 74
	UnknownLeaderEpoch           Code = 75
	OffsetNotAvailable           Code = 78
	PreferredLeaderNotAvailable  Code = 80
	InvalidRecord                Code = 87
	ThrottlingQuotaExceeded      Code = 89
)

// String returns the code's name in Kafka's protocol.
func (c Code) String() string {
	switch c {
	case None:
		return "NONE"
	case OffsetOutOfRange:
		return "OFFSET_OUT_OF_RANGE"
	case CorruptMessage:
		return "CORRUPT_MESSAGE"
	case UnknownTopicOrPartition:
		return "UNKNOWN_TOPIC_OR_PARTITION"
	case LeaderNotAvailable:
		return "LEADER_NOT_AVAILABLE"
	case NotLeaderOrFollower:
		return "NOT_LEADER_OR_FOLLOWER"
	case RequestTimedOut:
		return "REQUEST_TIMED_OUT"
	case MessageTooLarge:
		return "MESSAGE_TOO_LARGE"
	case NotEnoughReplicas:
		return "NOT_ENOUGH_REPLICAS"
	case NotEnoughReplicasAfterAppend:
		return "NOT_ENOUGH_REPLICAS_AFTER_APPEND"
	case InvalidTimestamp:
		return "INVALID_TIMESTAMP"
	case NotController:
		return "NOT_CONTROLLER"
	case OutOfOrderSequenceNumber:
		return "OUT_OF_ORDER_SEQUENCE_NUMBER"
	case InvalidProducerEpoch:
		return "INVALID_PRODUCER_EPOCH"
	case KafkaStorageError:
		return "KAFKA_STORAGE_ERROR"
	case FencedLeaderEpoch:
		return "FENCED_LEADER_EPOCH"
	case UnknownLeaderEpoch:
		return "UNKNOWN_LEADER_EPOCH"
	case OffsetNotAvailable:
		return "OFFSET_NOT_AVAILABLE"
	case PreferredLeaderNotAvailable:
		return "PREFERRED_LEADER_NOT_AVAILABLE"
	case InvalidRecord:
		return "INVALID_RECORD"
	case ThrottlingQuotaExceeded:
		return "THROTTLING_QUOTA_EXCEEDED"
	case TopicAuthorizationFailed, GroupAuthorizationFailed, ClusterAuthorizationFailed, InvalidTxnState, InvalidProducerIDMapping:
		return deniedName(c)
	case UnknownServerError:
	}
	return adminName(c)
}

// deniedName returns Kafka's name of an error code for requests that the access rules or the state of a
// transaction forbid.
func deniedName(c Code) string {
	switch c {
	case TopicAuthorizationFailed:
		return "TOPIC_AUTHORIZATION_FAILED"
	case InvalidTxnState:
		return "INVALID_TXN_STATE"
	case InvalidProducerIDMapping:
		return "INVALID_PRODUCER_ID_MAPPING"
	case GroupAuthorizationFailed:
		return "GROUP_AUTHORIZATION_FAILED"
	default:
		return "CLUSTER_AUTHORIZATION_FAILED"
	}
}

// adminName returns the name of an error code of package metadata, or UNKNOWN_SERVER_ERROR for any
// other code.
func adminName(c Code) string {
	switch int16(c) {
	case metadata.InvalidTopic:
		return "INVALID_TOPIC_EXCEPTION"
	case metadata.TopicAlreadyExists:
		return "TOPIC_ALREADY_EXISTS"
	case metadata.InvalidPartitions:
		return "INVALID_PARTITIONS"
	case metadata.InvalidReplicationFactor:
		return "INVALID_REPLICATION_FACTOR"
	case metadata.InvalidReplicaAssignment:
		return "INVALID_REPLICA_ASSIGNMENT"
	case metadata.InvalidConfig:
		return "INVALID_CONFIG"
	case metadata.InvalidRequest:
		return "INVALID_REQUEST"
	case metadata.PolicyViolation:
		return "POLICY_VIOLATION"
	case metadata.StaleBrokerEpoch:
		return "STALE_BROKER_EPOCH"
	case metadata.NoReassignmentInProgress:
		return "NO_REASSIGNMENT_IN_PROGRESS"
	case metadata.ResourceNotFound:
		return "RESOURCE_NOT_FOUND"
	case metadata.DuplicateResource:
		return "DUPLICATE_RESOURCE"
	case metadata.UnacceptableCredential:
		return "UNACCEPTABLE_CREDENTIAL"
	case metadata.DuplicateBrokerRegistration:
		return "DUPLICATE_BROKER_REGISTRATION"
	case metadata.BrokerIDNotRegistered:
		return "BROKER_ID_NOT_REGISTERED"
	default:
		return "UNKNOWN_SERVER_ERROR"
	}
}

// Retriable reports whether Kafka's clients repeat a request that was answered with this code,
// according to the table in Kafka's protocol. Clients of this engine use Transient instead.
func (c Code) Retriable() bool {
	return c.Transient() || c == UnknownTopicOrPartition || c == CorruptMessage
}

// Transient reports whether the same request may succeed later, perhaps at another node. Two codes
// are retriable for Kafka, but not transient:
//
//   - UnknownTopicOrPartition. A Kafka broker also returns it for a new topic that it does not know
//     yet. A node of this engine returns it only if there is no such partition, or if the partition
//     stores something other than records, such as consumer groups.
//   - CorruptMessage. Connections have checksums of their own, which detect damage on the way. So
//     the client itself has built a wrong batch, and would send the same one again.
func (c Code) Transient() bool {
	switch c {
	case LeaderNotAvailable, NotLeaderOrFollower, RequestTimedOut, NotEnoughReplicas,
		NotEnoughReplicasAfterAppend, NotController, KafkaStorageError, FencedLeaderEpoch, UnknownLeaderEpoch,
		OffsetNotAvailable, PreferredLeaderNotAvailable, ThrottlingQuotaExceeded:
		return true
	case UnknownServerError, None, OffsetOutOfRange, CorruptMessage, UnknownTopicOrPartition,
		MessageTooLarge, TopicAuthorizationFailed, GroupAuthorizationFailed, ClusterAuthorizationFailed, InvalidTimestamp, InvalidRecord, OutOfOrderSequenceNumber, InvalidProducerEpoch,
		InvalidTxnState, InvalidProducerIDMapping:
	}
	return false
}
