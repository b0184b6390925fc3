package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	topicChanged = expect.Sometimes("a topic is created and changed")
	topicDeleted = expect.Sometimes("a topic is created and deleted")
	userAdded    = expect.Sometimes("a user is added, with an access rule and a quota")
)

// administrator changes the cluster with both libraries. No request is repeated, because its first attempt could arrive after a later change.
type administrator struct {
	franz  *kadm.Client
	sarama sarama.ClusterAdmin
}

// check returns an error unless the cluster shows a change.
type check func(context.Context) error

// administer makes changes, and checks at the end that the acknowledged ones have lasted.
func administer() {
	a := administrator{franz: kadm.NewClient(newFranz(kgo.RequestRetries(0)))}
	defer a.franz.Close()
	a.franz.SetTimeoutMillis(int32(requestTimeout.Milliseconds()))
	var checks []check
	for ; pause(); time.Sleep(time.Second) {
		a.sarama = must(sarama.NewClusterAdminFromClient(newSarama(func(c *sarama.Config) { c.Version, c.Admin.Retry.Max = sarama.DefaultVersion, 0 })))
		attempt("administer", func(ctx context.Context) error {
			change := oneOf(a.changeTopic, a.deleteTopic)
			if useLogin && !chance(3) {
				change = a.addUser
			}
			c, err := change(ctx, fmt.Sprint("name-", next()))
			if err == nil {
				checks = append(checks, c)
			}
			return err
		})
		release(a.sarama)
	}
	for _, c := range checks {
		eventually("an acknowledged change of the cluster lasts", c)
	}
}

// eventually fails the run unless a check passes within a minute. Nodes may be behind for a while.
func eventually(name string, c check) {
	var err error
	for begun := time.Now(); time.Since(begun) < time.Minute; time.Sleep(time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*requestTimeout)
		err = c(ctx)
		if cancel(); err == nil {
			break
		}
	}
	expect.Always(err == nil, name, err)
}

func (a *administrator) createTopic(ctx context.Context, name string) error {
	replicas := int16(3)
	if disksLast && chance(2) {
		replicas = 1
	}
	if chance(2) {
		return a.sarama.CreateTopic(name, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: replicas}, false)
	}
	_, err := a.franz.CreateTopic(ctx, 1, replicas, nil, name)
	return err
}

func (a *administrator) changeTopic(ctx context.Context, name string) (check, error) {
	const setting, value = "retention.ms", "123456789"
	if err := a.createTopic(ctx, name); err != nil {
		return nil, err
	}
	if err := a.sarama.CreatePartitions(name, 2, nil, false); err != nil {
		return nil, err
	}
	answers, err := a.franz.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: setting, Value: new(value)}}, name)
	if err != nil {
		return nil, err
	} else if answers[0].Err != nil {
		return nil, answers[0].Err
	}
	topicChanged(true)
	return func(ctx context.Context) error {
		topics, err := a.franz.ListTopics(ctx, name)
		if n := len(topics[name].Partitions); err != nil || n != 2 {
			return errors.Join(fmt.Errorf("%s has %d partitions", name, n), err)
		}
		all, err := a.franz.DescribeTopicConfigs(ctx, name)
		for _, topic := range all {
			for _, c := range topic.Configs {
				if c.Key == setting && c.MaybeValue() == value {
					return nil
				}
			}
		}
		return errors.Join(fmt.Errorf("%s lacks its setting", name), err)
	}, nil
}

func (a *administrator) deleteTopic(ctx context.Context, name string) (check, error) {
	if err := a.createTopic(ctx, name); err != nil {
		return nil, err
	}
	if err := a.sarama.DeleteTopic(name); err != nil {
		return nil, err
	}
	topicDeleted(true)
	return func(ctx context.Context) error {
		if topics, err := a.franz.ListTopics(ctx); err != nil || topics.Has(name) {
			return errors.Join(fmt.Errorf("%s is not known to be gone", name), err)
		}
		return nil
	}, nil
}

// addUser adds a user who may describe the topic "events", and nothing else.
func (a *administrator) addUser(ctx context.Context, name string) (check, error) {
	users, err := a.franz.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: name, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: name}})
	if err := errors.Join(err, users.Error()); err != nil {
		return nil, err
	}
	rules, err := a.franz.CreateACLs(ctx, kadm.NewACLs().Allow("User:"+name).Topics("events").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpDescribe))
	if err != nil {
		return nil, err
	} else if rules[0].Err != nil {
		return nil, rules[0].Err
	}
	entity := []sarama.QuotaEntityComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Name: name}}
	if err := a.sarama.AlterClientQuotas(entity, sarama.ClientQuotasOp{Key: "producer_byte_rate", Value: 1000}, false); err != nil {
		return nil, err
	}
	userAdded(true)
	return func(ctx context.Context) error {
		quotas, err := a.franz.DescribeClientQuotas(ctx, true, []kadm.DescribeClientQuotaComponent{{Type: "user", MatchName: &name}})
		if len(quotas) != 1 {
			return errors.Join(fmt.Errorf("%s has %d quotas", name, len(quotas)), err)
		}
		return tryUser(ctx, name)
	}, nil
}

// tryUser checks what a user of addUser may do.
func tryUser(ctx context.Context, name string) error {
	with := func(password string) *kgo.Client {
		return must(kgo.NewClient(kgo.SeedBrokers(addresses("9092")...), kgo.DialTLSConfig(tlsConfig(false)),
			kgo.SASL(login(sarama.SASLTypeSCRAMSHA256, name, password))))
	}
	right, wrong := with(name), with("wrong")
	defer right.Close()
	defer wrong.Close()
	if topics, err := kadm.NewClient(right).ListTopics(ctx); !topics.Has("events") {
		return errors.Join(fmt.Errorf("%s does not see the topic", name), err)
	}
	if _, err := kadm.NewClient(right).DeleteTopic(ctx, "events"); !is(err, kerr.TopicAuthorizationFailed) {
		return errors.Join(fmt.Errorf("%s is not forbidden to delete the topic", name), err)
	}
	_, err := kadm.NewClient(wrong).ListTopics(ctx)
	expect.Always(err != nil, "a wrong password is refused", name)
	return tryUserWithAdapter(ctx, name)
}

// tryUserWithAdapter is like tryUser, with the protocol of package adapter.
func tryUserWithAdapter(ctx context.Context, name string) error {
	client, err := adapter.Connect(as(ctx, name, name), addresses("9101"), adapter.ClientConfig())
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := client.Partitions(ctx, "events", requestTimeout); err != nil {
		return err
	}
	read, err := client.Fetch(ctx, engine.FetchRequest{Topic: "events", MaxBytes: 1 << 20, LeaderEpoch: -1}, requestTimeout)
	expect.Always(errorOf(read.Outcome, err) != nil, "a user needs a rule to read", name)
	deletion, err := client.DeleteRecords(ctx, "events", 0, 0, requestTimeout)
	expect.Always(errorOf(deletion.Outcome, err) != nil, "a user needs a rule to delete records", name)
	return nil
}
