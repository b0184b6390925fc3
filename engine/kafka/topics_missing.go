package kafka

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// A topic is created on first use as in Apache Kafka: the metadata request that names it gets
// UNKNOWN_TOPIC_OR_PARTITION and does not wait for the creation. The client asks again, and finds the topic.
// If it is too early, it gets LEADER_NOT_AVAILABLE, as from Kafka with ZooKeeper. Today's Kafka repeats the
// first code, of which franz-go tolerates only a second's worth. For the same reason, even the first answer is
// LEADER_NOT_AVAILABLE if the creation cannot begin at once: the client may ask one node after the other.

// MissingTopic is a topic that a client has asked for, and that does not exist and is not created.
type MissingTopic struct {
	Name      string // as the client has sent it, so it may be long and invalid
	Client    string // see Request
	Host      string
	Principal string
	// Wanted is true if the client would have the topic created. Other clients may only want to know
	// whether it exists.
	Wanted bool
	Reason string // why it is not created
}

// firstWithConsent is the first version of the metadata request in which a client says whether it allows
// the creation of topics. Clients of earlier versions always do.
const firstWithConsent = 4

// kafkasOwnTopics are internal topics of Apache Kafka that do not exist here. Tools ask for them, and would
// misread an ordinary topic with such a name.
var kafkasOwnTopics = []string{"__transaction_state", "__share_group_state", "__cluster_metadata"}

// createMissing looks for topics that do not exist in the response to a metadata request. It starts to
// create them, or reports why it does not.
func (s *Server) createMissing(r *Request, out *kmsg.MetadataResponse) {
	request := r.Body.(*kmsg.MetadataRequest)
	for i := range request.Topics {
		if asksByID(&request.Topics[i]) {
			return // a topic that was deleted during the request must not return
		}
	}
	wanted := request.AllowAutoTopicCreation || r.Version < firstWithConsent
	s.creator.postponed = 0
	for i := range out.Topics {
		t := &out.Topics[i]
		if t.ErrorCode != metadata.UnknownTopicOrPartition && t.ErrorCode != metadata.InvalidTopic {
			continue
		}
		m := MissingTopic{Name: *t.Topic, Client: r.Client, Host: r.who().Host, Principal: r.Principal, Wanted: wanted}
		switch {
		case s.AutoCreateTopics && wanted && !s.mayCreate(m.Name):
			t.ErrorCode, m.Reason = topicDenied, "the access rules do not let the client create it"
		case t.ErrorCode == metadata.InvalidTopic:
			m.Reason = "the name is invalid"
		case slices.Contains(kafkasOwnTopics, m.Name):
			continue
		case !s.AutoCreateTopics:
			m.Reason = "autoCreateTopics is off in the configuration of this node"
		case s.creator.unfinished[m.Name]:
			t.ErrorCode = int16(engine.LeaderNotAvailable)
			continue
		case !wanted:
			m.Reason = "the client does not allow topics to be created on first use"
		default:
			if s.creator.add(m) {
				t.ErrorCode = int16(engine.LeaderNotAvailable)
			}
			continue
		}
		s.creator.report(m)
	}
}

func (s *Server) mayCreate(topic string) bool {
	n, guarded := s.node.(guardedNode)
	return !guarded || n.Caller().MayCreate(topic)
}

const (
	// maxUnfinished limits the topics that wait for their creation or are being created. Further ones are
	// left to the client's next request.
	maxUnfinished = 1024
	// createdAtOnce limits the commands in progress, so that the controller has room for other requests.
	createdAtOnce = 32
	// checkedPostponed is how many of the topics that are left to the next request are checked for a refusal
	// nevertheless. Checking all of them would hold up the event loop at each request.
	checkedPostponed = 32
)

// creator creates topics on first use, in the order in which clients ask for them. However many clients
// ask for a topic, it has only one command in progress for it. Among nodes, the controller decides.
type creator struct {
	server     *Server         // the original; its copies have a node that is guarded for a single caller
	unfinished map[string]bool // names of the topics that wait or are being created
	waiting    []MissingTopic
	working    bool // work is on the stack
	late       bool // the last command has ended without an answer of the controller
	postponed  int  // topics of the present request for which there was no room
}

// add begins to create a topic, queues it, or leaves it to the client's next request. It reports whether the client
// has to be told to wait. A topic that the cluster refuses takes no place in the queue, and its client does not wait.
func (c *creator) add(m MissingTopic) (wait bool) {
	if c.postponed >= checkedPostponed {
		return true
	}
	if a := c.dryRun(m.Name); a.Err != engine.None {
		c.failed(m, a)
		return false
	}
	if len(c.unfinished) >= maxUnfinished {
		c.postponed++
		return true
	}
	wait = len(c.unfinished) >= createdAtOnce
	if c.late {
		wait = c.server.fullDisks() == nil // a controller with a full disk does not answer either
	}
	c.unfinished[m.Name] = true
	c.waiting = append(c.waiting, m)
	c.work()
	return wait
}

// work starts as many creations as the limit allows.
func (c *creator) work() {
	if c.working {
		return
	}
	c.working = true
	for len(c.waiting) > 0 && len(c.unfinished)-len(c.waiting) < createdAtOnce {
		m := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.create(m.Name, func(a engine.AdminResponse) {
			delete(c.unfinished, m.Name)
			c.late = a.Err.Transient() || a.Unknown
			if a.Err != engine.None {
				c.failed(m, a)
			}
			c.work()
		})
	}
	c.working = false
}

func (c *creator) create(name string, done func(engine.AdminResponse)) {
	node := c.server.node
	if name == engine.GroupTopic {
		node.FindCoordinator("", answerWithin, func(env.NodeID) { done(engine.AdminResponse{}) }) // this creates it
		return
	}
	if a := c.dryRun(name); a.Err != engine.None { // the cluster may have changed while the topic waited
		done(a)
		return
	}
	node.AskController(firstUseCommand(name), answerWithin, done)
}

func firstUseCommand(name string) metadata.CreateTopic {
	return metadata.CreateTopic{Name: name, Partitions: usualPartitions, Configs: withKafkasRetention(nil)}
}

// dryRun returns the controller's likely refusal of a topic, or no error. A refused command takes an entry of the
// controller's log, too, and clients repeat their request several times a second.
func (c *creator) dryRun(name string) engine.AdminResponse {
	if name == engine.GroupTopic {
		return engine.AdminResponse{}
	}
	_, a := c.server.node.DryRun(firstUseCommand(name))
	if a.Err == engine.Code(metadata.TopicAlreadyExists) && !c.exists(name) {
		return engine.AdminResponse{} // AskController waits for a name that still belongs to a deleted topic
	}
	return a
}

// failed reports why a topic was not created, unless another node has created it.
func (c *creator) failed(m MissingTopic, a engine.AdminResponse) {
	if !c.exists(m.Name) {
		m.Reason = cmp.Or(a.Text, a.Err.String())
		c.report(m)
	}
}

func (c *creator) exists(name string) bool {
	state := c.server.node.Cluster()
	return state != nil && state.Topic(name) != nil
}

func (c *creator) report(m MissingTopic) {
	if c.server.Missing != nil {
		c.server.Missing(m)
	}
}
