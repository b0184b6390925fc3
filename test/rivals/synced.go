package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// syncedKafka is the name of Apache Kafka while it syncs each append, so that an acknowledged record is as durable
// as with Lockstep. It is the same cluster as with the defaults, so it is as warm, and no idle one takes processor time.
const syncedKafka = "synced Kafka"

const flushSetting = "log.flush.interval.messages"

// producedTo returns the clusters to which Kafka's clients produce.
func (c *contest) producedTo() []rival {
	all := c.speakingKafka()
	if len(c.kafka.addresses) > 0 {
		all = append(all, rival{syncedKafka, &c.kafka})
	}
	return all
}

// configured returns a turn that runs while the cluster has the settings for which its name stands.
func (r rival) configured(ctx context.Context, measure turn) turn {
	if r.name != syncedKafka {
		return measure
	}
	return func() error {
		if err := r.flushEvery(ctx, 1); err != nil {
			return err
		}
		return errors.Join(measure(), r.flushEvery(ctx, math.MaxInt64))
	}
}

// flushEvery changes flushSetting, and waits until each node has the new value.
func (r rival) flushEvery(ctx context.Context, records int64) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(r.addresses...))
	if err != nil {
		return err
	}
	defer admin.Close()
	value := strconv.FormatInt(records, 10)
	if _, err := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: flushSetting, Value: &value}}); err != nil {
		return fmt.Errorf("set %s: %w", flushSetting, err)
	}
	isSet := func(c kadm.Config) bool { return c.Key == flushSetting && c.MaybeValue() == value }
	for node := int32(1); node <= nodes; <-time.After(200 * time.Millisecond) {
		described, err := admin.DescribeBrokerConfigs(ctx, node)
		if err != nil {
			return fmt.Errorf("wait for %s=%s: %w", flushSetting, value, err)
		}
		if len(described) == 1 && slices.ContainsFunc(described[0].Configs, isSet) {
			node++
		}
	}
	r.settle(ctx)
	return nil
}
