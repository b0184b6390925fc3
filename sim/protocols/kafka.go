package protocols

import (
	"encoding/binary"
	"strings"
)

// kafkaAPIs has the names of the requests by their keys. A test compares it with package kmsg, which the simulator of
// programs must not depend on.
var kafkaAPIs = strings.Fields(`
	Produce Fetch ListOffsets Metadata LeaderAndIsr StopReplica UpdateMetadata ControlledShutdown OffsetCommit OffsetFetch
	FindCoordinator JoinGroup Heartbeat LeaveGroup SyncGroup DescribeGroups ListGroups SaslHandshake ApiVersions CreateTopics
	DeleteTopics DeleteRecords InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn AddOffsetsToTxn EndTxn WriteTxnMarkers
	TxnOffsetCommit DescribeAcls CreateAcls DeleteAcls DescribeConfigs AlterConfigs AlterReplicaLogDirs DescribeLogDirs
	SaslAuthenticate CreatePartitions CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken
	DeleteGroups ElectLeaders IncrementalAlterConfigs AlterPartitionAssignments ListPartitionReassignments OffsetDelete
	DescribeClientQuotas AlterClientQuotas DescribeUserScramCredentials AlterUserScramCredentials Vote BeginQuorumEpoch
	EndQuorumEpoch DescribeQuorum AlterPartition UpdateFeatures Envelope FetchSnapshot DescribeCluster DescribeProducers
	BrokerRegistration BrokerHeartbeat UnregisterBroker DescribeTransactions ListTransactions AllocateProducerIds
	ConsumerGroupHeartbeat ConsumerGroupDescribe ControllerRegistration GetTelemetrySubscriptions PushTelemetry
	AssignReplicasToDirs ListConfigResources DescribeTopicPartitions ShareGroupHeartbeat ShareGroupDescribe ShareFetch
	ShareAcknowledge AddRaftVoter RemoveRaftVoter UpdateRaftVoter InitializeShareGroupState ReadShareGroupState
	WriteShareGroupState DeleteShareGroupState ReadShareGroupStateSummary StreamsGroupHeartbeat StreamsGroupDescribe
	DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets StreamsGroupTopologyDescriptionUpdate
	UnregisterController`)

const (
	kafkaHeaderBytes = 14 // size, key, version, correlation id and the length of the client id
	kafkaMaxVersion  = 40
	kafkaMaxBytes    = 1 << 28
)

// kafka reads the headers of Kafka's requests and responses. Names have no topics: a request can have many, and newer
// versions only have their ids.
type kafka struct {
	waiting queue[kafkaRequest]
}

type kafkaRequest struct {
	name        string
	correlation uint32
}

// kafkaAPI returns the name in a request's header, or "" if it is no such header.
func kafkaAPI(header []byte) string {
	size := int(binary.BigEndian.Uint32(header))
	key := int(binary.BigEndian.Uint16(header[4:]))
	idBytes := int(int16(binary.BigEndian.Uint16(header[12:])))
	switch {
	case size >= kafkaMaxBytes, idBytes < -1, 4+size < kafkaHeaderBytes+max(idBytes, 0), binary.BigEndian.Uint16(header[6:]) > kafkaMaxVersion:
		return ""
	case key >= len(kafkaAPIs):
		return "request"
	}
	return kafkaAPIs[key]
}

// opensKafka wants a client id or the usual first request, since many protocols begin with a size and small numbers.
func opensKafka(head []byte) verdict {
	if head[0] != 0 || (len(head) >= 4 && binary.BigEndian.Uint32(head) < kafkaHeaderBytes-4) {
		return no
	}
	if len(head) < kafkaHeaderBytes {
		return maybe
	}
	name := kafkaAPI(head)
	idBytes := int(int16(binary.BigEndian.Uint16(head[12:])))
	switch {
	case name == "" || name == "request":
		return no
	case idBytes <= 0:
		return yesIf(name == "ApiVersions" || name == "Metadata")
	case len(head) < kafkaHeaderBytes+idBytes:
		return maybe
	}
	return yesIf(consistsOf(head[kafkaHeaderBytes:][:idBytes], func(c byte) bool { return c >= ' ' }))
}

func (k *kafka) client(head []byte, out *output) int {
	if len(head) < kafkaHeaderBytes {
		return incomplete
	}
	name := kafkaAPI(head)
	if name == "" {
		return unreadable
	}
	if k.waiting.full() {
		k.waiting.pop()
	}
	k.waiting.push(kafkaRequest{name: name, correlation: binary.BigEndian.Uint32(head[8:])})
	out.send(name)
	return 4 + int(binary.BigEndian.Uint32(head))
}

func (k *kafka) server(head []byte, out *output) int {
	if len(head) < 8 {
		return incomplete
	}
	for len(k.waiting) > 0 { // Answers keep the order, but a Produce with acks=0 gets none.
		if request := k.waiting.pop(); request.correlation == binary.BigEndian.Uint32(head[4:]) {
			out.answer(request.name)
			return 4 + int(binary.BigEndian.Uint32(head))
		}
	}
	return unreadable
}
