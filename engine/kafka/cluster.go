package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client can ask for the addresses of either the brokers or the controllers. The first two
// constants say which of them a request is for. The others are Kafka's error codes for a request
// that the server cannot answer.
const (
	brokerEndpoint          = 1
	controllerEndpoint      = 2
	mismatchedEndpointType  = 114
	unsupportedEndpointType = 115
)

// These constants have one bit for each operation that exists for a topic or for the cluster
// (KIP-430). In a cluster without access control, every client may use all these operations.
const (
	topicOperations = 1<<kmsg.ACLOperationRead | 1<<kmsg.ACLOperationWrite | 1<<kmsg.ACLOperationCreate | 1<<kmsg.ACLOperationDelete |
		1<<kmsg.ACLOperationAlter | 1<<kmsg.ACLOperationDescribe | 1<<kmsg.ACLOperationDescribeConfigs | 1<<kmsg.ACLOperationAlterConfigs
	clusterOperations = 1<<kmsg.ACLOperationCreate | 1<<kmsg.ACLOperationAlter | 1<<kmsg.ACLOperationDescribe | 1<<kmsg.ACLOperationClusterAction |
		1<<kmsg.ACLOperationDescribeConfigs | 1<<kmsg.ACLOperationAlterConfigs | 1<<kmsg.ACLOperationIdempotentWrite
)

func (s *Server) describeCluster(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.DescribeClusterRequest)
	out := request.ResponseKind().(*kmsg.DescribeClusterResponse)
	switch {
	case r.Version == 0 || request.EndpointType == brokerEndpoint:
	case request.EndpointType == controllerEndpoint:
		out.ErrorCode, out.ErrorMessage = mismatchedEndpointType, text("the controller is one of the nodes and has no address of its own: ask for the brokers")
	default:
		out.ErrorCode, out.ErrorMessage = unsupportedEndpointType, text(fmt.Sprintf("there is no endpoint type %d", request.EndpointType))
	}
	if out.ErrorCode != 0 {
		out.ControllerID = -1
		done(out)
		return
	}
	if request.IncludeClusterAuthorizedOperations {
		out.ClusterAuthorizedOperations = clusterOperations
	}
	m := s.node.Metadata([]string{})
	out.ClusterID, out.ControllerID = clusterID(m.Cluster), s.controller(r, &m)
	for _, n := range m.Nodes {
		if host, port, ok := s.address(r, n.ID); ok {
			b := kmsg.NewDescribeClusterResponseBroker()
			b.NodeID, b.Host, b.Port, b.Rack = int32(n.ID), host, port, rack(n.Rack)
			out.Brokers = append(out.Brokers, b)
		}
	}
	done(out)
}
