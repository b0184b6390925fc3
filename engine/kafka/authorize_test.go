package kafka_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// openNode is a metadataNode that also answers requests for partitions.
type openNode struct{ *metadataNode }

func (n openNode) Produce(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
	done(engine.ProduceResponse{})
}

func (n openNode) Fetch(_ engine.FetchRequest, done func(engine.FetchResponse)) {
	done(engine.FetchResponse{})
}

func (n openNode) ListOffsets(_ engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	done(engine.ListOffsetsResponse{})
}

func (n openNode) EpochEnd(_ engine.EpochEndRequest, done func(engine.EpochEndResponse)) {
	done(engine.EpochEndResponse{})
}

func (n openNode) AskMetadata(topics []string, _ time.Duration, done func(engine.MetadataResponse)) {
	done(n.Metadata(topics))
}

func (n openNode) NewProducerID(_ time.Duration, done func(int64, engine.Code)) {
	done(1, engine.None)
}

// need is a right that a request needs according to Kafka's manual: an operation on a type of resource.
type need struct {
	op   access.Operation
	kind access.ResourceType
}

var (
	describeCluster, alterCluster = need{access.Describe, access.Cluster}, need{access.Alter, access.Cluster}
	readGroup, writeTopic         = need{access.Read, access.Group}, need{access.Write, access.Topic}
	describeID, writeID           = need{access.Describe, access.TransactionalID}, need{access.Write, access.TransactionalID}
)

// needs lists the rights that a user needs for each request, if its topic, group and transactional id are
// named "a". Three requests are missing, because everybody may send them: DescribeCluster, and ListGroups and
// ListTransactions, whose responses leave out what the user may not see.
var needs = map[kmsg.Key][]need{
	kmsg.Produce:                      {{access.Write, access.Topic}},
	kmsg.Fetch:                        {{access.Read, access.Topic}},
	kmsg.ListOffsets:                  {{access.Describe, access.Topic}},
	kmsg.Metadata:                     {{access.Describe, access.Topic}},
	kmsg.OffsetCommit:                 {readGroup, {access.Read, access.Topic}},
	kmsg.OffsetFetch:                  {{access.Describe, access.Group}, {access.Describe, access.Topic}},
	kmsg.FindCoordinator:              {{access.Describe, access.Group}},
	kmsg.JoinGroup:                    {readGroup},
	kmsg.Heartbeat:                    {readGroup},
	kmsg.LeaveGroup:                   {readGroup},
	kmsg.SyncGroup:                    {readGroup},
	kmsg.DescribeGroups:               {{access.Describe, access.Group}},
	kmsg.CreateTopics:                 {{access.Create, access.Topic}},
	kmsg.DeleteTopics:                 {{access.Delete, access.Topic}},
	kmsg.DeleteRecords:                {{access.Delete, access.Topic}},
	kmsg.InitProducerID:               {{access.Write, access.Topic}},
	kmsg.OffsetForLeaderEpoch:         {{access.Describe, access.Topic}},
	kmsg.AddPartitionsToTxn:           {writeID, writeTopic},
	kmsg.AddOffsetsToTxn:              {writeID, readGroup},
	kmsg.EndTxn:                       {writeID},
	kmsg.WriteTxnMarkers:              {alterCluster},
	kmsg.TxnOffsetCommit:              {writeID, readGroup, {access.Read, access.Topic}},
	kmsg.DescribeProducers:            {{access.Read, access.Topic}},
	kmsg.DescribeTransactions:         {describeID},
	kmsg.DescribeACLs:                 {describeCluster},
	kmsg.CreateACLs:                   {alterCluster},
	kmsg.DeleteACLs:                   {alterCluster},
	kmsg.DescribeConfigs:              {{access.DescribeConfigs, access.Topic}},
	kmsg.AlterConfigs:                 {{access.AlterConfigs, access.Topic}},
	kmsg.AlterReplicaLogDirs:          {alterCluster},
	kmsg.DescribeLogDirs:              {describeCluster},
	kmsg.CreatePartitions:             {{access.Alter, access.Topic}},
	kmsg.DeleteGroups:                 {{access.Delete, access.Group}},
	kmsg.ElectLeaders:                 {alterCluster},
	kmsg.IncrementalAlterConfigs:      {{access.AlterConfigs, access.Topic}},
	kmsg.AlterPartitionAssignments:    {alterCluster},
	kmsg.ListPartitionReassignments:   {describeCluster},
	kmsg.OffsetDelete:                 {{access.Delete, access.Group}, {access.Read, access.Topic}},
	kmsg.DescribeClientQuotas:         {{access.DescribeConfigs, access.Cluster}},
	kmsg.AlterClientQuotas:            {{access.AlterConfigs, access.Cluster}},
	kmsg.DescribeUserSCRAMCredentials: {describeCluster},
	kmsg.AlterUserSCRAMCredentials:    {alterCluster},
	kmsg.ConsumerGroupHeartbeat:       {readGroup, {access.Describe, access.Topic}},
	kmsg.ConsumerGroupDescribe:        {{access.Describe, access.Group}},
}

// once gives each list of a request one element, and each text the value "a". Transactional ids that are
// optional stay null.
func once(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			name := v.Type().Field(i).Name
			optional := (name == "TransactionID" || name == "TransactionalID") && v.Field(i).Kind() == reflect.Pointer
			if name != "Version" && name != "UnknownTags" && name != "TopicID" && !optional {
				once(v.Field(i))
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Uint8 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			if one, ok := reflect.TypeAssert[interface{ Default() }](v.Index(0).Addr()); ok {
				one.Default()
			}
			once(v.Index(0))
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		once(v.Elem())
	case reflect.String:
		v.SetString("a")
	case reflect.Int8:
		if v.Type() == reflect.TypeFor[kmsg.ConfigResourceType]() {
			v.SetInt(int64(kmsg.ConfigResourceTypeTopic))
		}
	default:
	}
}

// denials returns how many error codes in a response say that something is not allowed.
func denials(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name == "ErrorCode" && slices.Contains([]int64{29, 30, 31, 53}, v.Field(i).Int()) {
				n++
			} else if name != "ConfigErrorCode" {
				n += denials(v.Field(i))
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			n += denials(v.Index(i))
		}
	default:
	}
	return n
}

// answerAs is like transactingNode.answerAs, for a request that names "a" everywhere.
func answerAs(t *testing.T, key kmsg.Key, version int16, rights []need) kmsg.Response {
	t.Helper()
	body := filled(kmsg.RequestForKey(int16(key)), version)
	if p, ok := body.(*kmsg.ProduceRequest); ok {
		p.Acks = 1
	}
	return newTransactingNode(t).answerAs(t, body, rights)
}

// answerAs sends a request to a server with access control, as a user who has only the given rights. It
// returns the response as a client decodes it, with the fields of its version.
func (n *transactingNode) answerAs(t *testing.T, body kmsg.Request, rights []need) kmsg.Response {
	t.Helper()
	for _, r := range rights {
		name := "a"
		if r.kind == access.Cluster {
			name = access.ClusterName
		}
		n.do(t, metadata.CreateRules{Rules: []access.Rule{{Type: r.kind, Pattern: access.Literal, Name: name, Principal: "User:u", Host: "*", Operation: r.op, Permission: access.Allow}}})
	}
	server := kafka.NewServer(n, kafkatest.SteadyGuide{})
	server.Protected = true
	var got kmsg.Response
	server.Handle(&kafka.Request{Key: body.Key(), Version: body.GetVersion(), Body: body, Principal: "User:u", Host: "/1.2.3.4"}, func(a *kafka.Response) { got = a.Body })
	if got == nil {
		t.Fatalf("%T got no response", body)
	}
	decoded := body.ResponseKind()
	if err := decoded.ReadFrom(got.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	return decoded
}

// TestRequestsNeedRights checks for each request and version that it is refused unless the user has all
// rights that Apache Kafka demands, and that these rights are enough.
func TestRequestsNeedRights(t *testing.T) {
	for _, one := range apis(t) {
		key := kmsg.Key(one.ApiKey)
		wanted, listed := needs[key]
		if slices.Contains([]kmsg.Key{kmsg.SASLHandshake, kmsg.ApiVersions, kmsg.SASLAuthenticate, kmsg.DescribeCluster, kmsg.ListGroups, kmsg.ListTransactions}, key) {
			continue
		}
		if !listed {
			t.Errorf("%s is served, but nobody has decided which rights it needs: see refuseAll", key.Name())
			continue
		}
		first := one.MinVersion
		if key == kmsg.Produce {
			first = 3 // earlier versions are always refused, with another error
		}
		for version := first; version <= one.MaxVersion; version++ {
			if a := answerAs(t, key, version, wanted); denials(reflect.ValueOf(a).Elem()) != 0 {
				t.Errorf("%s version %d is refused although the user has the rights: %+v", key.Name(), version, a)
			}
			if key == kmsg.DescribeLogDirs && version < 3 {
				continue // the response has no error code, but lists nothing
			}
			for i := range wanted {
				if a := answerAs(t, key, version, slices.Delete(slices.Clone(wanted), i, i+1)); denials(reflect.ValueOf(a).Elem()) == 0 {
					t.Errorf("%s version %d is not refused without the right %v: %+v", key.Name(), version, wanted[i], a)
				}
			}
		}
	}
}

// TestSuperUsersNeedNoRights checks that a super user may do everything without access rules. A
// client without a login is never a super user, even if the list of super users has an empty name.
func TestSuperUsersNeedNoRights(t *testing.T) {
	server := kafka.NewServer(openNode{newMetadataNode(t)}, kafkatest.SteadyGuide{})
	server.Protected, server.SuperUsers = true, []string{"User:root", ""}
	for principal, want := range map[string]int16{"User:root": 0, "User:other": 31, "": 31} {
		server.Handle(&kafka.Request{Key: 29, Body: kmsg.NewPtrDescribeACLsRequest(), Principal: principal}, func(a *kafka.Response) {
			if got := a.Body.(*kmsg.DescribeACLsResponse); got.ErrorCode != want && (want != 0 || got.ErrorCode == 31) {
				t.Errorf("%q: error %d, want %d", principal, got.ErrorCode, want)
			}
		})
	}
}

// TestHiddenTopics checks that a user does not learn which topics exist, and that a refused topic has no list of
// operations that the user may carry out.
func TestHiddenTopics(t *testing.T) {
	n := newMetadataNode(t)
	n.do(t, metadata.CreateRules{Rules: []access.Rule{{Type: access.Topic, Pattern: access.Literal, Name: "a", Principal: "User:u", Host: "*", Operation: access.Read, Permission: access.Allow}}})
	server := kafka.NewServer(openNode{n}, kafkatest.SteadyGuide{})
	server.Protected = true
	ask := func(topics ...string) map[string]int16 {
		r := kmsg.NewPtrMetadataRequest()
		r.Version, r.IncludeTopicAuthorizedOperations = 12, true
		for _, name := range topics {
			r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		codes := map[string]int16{}
		server.Handle(&kafka.Request{Key: 3, Version: 12, Body: r, Principal: "User:u", Host: "/::1"}, func(a *kafka.Response) {
			for _, one := range a.Body.(*kmsg.MetadataResponse).Topics {
				codes[*one.Topic] = one.ErrorCode
				if one.ErrorCode != 0 && one.AuthorizedOperations != -1<<31 {
					t.Errorf("%s: the user is said to have the operations %#x", *one.Topic, one.AuthorizedOperations)
				}
				if one.ErrorCode != 0 && one.TopicID != [16]byte{} {
					t.Errorf("%s: the response has the id of a hidden topic", *one.Topic)
				}
			}
		})
		return codes
	}
	if got := ask("a", "b", "c"); !reflect.DeepEqual(got, map[string]int16{"a": 0, "b": 29, "c": 29}) {
		t.Errorf("the topics a, b and c: %v", got)
	}
}

// TestTheTopicOfGroupsIsGuarded checks that a user without rights gets no offsets of the topic that stores consumer
// groups. The server answers such requests without its node.
func TestTheTopicOfGroupsIsGuarded(t *testing.T) {
	n := newMetadataNode(t)
	n.do(t, metadata.CreateTopic{Name: engine.GroupTopic, Partitions: 1, Factor: 1, Groups: true})
	server := kafka.NewServer(openNode{n}, kafkatest.SteadyGuide{})
	server.Protected, server.SuperUsers = true, []string{"User:root"}
	for principal, want := range map[string]int16{"User:root": 0, "User:u": int16(engine.TopicAuthorizationFailed)} {
		r := kmsg.NewPtrListOffsetsRequest()
		r.Version = 5
		r.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: engine.GroupTopic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: engine.Latest}}}}
		server.Handle(&kafka.Request{Key: int16(kmsg.ListOffsets), Version: 5, Body: r, Principal: principal}, func(a *kafka.Response) {
			if got := a.Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode; got != want {
				t.Errorf("%s: error %d, want %d", principal, got, want)
			}
		})
	}
}
