package main

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// TestReleasedKafkaDataIsOpenedWhole checks that the current version keeps what Kafka clients have
// stored in a cluster of each release that serves them: consumer groups with their offsets, compacted
// topics, users, access rules, quotas, and transactions that are committed, aborted or open.
func TestReleasedKafkaDataIsOpenedWhole(t *testing.T) {
	onlyLive(t)
	for _, release := range releasesFrom(secondRelease) {
		for _, end := range []string{"killed", "stopped"} {
			t.Run(release+", "+end, func(t *testing.T) {
				binary := released(t, release)
				t.Parallel()
				k := startKafkaUse(t, binary)
				k.work()
				k.awaitCompaction()
				transactions := func() {}
				if release != secondRelease {
					transactions = k.startLedger().work
				}
				before := k.stored()
				for _, n := range k.nodes {
					configure(t, n, "authentication: none", "authentication: required")
				}
				replaceNodes(t, k.nodes, end)
				k.awaitKafka()
				k.user = "root"
				if after := k.stored(); after != before {
					t.Errorf("stored were\n%s\nand are\n%s", before, after)
				}
				transactions()
				k.work()
				k.bobMayOnlyWriteOrders()
			})
		}
	}
}

// kafkaUse is a cluster that Kafka clients use, and what they have to find there.
type kafkaUse struct {
	t         *testing.T
	nodes     live.Cluster
	user      string // the clients log in as this user; empty if the nodes demand no login
	passwords string // file with the password of all users
	orders    int    // how many records the topic "orders" has
	read      map[string]map[string]bool
	keyed     int               // how many records were written to the compacted topic "keyed"
	newest    map[string]string // the newest value of each of its keys
}

const (
	kafkaPassword = "the-Password-of-everybody"
	// smallSegment is short, so that there is something to compact.
	smallSegment = 16 << 10
)

// startKafkaUse starts three nodes with the given program, and stores something of each kind.
func startKafkaUse(t *testing.T, binary string) *kafkaUse {
	t.Helper()
	k := &kafkaUse{t: t, passwords: filepath.Join(t.TempDir(), "password"), read: map[string]map[string]bool{}, newest: map[string]string{}}
	secret := filepath.Join(t.TempDir(), "secret")
	if err := errors.Join(os.WriteFile(k.passwords, []byte(kafkaPassword), 0o600), os.WriteFile(secret, []byte("the-Secret-of-all-nodes"), 0o600)); err != nil {
		t.Fatal(err)
	}
	k.nodes = startNodes(t, binary, func(c *adapter.Config) {
		c.Log, c.FirstNodes, c.Kafka = "warn", []uint64{1, 2, 3}, livetest.Address(t)
		for i := range c.Nodes {
			c.Nodes[i].Rack = fmt.Sprint("zone-", i+1)
		}
		c.Security = adapter.SecurityConfig{Authentication: "none", SuperUsers: []string{"root"}, FirstPassword: k.passwords, NodeSecret: secret}
		c.Tuning = adapter.TuningConfig{JournalFileBytes: 4 << 20, ZeroBytes: 16 << 10, MaxBatchBytes: 32 << 10, CheckpointBytes: 64 << 10, RetentionEvery: adapter.Duration(time.Second)}
	})
	releasedCommand(t, k.nodes[0], binary, "topic create orders --partitions 3 --replicas 3 --set retention.ms=7d")
	releasedCommand(t, k.nodes[0], binary, fmt.Sprintf("topic create keyed --replicas 3 --set cleanup.policy=compact --set segment.bytes=%d --set min.cleanable.dirty.ratio=0.01", smallSegment))
	a, bob := k.admin(), "bob"
	if !livetest.Eventually(func() bool { // the nodes create the first user only if there is no other one
		all, err := a.DescribeUserSCRAMs(t.Context(), "root")
		return err == nil && all["root"].Err == nil
	}) {
		t.Fatal("the nodes have not created the first user")
	}
	releasedCommand(t, k.nodes[0], binary, "user add bob --new-password-file "+k.passwords)
	rule := kadm.NewACLs().Allow("User:bob").AllowHosts().Topics("orders").Operations(kadm.OpWrite).ResourcePatternType(kadm.ACLPatternLiteral)
	if all, err := a.CreateACLs(t.Context(), rule); err != nil || all[0].Err != nil {
		t.Fatal(all, err)
	}
	if all, err := a.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &bob}}, Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1e6}},
	}}); err != nil || all[0].Err != nil {
		t.Fatal(all, err)
	}
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: "orders", Partition: 2, At: 17, LeaderEpoch: -1, Metadata: "set by hand"})
	if err := a.CommitAllOffsets(t.Context(), "no members", offsets); err != nil {
		t.Fatal(err)
	}
	return k
}

// awaitKafka waits until all nodes accept Kafka clients. A node that starts does so once it knows the cluster.
func (k *kafkaUse) awaitKafka() {
	k.t.Helper()
	for _, n := range k.nodes {
		if !livetest.Eventually(func() bool {
			c, err := net.Dial("tcp", n.Config.Kafka)
			if err != nil {
				return false
			}
			_ = c.Close() // nothing was sent
			return true
		}) {
			k.t.Fatalf("node %d does not accept Kafka clients", n.Config.Node)
		}
	}
}

func (k *kafkaUse) client(opts ...kgo.Opt) *kgo.Client {
	k.t.Helper()
	opts = append(opts, kgo.AlwaysRetryEOF(), kgo.MetadataMinAge(250*time.Millisecond), kgo.ProducerBatchMaxBytes(16<<10), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	var seeds []string
	for _, n := range k.nodes {
		seeds = append(seeds, n.Config.Kafka)
	}
	if opts = append(opts, kgo.SeedBrokers(seeds...)); k.user != "" {
		opts = append(opts, kgo.SASL(scram.Auth{User: k.user, Pass: kafkaPassword}.AsSha512Mechanism()))
	}
	c, err := kgo.NewClient(opts...)
	if err != nil {
		k.t.Fatal(err)
	}
	k.t.Cleanup(c.Close)
	return c
}

func (k *kafkaUse) admin() *kadm.Client { return kadm.NewClient(k.client()) }

// work writes to both topics. A group of each protocol then has to read every new order once, from
// where it has ended the last time.
func (k *kafkaUse) work() {
	k.t.Helper()
	p := k.client(kgo.ProducerBatchCompression(kgo.NoCompression())) // so that "keyed" fills several segments
	var records []*kgo.Record
	for range 300 {
		records = append(records, &kgo.Record{Topic: "orders", Value: fmt.Appendf(nil, "order %d", k.orders)})
		k.orders++
	}
	for range 1000 {
		key, value := fmt.Sprint("key ", k.keyed%7), fmt.Sprintf("%0100d", k.keyed)
		records = append(records, &kgo.Record{Topic: "keyed", Key: []byte(key), Value: []byte(value)})
		k.newest[key] = value
		k.keyed++
	}
	if err := p.ProduceSync(k.t.Context(), records...).FirstErr(); err != nil {
		k.t.Fatal(err)
	}
	k.readOrders("classic")
	k.readOrders("consumer", kgo.ServerSideBalancer())
}

// readOrders joins a group, and leaves it when the group has read all orders.
func (k *kafkaUse) readOrders(group string, opts ...kgo.Opt) {
	k.t.Helper()
	c := k.client(append(opts, kgo.ConsumerGroup(group), kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit())...)
	defer c.Close()
	if k.read[group] == nil {
		k.read[group] = map[string]bool{}
	}
	for len(k.read[group]) < k.orders {
		c.PollFetches(k.t.Context()).EachRecord(func(r *kgo.Record) {
			if k.read[group][string(r.Value)] {
				k.t.Errorf("the group %s has read %q again, at the offset %d of partition %d", group, r.Value, r.Offset, r.Partition)
			}
			k.read[group][string(r.Value)] = true
		})
		if k.t.Context().Err() != nil || k.t.Failed() {
			k.t.Fatalf("the group %s has read %d of %d orders", group, len(k.read[group]), k.orders)
		}
	}
	if err := c.CommitUncommittedOffsets(k.t.Context()); err != nil {
		k.t.Fatal(err)
	}
}

// readAll reads a topic with one partition.
func (k *kafkaUse) readAll(topic string) (all []*kgo.Record) {
	k.t.Helper()
	end := k.endOffset(topic)
	c := k.client(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer c.Close()
	for next := int64(0); next < end && k.t.Context().Err() == nil; {
		c.PollFetches(k.t.Context()).EachRecord(func(r *kgo.Record) {
			all, next = append(all, r), r.Offset+1
		})
	}
	return all
}

// endOffset returns the end of a topic's first partition. Leaders move back a few seconds after a restart, and kadm
// does not repeat a request that is refused meanwhile.
func (k *kafkaUse) endOffset(topic string) int64 {
	k.t.Helper()
	a := k.admin()
	defer a.Close()
	var ends kadm.ListedOffsets
	var err error
	livetest.Eventually(func() bool {
		if ends, err = a.ListEndOffsets(k.t.Context(), topic); err == nil {
			err = ends.Error()
		}
		if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok {
			err = shards.Errs[0].Err
		}
		return !kerr.IsRetriable(err)
	})
	end, ok := ends.Lookup(topic, 0)
	if err != nil || !ok {
		k.t.Fatalf("the end of the topic %s is unknown: %v", topic, err)
	}
	return end.Offset
}

// offsets returns the committed offsets of a group. While a leader moves, the group has no coordinator for a moment,
// and kadm does not ask again for that either.
func (k *kafkaUse) offsets(group string) kadm.OffsetResponses {
	k.t.Helper()
	a := k.admin()
	defer a.Close()
	var offsets kadm.OffsetResponses
	var err error
	livetest.Eventually(func() bool {
		offsets, err = a.FetchOffsets(k.t.Context(), group)
		return !kerr.IsRetriable(err)
	})
	if err != nil {
		k.t.Fatalf("the offsets of the group %s are unknown: %v", group, err)
	}
	return offsets
}

// readKeyed reads the compacted topic. It returns the number of records, and the newest value of each
// key with its offset.
func (k *kafkaUse) readKeyed() (records int, newest []string) {
	k.t.Helper()
	last := map[string]*kgo.Record{}
	all := k.readAll("keyed")
	for _, r := range all {
		last[string(r.Key)] = r
	}
	for _, key := range slices.Sorted(maps.Keys(last)) {
		r := last[key]
		if string(r.Value) != k.newest[key] {
			k.t.Errorf("the compacted topic has %s for %s, want %s", r.Value, key, k.newest[key])
		}
		newest = append(newest, fmt.Sprintf("%s at %d: %s", key, r.Offset, r.Value))
	}
	if len(last) != len(k.newest) {
		k.t.Errorf("the compacted topic has %d keys, want %d", len(last), len(k.newest))
	}
	return len(all), newest
}

// awaitCompaction waits until compaction has removed most records of the compacted topic.
func (k *kafkaUse) awaitCompaction() {
	k.t.Helper()
	records := 0
	if !livetest.Eventually(func() bool {
		records, _ = k.readKeyed()
		return records < k.keyed/2
	}) {
		k.t.Fatalf("the compacted topic still has %d of %d records", records, k.keyed)
	}
}

// stored describes what the cluster has stored, except for the orders.
func (k *kafkaUse) stored() string {
	k.t.Helper()
	a := k.admin()
	_, all := k.readKeyed()
	for _, group := range []string{"classic", "consumer", "no members"} {
		for _, o := range k.offsets(group).Sorted() {
			all = append(all, fmt.Sprintf("group %s: %s/%d at %d, %q, %v", group, o.Topic, o.Partition, o.At, o.Metadata, o.Err))
		}
	}
	rules, err := a.DescribeACLs(k.t.Context(), kadm.NewACLs().AnyResource().Allow().AllowHosts().Deny().DenyHosts().Operations().ResourcePatternType(kadm.ACLPatternAny))
	if err != nil {
		k.t.Fatal(err)
	}
	for _, r := range rules {
		for _, one := range r.Described {
			all = append(all, fmt.Sprintf("rule %+v", one))
		}
	}
	quotas, err := a.DescribeClientQuotas(k.t.Context(), false, []kadm.DescribeClientQuotaComponent{{Type: "user", MatchType: 2}})
	if err != nil {
		k.t.Fatal(err)
	}
	for _, q := range quotas {
		all = append(all, fmt.Sprintf("quota %v: %v", q.Entity, q.Values))
	}
	users, err := a.DescribeUserSCRAMs(k.t.Context())
	if err != nil {
		k.t.Fatal(err)
	}
	for _, u := range users.Sorted() {
		all = append(all, fmt.Sprintf("user %s: %v %v", u.User, u.CredInfos, u.Err))
	}
	for _, kind := range []string{"key 0 ", "group classic", "group consumer", "group no members", "rule ", "quota ", "user bob", "user root"} {
		if !slices.ContainsFunc(all, func(line string) bool { return strings.HasPrefix(line, kind) }) {
			k.t.Errorf("nothing begins with %q in\n%s", kind, strings.Join(all, "\n"))
		}
	}
	return strings.Join(all, "\n")
}

// bobMayOnlyWriteOrders checks that a user can log in with the old password, and that the access
// rules apply.
func (k *kafkaUse) bobMayOnlyWriteOrders() {
	k.t.Helper()
	k.user = "bob"
	p := k.client(kgo.DisableIdempotentWrite())
	if err := p.ProduceSync(k.t.Context(), &kgo.Record{Topic: "orders", Value: []byte("by bob")}).FirstErr(); err != nil {
		k.t.Error(err)
	}
	if err := p.ProduceSync(k.t.Context(), &kgo.Record{Topic: "keyed", Key: []byte("key"), Value: []byte("by bob")}).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		k.t.Errorf("bob writes to another topic: %v", err)
	}
}
