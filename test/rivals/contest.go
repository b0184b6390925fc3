package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
)

const (
	topic      = "written"
	partitions = 16
	// readTopic is filled before the first round, and then only read. All its partitions are on one
	// node, because the speed of a single node is measured.
	readTopic, readPartitions = "read", 8
	recordBytes               = 1 << 10
	// shareOfTool and shareOfNATS are the fractions of the records that are produced with Kafka's tool, and
	// for NATS. Both are slower.
	shareOfTool, shareOfNATS = 0.5, 0.25
)

// contest has the running clusters and the measured values.
type contest struct {
	*options
	results  results
	value    []byte
	lockstep servers
	other    servers       // another build of Lockstep; no addresses if it does not take part
	kafka    servers       // no addresses if it does not take part
	nats     servers       // no addresses if it does not take part
	atOnce   *atOnceNodes  // a cluster that answers at once and stores nothing
	javaCPU  time.Duration // processor time of all Java clients so far
}

func newContest(o *options) *contest {
	c := &contest{options: o, value: make([]byte, recordBytes)}
	_, _ = rand.Read(c.value) // Read never fails
	return c
}

// startSpeakingKafka starts the clusters that take part and serve Kafka's clients.
func (c *contest) startSpeakingKafka(
	ctx context.Context, dir string, tuning adapter.TuningConfig, kafkaSettings string,
) (err error) {
	if c.lockstep, err = startLockstep(ctx, dir, c.adapter, tuning); err != nil {
		return err
	}
	if c.otherAdapter != "" {
		if c.other, err = startLockstep(ctx, filepath.Join(dir, "other"), c.otherAdapter, tuning); err != nil {
			return err
		}
	}
	if c.jars != "" {
		c.kafka, err = startKafka(ctx, dir, c.jars, kafkaSettings)
	}
	return err
}

func startContest(ctx context.Context, o *options, dir string) (c *contest, err error) {
	c = newContest(o)
	if err := c.startSpeakingKafka(ctx, dir, adapter.TuningConfig{}, ""); err != nil {
		return c, err
	}
	if o.nats != "" {
		if c.nats, err = startNATS(dir, o.nats); err != nil {
			return c, err
		}
	}
	if c.atOnce, err = startAtOnce(); err != nil {
		return c, err
	}
	return c, c.prepare(ctx)
}

func (c *contest) stop() {
	for _, s := range []*servers{&c.lockstep, &c.other, &c.kafka, &c.nats} {
		s.stop()
	}
	if c.atOnce != nil {
		c.atOnce.stop()
	}
}

// patience is how long the clusters may take to start.
const patience = 2 * time.Minute

// prepare creates the topics and the stream, and produces the first records.
func (c *contest) prepare(ctx context.Context) error {
	for _, s := range c.speakingKafka() {
		if err := c.prepareTopics(ctx, s.addresses); err != nil {
			return fmt.Errorf("prepare the topics of %s: %w", s.name, err)
		}
		progress(s.name + " has its records")
		s.settle(ctx)
		progress(s.name + " is ready")
	}
	if len(c.nats.addresses) > 0 {
		limited, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if err := createStream(limited, c.nats.addresses[0]); err != nil {
			return fmt.Errorf("create the stream: %w", err)
		}
	}
	return nil
}

// has reports whether one of the parts is measured.
func (o *options) has(parts ...string) bool {
	return slices.ContainsFunc(strings.Split(o.parts, ","), func(p string) bool { return slices.Contains(parts, p) })
}

// prepareTopics creates the topics, warms the cluster up, and fills the topics that a part reads.
func (c *contest) prepareTopics(ctx context.Context, seeds []string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.AlwaysRetryEOF())
	if err != nil {
		return err
	}
	defer client.Close()
	read := newTopic(readTopic, -1, -1)
	for i := range int32(readPartitions) {
		one := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		one.Partition, one.Replicas = i, []int32{1}
		read.ReplicaAssignment = append(read.ReplicaAssignment, one)
	}
	if err := createTopics(ctx, client, newTopic(topic, partitions, nodes), read); err != nil {
		return err
	}
	if _, err := c.produceGo(ctx, seeds, topic, c.warm); err != nil {
		return err
	}
	if c.has("consume") {
		if err := c.fill(ctx, seeds, readTopic, readPartitions, c.records); err != nil {
			return err
		}
	}
	if c.has("spread") {
		if err := createTopics(ctx, client, newTopic(spreadTopic, int32(c.wide), nodes)); err != nil {
			return err
		}
		if err := c.produceSpread(ctx, seeds, max(c.warm/2, c.wide)); err != nil {
			return err
		}
	}
	if !c.has("catch-up", "idle") {
		return nil
	}
	if err := createTopics(ctx, client, newTopic(wideTopic, int32(c.wide), nodes)); err != nil {
		return err
	}
	progress("the partitions are created")
	return c.fill(ctx, seeds, wideTopic, c.wide, c.records, kgo.ProducerBatchMaxBytes(16<<10))
}

func newTopic(name string, partitions int32, replicas int16) kmsg.CreateTopicsRequestTopic {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, partitions, replicas
	return t
}

// createTopics creates topics. It waits until three nodes are ready for replicas.
func createTopics(ctx context.Context, client *kgo.Client, topics ...kmsg.CreateTopicsRequestTopic) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	r := kmsg.NewPtrCreateTopicsRequest()
	r.TimeoutMillis, r.Topics = int32(patience.Milliseconds()), topics
	for {
		answer, err := r.RequestWith(ctx, client)
		if err == nil {
			for _, t := range answer.Topics {
				if known := kerr.ErrorForCode(t.ErrorCode); known != nil && !errors.Is(known, kerr.TopicAlreadyExists) {
					err = fmt.Errorf("%s: %w", t.Topic, known)
				}
			}
		}
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// parts returns the measurements that a round can contain. Each of them measures one cluster after
// the other.
func (c *contest) parts() map[string]func(ctx context.Context, round int) error {
	return map[string]func(context.Context, int) error{
		"produce":      c.measureProduce,
		"single":       func(ctx context.Context, round int) error { return c.measureSingle(ctx, round, "") },
		"busy":         c.measureBusy,
		"consume":      c.measureConsume,
		"spread":       c.measureSpread,
		"catch-up":     c.measureCatchUp,
		"idle":         c.measureIdle,
		"transactions": c.measureTransactions,
	}
}

// rival is a cluster with its name in the results.
type rival struct {
	name string
	*servers
}

// otherBuild is the name of the cluster that runs the program of the flag -other.
const otherBuild = "other build"

// speakingKafka returns the clusters that take part and serve Kafka's clients.
func (c *contest) speakingKafka() []rival {
	all := []rival{{"Lockstep", &c.lockstep}}
	if len(c.other.addresses) > 0 {
		all = append(all, rival{otherBuild, &c.other})
	}
	if len(c.kafka.addresses) > 0 {
		all = append(all, rival{"Kafka", &c.kafka})
	}
	return all
}

// turn makes one measurement, with one client program and one cluster.
type turn func() error

// inTurn runs the measurements `turns` one after the other. Each round begins with a different one.
func inTurn(round int, turns []turn) error {
	for i := range turns {
		// No turn shares the disk with the unsynced records of the previous one, or the processors with its
		// background work.
		syncDisks()
		<-time.After(time.Second)
		if err := turns[(i+round)%len(turns)](); err != nil {
			return err
		}
	}
	return nil
}

func syncDisks() {
	_ = exec.Command("sync").Run() // not every system has this program
}

func (c *contest) javaArgs(args ...string) []string {
	return append([]string{"-cp", c.jars + "/*", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"}, args...)
}

// java runs a program with Kafka's classes and returns what it prints.
func (c *contest) java(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "java", c.javaArgs(args...)...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	if cmd.ProcessState != nil {
		c.javaCPU += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	if err != nil {
		return "", fmt.Errorf("java %v: %w: %s %s", args, err, out.String(), errs.String())
	}
	return out.String(), nil
}
