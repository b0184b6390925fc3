package kafka

import (
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// metadataWait is how long a request waits for an answer of the controller, for example about a
// topic that this node does not know.
const metadataWait = time.Second

func (s *Server) metadata(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.MetadataRequest)
	var topics []string // nil means all topics
	if request.Topics != nil && (r.Version > 0 || len(request.Topics) > 0) {
		topics = []string{}
		named := map[string]bool{} // a topic that is named twice is described once
		for i := range request.Topics {
			t := &request.Topics[i]
			name := value(t.Topic)
			if asksByID(t) {
				name = s.topicByID(t.TopicID)
			}
			if (!asksByID(t) || name != "") && !named[name] {
				named[name] = true
				topics = append(topics, name)
			}
		}
	}
	s.askMetadata(topics, func(m engine.MetadataResponse) {
		out := request.ResponseKind().(*kmsg.MetadataResponse)
		out.ClusterID = new(clusterID(m.Cluster))
		out.ControllerID = s.controller(r, &m)
		for _, n := range m.Nodes {
			if host, port, ok := s.address(r, n.ID); ok {
				b := kmsg.NewMetadataResponseBroker()
				b.NodeID, b.Host, b.Port, b.Rack = int32(n.ID), host, port, rack(n.Rack)
				out.Brokers = append(out.Brokers, b)
			}
		}
		for _, t := range byTopic(m.Partitions) {
			one := s.describe(r, t)
			if request.IncludeTopicAuthorizedOperations {
				one.AuthorizedOperations = topicOperations
			}
			out.Topics = append(out.Topics, one)
		}
		s.createMissing(r, out)
		if request.IncludeClusterAuthorizedOperations {
			out.AuthorizedOperations = clusterOperations
		}
		for i := range request.Topics { // add an error for each requested id that no topic has
			if t := &request.Topics[i]; asksByID(t) && s.topicByID(t.TopicID) == "" {
				unknown := kmsg.NewMetadataResponseTopic()
				unknown.TopicID, unknown.ErrorCode = t.TopicID, unknownTopicID
				out.Topics = append(out.Topics, unknown)
			}
		}
		done(out)
	})
}

// asksByID reports whether a client asks for a topic by its id. Some clients then send no name, and
// Kafka's Java client sends an empty one.
func asksByID(t *kmsg.MetadataRequestTopic) bool {
	return t.Topic == nil || t.TopicID != [16]byte{}
}

// unknownTopicID is Kafka's error code UNKNOWN_TOPIC_ID.
const unknownTopicID = 100

// byTopic groups the partitions by topic. The topics are in the order of their first partitions.
func byTopic(all []engine.PartitionStatus) [][]engine.PartitionStatus {
	var out [][]engine.PartitionStatus
	at := map[string]int{}
	for i := range all {
		n, known := at[all[i].Topic]
		if !known {
			n = len(out)
			at[all[i].Topic] = n
			out = append(out, nil)
		}
		out[n] = append(out[n], all[i])
	}
	return out
}

func (s *Server) describe(r *Request, partitions []engine.PartitionStatus) kmsg.MetadataResponseTopic {
	t := kmsg.NewMetadataResponseTopic()
	t.Topic, t.TopicID = new(partitions[0].Topic), s.topicID(partitions[0].Topic)
	t.IsInternal = s.storesGroups(*t.Topic) // consumers that subscribe to all topics skip such a topic
	for i := range partitions {
		p := &partitions[i]
		if p.Partition < 0 { // the topic does not exist, or is not known
			t.ErrorCode = int16(p.Err)
			if metadata.ValidateTopicName(p.Topic) != nil {
				t.ErrorCode = metadata.InvalidTopic // after this error, clients do not wait for the topic
			}
			break
		}
		leader := s.guide.LeaderForClients(p)
		unreplicated := len(p.Replicas) == 1 && p.LeaderEpoch == 0 // no client knows a newer epoch then
		_, _, up := s.address(r, leader)
		// This node may have missed the end of the leadership, or the report of a newer leader.
		doubtful := up && (!s.guide.Hears(leader) || s.guide.MayMissReport(p))
		guessed := (leader != p.Leader || doubtful) && p.LeaderEpoch >= 0 && !unreplicated
		r.guessed = r.guessed || guessed
		one := kmsg.NewMetadataResponseTopicPartition()
		one.Partition, one.Leader, one.LeaderEpoch = p.Partition, -1, p.LeaderEpoch
		one.Replicas, one.ISR = listed(p, leader)
		if up {
			one.Leader = int32(leader)
			if guessed && p.State != "" && s.omitsEpoch(r) {
				one.LeaderEpoch = -1       // the client may take this node, which has a replica, for the leader
				r.noEpoch = r.Version >= 7 // earlier versions never have epochs
			}
		} else { // some clients would dial the empty address of a node that is not among the brokers
			one.ErrorCode = s.whyUnreachable(r, leader)
		}
		for _, id := range p.Replicas {
			if _, _, up := s.address(r, id); !up {
				one.OfflineReplicas = append(one.OfflineReplicas, int32(id))
			}
		}
		t.Partitions = append(t.Partitions, one)
	}
	slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
	return t
}

// listed returns the replicas and the in-sync replicas of a partition. The replicas are from this node's metadata and
// the rest is from the partition's group, so at the ends of a move one of them is behind. Clients rely on Kafka's rule
// that the leader and the in-sync replicas are replicas.
func listed(p *engine.PartitionStatus, leader env.NodeID) (replicas, inSync []int32) {
	replicas = numbers(p.Replicas)
	if leader != 0 && !slices.Contains(p.Replicas, leader) {
		replicas = append(replicas, int32(leader))
	}
	return replicas, slices.DeleteFunc(numbers(p.ISR), func(id int32) bool { return !slices.Contains(replicas, id) })
}

// controller returns the node to which clients should send administrative requests. This is the
// cluster's controller, if its address for Kafka clients is known. Otherwise it is the node that
// answers this request, because every node passes administrative requests on.
func (s *Server) controller(r *Request, m *engine.MetadataResponse) int32 {
	controller := m.Controller
	if s.guide.CutOff() { // this node cannot pass them on
		group := engine.PartitionStatus{Leader: m.Controller}
		for _, n := range m.Nodes {
			group.Replicas = append(group.Replicas, n.ID)
		}
		controller = s.guide.LeaderForClients(&group)
	}
	if _, _, ok := s.address(r, controller); ok {
		return int32(controller)
	}
	return int32(m.Node)
}

func numbers(ids []env.NodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}

func rack(name string) *string {
	if name == "" {
		return nil
	}
	return &name
}

// clusterID returns the id of a cluster as Kafka's clients show it.
func clusterID(cluster uint64) string { return strconv.FormatUint(cluster, 10) }

// topicID returns the id of a topic. No other topic has the same id, not even a deleted one. The id
// is zero if the topic does not exist. It is also zero in a static cluster, whose topics have no
// ids.
func (s *Server) topicID(name string) (id [16]byte) {
	state := s.node.Cluster()
	if state == nil {
		return id
	}
	t := state.Topic(name)
	if t == nil {
		return id
	}
	return idOf(state.Cluster(), t.ID)
}

func idOf(cluster uint64, topic metadata.TopicID) (id [16]byte) {
	binary.BigEndian.PutUint64(id[:8], cluster)
	binary.BigEndian.PutUint64(id[8:], uint64(topic))
	return id
}

// topicByID returns the name of the topic with the given id, or "" if there is none.
func (s *Server) topicByID(id [16]byte) string {
	state := s.node.Cluster()
	if state == nil || id == [16]byte{} {
		return ""
	}
	t := state.TopicByID(metadata.TopicID(binary.BigEndian.Uint64(id[8:])))
	if t == nil || t.Deleting || idOf(state.Cluster(), t.ID) != id {
		return ""
	}
	return t.Name
}
