package adapter_test

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// keptLog keeps what a node logs.
type keptLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *keptLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// hasLine reports whether one line contains all parts.
func (l *keptLog) hasLine(parts ...string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.text.String()) {
		all := true
		for _, part := range parts {
			all = all && strings.Contains(line, part)
		}
		if all {
			return true
		}
	}
	return false
}

func TestTheTuningReachesNewTopicsOrTheNodeSaysWhyNot(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 1)
	tuning := &all[0].Tuning
	tuning.ISRLag = adapter.Duration(time.Second)
	tuning.MaxBatchBytes = 2 << 20
	tuning.SegmentBytes = 1 << 20
	tuning.JournalFileBytes = 16 << 20
	formatAll(t, all)
	var log keptLog
	n, err := adapter.Start(all[0], slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	<-n.Ready()
	a := admin(t, all[0])
	activeNodes(t, a, 1)
	for name, lagMs := range map[string]int64{"plain": 1000, "own": 5000} {
		create := metadata.CreateTopic{Name: name, Partitions: 1}
		if name == "own" {
			create.Configs = []metadata.Setting{{Key: metadata.LagMs, Value: lagMs}}
		}
		if err := a.CreateTopic(t.Context(), create); err != nil {
			t.Fatal(err)
		}
		s, err := a.Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got := adapter.DescribeTopic(s, s.Topic(name)).Settings
		if got["replica.lag.time.max.ms"] != lagMs || got["max.message.bytes"] != 2<<20 {
			t.Errorf("topic %s has %v", name, got)
		}
	}
	if !log.hasLine("has no effect", "tuning.segmentBytes") || !log.hasLine("existing topics", "tuning.isrLag") {
		t.Error("the log does not explain the keys")
	}
	if !log.hasLine("topic=plain partition=0", "role=leader leader=1") {
		t.Error("the log does not name the leader of the topic")
	}
}

func TestACoordinatorIsTransferredAndTheLogNamesItsNode(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	formatAll(t, all)
	var log keptLog
	n, err := adapter.Start(all[0], slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	start(t, all[1:])
	a := admin(t, all[1])
	activeNodes(t, a, 3)
	// Replica 1 is on node 3, and replica 3 on node 2.
	create := metadata.CreateTopic{Name: engine.GroupTopic, Groups: true, Placement: [][]env.NodeID{{3, 1, 2}}}
	if err := a.CreateTopic(t.Context(), create); err != nil {
		t.Fatal(err)
	}
	if !livetest.Eventually(func() bool {
		err = a.TransferLeader(t.Context(), engine.GroupTopic, 0, 2)
		return err == nil
	}) {
		t.Fatal(err)
	}
	named := func() bool { return log.hasLine("topic="+engine.GroupTopic, "role=follower leader=2\n") }
	if !livetest.Eventually(named) {
		t.Error("the log of node 1 does not name node 2 as the leader")
	}
}
