package kafka

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// These requests need special treatment, so their keys have names.
const (
	produceKey       = 0
	saslHandshake    = 17
	apiVersions      = 18
	saslAuthenticate = 36
)

// versions has the range of versions in which a request is served, and the method that serves it.
type versions struct {
	key, min, max int16
	serve         func(s *Server, r *Request, done func(kmsg.Response))
}

// apis is the list of all requests that the server answers, ordered by key. Clients get this list,
// and use a feature only if the list contains the versions that the feature needs.
var apis []versions

func init() { // init avoids a cycle: the methods in the table read the table themselves
	apis = []versions{
		// Versions 0 to 2 of the produce request have older record formats, which the server
		// refuses. The table must list these versions nevertheless. Otherwise librdkafka 2.0 sends
		// records uncompressed, even if compression is enabled in the client (KAFKA-18659).
		{produceKey, 0, 12, (*Server).produce},
		{1, 4, 12, (*Server).fetch},
		{2, 1, 7, (*Server).listOffsets},
		{3, 0, 12, (*Server).metadata},
		{8, 2, 9, (*Server).commitOffsets},
		{9, 1, 9, (*Server).fetchOffsets},
		{10, 0, 4, (*Server).findCoordinator},
		{11, 0, 9, (*Server).joinGroup},
		{12, 0, 4, named((*Server).heartbeat)},
		{13, 0, 5, named((*Server).leaveGroup)},
		{14, 0, 5, named((*Server).syncGroup)},
		{15, 0, 5, (*Server).describeGroups},
		{16, 0, 5, (*Server).listGroups},
		{saslHandshake, 0, 1, (*Server).saslHandshake},
		{apiVersions, 0, 4, (*Server).versions},
		{19, 2, 7, (*Server).createTopics},
		{20, 1, 6, (*Server).deleteTopics},
		{21, 0, 2, (*Server).deleteRecords},
		{22, 0, 5, (*Server).initProducerID},
		{23, 2, 4, (*Server).offsetForLeaderEpoch},
		{24, 0, 3, (*Server).addToTransaction},
		{25, 0, 4, (*Server).addOffsets},
		{26, 0, 5, (*Server).endTransaction},
		{27, 0, 1, (*Server).writeMarkers},
		{28, 0, 5, (*Server).commitInTransaction},
		{29, 0, 3, (*Server).describeACLs},
		{30, 0, 3, (*Server).createACLs},
		{31, 0, 3, (*Server).deleteACLs},
		{32, 0, 4, (*Server).describeConfigs},
		{33, 0, 2, (*Server).alterConfigs},
		{34, 0, 2, (*Server).alterReplicaLogDirs},
		{35, 0, 4, (*Server).describeLogDirs},
		{saslAuthenticate, 0, 2, (*Server).saslAuthenticate},
		{37, 0, 3, (*Server).createPartitions},
		{42, 0, 2, (*Server).deleteGroups},
		{43, 0, 2, (*Server).electLeaders},
		{44, 0, 1, (*Server).incrementalAlterConfigs},
		{45, 0, 1, (*Server).alterPartitionReassignments},
		{46, 0, 0, (*Server).listPartitionReassignments},
		{47, 0, 0, named((*Server).deleteOffsets)},
		{48, 0, 1, (*Server).describeQuotas},
		{49, 0, 1, (*Server).alterQuotas},
		{50, 0, 0, (*Server).describeUsers},
		{51, 0, 0, (*Server).alterUsers},
		{60, 0, 1, (*Server).describeCluster},
		{61, 0, 0, (*Server).describeProducers},
		{65, 0, 0, (*Server).describeTransactions},
		{66, 0, 2, (*Server).listTransactions},
		{68, 0, 1, (*Server).consumerGroupHeartbeat},
		{69, 0, 1, (*Server).consumerGroupDescribe},
	}
	for _, v := range apis {
		codesIn[v.key] = fieldsWithCodes(reflect.TypeOf(kmsg.ResponseForKey(v.key)))
	}
	findTexts()
}

// versionsOf returns the versions in which a request is served, or nil if it is not served.
func versionsOf(key int16) *versions {
	for i := range apis {
		if apis[i].key == key {
			return &apis[i]
		}
	}
	return nil
}
