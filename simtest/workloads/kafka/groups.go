package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	groupName      = "readers"
	sessionTimeout = 6 * time.Second // the least that Kafka allows by default
)

// group has this machine's members of the consumer group, which all machines share.
type group struct {
	topic            *topic
	commits, resumes func(bool)

	members sync.WaitGroup
	stop    context.CancelFunc
}

// startGroup starts members that come and go during the faults. Those that join afterwards stay until drain has ended.
func startGroup(t *topic) *group {
	g := &group{
		topic:   t,
		commits: expect.Sometimes("an offset is committed during the faults"),
		resumes: expect.Sometimes("a new member resumes at a committed offset"),
	}
	ctx, stop := context.WithCancel(context.Background())
	g.stop = stop
	for range config.workers {
		g.members.Go(func() {
			for duringFaults() {
				life, leave := context.WithTimeout(expect.DuringFaults(), time.Second+rand.N(20*time.Second))
				g.member(life)
				leave()
			}
			for ctx.Err() == nil {
				g.member(ctx)
			}
		})
	}
	return g
}

// member joins the group, and takes records and commits their offsets until there is an error or life ends.
func (g *group) member(life context.Context) {
	options := []kgo.Opt{
		kgo.ConsumerGroup(groupName), kgo.ConsumeTopics(g.topic.name), kgo.DisableAutoCommit(), kgo.OnOffsetsFetched(g.readOffsets()),
		kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(sessionTimeout), kgo.HeartbeatInterval(500 * time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.RetryTimeoutFn(func(key int16) time.Duration {
			if key == kmsg.OffsetCommit.Int16() {
				return time.Nanosecond // each attempt may take effect, so each must be an operation of its own
			}
			return sessionTimeout
		}),
	}
	if config.groupProtocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	client := newClient(options...)
	defer client.Close()
	for {
		err := consume(life, client, func(records []*kgo.Record) bool {
			g.process(life, client, records)
			return true
		})
		if life.Err() != nil {
			return
		}
		failed("consume in the group", err)
		// The client gets over lost records by itself, whereas a new member would meet the same error.
		if _, lost := errors.AsType[*kgo.ErrDataLoss](err); !lost {
			time.Sleep(backoff(3))
			return
		}
	}
}

// process takes the records of one poll, and commits their offsets.
func (g *group) process(life context.Context, client *kgo.Client, all []*kgo.Record) {
	byPartition := make([][]*kgo.Record, config.partitions)
	for _, r := range all {
		byPartition[r.Partition] = append(byPartition[r.Partition], r)
	}
	for p, records := range byPartition {
		if len(records) > 0 && life.Err() == nil {
			g.take(p, records)
			load.Stall()
			failed("commit", load.Repeat(func(ctx context.Context) error { return g.commit(ctx, client, records[len(records)-1]) }))
		}
	}
}

// take records that the group has got records of a partition. After a rebalance a member may get older ones, so each
// poll counts as a consumer of its own.
func (g *group) take(p int, records []*kgo.Record) {
	var items []string
	for _, r := range records {
		if !isSeal(r) {
			g.topic.note(r, false)
			items = append(items, itemOf(r))
		}
	}
	g.topic.queues[p].Take(newName()).OK(items...)
}

// offsetKey names the register that has the committed offset of a partition.
func (g *group) offsetKey(p int) string { return "the committed offset of " + g.topic.partitionName(p) }

// commit commits the offset after a record, with one request.
func (g *group) commit(ctx context.Context, client *kgo.Client, r *kgo.Record) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = groupName
	request.MemberID, request.Generation = client.GroupMetadata()
	if request.Generation <= 0 {
		return errors.New("the member is not in the group")
	}
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: r.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{
		{Partition: r.Partition, Offset: r.Offset + 1, LeaderEpoch: r.LeaderEpoch},
	}}}
	op := expect.Put(g.offsetKey(int(r.Partition)), fmt.Sprint(r.Offset+1))
	response, err := request.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	}
	// The coordinator refuses these before it writes anything.
	if errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) || errors.Is(err, kerr.StaleMemberEpoch) {
		op.Failed()
	} else {
		op.Done(err)
	}
	g.commits(err == nil && duringFaults())
	return err
}

// readOffsets begins to read the committed offsets, and returns the callback of a new member that ends these reads.
// A coordinator that was replaced may answer with old offsets. But it cannot admit a member, so the first offsets
// that a member gets are at least as new as the member.
func (g *group) readOffsets() func(context.Context, *kgo.Client, *kmsg.OffsetFetchResponse) error {
	reads := map[int32]expect.Op{}
	for p := range config.partitions {
		reads[int32(p)] = expect.Get(g.offsetKey(p))
	}
	return func(_ context.Context, _ *kgo.Client, response *kmsg.OffsetFetchResponse) error {
		for p, offset := range offsetsIn(response) {
			if op, open := reads[p]; open {
				delete(reads, p)
				if offset < 0 {
					op.OK("")
				} else {
					op.OK(fmt.Sprint(offset))
				}
				g.resumes(offset > 0)
			}
		}
		return nil
	}
}

// offsetsIn returns the offsets of the only topic in a response, except those with an error. It is -1 if none is committed.
func offsetsIn(response *kmsg.OffsetFetchResponse) map[int32]int64 {
	offsets := map[int32]int64{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				offsets[p.Partition] = p.Offset
			}
		}
	}
	return offsets
}

// drain waits until the group has taken all records, and then stops this machine's members.
func (g *group) drain() {
	var drains []expect.Op
	for _, q := range g.topic.queues {
		drains = append(drains, q.Drain(newName()))
	}
	if expect.Eventually("the group gets to the end of each partition", g.passSeals) {
		for _, op := range drains {
			op.OK()
		}
	}
	g.stop()
	g.members.Wait()
}

// passSeals seals the partitions, and waits until a member of any machine has committed an offset after each seal.
func (g *group) passSeals(ctx context.Context) error {
	ends, err := g.topic.seal(ctx)
	if err != nil {
		return err
	}
	for p := 0; p < len(ends); {
		request := kmsg.NewPtrOffsetFetchRequest()
		request.Group = groupName
		request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: g.topic.name, Partitions: []int32{int32(p)}}}
		response, err := request.RequestWith(ctx, g.topic.client)
		if err != nil {
			return fmt.Errorf("wait for a commit after offset %d of %s: %w", ends[p], g.topic.partitionName(p), err)
		}
		if offsetsIn(response)[int32(p)] > ends[p] {
			p++
		} else {
			time.Sleep(250 * time.Millisecond)
		}
	}
	return nil
}
