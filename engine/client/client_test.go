package client_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// clock is an event loop on virtual time.
type clock struct {
	*eventloop.Loop
	scheduler *sim.Scheduler
}

func newClock() *clock {
	k := sim.New(1)
	return &clock{eventloop.New(k), k}
}

// run runs everything that is due until the given virtual time.
func (c *clock) run(until time.Duration) { c.scheduler.Run(int64(until)) }

// conn gives the answers in the list `steps`, one for each attempt. After the end of the list, it
// repeats the last answer. conn records which nodes were asked, and when.
type conn struct {
	clock    *clock
	steps    []step
	asked    []string
	timeouts []time.Duration // Timeout of each request that has one
}

type step struct {
	produce engine.ProduceResponse
	fetch   engine.FetchResponse
	list    engine.ListOffsetsResponse
	deleted engine.DeleteRecordsResponse
	meta    engine.MetadataResponse
	err     error
	after   time.Duration // how long the answer takes; `never` means that there is none
}

const never = time.Duration(-1)

func (c *conn) next(what string, node env.NodeID, answer func(step)) {
	i := min(len(c.asked), len(c.steps)-1)
	c.asked = append(c.asked, fmt.Sprintf("%s %d", what, node))
	if s := c.steps[i]; s.after != never {
		c.clock.AfterFunc(s.after, func() { answer(s) })
	}
}

func (c *conn) Produce(n env.NodeID, r engine.ProduceRequest, done func(engine.ProduceResponse, error)) {
	c.timeouts = append(c.timeouts, r.Timeout)
	c.next("produce", n, func(s step) { done(s.produce, s.err) })
}

func (c *conn) Fetch(n env.NodeID, _ engine.FetchRequest, done func(engine.FetchResponse, error)) {
	c.next("fetch", n, func(s step) { done(s.fetch, s.err) })
}

func (c *conn) ListOffsets(n env.NodeID, r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse, error)) {
	c.timeouts = append(c.timeouts, r.Timeout)
	c.next("list", n, func(s step) { done(s.list, s.err) })
}

func (c *conn) DeleteRecords(n env.NodeID, r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse, error)) {
	c.timeouts = append(c.timeouts, r.Timeout)
	c.next("delete", n, func(s step) { done(s.deleted, s.err) })
}

func (c *conn) Metadata(n env.NodeID, _ []string, done func(engine.MetadataResponse, error)) {
	c.next("metadata", n, func(s step) { done(s.meta, s.err) })
}

// entropy always returns the same number. This makes the length of pauses and the order of nodes
// predictable.
type entropy uint64

func (e entropy) Uint64() uint64 { return uint64(e) }

type world struct {
	*clock
	*conn
	*client.Client
}

func start(change func(*client.Config), steps ...step) world {
	cfg := client.DefaultConfig()
	cfg.Nodes = []env.NodeID{1, 2, 3}
	if change != nil {
		change(&cfg)
	}
	clk := newClock()
	cn := &conn{clock: clk, steps: steps}
	return world{clk, cn, client.New(clk, cn, entropy(0), cfg)}
}

// produce starts a produce and runs the clock until it has ended.
func (w world) produce(t *testing.T, timeout time.Duration) client.ProduceResult {
	t.Helper()
	var got []client.ProduceResult
	w.Client.Produce("t", 0, []byte("b"), timeout, func(r client.ProduceResult) { got = append(got, r) })
	if len(got) != 0 {
		t.Fatal("done ran inside Produce")
	}
	w.run(w.Monotonic() + timeout)
	if len(got) != 1 {
		t.Fatalf("done ran %d times by the deadline, want once", len(got))
	}
	if n := w.InFlight(); n != 0 {
		t.Fatalf("%d operations in flight after the end", n)
	}
	return got[0]
}

func refuse(code engine.Code, leader env.NodeID, epoch int32) step {
	return step{produce: engine.ProduceResponse{Err: code, Leader: leader, LeaderEpoch: epoch}, after: time.Millisecond}
}

func ack(offset int64) step {
	return step{produce: engine.ProduceResponse{BaseOffset: offset, LeaderEpoch: 4}, after: time.Millisecond}
}

func maybe(code engine.Code) step {
	return step{produce: engine.ProduceResponse{Err: code, Unknown: true}, after: time.Millisecond}
}

func TestProduceOutcomes(t *testing.T) {
	silent := step{after: never}
	retry := func(c *client.Config) { c.RetryUnknown = true }
	tests := []struct {
		name   string
		change func(*client.Config)
		steps  []step
		want   client.Outcome
		offset int64
		asked  []string
	}{
		{
			"acknowledged at once", nil,
			[]step{ack(7)},
			client.Outcome{Attempts: 1, Node: 1},
			7,
			[]string{"produce 1"},
		},
		{
			"follows news of the leader", nil,
			[]step{refuse(engine.NotLeaderOrFollower, 3, 4), ack(7)},
			client.Outcome{Attempts: 2, Node: 3},
			7,
			[]string{"produce 1", "produce 3"},
		},
		{
			"takes turns without a hint", nil,
			[]step{refuse(engine.NotLeaderOrFollower, 0, 0), refuse(engine.LeaderNotAvailable, 0, 0), ack(7)},
			client.Outcome{Attempts: 3, Node: 3},
			7,
			[]string{"produce 1", "produce 2", "produce 3"},
		},
		{
			"a definite failure is retried", nil,
			[]step{refuse(engine.NotEnoughReplicas, 1, 4), ack(7)},
			client.Outcome{Attempts: 2, Node: 1},
			7,
			[]string{"produce 1", "produce 1"},
		},
		{
			"what would fail again ends", nil,
			[]step{refuse(engine.MessageTooLarge, 0, 0)},
			client.Outcome{Err: engine.MessageTooLarge, Attempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"refused before it was sent, then acknowledged", nil,
			[]step{{err: fmt.Errorf("dial: %w", client.ErrNotSent)}, ack(7)},
			client.Outcome{Attempts: 2, Node: 2},
			7,
			[]string{"produce 1", "produce 2"},
		},
		{
			"silence is unknown", nil,
			[]step{silent},
			client.Outcome{Err: engine.RequestTimedOut, Unknown: true, Attempts: 1, UnknownAttempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"a broken connection is unknown", nil,
			[]step{{err: errors.New("reset")}},
			client.Outcome{Err: engine.RequestTimedOut, Unknown: true, Attempts: 1, UnknownAttempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"lost leadership is unknown", nil,
			[]step{maybe(engine.NotLeaderOrFollower)},
			client.Outcome{Err: engine.NotLeaderOrFollower, Unknown: true, Attempts: 1, UnknownAttempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"code 7 is unknown even unmarked", nil,
			[]step{refuse(engine.RequestTimedOut, 1, 4)},
			client.Outcome{Err: engine.RequestTimedOut, Unknown: true, Attempts: 1, UnknownAttempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"code 20 is unknown even unmarked", nil,
			[]step{refuse(engine.NotEnoughReplicasAfterAppend, 1, 4)},
			client.Outcome{Err: engine.NotEnoughReplicasAfterAppend, Unknown: true, Attempts: 1, UnknownAttempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"unknown, retried, acknowledged", retry,
			[]step{silent, maybe(engine.RequestTimedOut), ack(9)},
			client.Outcome{Attempts: 3, UnknownAttempts: 2, Repeated: true, Node: 2},
			9,
			[]string{"produce 1", "produce 2", "produce 2"},
		},
		{
			"unknown, retried, then refused for good", retry,
			[]step{silent, refuse(engine.InvalidRecord, 0, 0)},
			client.Outcome{Err: engine.InvalidRecord, Unknown: true, Attempts: 2, UnknownAttempts: 1, Repeated: true, Node: 2},
			-1,
			[]string{"produce 1", "produce 2"},
		},
		{
			"unknown, then never sent again", func(c *client.Config) { c.RetryUnknown, c.Retries = true, 2 },
			[]step{silent, {err: client.ErrNotSent}},
			client.Outcome{Err: engine.RequestTimedOut, Unknown: true, Attempts: 3, UnknownAttempts: 1, Node: 3},
			-1,
			[]string{"produce 1", "produce 2", "produce 3"},
		},
		{
			"silent twice", func(c *client.Config) { c.RetryUnknown, c.Retries = true, 1 },
			[]step{silent},
			client.Outcome{Err: engine.RequestTimedOut, Unknown: true, Attempts: 2, UnknownAttempts: 2, Repeated: true, Node: 2},
			-1,
			[]string{"produce 1", "produce 2"},
		},
		{
			"no retries wanted", func(c *client.Config) { c.Retries = -1 },
			[]step{refuse(engine.NotEnoughReplicas, 1, 4)},
			client.Outcome{Err: engine.NotEnoughReplicas, Attempts: 1, Node: 1},
			-1,
			[]string{"produce 1"},
		},
		{
			"two retries allowed", func(c *client.Config) { c.Retries = 2 },
			[]step{refuse(engine.NotEnoughReplicas, 1, 4)},
			client.Outcome{Err: engine.NotEnoughReplicas, Attempts: 3, Node: 1},
			-1,
			[]string{"produce 1", "produce 1", "produce 1"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			w := start(test.change, test.steps...)
			got := w.produce(t, 10*time.Second)
			if got.Outcome != test.want || got.BaseOffset != test.offset {
				t.Errorf("got %+v offset %d, want %+v offset %d", got.Outcome, got.BaseOffset, test.want, test.offset)
			}
			if !slices.Equal(w.asked, test.asked) {
				t.Errorf("asked %q, want %q", w.asked, test.asked)
			}
		})
	}
}

func TestDefiniteFailuresAreRetriedUntilTheDeadline(t *testing.T) {
	w := start(nil, refuse(engine.NotEnoughReplicas, 1, 4))
	got := w.produce(t, 2*time.Second)
	if got.Err != engine.NotEnoughReplicas || got.Unknown {
		t.Errorf("got %+v, want NOT_ENOUGH_REPLICAS, not unknown", got.Outcome)
	}
	// The pauses are 5, 10, 20, 40, 80 and then 100 ms. Each pause is drawn from a range, and in
	// this test the random number is always 0, which gives the shortest pause.
	if got.Attempts < 20 || got.Attempts > 25 {
		t.Errorf("%d attempts in 2 s, want 20 to 25", got.Attempts)
	}
}

func TestLateAnswersAreIgnored(t *testing.T) {
	late := ack(1)
	late.after = 1500 * time.Millisecond // later than the timeout of the attempt
	w := start(func(c *client.Config) { c.RetryUnknown = true }, late, step{after: never}, ack(2))
	got := w.produce(t, 10*time.Second)
	if got.BaseOffset != 2 || got.Attempts != 3 || got.UnknownAttempts != 2 {
		t.Errorf("got %+v offset %d, want the third attempt's offset 2", got.Outcome, got.BaseOffset)
	}
}

func TestSilentLeaderNeedsNewerEpoch(t *testing.T) {
	silent := step{after: never}
	w := start(func(c *client.Config) { c.RetryUnknown = true },
		refuse(engine.NotLeaderOrFollower, 3, 4), silent, // node 1 names node 3, which is silent
		refuse(engine.NotLeaderOrFollower, 3, 4), // node 2 names node 3 again
		refuse(engine.NotLeaderOrFollower, 1, 5), // node 3 names node 1 with a newer epoch
		ack(7))
	w.produce(t, 10*time.Second)
	want := []string{"produce 1", "produce 3", "produce 2", "produce 3", "produce 1"}
	if !slices.Equal(w.asked, want) {
		t.Errorf("asked %q, want %q", w.asked, want)
	}
	if at := w.Leader("t", 0); at != 1 {
		t.Errorf("leader %d after the acknowledgement, want 1", at)
	}
	if n := w.Stats().Redirects; n != 2 {
		t.Errorf("%d redirects, want 2", n)
	}
}

// TestALeaderOutsideTheListIsAskedAgain checks a leader that is not in Config.Nodes, because it
// joined the cluster later. The client must ask it again, although it has failed to answer once.
func TestALeaderOutsideTheListIsAskedAgain(t *testing.T) {
	w := start(func(c *client.Config) { c.RetryUnknown = true },
		refuse(engine.NotLeaderOrFollower, 4, 7), step{after: never}, refuse(engine.NotLeaderOrFollower, 4, 7))
	w.produce(t, 10*time.Second)
	again := 0
	for _, asked := range w.asked[2:] {
		if asked == "produce 4" {
			again++
		}
	}
	if again == 0 {
		t.Errorf("node 4 leads, and asked were %v", w.asked)
	}
}

func TestNewLeaderIsAskedAtOnce(t *testing.T) {
	w := start(nil, refuse(engine.NotLeaderOrFollower, 2, 9), ack(0))
	var at time.Duration
	w.Client.Produce("t", 0, nil, time.Second, func(client.ProduceResult) { at = w.Monotonic() })
	w.run(time.Second)
	if at != 2*time.Millisecond {
		t.Errorf("acknowledged at %v, want at 2ms: two answers of 1 ms each", at)
	}
}

func TestFetchWaitsForItsLongPoll(t *testing.T) {
	poll := step{fetch: engine.FetchResponse{HighWatermark: 5, Batches: []byte("x")}, after: 1800 * time.Millisecond}
	w := start(nil, poll)
	var got client.FetchResult
	r := engine.FetchRequest{Topic: "t", MaxWait: 1500 * time.Millisecond}
	w.Client.Fetch(r, 5*time.Second, func(r client.FetchResult) { got = r })
	w.run(5 * time.Second)
	if got.Err != engine.None || got.Attempts != 1 || got.HighWatermark != 5 || string(got.Batches) != "x" {
		t.Errorf("got %+v, want the one answer of 1.8 s", got)
	}
}

func TestReadsAreNeverUnknown(t *testing.T) {
	w := start(nil, step{after: never})
	var fetch client.FetchResult
	var list client.ListOffsetsResult
	w.Client.Fetch(engine.FetchRequest{Topic: "t"}, 3*time.Second, func(r client.FetchResult) { fetch = r })
	w.Client.ListOffsets("t", 0, engine.Latest, 3*time.Second, func(r client.ListOffsetsResult) { list = r })
	w.run(3 * time.Second)
	if fetch.Err != engine.RequestTimedOut || fetch.Unknown || fetch.HighWatermark != -1 || fetch.Attempts < 2 {
		t.Errorf("fetch: got %+v", fetch)
	}
	if list.Err != engine.RequestTimedOut || list.Unknown || list.Offset != -1 || list.Attempts < 2 {
		t.Errorf("list-offsets: got %+v", list)
	}
}

func TestOutOfRangeReturnsLogBounds(t *testing.T) {
	w := start(nil, step{fetch: engine.FetchResponse{Err: engine.OffsetOutOfRange, LogStart: 3, HighWatermark: 9}})
	var got client.FetchResult
	w.Client.Fetch(engine.FetchRequest{Topic: "t", Offset: 1}, time.Second, func(r client.FetchResult) { got = r })
	w.run(time.Second)
	if got.Err != engine.OffsetOutOfRange || got.Attempts != 1 || got.LogStart != 3 || got.HighWatermark != 9 {
		t.Errorf("got %+v", got)
	}
}

func TestLeadersAreLearnedFromMetadata(t *testing.T) {
	meta := step{meta: engine.MetadataResponse{Cluster: 8, Partitions: []engine.PartitionStatus{{Topic: "t", Leader: 3, LeaderEpoch: 2}}}}
	w := start(nil, meta, step{list: engine.ListOffsetsResponse{Offset: 11}})
	var got client.MetadataResult
	w.Client.Metadata(nil, time.Second, func(r client.MetadataResult) { got = r })
	w.run(time.Second)
	if got.Err != engine.None || got.Cluster != 8 {
		t.Fatalf("got %+v", got)
	}
	var list client.ListOffsetsResult
	w.Client.ListOffsets("t", 0, engine.Latest, time.Second, func(r client.ListOffsetsResult) { list = r })
	w.run(2 * time.Second)
	if list.Node != 3 || list.Offset != 11 {
		t.Errorf("list-offsets got %+v, want offset 11 from node 3, the leader learned", list)
	}
}

// TestMetadataIsRetriedWhileTopicIsUncertain checks that the client asks again if a node does not
// know yet whether a topic exists.
func TestMetadataIsRetriedWhileTopicIsUncertain(t *testing.T) {
	told := func(p engine.PartitionStatus) step {
		return step{meta: engine.MetadataResponse{Partitions: []engine.PartitionStatus{p}}}
	}
	w := start(nil, told(engine.PartitionStatus{Topic: "t", Partition: -1, Err: engine.LeaderNotAvailable}), told(engine.PartitionStatus{Topic: "t"}))
	var got client.MetadataResult
	w.Client.Metadata([]string{"t"}, time.Second, func(r client.MetadataResult) { got = r })
	w.run(time.Second)
	if got.Err != engine.None || got.Attempts != 2 || len(got.Partitions) != 1 || got.Partitions[0].Partition != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestOperationsBeyondTheBoundAreRefused(t *testing.T) {
	w := start(func(c *client.Config) { c.MaxInFlight = 1 }, step{after: never})
	var codes []engine.Code
	for range 2 {
		w.Client.Produce("t", 0, nil, time.Second, func(r client.ProduceResult) {
			codes = append(codes, r.Err)
			if r.Err == engine.ThrottlingQuotaExceeded && (r.Unknown || r.Attempts != 0) {
				t.Errorf("refused, yet %+v", r.Outcome)
			}
		})
	}
	w.run(2 * time.Second)
	if want := []engine.Code{engine.ThrottlingQuotaExceeded, engine.RequestTimedOut}; !slices.Equal(codes, want) {
		t.Errorf("got %v, want %v", codes, want)
	}
}

func TestCloseEndsWhatIsInFlight(t *testing.T) {
	w := start(nil, step{after: never})
	var got []client.Outcome
	w.Client.Produce("t", 0, nil, time.Minute, func(r client.ProduceResult) { got = append(got, r.Outcome) })
	w.run(time.Millisecond)
	w.Client.Produce("t", 1, nil, time.Minute, func(r client.ProduceResult) { got = append(got, r.Outcome) })
	w.Close()
	w.run(2 * time.Minute)
	want := []client.Outcome{
		{Err: engine.RequestTimedOut},
		{Err: engine.RequestTimedOut, Unknown: true, Attempts: 1, UnknownAttempts: 1, Node: 1},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if len(w.asked) != 1 {
		t.Errorf("asked %q after Close", w.asked)
	}
}

func TestConfigIsValidated(t *testing.T) {
	bad := map[string]func(*client.Config){
		"no nodes":         func(c *client.Config) { c.Nodes = nil },
		"attempt timeout":  func(c *client.Config) { c.AttemptTimeout = 0 },
		"back-off":         func(c *client.Config) { c.Backoff = -1 },
		"longest back-off": func(c *client.Config) { c.MaxBackoff = c.Backoff - 1 },
		"in flight":        func(c *client.Config) { c.MaxInFlight = 0 },
		"leaders":          func(c *client.Config) { c.MaxLeaders = 0 },
	}
	for name, change := range bad {
		cfg := client.DefaultConfig()
		cfg.Nodes = []env.NodeID{1}
		if err := cfg.Validate(); err != nil {
			t.Fatal(err)
		}
		change(&cfg)
		if err := cfg.Validate(); !errors.Is(err, client.ErrConfig) {
			t.Errorf("%s: got %v, want ErrConfig", name, err)
		}
	}
}

// TestACancelledOperationEndsWithItsOutcome checks that a cancelled operation ends at once and that
// its result says whether it may have written. Other operations must continue.
func TestACancelledOperationEndsWithItsOutcome(t *testing.T) {
	w := start(func(c *client.Config) { c.MaxInFlight = 3 }, step{after: never})
	results := map[string]client.ProduceResult{}
	produce := func(name string) func() {
		return func() {
			w.Client.Produce("t", 0, nil, time.Minute, func(r client.ProduceResult) { results[name] = r })
		}
	}
	cancelAsked := w.Cancellable(produce("asked"))
	produce("other")()
	w.run(time.Millisecond)
	cancelUnasked := w.Cancellable(produce("unasked"))
	cancelRefused := w.Cancellable(produce("refused"))
	cancelUnasked()
	cancelAsked()
	cancelAsked() // a second call changes nothing
	cancelRefused()
	w.run(2 * time.Millisecond)
	if r := results["asked"]; r.Err != engine.RequestTimedOut || !r.Unknown || r.UnknownAttempts != 1 {
		t.Errorf("given up while it was asked: %+v", r)
	}
	if r := results["unasked"]; r.Err != engine.RequestTimedOut || r.Unknown || r.Attempts != 0 {
		t.Errorf("given up before it was asked: %+v", r)
	}
	if r := results["refused"]; r.Err != engine.ThrottlingQuotaExceeded {
		t.Errorf("beyond the limit: %+v", r)
	}
	if _, ended := results["other"]; ended || w.InFlight() != 1 {
		t.Errorf("another operation ended, too; %d in flight", w.InFlight())
	}
}

// TestACancelledRepetitionWasSent cancels a produce while its second attempt is in flight. The result must say
// that the batch was sent again.
func TestACancelledRepetitionWasSent(t *testing.T) {
	w := start(func(c *client.Config) { c.RetryUnknown = true }, step{after: never})
	var got client.ProduceResult
	cancel := w.Cancellable(func() { w.Client.Produce("t", 0, nil, time.Minute, func(r client.ProduceResult) { got = r }) })
	for len(w.asked) < 2 {
		w.run(w.Monotonic() + time.Millisecond)
	}
	cancel()
	w.run(w.Monotonic() + time.Millisecond)
	if !got.Repeated || got.UnknownAttempts != 2 {
		t.Errorf("%+v", got)
	}
}

// TestEveryRequestFollowsTheLeader checks for each kind of request that the client asks the node that an
// answer names as the new leader, without a pause and before any other node.
func TestEveryRequestFollowsTheLeader(t *testing.T) {
	moved := step{
		produce: engine.ProduceResponse{Err: engine.NotLeaderOrFollower, Leader: 3, LeaderEpoch: 5},
		fetch:   engine.FetchResponse{Err: engine.NotLeaderOrFollower, Leader: 3, LeaderEpoch: 5},
		list:    engine.ListOffsetsResponse{Err: engine.NotLeaderOrFollower, Leader: 3, LeaderEpoch: 5},
		deleted: engine.DeleteRecordsResponse{Err: engine.NotLeaderOrFollower, Leader: 3, LeaderEpoch: 5},
		after:   time.Millisecond,
	}
	for what, ask := range map[string]func(world){
		"produce": func(w world) { w.Client.Produce("t", 0, []byte("b"), time.Second, func(client.ProduceResult) {}) },
		"fetch": func(w world) {
			w.Client.Fetch(engine.FetchRequest{Topic: "t"}, time.Second, func(client.FetchResult) {})
		},
		"list":   func(w world) { w.Client.ListOffsets("t", 0, 0, time.Second, func(client.ListOffsetsResult) {}) },
		"delete": func(w world) { w.Client.DeleteRecords("t", 0, 5, time.Second, func(client.DeleteRecordsResult) {}) },
	} {
		w := start(nil, ack(0), moved, step{after: never})
		w.produce(t, 10*time.Millisecond) // node 1 answers as the leader in epoch 4
		ask(w)
		w.run(w.Monotonic() + 2*time.Millisecond)
		if want := []string{"produce 1", what + " 1", what + " 3"}; !slices.Equal(w.asked, want) {
			t.Errorf("the client asked %q, want %q", w.asked, want)
		}
	}
}
