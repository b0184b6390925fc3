package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	groupName      = "readers"
	sessionTimeout = 6 * time.Second
)

var (
	franzCommits  = expect.Sometimes("a member with franz-go commits an offset")
	saramaCommits = expect.Sometimes("a member with sarama commits an offset")
	rebalanced    = expect.Sometimes("a group is rebalanced")
)

// group is a consumer group and the history of its members.
type group struct {
	topic    *topic
	finished context.CancelFunc // called when the group has read the seals

	mu      sync.Mutex
	history checker.Consumers
	unread  [partitions]int64 // the first offset that no member has received
	sealed  map[int32]bool
}

// consumeInGroup lets members come and go until they have read the topic up to its seals.
func consumeInGroup(t *topic) {
	ctx, cancel := context.WithCancel(context.Background())
	g := &group{topic: t, finished: cancel, sealed: map[int32]bool{}}
	eager := func(ctx context.Context) {
		g.franzMember(ctx, kgo.Balancers(kgo.RangeBalancer()), kgo.OnPartitionsAssigned(func(_ context.Context, c *kgo.Client, all map[string][]int32) {
			member, generation := c.GroupMetadata()
			g.assigned(member, generation, all[t.name])
		}))
	}
	cooperative := func(ctx context.Context) { g.franzMember(ctx) }
	byCoordinator := func(ctx context.Context) { g.franzMember(ctx, kgo.ServerSideBalancer()) }
	var members sync.WaitGroup
	for _, member := range oneOf([][]func(context.Context){
		{eager, g.saramaMember}, {g.saramaMember, g.saramaMember}, {cooperative, cooperative}, {byCoordinator, byCoordinator},
	}...) {
		members.Go(func() {
			for ctx.Err() == nil {
				life, leave := context.WithCancel(ctx)
				if faults.Err() == nil {
					time.AfterFunc(3*time.Second+rand.N(8*time.Second), leave)
				}
				member(life)
				leave()
			}
		})
	}
	admin := kadm.NewClient(newFranz())
	defer admin.Close()
	readOffsets := func(ctx context.Context) error { return g.readOffsets(ctx, admin) }
	for pause() {
		attempt("read the offsets", readOffsets)
	}
	members.Wait()
	insist("read the offsets", readOffsets)
	report(checker.CheckConsumers(&g.history))
}

// assigned notes all partitions that a member has in a generation.
func (g *group) assigned(member string, generation int32, numbers []int32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	a := checker.Assignment{AtNs: int64(time.Since(started)), Stamp: next(), Group: groupName, Member: member, Generation: generation}
	for _, p := range numbers {
		a.Places = append(a.Places, checker.Place{Topic: g.topic.name, Partition: p})
	}
	g.history.Assignments = append(g.history.Assignments, a)
	rebalanced(generation > 1)
}

// received notes a record that a member has received.
func (g *group) received(client int, partition int32, offset int64, key, value []byte) {
	g.topic.fetched(client, partition, offset, value)
	g.mu.Lock()
	defer g.mu.Unlock()
	expect.Always(offset <= g.unread[partition], "a group skips no record", "partition", partition, "goes from", g.unread[partition], "to", offset)
	g.unread[partition] = max(g.unread[partition], offset+1)
	if string(key) == sealKey {
		if g.sealed[partition] = true; len(g.sealed) == partitions {
			g.finished()
		}
	}
}

func (g *group) beginOffsetOp(partition int32) checker.OffsetOp {
	return checker.OffsetOp{
		Group: groupName, Place: checker.Place{Topic: g.topic.name, Partition: partition},
		Outcome: checker.OK, Call: next(), CallNs: int64(time.Since(started)),
	}
}

func (g *group) endOffsetOp(op checker.OffsetOp) {
	g.mu.Lock()
	defer g.mu.Unlock()
	op.Return, op.ReturnNs = next(), int64(time.Since(started))
	g.history.Offsets = append(g.history.Offsets, op)
}

// commit commits an offset with a unique tag, and reports whether it was acknowledged. The function send must not repeat its request,
// because each one may take effect.
func (g *group) commit(member string, generation, partition int32, offset int64, send func(tag string) error) bool {
	op := g.beginOffsetOp(partition)
	op.Commit, op.Member, op.Generation, op.Offset, op.Tag = true, member, generation, offset, fmt.Sprint("commit-", op.Call)
	if err := send(op.Tag); is(err, kerr.IllegalGeneration, kerr.UnknownMemberID, kerr.RebalanceInProgress, kerr.StaleMemberEpoch) {
		op.Outcome = checker.Failed
	} else if failed(op.Tag, err) {
		op.Outcome = checker.Unknown
	}
	g.endOffsetOp(op)
	return op.Outcome == checker.OK
}

func (g *group) readOffsets(ctx context.Context, admin *kadm.Client) error {
	var ops []checker.OffsetOp
	for partition := range int32(partitions) {
		ops = append(ops, g.beginOffsetOp(partition))
	}
	all, err := admin.FetchOffsets(ctx, groupName)
	if err := errors.Join(err, all.Error()); err != nil {
		return err
	}
	for _, op := range ops {
		op.Offset = -1
		if o, ok := all.Lookup(g.topic.name, op.Place.Partition); ok {
			op.Offset, op.Tag = o.At, o.Metadata
		}
		g.endOffsetOp(op)
	}
	return nil
}

func (g *group) franzMember(life context.Context, options ...kgo.Opt) {
	client, id := newFranz(append(options, kgo.ConsumerGroup(groupName), kgo.ConsumeTopics(g.topic.name), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(sessionTimeout), kgo.HeartbeatInterval(time.Second))...), int(next())
	defer client.Close()
	for life.Err() == nil {
		records := poll(life, client)
		for _, r := range records {
			g.received(id, r.Partition, r.Offset, r.Key, r.Value)
		}
		member, generation := client.GroupMetadata()
		if len(records) == 0 || generation <= 0 {
			continue
		}
		last := records[len(records)-1]
		franzCommits(g.commit(member, generation, last.Partition, last.Offset+1, func(tag string) error {
			coordinator := kadm.NewClient(client).FindGroupCoordinators(life, groupName)[groupName]
			if coordinator.Err != nil {
				return coordinator.Err
			}
			request := kmsg.NewPtrOffsetCommitRequest()
			request.Group, request.MemberID, request.Generation = groupName, member, generation
			request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: last.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{
				{Partition: last.Partition, Offset: last.Offset + 1, LeaderEpoch: last.LeaderEpoch, Metadata: &tag},
			}}}
			answer, err := request.RequestWith(context.Background(), client.Broker(int(coordinator.NodeID)))
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode)
		}))
	}
}

func (g *group) saramaMember(life context.Context) {
	client := newSarama(func(c *sarama.Config) {
		c.Consumer.Offsets.AutoCommit.Enable, c.Consumer.Group.Heartbeat.Interval = false, time.Second
		c.Consumer.Group.Session.Timeout, c.Consumer.Group.Rebalance.Timeout = sessionTimeout, sessionTimeout
	})
	defer release(client)
	member := must(sarama.NewConsumerGroupFromClient(groupName, client))
	defer release(member)
	for handler := (saramaHandler{g, client, int(next())}); life.Err() == nil; pause() {
		failed("consume with sarama", member.Consume(life, []string{g.topic.name}, handler))
	}
}

// saramaHandler implements sarama.ConsumerGroupHandler.
type saramaHandler struct {
	*group
	client sarama.Client
	id     int
}

func (h saramaHandler) Setup(s sarama.ConsumerGroupSession) error {
	h.assigned(s.MemberID(), s.GenerationID(), s.Claims()[h.topic.name])
	return nil
}

func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		if h.received(h.id, m.Partition, m.Offset, m.Key, m.Value); len(claim.Messages()) > 0 {
			continue
		}
		saramaCommits(h.commit(s.MemberID(), s.GenerationID(), m.Partition, m.Offset+1, func(tag string) error {
			coordinator, err := h.client.Coordinator(groupName)
			if err != nil {
				return err
			}
			request := &sarama.OffsetCommitRequest{Version: 7, ConsumerGroup: groupName, ConsumerID: s.MemberID(), ConsumerGroupGeneration: s.GenerationID()}
			request.AddBlockWithLeaderEpoch(m.Topic, m.Partition, m.Offset+1, -1, 0, tag)
			answer, err := coordinator.CommitOffset(request)
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(int16(answer.Errors[m.Topic][m.Partition]))
		}))
	}
	return nil
}
