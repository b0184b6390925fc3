package kafka

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quota"
)

// Node is what the server needs of a node; *engine.Node implements it.
type Node interface {
	Transactions
	Produce(r engine.ProduceRequest, done func(engine.ProduceResponse))
	Fetch(r engine.FetchRequest, done func(engine.FetchResponse))
	ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse))
	EpochEnd(r engine.EpochEndRequest, done func(engine.EpochEndResponse))
	DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse))
	AskMetadata(topics []string, timeout time.Duration, done func(engine.MetadataResponse))
	Metadata(topics []string) engine.MetadataResponse
	AskController(c metadata.Command, timeout time.Duration, done func(engine.AdminResponse))
	DryRun(c metadata.Command) (*metadata.State, engine.AdminResponse)
	ClusterBarrier(timeout time.Duration, done func(engine.Code))
	Cluster() *metadata.State // nil in a static cluster
	ElectPreferred(topic string, partition int32, timeout time.Duration, done func(engine.Code))
	LogSizes() []engine.LogSize
	NewProducerID(timeout time.Duration, done func(id int64, code engine.Code))
	FindCoordinator(group string, timeout time.Duration, done func(env.NodeID))
	WhyNoCoordinator(key string, transactional bool) string
	Coordinator(group string) *groups.Coordinator // nil if another node coordinates the group
	Coordinators() []*groups.Coordinator
	GroupBarrier(group string, timeout time.Duration, done func(groups.Code))
	ClientAddress(node env.NodeID) string // host:port for Kafka clients, empty if it is not known
	FullDisks() string                    // a message that names the nodes with full disks, empty if there are none
}

// Server answers requests. All methods must be called on the node's event loop.
type Server struct {
	node     Node
	guide    Guide
	creator  *creator
	sessions *fetchSessions
	// LogDir is the name of the directory with this node's logs, as Kafka's tools show it.
	LogDir string
	// Protected is true if the access rules of the cluster decide what a client may do. If it is
	// false, every client may do everything.
	Protected bool
	// SuperUsers are principals that may do everything, without a rule.
	SuperUsers []string
	// CanonicalHost converts an IP address to the form that it has in Request.Host. If
	// CanonicalHost is nil, addresses in access rules are stored as they are written.
	CanonicalHost func(string) string
	// Listeners describes the ports of this node for Kafka's tools.
	Listeners []Listener
	// ListenerAddress is engine.Guide.ListenerAddress. If it is nil, all nodes have only the default listener.
	ListenerAddress func(listener string, node env.NodeID) (address string, lacks bool)
	// Clock is needed to enforce quotas. If it is nil, the server enforces none.
	Clock env.Clock
	// Meter counts what clients use, for the quotas. It may be shared with clients of another protocol.
	Meter *quota.Meter
	// AutoCreateTopics is Kafka's auto.create.topics.enable: a metadata request may create the topics
	// that it names.
	AutoCreateTopics bool
	// Missing is called, without any limit, when a client asks for a topic that does not exist and is not
	// created. It may be nil.
	Missing func(MissingTopic)
	// NoCoordinator is called, without any limit, when a client finds no coordinator. It may be nil.
	NoCoordinator func(MissingCoordinator)

	unhelped unhelped
}

// NewServer returns a server for a node and its guide.
func NewServer(n Node, guide Guide) *Server {
	s := &Server{node: n, guide: guide, Meter: new(quota.Meter), sessions: new(fetchSessions)}
	s.creator = &creator{server: s, unfinished: map[string]bool{}}
	return s
}

// Handle answers a request. It calls `done` exactly once, possibly before Handle returns. The
// argument of `done` is nil if there is no response to send and no quota makes the client wait. If
// the node is killed, `done` may never be called.
func (s *Server) Handle(r *Request, done func(*Response)) {
	answer := func(body kmsg.Response) {
		failed := body != nil && replaceCodes(body)
		out := &Response{Correlation: r.Correlation, Body: body, release: r.release, later: r.later, omitted: r.omitted}
		out.Pause = s.throttle(r, out)
		if body == nil && out.Pause == 0 {
			done(nil)
			return
		}
		produce, ok := r.Body.(*kmsg.ProduceRequest)
		out.Elsewhere = s.sendsAway(r, body, failed)
		out.Close = (ok && produce.Acks == 0 && body != nil) || out.Elsewhere
		done(out)
	}
	if r.Body == nil {
		answer(supported(0, unsupportedVersion))
		return
	}
	defer s.measure(r)()
	if groupsOf(r.Body) == nil {
		s.authorized(r, answer)
		return
	}
	s.onceCoordinating(r.Body, func() { s.authorized(r, answer) })
}

// unsupportedVersion is Kafka's error code UNSUPPORTED_VERSION.
const unsupportedVersion = 35

// versions handles an ApiVersions request: it lists the requests that this server supports.
func (s *Server) versions(r *Request, done func(kmsg.Response)) { done(supported(r.Version, 0)) }

func supported(version, code int16) kmsg.Response {
	out := kmsg.NewPtrApiVersionsResponse()
	out.Version, out.ErrorCode = version, code
	for _, v := range apis {
		key := kmsg.NewApiVersionsResponseApiKey()
		key.ApiKey, key.MinVersion, key.MaxVersion = v.key, v.min, v.max
		out.ApiKeys = append(out.ApiKeys, key)
	}
	// Clients use KIP-890 if this feature has the version 2. It never changes, because all programs that have
	// transactions have this version.
	const feature = "transaction.version"
	out.SupportedFeatures = []kmsg.ApiVersionsResponseSupportedFeature{{Name: feature, MinVersion: 2, MaxVersion: 2}}
	out.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{{Name: feature, MinVersionLevel: 2, MaxVersionLevel: 2}}
	out.FinalizedFeaturesEpoch = 1
	return out
}

// groupTopic returns the topic __consumer_offsets, or nil if there is none. Normally this topic
// stores consumer groups. But if it was created by an old version of the program, which had no
// consumer groups, it is an ordinary topic with records (see storesGroups).
func (s *Server) groupTopic() *metadata.Topic {
	if state := s.node.Cluster(); state != nil {
		return state.Topic(engine.GroupTopic)
	}
	return nil
}

// storesGroups reports whether a topic stores consumer groups. Such a topic has no records.
func (s *Server) storesGroups(topic string) bool {
	if topic != engine.GroupTopic {
		return false
	}
	t := s.groupTopic()
	return t != nil && t.Groups
}

// countdown returns a function that calls `done` when it is called for the n-th time. If n is 0,
// countdown calls `done` itself.
func countdown(n int, done func()) func() {
	if n == 0 {
		done()
	}
	return func() {
		if n--; n == 0 {
			done()
		}
	}
}

// answerWithin is how long the cluster may take for a request that has no timeout of its own. After
// that time, the client gets an error that makes it try again. Some clients close the connection if
// they get no answer within ten seconds, so answerWithin is shorter.
const answerWithin = 5 * time.Second

// milliseconds converts a timeout of a request.
func milliseconds(ms int32) time.Duration { return time.Duration(max(ms, 0)) * time.Millisecond }
