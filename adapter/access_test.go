package adapter_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	grpcmetadata "google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// as returns a Kafka client that logs in at one node as the given user.
func as(t *testing.T, c adapter.Config, user, password string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	return kafkaClient(t, []string{c.Kafka}, append(opts, kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()), kgo.MetadataMinAge(10*time.Millisecond))...)
}

// prepared starts a cluster with the topics "own" and "other", and the user alice. She may read and
// write "own", and use the groups whose names begin with "g-".
func prepared(t *testing.T, nodes int) ([]adapter.Config, context.Context, *kadm.Client) {
	t.Helper()
	all := secured(t, nodes)
	formatAll(t, all)
	start(t, all)
	ctx := loggedIn(t, all)
	a := kadm.NewClient(as(t, all[0], "admin", adminPassword))
	for _, name := range []string{"own", "other"} {
		if !livetest.Eventually(func() bool {
			r, err := a.CreateTopic(ctx, 1, int16(nodes), nil, name)
			return err == nil && (r.Err == nil || errors.Is(r.Err, kerr.TopicAlreadyExists))
		}) {
			t.Fatal("no topics")
		}
	}
	altered, err := a.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: "alice", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "alices-Password"}})
	if err = errors.Join(err, altered.Error()); err != nil {
		t.Fatal(err)
	}
	for _, b := range []*kadm.ACLBuilder{
		kadm.NewACLs().Topics("own").Operations(kadm.OpRead, kadm.OpWrite).Allow("User:alice").AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral),
		kadm.NewACLs().Groups("g-").Operations(kadm.OpRead).Allow("User:alice").AllowHosts("127.0.0.1").ResourcePatternType(kadm.ACLPatternPrefixed),
	} {
		made, err := a.CreateACLs(ctx, b)
		if err != nil {
			t.Fatal(err)
		}
		for _, one := range made {
			if one.Err != nil {
				t.Fatal(one.Err, one.ErrMessage)
			}
		}
	}
	return all, ctx, a
}

// TestKafkaClientsNeedRules checks that a user of a Kafka client can do only what the access rules
// allow.
func TestKafkaClientsNeedRules(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all, ctx, a := prepared(t, 3)
	alice := as(t, all[2], "alice", "alices-Password", kgo.ConsumerGroup("g-1"), kgo.ConsumeTopics("own"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if !livetest.Eventually(func() bool {
		return alice.ProduceSync(ctx, &kgo.Record{Topic: "own", Value: []byte("x")}).FirstErr() == nil
	}) {
		t.Error("alice cannot write her topic")
	}
	if err := alice.ProduceSync(ctx, &kgo.Record{Topic: "other", Value: []byte("x")}).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("writing another topic: %v", err)
	}
	var fetches kgo.Fetches
	if !livetest.Eventually(func() bool { // the coordinator of alice's group may not know the rules yet
		fetches = alice.PollFetches(ctx)
		return fetches.NumRecords() > 0
	}) {
		t.Errorf("alice cannot read her topic: %v", fetches.Errors())
	}
	if err := alice.CommitUncommittedOffsets(ctx); err != nil {
		t.Errorf("committing offsets: %v", err)
	}
	hers := kadm.NewClient(alice)
	if topics, err := hers.ListTopics(ctx); err != nil || len(topics) != 1 || !topics.Has("own") {
		t.Errorf("alice sees the topics %v, %v", topics.Names(), err)
	}
	if r, err := hers.CreateTopic(ctx, 1, 1, nil, "new"); !errors.Is(errors.Join(err, r.Err), kerr.TopicAuthorizationFailed) {
		t.Errorf("creating a topic: %v, %v", r.Err, err)
	}
	if _, err := hers.DescribeUserSCRAMs(ctx); !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		t.Errorf("listing the users: %v", err)
	}

	// After her access rules are deleted, alice can no longer write to the topic.
	removed, err := a.DeleteACLs(ctx, kadm.NewACLs().Topics("own").Operations().Allow("User:alice").AllowHosts().ResourcePatternType(kadm.ACLPatternMatch))
	if err != nil || len(removed) != 1 || len(removed[0].Deleted) != 2 {
		t.Errorf("deleting the rules: %+v, %v", removed, err)
	}
	if !livetest.Eventually(func() bool {
		return errors.Is(alice.ProduceSync(ctx, &kgo.Record{Topic: "own"}).FirstErr(), kerr.TopicAuthorizationFailed)
	}) {
		t.Error("alice can still write without a rule")
	}
}

// TestPatternsOfConsumersNeedRules checks that a consumer which subscribes with the regular
// expression .* gets only the topics that it may describe.
func TestPatternsOfConsumersNeedRules(t *testing.T) {
	t.Parallel()
	all, ctx, _ := prepared(t, 1)
	alice := as(t, all[0], "alice", "alices-Password")
	join := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	join.Group, join.MemberID, join.RebalanceTimeoutMillis, join.SubscribedTopicRegex = "g-1", "alice-1", 10_000, new(".*")
	join.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	var joined *kmsg.ConsumerGroupHeartbeatResponse
	if !livetest.Eventually(func() (ok bool) {
		r, err := join.RequestWith(ctx, alice)
		joined = r
		return err == nil && r.ErrorCode == 0
	}) {
		t.Fatalf("joining the group: %+v", joined)
	}
	topics, err := kadm.NewClient(alice).ListTopics(ctx)
	if err != nil || len(joined.Assignment.Topics) != 1 || joined.Assignment.Topics[0].TopicID != [16]byte(topics["own"].ID) {
		t.Errorf("%+v, %v; want the topic %v", joined.Assignment, err, topics["own"].ID)
	}
}

// batchOf returns a batch with one record.
func batchOf(value string) []byte {
	b := record.NewBuilder(time.Now().UnixMilli())
	b.Add(0, nil, []byte(value))
	return b.Build()
}

// openPeerStream opens a stream to the service for other nodes, but logs in as a user. It returns the
// error with which the node refuses this.
func openPeerStream(ctx context.Context, t *testing.T, address string) error {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	login := base64.StdEncoding.EncodeToString([]byte("admin:" + adminPassword))
	stream, err := raftpb.NewRaftClient(conn).AppendEntries(grpcmetadata.AppendToOutgoingContext(ctx, "authorization", "Basic "+login))
	if err != nil {
		return err
	}
	_, err = stream.Recv()
	return err
}

// TestProjectClientsNeedRules checks that a user of this project's clients can do only what the
// access rules allow. It also checks that no user can call the service that only nodes may call.
func TestProjectClientsNeedRules(t *testing.T) {
	t.Parallel()
	all, root, kafka := prepared(t, 1)
	servers := []string{all[0].Listen}
	if _, err := adapter.AnyStatus(t.Context(), servers); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "--user") {
		t.Errorf("without a login: %v", err)
	}
	bad := adapter.WithLogin(t.Context(), adapter.Login{User: "alice", Password: "a-Wrong-one"})
	if _, err := adapter.AnyStatus(bad, servers); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "alice") || strings.Contains(err.Error(), "a-Wrong-one") {
		t.Errorf("with a wrong password: %v", err)
	}
	ctx := adapter.WithLogin(t.Context(), adapter.Login{User: "alice", Password: "alices-Password"})
	c, err := adapter.Connect(ctx, servers, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for topic, want := range map[string]engine.Code{"own": engine.None, "other": engine.TopicAuthorizationFailed} {
		if r, err := c.ProduceOnce(ctx, topic, 0, batchOf("x"), time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("producing to %s: %v, %v", topic, r.Err, err)
		}
		request := engine.FetchRequest{Topic: topic, MaxBytes: 1 << 20}
		if r, err := c.Fetch(ctx, request, time.Minute); !endedWith(want, r.Err, err) {
			t.Errorf("reading %s: %v, %v", topic, r.Err, err)
		}
	}
	a, err := adapter.NewAdmin(ctx, servers)
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []metadata.Command{
		metadata.DeleteTopic{Name: "own"},
		metadata.DrainNode{Node: 1},
		adapter.NewPassword("alice", "another"),
		metadata.CreateTopic{Name: "new", Partitions: 1, Factor: 1},
		metadata.EnableTransactions{},
	} {
		if _, err := a.Do(ctx, command); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "no access rule") {
			t.Errorf("%T as alice: %v", command, err)
		}
	}
	var offsets kadm.Offsets
	offsets.AddOffset("own", 0, 0, -1)
	offsets.AddOffset("other", 0, 0, -1)
	for _, group := range []string{"g-1", "secret"} {
		if err := retried(func() error { return kafka.CommitAllOffsets(root, group, offsets) }); err != nil {
			t.Fatal(err)
		}
	}
	if s, err := adapter.AskStatus(root, servers); err != nil || len(s.Groups) != 2 || len(s.Groups[1].Offsets) != 2 || s.Nodes[0].MemoryBytes == 0 {
		t.Errorf("the status as admin: %+v, %v", s, err)
	}
	if s, err := adapter.AskStatus(ctx, servers); err != nil || len(s.Groups) != 1 || len(s.Groups[0].Offsets) != 1 || s.Groups[0].Offsets[0].Topic != "own" || s.Nodes[0].MemoryBytes != 0 {
		t.Errorf("the status as alice: %+v, %v", s, err)
	}
	if _, err := a.Cluster(ctx); !errors.Is(err, adapter.ErrInput) {
		t.Errorf("the state of the cluster as alice: %v", err)
	}
	if s, err := a.Cluster(root); err != nil || len(s.Users().All()) != 2 || strings.Trim(string(s.Users().All()[0].Credentials[0].StoredKey), "\x00") != "" {
		t.Errorf("the users as admin: %v", err)
	}
	if err := openPeerStream(root, t, all[0].Listen); status.Code(err) != codes.Unauthenticated {
		t.Errorf("a client at the service between nodes: %v", err)
	}
}

// syncBuffer is a buffer to which several nodes can write their logs at the same time.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// TestSecretsStayHidden checks that the logs, the pages and the errors of a node contain no password
// and no key, even if logins fail and everything is logged.
func TestSecretsStayHidden(t *testing.T) {
	t.Parallel()
	all := secured(t, 1)
	formatAll(t, all)
	var log syncBuffer
	n, err := adapter.Start(all[0], slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	<-n.Ready()
	ctx := loggedIn(t, all)
	const wrong = "a-Wrong-Password"
	texts := []string{}
	for _, m := range mechanisms("admin", wrong) {
		texts = append(texts, kafkaClient(t, []string{all[0].Kafka}, kgo.SASL(m)).Ping(ctx).Error())
	}
	_, err = adapter.AnyStatus(adapter.WithLogin(ctx, adapter.Login{User: "admin", Password: wrong}), []string{all[0].Listen})
	texts = append(texts, err.Error())
	for _, page := range []string{"/", "/status", "/overview", "/metrics", "/readyz", "/healthz"} {
		_, body := get(t, "http://"+all[0].Admin+page)
		texts = append(texts, body)
	}
	var state *metadata.State
	n.Do(func(e *engine.Node) { state = e.Cluster() })
	keys := state.Users().Find("admin").Credentials[0]
	log.mu.Lock()
	texts = append(texts, log.b.String())
	log.mu.Unlock()
	if !strings.Contains(texts[len(texts)-1], "admin") {
		t.Error("the log does not name the user whose login failed")
	}
	for _, text := range texts {
		for _, secret := range []string{adminPassword, clusterSecret, wrong, string(keys.Salt), string(keys.StoredKey), string(keys.ServerKey)} {
			if strings.Contains(text, secret) {
				t.Errorf("a secret is in this text: %.300s", text)
			}
		}
	}
}

// TestStuckConsumersBehindLogins checks that the console finds a stuck group in a cluster that requires logins. Its
// page must not hold a connection, because there are few for this port.
func TestStuckConsumersBehindLogins(t *testing.T) {
	t.Parallel()
	all := secured(t, 1)
	formatAll(t, all)
	nodes, _ := start(t, all)
	ctx := loggedIn(t, all)
	a := kadm.NewClient(as(t, all[0], "admin", adminPassword))
	if _, err := a.CreateTopic(ctx, 1, 1, nil, "jobs"); err != nil {
		t.Fatal(err)
	}
	writer := as(t, all[0], "admin", adminPassword, kgo.DefaultProduceTopic("jobs"))
	if err := writer.ProduceSync(ctx, kgo.StringRecord("a"), kgo.StringRecord("b")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var read kadm.Offsets
	read.AddOffset("jobs", 0, 1, -1)
	if !livetest.Eventually(func() bool { return a.CommitAllOffsets(ctx, "workers", read) == nil }) {
		t.Fatal("no offset can be committed")
	}
	nodes[0].SetStuckAfter(time.Millisecond)
	page := "http://" + all[0].Admin
	if !livetest.Eventually(func() bool {
		_, body := get(t, page+"/overview")
		return strings.Contains(body, "group workers is stuck")
	}) {
		t.Error("the console does not see that nobody reads record 1")
	}
	r, err := http.Get(page)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if !r.Close {
		t.Error("the page keeps its connection")
	}
}

// TestSessionsEnd checks that clients log in again when their session ends, and that the node
// disconnects them if their password has changed since.
func TestSessionsEnd(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := secured(t, 1)
	all[0].Security.SessionLifetime = adapter.Duration(3 * time.Second)
	formatAll(t, all)
	start(t, all)
	ctx := loggedIn(t, all)
	c := as(t, all[0], "admin", adminPassword)
	for started := time.Now(); time.Since(started) < 5*time.Second; <-time.After(100 * time.Millisecond) {
		if err := c.Ping(ctx); err != nil {
			t.Fatalf("after %v: %v", time.Since(started), err)
		}
	}
	a, err := adapter.NewAdmin(ctx, []string{all[0].Listen})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := a.Do(ctx, adapter.NewPassword("admin", "another-Password")); err != nil {
		t.Fatal(err)
	}
	if !livetest.Eventually(func() bool { return errors.Is(c.Ping(ctx), kerr.SaslAuthenticationFailed) }) {
		t.Error("the client is still connected with its old password")
	}
	if err := as(t, all[0], "admin", "another-Password").Ping(ctx); err != nil {
		t.Errorf("the new password: %v", err)
	}
}
