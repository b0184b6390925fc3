package kafka_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// firstUse is a server that creates topics on first use, and its node, whose controller answers only in finish.
type firstUse struct {
	*metadataNode
	server   *kafka.Server
	commands []func()
	missing  []kafka.MissingTopic
	groups   int // how often the topic of consumer groups was requested
}

func newFirstUse(t *testing.T) *firstUse {
	f := &firstUse{metadataNode: newMetadataNode(t)}
	f.server = kafka.NewServer(f, kafkatest.SteadyGuide{})
	f.server.AutoCreateTopics = true
	f.server.Missing = func(m kafka.MissingTopic) { f.missing = append(f.missing, m) }
	return f
}

// withFactor chooses the number of replicas, as a real node does.
func withFactor(c metadata.Command) metadata.Command {
	create := c.(metadata.CreateTopic)
	create.Factor = 3
	return create
}

func (f *firstUse) DryRun(c metadata.Command) (*metadata.State, engine.AdminResponse) {
	return f.metadataNode.DryRun(withFactor(c))
}

func (f *firstUse) AskController(c metadata.Command, timeout time.Duration, done func(engine.AdminResponse)) {
	f.commands = append(f.commands, func() { f.metadataNode.AskController(withFactor(c), timeout, done) })
}

func (f *firstUse) FindCoordinator(_ string, _ time.Duration, done func(env.NodeID)) {
	f.groups++
	done(1)
}

// finish carries out all commands, and returns their number.
func (f *firstUse) finish() (n int) {
	for ; len(f.commands) > 0; n++ {
		next := f.commands[0]
		f.commands = f.commands[1:]
		next()
	}
	return n
}

func metadataOf(version int16, allow bool, names ...string) *kmsg.MetadataRequest {
	r := &kmsg.MetadataRequest{Version: version, AllowAutoTopicCreation: allow}
	for _, name := range names {
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return r
}

// ask returns the error code of the first topic.
func (f *firstUse) ask(r *kmsg.MetadataRequest) (code int16) {
	f.server.Handle(&kafka.Request{Key: r.Key(), Version: r.Version, Body: r, Principal: "User:u", Host: "/1.2.3.4"}, func(a *kafka.Response) {
		code = a.Body.(*kmsg.MetadataResponse).Topics[0].ErrorCode
	})
	return code
}

const (
	unknownTopic = metadata.UnknownTopicOrPartition
	deniedTopic  = int16(engine.TopicAuthorizationFailed)
)

func TestWhichRequestsCreateATopic(t *testing.T) {
	withID := metadataOf(12, true, "new")
	withID.Topics = append(withID.Topics, kmsg.MetadataRequestTopic{TopicID: [16]byte{1}})
	for name, c := range map[string]struct {
		request *kmsg.MetadataRequest
		off     bool
		code    int16
		created bool
		reason  string
	}{
		"allowed":             {request: metadataOf(12, true, "new"), code: unknownTopic, created: true},
		"named twice":         {request: metadataOf(12, true, "new", "new"), code: unknownTopic, created: true},
		"too old to allow it": {request: metadataOf(3, false, "new"), code: unknownTopic, created: true},
		"not allowed":         {request: metadataOf(4, false, "new"), code: unknownTopic, reason: "does not allow"},
		"switched off":        {request: metadataOf(12, true, "new"), off: true, code: unknownTopic, reason: "autoCreateTopics"},
		"beside an id":        {request: withID, code: unknownTopic},
		"existing":            {request: metadataOf(12, true, "a")},
		"invalid":             {request: metadataOf(12, true, "x/y"), code: metadata.InvalidTopic, reason: "invalid"},
		"internal to Kafka":   {request: metadataOf(12, true, "__transaction_state"), code: unknownTopic},
		"only looks internal": {request: metadataOf(12, true, "__heartbeats"), code: unknownTopic, created: true},
		"colliding":           {request: metadataOf(12, true, "x_y"), code: unknownTopic, reason: "collides with x.y"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFirstUse(t)
			f.do(t, metadata.CreateTopic{Name: "x.y", Partitions: 1, Factor: 1})
			f.server.AutoCreateTopics = !c.off
			if code := f.ask(c.request); code != c.code {
				t.Errorf("the error is %d, want %d", code, c.code)
			}
			if commands := f.finish(); commands > 1 || (commands == 1) != c.created {
				t.Errorf("the controller got %d commands", commands)
			}
			if (len(f.missing) == 1) != (c.reason != "") || len(f.missing) == 1 && !strings.Contains(f.missing[0].Reason, c.reason) {
				t.Errorf("reported is %+v, want the reason %q", f.missing, c.reason)
			}
			if code := f.ask(c.request); c.created && code != 0 {
				t.Errorf("the next request gets the error %d", code)
			}
		})
	}
}

func TestClientsWaitForASlowFirstUse(t *testing.T) {
	f := newFirstUse(t)
	r := metadataOf(12, true, "new")
	got := []int16{f.ask(r), f.ask(r), f.ask(r)}
	f.finish()
	if got, wait := append(got, f.ask(r)), int16(engine.LeaderNotAvailable); !slices.Equal(got, []int16{unknownTopic, wait, wait, 0}) {
		t.Errorf("the errors are %v", got)
	}
}

func TestFirstUseCreatesNoOrdinaryTopicForGroups(t *testing.T) {
	f := newFirstUse(t)
	if f.ask(metadataOf(12, true, engine.GroupTopic)); f.groups != 1 || f.finish() != 0 {
		t.Errorf("the coordinator was requested %d times", f.groups)
	}
}

func TestFirstUseNeedsTheRightToCreate(t *testing.T) {
	rule := func(op access.Operation, name string) access.Rule {
		r := access.Rule{Type: access.Topic, Pattern: access.Literal, Name: name, Principal: "User:u", Host: "*", Operation: op, Permission: access.Allow}
		if name == access.ClusterName {
			r.Type = access.Cluster
		}
		return r
	}
	write := rule(access.Write, "new")
	for name, c := range map[string]struct {
		rules []access.Rule
		allow bool
		code  int16
	}{
		"on the topic":        {[]access.Rule{write, rule(access.Create, "new")}, true, unknownTopic},
		"on the cluster":      {[]access.Rule{write, rule(access.Create, access.ClusterName)}, true, unknownTopic},
		"on another topic":    {[]access.Rule{write, rule(access.Create, "other")}, true, deniedTopic},
		"but not to describe": {[]access.Rule{rule(access.Create, access.ClusterName)}, true, deniedTopic},
		"not needed":          {[]access.Rule{write}, false, unknownTopic},
	} {
		f := newFirstUse(t)
		f.server.Protected = true
		f.do(t, metadata.CreateRules{Rules: c.rules})
		code := f.ask(metadataOf(12, c.allow, "new"))
		if f.finish(); code != c.code || (f.state.Topic("new") != nil) != (c.allow && code == unknownTopic) {
			t.Errorf("%s: the error is %d, and the topic %v", name, code, f.state.Topic("new"))
		}
	}
}

// TestFirstUseOfManyTopicsIsLimited repeats a request for more topics than may wait, as a client does.
func TestFirstUseOfManyTopicsIsLimited(t *testing.T) {
	f := newFirstUse(t)
	names := make([]string, 1100)
	for i := range names {
		names[i] = fmt.Sprint("t", i)
	}
	for _, want := range []int{1024, 76, 0} {
		for range 3 {
			f.ask(metadataOf(12, true, names...))
		}
		if len(f.commands) > 32 {
			t.Errorf("%d commands are in progress", len(f.commands))
		}
		if got := f.finish(); got != want {
			t.Errorf("the controller got %d commands, want %d", got, want)
		}
	}
	if i := slices.IndexFunc(names, func(name string) bool { return f.state.Topic(name) == nil }); i >= 0 || len(f.missing) > 0 {
		t.Errorf("topic %d is missing; reported are %v", i, f.missing)
	}
}

func TestFirstUseReportsOnlyRealFailures(t *testing.T) {
	f := newFirstUse(t)
	f.ask(metadataOf(12, true, "same", "x_y"))
	for _, name := range []string{"same", "x.y"} { // another node is faster
		f.do(t, metadata.CreateTopic{Name: name, Partitions: 1, Factor: 1})
	}
	if f.finish(); len(f.missing) != 1 || f.missing[0].Name != "x_y" {
		t.Errorf("reported is %+v", f.missing)
	}
}

// codes returns the error codes of the topics, in the order of their names.
func (f *firstUse) codes(allow bool, names ...string) []int16 {
	r, of := metadataOf(12, allow, names...), map[string]int16{}
	f.server.Handle(&kafka.Request{Key: r.Key(), Version: r.Version, Body: r}, func(a *kafka.Response) {
		for _, t := range a.Body.(*kmsg.MetadataResponse).Topics {
			of[*t.Topic] = t.ErrorCode
		}
	})
	all := make([]int16, len(names))
	for i, name := range names {
		all[i] = of[name]
	}
	return all
}

func numberedNames(prefix string, count int) []string {
	names := make([]string, count)
	for i := range names {
		names[i] = fmt.Sprint(prefix, i)
	}
	return names
}

const waitForTopic = int16(engine.LeaderNotAvailable)

// TestClientsWaitForAnyNumberOfTopics checks that a topic is called unknown only when its creation begins. A client
// that asks several nodes in turn would otherwise hear that from each of them.
func TestClientsWaitForAnyNumberOfTopics(t *testing.T) {
	f, names := newFirstUse(t), numberedNames("t", 2500)
	for _, begun := range []int{32, 0} {
		for i, code := range f.codes(true, names...) {
			if want := i < begun; (code == unknownTopic) != want || !want && code != waitForTopic {
				t.Fatalf("%s has the error %d", names[i], code)
			}
		}
	}
	if got := f.codes(false, "t100", "other"); !slices.Equal(got, []int16{waitForTopic, unknownTopic}) {
		t.Errorf("a client that creates no topics gets %v", got)
	}
	f.missing = nil
	got := f.codes(true, "another", "x/y", "__transaction_state")
	if !slices.Equal(got, []int16{waitForTopic, metadata.InvalidTopic, unknownTopic}) || len(f.missing) != 1 {
		t.Errorf("another client gets %v, and reported is %v", got, f.missing)
	}
}

// TestRefusedTopicsDoNotWait checks that topics which the cluster refuses neither wait behind others, nor take their
// places.
func TestRefusedTopicsDoNotWait(t *testing.T) {
	f, refused := newFirstUse(t), numberedNames("x_", 1100)
	for _, name := range numberedNames("x.", len(refused)) {
		f.do(t, metadata.CreateTopic{Name: name, Partitions: 1, Factor: 1})
	}
	got := f.codes(true, append(refused, "good")...)
	if f.finish(); slices.Contains(got, waitForTopic) || f.state.Topic("good") == nil {
		t.Errorf("the errors are %v, and the topic behind them is %v", slices.Compact(got), f.state.Topic("good"))
	}
	f.codes(true, numberedNames("t", 1100)...)
	f.missing = nil
	if got := f.codes(true, "x_1"); got[0] != unknownTopic || len(f.missing) != 1 || !strings.Contains(f.missing[0].Reason, "collides") {
		t.Errorf("beside a full queue, the error is %v, and reported is %+v", got, f.missing)
	}
}

// silentController is a node whose commands time out.
type silentController struct {
	*firstUse
	full string
}

func (s *silentController) FullDisks() string { return s.full }

func (s *silentController) AskController(_ metadata.Command, _ time.Duration, done func(engine.AdminResponse)) {
	s.commands = append(s.commands, func() { done(engine.AdminResponse{Err: engine.RequestTimedOut, Unknown: true}) })
}

// TestClientsWaitForAControllerThatIsLate also checks that they do not wait for one whose disk is full.
func TestClientsWaitForAControllerThatIsLate(t *testing.T) {
	for full, want := range map[string]int16{"": waitForTopic, "the disk of node 1 is full": unknownTopic} {
		f := newFirstUse(t)
		f.server = kafka.NewServer(&silentController{f, full}, kafkatest.SteadyGuide{})
		f.server.AutoCreateTopics = true
		f.codes(true, "new")
		for range 3 {
			if commands, got := f.finish(), f.codes(true, "new"); commands != 1 || got[0] != want {
				t.Errorf("%q: %d commands, and then the error %d", full, commands, got[0])
			}
		}
	}
}
