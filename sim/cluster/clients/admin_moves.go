package clients

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
)

// movePartition moves the replicas of a partition to other nodes, or cancels its move. The administrator does not
// wait for the end of an earlier move.
func (a *Administrator) movePartition(next func()) {
	topic, ok := a.anyTopic()
	if !ok {
		next()
		return
	}
	request, one := kmsg.NewPtrAlterPartitionAssignmentsRequest(), kmsg.NewAlterPartitionAssignmentsRequestTopic()
	part := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
	if nodes := a.c.Nodes(); a.draw.Chance(3, 4) {
		for _, at := range perm(a.draw, len(nodes))[:min(3, len(nodes))] {
			part.Replicas = append(part.Replicas, int32(nodes[at]))
		}
	}
	one.Topic, one.Partitions = topic, append(one.Partitions, part)
	request.Topics, request.TimeoutMillis = append(request.Topics, one), adminTimeoutMs
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.AlterPartitionAssignmentsResponse)
		if !ok || !a.has(topic) || a.outcomeOf("a move", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
			a.garbled(request, "it moved one partition")
			return
		}
		code, allowed := answer.Topics[0].Partitions[0].ErrorCode, []int16{invalidPlacement, invalidFactor}
		if part.Replicas == nil {
			allowed = append(allowed, nothingMoves)
		}
		if a.mayLack(topicName(topic)) {
			allowed = append(allowed, unknownTopic)
		}
		a.outcomeOf("a move of "+topic, code, allowed...)
	})
}

// listMoves checks the description of all moves.
func (a *Administrator) listMoves(next func()) {
	request := kmsg.NewPtrListPartitionReassignmentsRequest()
	request.TimeoutMillis = adminTimeoutMs
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.ListPartitionReassignmentsResponse)
		if !ok || a.outcomeOf("a request for moves", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		for _, t := range answer.Topics {
			for _, p := range t.Partitions {
				outside := func(n int32) bool { return !slices.Contains(p.Replicas, n) }
				twice := slices.Compact(slices.Sorted(slices.Values(p.Replicas)))
				if slices.ContainsFunc(p.AddingReplicas, outside) || slices.ContainsFunc(p.RemovingReplicas, outside) || len(twice) != len(p.Replicas) ||
					slices.ContainsFunc(p.AddingReplicas, func(n int32) bool { return slices.Contains(p.RemovingReplicas, n) }) {
					a.object("%s/%d moves with the replicas %v, of which %v are new and %v leave", t.Topic, p.Partition, p.Replicas, p.AddingReplicas, p.RemovingReplicas)
				}
			}
		}
	})
}

// These are Kafka's error codes for an election that is not held.
const (
	preferredNotAvailable = 80
	noEligibleLeaders     = 83
	electionNotNeeded     = 84
)

// electLeaders asks for the preferred leaders of one topic, or of all.
func (a *Administrator) electLeaders(next func()) {
	request := kmsg.NewPtrElectLeadersRequest()
	request.TimeoutMillis = adminTimeoutMs
	topic := []string{Topic, AdminTopics + strconv.Itoa(a.serial)}[a.draw.Pick(2)]
	if a.draw.Chance(1, 2) {
		one := kmsg.NewElectLeadersRequestTopic()
		one.Topic, one.Partitions = topic, []int32{0}
		request.Topics = append(request.Topics, one)
	}
	if a.draw.Chance(1, 5) {
		request.ElectionType = 1
	}
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.ElectLeadersResponse)
		if !ok || a.outcomeOf("elections", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		for _, t := range answer.Topics {
			for _, p := range t.Partitions {
				allowed := []int16{preferredNotAvailable, electionNotNeeded, noEligibleLeaders}
				if t.Topic != Topic {
					allowed = append(allowed, unknownTopic)
				}
				a.outcomeOf(fmt.Sprintf("the election for %s/%d", t.Topic, p.Partition), p.ErrorCode, allowed...)
			}
		}
	})
}

func (a *Administrator) describeCluster(next func()) {
	request := kmsg.NewPtrDescribeClusterRequest()
	a.send(request, 0, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.DescribeClusterResponse)
		if !ok || a.outcomeOf("a description of the cluster", answer.ErrorCode) != clientside.CarriedOut {
			next()
			return
		}
		if a.cluster == "" {
			a.cluster = answer.ClusterID
		}
		s := a.c.Schedule()
		seen := map[int32]bool{}
		for _, b := range answer.Brokers {
			if seen[b.NodeID] || b.NodeID < 1 || int(b.NodeID) > s.Nodes+s.Joiners || b.Host != fmt.Sprintf("node%d", b.NodeID) {
				a.object("the cluster is described with node %d at %s", b.NodeID, b.Host)
			}
			seen[b.NodeID] = true
		}
		incomplete := a.settled != 0 && (!seen[answer.ControllerID] || len(seen) != len(a.c.Nodes()))
		since := a.c.Scheduler().Now() - a.settled
		if incomplete && a.c.Findings().Allows(clientside.OracleAdministration, clientside.NodesUnknown, since, 0) {
			a.c.Scheduler().After(time.Second, func() { a.describeCluster(next) })
			return
		}
		if a.cluster == "" || answer.ClusterID != a.cluster || incomplete {
			a.object("the cluster %q of the nodes %v is described as %q with %d nodes and the controller %d",
				a.cluster, a.c.Nodes(), answer.ClusterID, len(answer.Brokers), answer.ControllerID)
		}
		next()
	})
}

// describeLogDirs asks a node for the sizes of its logs.
func (a *Administrator) describeLogDirs(next func()) {
	request := kmsg.NewPtrDescribeLogDirsRequest()
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.DescribeLogDirsResponse)
		if !ok || a.outcomeOf("a description of the logs", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		if a.conn.user != "" && len(answer.Dirs) == 0 {
			return // earlier versions have no error code for a refusal
		}
		if len(answer.Dirs) != 1 || answer.Dirs[0].ErrorCode != 0 {
			a.object("a node describes %d directories", len(answer.Dirs))
			return
		}
		a.logDir = answer.Dirs[0].Dir
		seen := map[string]bool{}
		for _, t := range answer.Dirs[0].Topics {
			for _, p := range t.Partitions {
				name := fmt.Sprintf("%s/%d", t.Topic, p.Partition)
				if seen[name] || p.Size < 0 {
					a.object("a node has the log %s twice, or with %d bytes", name, p.Size)
				}
				seen[name] = true
			}
		}
	})
}

// logDirNotFound is Kafka's error code LOG_DIR_NOT_FOUND.
const logDirNotFound = 57

// alterLogDirs asks for the directory in which the logs are already, or for another one.
func (a *Administrator) alterLogDirs(next func()) {
	request, dir := kmsg.NewPtrAlterReplicaLogDirsRequest(), kmsg.NewAlterReplicaLogDirsRequestDir()
	topic := kmsg.NewAlterReplicaLogDirsRequestDirTopic()
	other := a.draw.Chance(1, 3)
	if dir.Dir = a.logDir; other {
		dir.Dir += "/elsewhere"
	}
	topic.Topic, topic.Partitions = Topic, []int32{0}
	dir.Topics = append(dir.Topics, topic)
	request.Dirs = append(request.Dirs, dir)
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.AlterReplicaLogDirsResponse)
		switch {
		case !ok:
		case len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1:
			a.garbled(request, "it names one partition")
		case a.excuses(clientside.OldMetadata,
			answer.Topics[0].Partitions[0].ErrorCode == unknownTopic && a.settled == 0):
		default:
			o := a.outcomeOf(fmt.Sprintf("a move of logs from %q to %q", a.logDir, dir.Dir), answer.Topics[0].Partitions[0].ErrorCode, logDirNotFound)
			code := answer.Topics[0].Partitions[0].ErrorCode
			if (o == clientside.CarriedOut && other) || (!other && code == logDirNotFound) {
				a.object("logs were asked to move from %q to %q, with the error code %d", a.logDir, dir.Dir, code)
			}
		}
	})
}

// illegalState is Kafka's error code ILLEGAL_SASL_STATE, with which a cluster without authentication answers.
const illegalState = 34

func (a *Administrator) logIn(next func()) {
	var request kmsg.Request = kmsg.NewPtrSASLHandshakeRequest()
	if a.draw.Chance(1, 2) {
		request = kmsg.NewPtrSASLAuthenticateRequest()
	}
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		code := int16(illegalState)
		switch answer := r.(type) {
		case *kmsg.SASLHandshakeResponse:
			code = answer.ErrorCode
		case *kmsg.SASLAuthenticateResponse:
			code = answer.ErrorCode
		}
		if code != illegalState {
			a.object("a login has the error code %d, but the cluster has no authentication", code)
		}
	})
}

// describeNode asks a node for its own settings. They cannot be changed.
func (a *Administrator) describeNode(next func()) {
	request, one := kmsg.NewPtrDescribeConfigsRequest(), kmsg.NewDescribeConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeBroker, ""
	request.Resources = append(request.Resources, one)
	a.send(request, 1, func(r kmsg.Response) {
		defer next()
		if answer, ok := r.(*kmsg.DescribeConfigsResponse); ok && len(answer.Resources) != 1 {
			a.object("a node does not describe its settings")
		} else if ok {
			a.outcomeOf("a request for the settings of a node", answer.Resources[0].ErrorCode)
		}
	})
}
