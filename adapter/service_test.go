package adapter_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// awaitReasons waits until a node's log and the status of its cluster have certain texts.
func awaitReasons(t *testing.T, c *adapter.Config, log func() string, inLog []string, inStatus string) {
	t.Helper()
	for _, want := range inLog {
		if !livetest.Eventually(func() bool { return strings.Contains(log(), want) }) {
			t.Errorf("the log lacks %q:\n%s", want, log())
		}
	}
	var s adapter.Status
	if !livetest.Eventually(func() bool {
		s, _ = adapter.AskStatus(t.Context(), []string{c.Listen})
		return slices.ContainsFunc(s.Sections(), func(one adapter.Section) bool { return strings.Contains(one.Message, inStatus) })
	}) {
		t.Errorf("the status lacks %q: %+v", inStatus, s.Sections())
	}
}

func TestANodeSaysThatItIsCutOff(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	seeds := kafkaAddresses(t, all)
	formatAll(t, all)
	log := startWithWarnings(t, all[0])
	others, _ := start(t, all[1:])
	a := admin(t, all[0])
	activeNodes(t, a, 3)
	if _, err := a.Do(t.Context(), metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	awaitReadiness(t, &all[0], 200, "ok")
	for _, n := range others {
		n.Kill()
	}
	awaitReasons(t, &all[0], log, []string{"the node is cut off", `reason="this node knows no leader" partitions=t/0`}, "node 1 is cut off")
	awaitReadiness(t, &all[0], 503, "no contact with nodes 2, 3")
	if !livetest.Eventually(func() bool {
		m, err := askNode[*kmsg.MetadataResponse](t, seeds[0], kmsg.NewPtrMetadataRequest())
		return err == nil && len(m.Topics) == 1 && m.Topics[0].Partitions[0].Leader > 1
	}) {
		t.Error("it sends a new Kafka client to no other node")
	}
}

func TestANodeSaysWhatKafkaClientsCannotFind(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 2)
	kafkaAddresses(t, all[1:])
	formatAll(t, all)
	log := startWithWarnings(t, all[0])
	start(t, all[1:])
	a := admin(t, all[0])
	activeNodes(t, a, 2)
	if _, err := a.Do(t.Context(), metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}}); err != nil {
		t.Fatal(err)
	}
	inLog := []string{"has no port for Kafka clients", `Kafka clients cannot find it" partitions=t/0`}
	awaitReasons(t, &all[0], log, inLog, "Kafka clients cannot use what it leads: t/0")
}
