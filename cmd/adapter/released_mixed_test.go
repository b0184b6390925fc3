package main

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/live"
)

// TestReleasedNodeBesideTodays checks that a cluster goes on working while one of its nodes runs the
// previous release and the others run today's version, whichever of them is the controller. A producer writes
// all the time. New features must wait for the upgrade of the last node, and then work.
func TestReleasedNodeBesideTodays(t *testing.T) {
	onlyLive(t)
	t.Parallel()
	binary := released(t, newestRelease)
	k := startKafkaUse(t, binary)
	l := k.startLedger()
	k.upgradeInSteps(binary, func(step int, upgraded bool) {
		l.work()
		k.newFeatures(step, upgraded)
	})
	k.transactionsWork()
	k.releasedToolsWork(binary)
}

// upgradeInSteps upgrades all nodes but one, and later the last one. It calls `use` in each step.
func (k *kafkaUse) upgradeInSteps(binary string, use func(step int, upgraded bool)) {
	t := k.t
	k.work()
	checkLoad := k.steadyLoad()
	old := k.controller()
	for _, n := range k.nodes {
		if n != old {
			k.restart(n, "")
		}
	}
	o := &operator{t: t, nodes: k.nodes}
	for step, oldControls := range []bool{true, false} {
		for n := k.controller(); (n == old) != oldControls; n = k.controller() {
			k.restart(n, n.Program)
		}
		changeTopics(o, binary, step)
		k.work()
		k.changeAccess(step)
		use(step, false)
	}
	returning := k.controller() // it has refused the new features, and must have stored nothing of them
	k.restart(returning, binary)
	k.restart(returning, "")
	before := k.stored()
	k.restart(old, "")
	if after := k.stored(); after != before {
		t.Errorf("stored were\n%s\nand are\n%s", before, after)
	}
	use(2, true)
	k.work()
	checkLoad()
}

// steadyLoad writes one record after the other. The function that it returns ends that, and checks that the
// topic has each record once, in the right order.
func (k *kafkaUse) steadyLoad() (check func()) {
	k.t.Helper()
	const topic = "steady"
	if _, err := k.admin().CreateTopic(k.t.Context(), 1, 3, nil, topic); err != nil {
		k.t.Fatal(err)
	}
	c, written := k.client(kgo.UnknownTopicRetries(-1)), 0
	var ended atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for ; !ended.Load(); written++ {
			if err := c.ProduceSync(k.t.Context(), &kgo.Record{Topic: topic, Value: fmt.Append(nil, written)}).FirstErr(); err != nil {
				if k.t.Context().Err() == nil {
					k.t.Errorf("record %d of the steady load: %v", written, err)
				}
				return
			}
		}
	})
	end := func() { ended.Store(true); running.Wait() }
	k.t.Cleanup(end)
	return func() {
		k.t.Helper()
		end()
		all := k.readAll(topic)
		for i, r := range all {
			if string(r.Value) != strconv.Itoa(i) {
				k.t.Fatalf("the steady load has record %s at offset %d", r.Value, r.Offset)
			}
		}
		if len(all) != written {
			k.t.Errorf("%d records of the steady load were acknowledged, and the topic has %d", written, len(all))
		}
		k.t.Logf("the steady load has written %d records", written)
	}
}

// restart stops a node, and starts the given program in its place.
func (k *kafkaUse) restart(n *live.Node, binary string) {
	k.t.Helper()
	stop(k.t, n)
	n.Kill() // so that the next stop does not mean a node that has run in this process
	n.Program = binary
	startAgain(k.t, n)
	awaitStatus(k.t, n.Config.Listen, "whole", live.Whole)
	k.awaitKafka()
}

// controller returns the node that leads the cluster's metadata.
func (k *kafkaUse) controller() *live.Node {
	k.t.Helper()
	s := awaitStatus(k.t, k.nodes[0].Config.Listen, "led by a controller", func(s *adapter.Status) bool { return s.Controller != 0 })
	for _, n := range k.nodes {
		if n.Config.Node == s.Controller {
			return n
		}
	}
	k.t.Fatalf("there is no node %d", s.Controller)
	return nil
}

// changeAccess adds and removes a user, an access rule and a quota.
func (k *kafkaUse) changeAccess(step int) {
	k.t.Helper()
	a, name := k.admin(), fmt.Sprintf("guest-%d", step)
	if all, err := a.AlterUserSCRAMs(k.t.Context(), nil, []kadm.UpsertSCRAM{{User: name, Mechanism: kadm.ScramSha512, Iterations: 8192, Password: kafkaPassword}}); err != nil || all.Error() != nil {
		k.t.Error(all, err)
	}
	rule := kadm.NewACLs().Allow("User:" + name).AllowHosts().Groups("readers").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternPrefixed)
	if all, err := a.CreateACLs(k.t.Context(), rule); err != nil || all[0].Err != nil {
		k.t.Error(all, err)
	}
	if all, err := a.DeleteACLs(k.t.Context(), rule); err != nil || all[0].Err != nil || len(all[0].Deleted) != 1 {
		k.t.Error(all, err)
	}
	quota := kadm.AlterClientQuotaEntry{Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &name}}, Ops: []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 1e6}}}
	for range 2 {
		if all, err := a.AlterClientQuotas(k.t.Context(), []kadm.AlterClientQuotaEntry{quota}); err != nil || all[0].Err != nil {
			k.t.Error(all, err)
		}
		quota.Ops[0].Remove = true
	}
	if all, err := a.AlterUserSCRAMs(k.t.Context(), []kadm.DeleteSCRAM{{User: name, Mechanism: kadm.ScramSha512}}, nil); err != nil || all.Error() != nil {
		k.t.Error(all, err)
	}
}
