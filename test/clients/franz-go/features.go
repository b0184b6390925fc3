package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// features uses each feature of the client once, and prints whether it works. The documentation of
// package clients describes the output.
type features struct {
	servers              []string
	prefix, data, shared string
	ctx                  context.Context
	admin                *kadm.Client
}

func useFeatures(servers []string, prefix string) {
	f := &features{servers: servers, prefix: prefix, data: prefix + "-data", shared: prefix + "-group", ctx: context.Background()}
	client := f.client()
	defer client.Close()
	f.admin = kadm.NewClient(client)
	for _, one := range []struct {
		name string
		use  func() error
	}{
		{"produce", f.produce},
		{"compression", f.compression},
		{"idempotence", f.idempotence},
		{"transactions", f.transactions},
		{"time", f.time},
		{"group", func() error { return f.group("classic") }},
		{"new group", func() error { return f.group("consumer", kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer())) }},
		{"offsets", f.offsets},
		{"groups", f.groups},
		{"topics", f.topics},
		{"settings", f.settings},
		{"delete records", f.deleteRecords},
		{"cluster", f.cluster},
	} {
		reason := ""
		if err := one.use(); err != nil {
			reason = err.Error()
		}
		printLine(map[string]any{"feature": one.name, "reason": reason})
	}
}

// client returns a new client. It ends the program if the options are invalid, because that is a
// bug in the program.
func (f *features) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.servers...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		log.Fatal(err)
	}
	return c
}

// send sends records. It sets the offset of each one.
func (f *features) send(records []*kgo.Record, options ...kgo.Opt) error {
	c := f.client(options...)
	defer c.Close()
	return c.ProduceSync(f.ctx, records...).FirstErr()
}

// read reads the record at an offset of the data topic.
func (f *features) read(offset int64, options ...kgo.Opt) (*kgo.Record, error) {
	c := f.client(append(options, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{f.data: {0: kgo.NewOffset().At(offset)}}))...)
	defer c.Close()
	limited, cancel := context.WithTimeout(f.ctx, time.Minute)
	defer cancel()
	for {
		fetches := c.PollFetches(limited)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		if records := fetches.Records(); len(records) > 0 {
			return records[0], nil
		}
	}
}

func (f *features) produce() error {
	sent := &kgo.Record{
		Topic: f.data, Key: []byte("key"), Value: []byte("value"), Timestamp: time.Now().Add(-time.Minute).Truncate(time.Millisecond),
		Headers: []kgo.RecordHeader{{Key: "header", Value: []byte{1, 2}}},
	}
	if err := f.send([]*kgo.Record{sent}); err != nil {
		return err
	}
	got, err := f.read(sent.Offset)
	if err != nil {
		return err
	}
	if string(got.Key) != "key" || string(got.Value) != "value" || !got.Timestamp.Equal(sent.Timestamp) || len(got.Headers) != 1 || got.Headers[0].Value[1] != 2 {
		return fmt.Errorf("the record was changed: %+v", got)
	}
	return nil
}

func (f *features) compression() error {
	for name, codec := range codecs {
		sent := &kgo.Record{Topic: f.data, Value: []byte(strings.Repeat(name, 1000))}
		if err := f.send([]*kgo.Record{sent}, kgo.ProducerBatchCompression(codec)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		got, err := f.read(sent.Offset)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if string(got.Value) != string(sent.Value) {
			return fmt.Errorf("%s: the record was changed", name)
		}
	}
	return nil
}

// idempotence sends records with the default settings, because producers of this client are idempotent
// by default.
func (f *features) idempotence() error {
	var records []*kgo.Record
	for i := range 100 {
		records = append(records, &kgo.Record{Topic: f.data, Value: fmt.Append(nil, i)})
	}
	if err := f.send(records); err != nil {
		return err
	}
	if records[99].Offset != records[0].Offset+99 {
		return errors.New("offsets have gaps")
	}
	return nil
}

// transactions aborts one transaction and commits the next. Only a reader of uncommitted records may
// see the first one.
func (f *features) transactions() error {
	c := f.client(kgo.TransactionalID(f.prefix))
	defer c.Close()
	limited, cancel := context.WithTimeout(f.ctx, time.Minute)
	defer cancel()
	aborted, committed := &kgo.Record{Topic: f.data, Value: []byte("aborted")}, &kgo.Record{Topic: f.data, Value: []byte("committed")}
	for _, r := range []*kgo.Record{aborted, committed} {
		if err := c.BeginTransaction(); err != nil {
			return err
		}
		if err := c.ProduceSync(limited, r).FirstErr(); err != nil {
			return err
		}
		if err := c.EndTransaction(limited, r == committed); err != nil {
			return err
		}
	}
	for want, level := range map[string]kgo.IsolationLevel{"aborted": kgo.ReadUncommitted(), "committed": kgo.ReadCommitted()} {
		got, err := f.read(aborted.Offset, kgo.FetchIsolationLevel(level))
		if err != nil {
			return err
		}
		if string(got.Value) != want {
			return fmt.Errorf("the first record is %q instead of %q", got.Value, want)
		}
	}
	return nil
}

func (f *features) time() error {
	later := time.Now().Add(time.Second).Truncate(time.Millisecond)
	sent := &kgo.Record{Topic: f.data, Value: []byte("later"), Timestamp: later}
	if err := f.send([]*kgo.Record{sent}); err != nil {
		return err
	}
	found, err := f.admin.ListOffsetsAfterMilli(f.ctx, later.UnixMilli(), f.data)
	if err != nil {
		return err
	}
	if o, _ := found.Lookup(f.data, 0); o.Offset != sent.Offset {
		return errors.New("another offset")
	}
	return nil
}

// group lets two members of a consumer group share a topic. Then a third member must continue at the
// offsets that these two have committed.
func (f *features) group(protocol string, options ...kgo.Opt) error {
	if protocol == "consumer" {
		// If the nodes do not offer the new protocol, this client uses the classic one without an error.
		// So check first whether they offer it.
		versions, err := f.admin.ApiVersions(f.ctx)
		if err != nil {
			return err
		}
		for _, v := range versions {
			if _, known := v.KeyMaxVersion(68); !known {
				return errors.New("the nodes do not offer ConsumerGroupHeartbeat")
			}
		}
	}
	options = append(options, kgo.ConsumerGroup(f.prefix+"-"+protocol), kgo.ConsumeTopics(f.shared), kgo.DisableAutoCommit())
	limited, cancel := context.WithTimeout(f.ctx, 2*time.Minute)
	defer cancel()
	got, members := map[string]int{}, []*kgo.Client{f.client(options...), f.client(options...)}
	defer members[0].Close()
	defer members[1].Close()
	poll := func() error {
		for i, m := range members {
			short, cancel := context.WithTimeout(limited, 100*time.Millisecond)
			m.PollFetches(short).EachRecord(func(r *kgo.Record) { got[string(r.Value)] = i })
			cancel()
		}
		return limited.Err()
	}
	for round := 1; ; round++ { // until each member gets a record of its own partition
		// A member that takes over a partition reads the earlier rounds again, so each round has its own values.
		a := fmt.Sprint("a ", protocol, " ", round)
		b := fmt.Sprint("b ", protocol, " ", round)
		if err := f.send([]*kgo.Record{{Topic: f.shared, Value: []byte(a)}, {Topic: f.shared, Partition: 1, Value: []byte(b)}}); err != nil {
			return err
		}
		for !contains(got, a, b) {
			if err := poll(); err != nil {
				return fmt.Errorf("the members have not shared the partitions: %w", err)
			}
		}
		if got[a] != got[b] {
			break
		}
	}
	for _, m := range members {
		if err := m.CommitUncommittedOffsets(limited); err != nil {
			return err
		}
		m.Close()
	}
	return f.continues(limited, "c "+protocol, options)
}

func contains(got map[string]int, values ...string) bool {
	for _, v := range values {
		if _, found := got[v]; !found {
			return false
		}
	}
	return true
}

// continues checks that a new member of a group begins with the first record that the group has not
// read yet.
func (f *features) continues(ctx context.Context, value string, options []kgo.Opt) error {
	if err := f.send([]*kgo.Record{{Topic: f.shared, Value: []byte(value)}}); err != nil {
		return err
	}
	c := f.client(options...)
	defer c.Close()
	for {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		if records := fetches.Records(); len(records) > 0 {
			if got := string(records[0].Value); got != value {
				return fmt.Errorf("the group did not continue at its offsets: it has read %q", got)
			}
			return c.CommitUncommittedOffsets(ctx)
		}
	}
}

func (f *features) offsets() error {
	group, first := f.prefix+"-classic", kadm.Offsets{}
	first.AddOffset(f.shared, 0, 0, -1)
	changed, err := f.admin.CommitOffsets(f.ctx, group, first)
	if err = errors.Join(err, changed.Error()); err != nil {
		return err
	}
	found, err := f.admin.FetchOffsets(f.ctx, group)
	if err != nil {
		return err
	}
	if o, known := found.Lookup(f.shared, 0); !known || o.At != 0 {
		return errors.New("the offset is not the new one")
	}
	return nil
}

func (f *features) groups() error {
	group := f.prefix + "-classic"
	described, err := f.admin.DescribeGroups(f.ctx, group)
	if err = errors.Join(err, described.Error()); err != nil {
		return err
	}
	if len(described[group].Members) > 0 {
		return errors.New("the group has members")
	}
	for _, wanted := range []bool{true, false} {
		list, err := f.admin.ListGroups(f.ctx)
		if err != nil {
			return err
		}
		if _, listed := list[group]; listed != wanted {
			return fmt.Errorf("the group is listed: %v, want %v", listed, wanted)
		}
		if wanted {
			if _, err := f.admin.DeleteGroup(f.ctx, group); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *features) topics() error {
	name := f.prefix + "-new"
	if _, err := f.admin.CreateTopic(f.ctx, 1, 3, nil, name); err != nil {
		return err
	}
	added, err := f.admin.UpdatePartitions(f.ctx, 3, name)
	if err = errors.Join(err, added.Error()); err != nil {
		return err
	}
	if err := soon("not 3 partitions", func() (bool, error) {
		list, err := f.admin.ListTopics(f.ctx, name)
		return len(list[name].Partitions) == 3, err
	}); err != nil {
		return err
	}
	deleted, err := f.admin.DeleteTopics(f.ctx, name)
	if err = errors.Join(err, deleted.Error()); err != nil {
		return err
	}
	return soon("the topic still exists", func() (bool, error) {
		list, err := f.admin.ListTopics(f.ctx)
		return !list.Has(name), err
	})
}

// soon waits until a condition is true. After a change on one node, the other nodes still give the
// old answer for a moment. If the condition stays false, the text `otherwise` is the error.
func soon(otherwise string, condition func() (bool, error)) error {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); <-time.After(100 * time.Millisecond) {
		if holds, err := condition(); holds || err != nil {
			return err
		}
	}
	return errors.New(otherwise)
}

func (f *features) settings() error {
	day := "86400000"
	changed, err := f.admin.AlterTopicConfigs(f.ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: &day}}, f.data)
	if err != nil {
		return err
	}
	if changed[0].Err != nil {
		return changed[0].Err
	}
	return soon("the setting is not the new one", func() (bool, error) {
		found, err := f.admin.DescribeTopicConfigs(f.ctx, f.data)
		if err != nil {
			return false, err
		}
		return slices.ContainsFunc(found[0].Configs, func(c kadm.Config) bool { return c.Key == "retention.ms" && c.MaybeValue() == day }), nil
	})
}

func (f *features) deleteRecords() error {
	before := kadm.Offsets{}
	before.AddOffset(f.data, 0, 2, -1)
	deleted, err := f.admin.DeleteRecords(f.ctx, before)
	if err = errors.Join(err, deleted.Error()); err != nil {
		return err
	}
	start, err := f.admin.ListStartOffsets(f.ctx, f.data)
	if err != nil {
		return err
	}
	if o, _ := start.Lookup(f.data, 0); o.Offset != 2 {
		return errors.New("the log does not begin at offset 2")
	}
	return nil
}

func (f *features) cluster() error {
	nodes, err := f.admin.ListBrokers(f.ctx)
	if err == nil && len(nodes) != 3 {
		err = errors.New("not 3 nodes")
	}
	return err
}
