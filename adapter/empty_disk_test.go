package adapter_test

import (
	"io"
	"net/http"
	"slices"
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

// answers waits until a page of the pod has this status code and all these texts. The port may be closed meanwhile.
func (p *pod) answers(path string, code int, texts ...string) {
	p.t.Helper()
	got, body := 0, ""
	if !livetest.Eventually(func() bool {
		got, body = tryGet("http://" + p.cfg.Admin + path)
		return got == code && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(body, text) })
	}) {
		p.t.Fatalf("%s of node %d answers %d %q, want %d %q", path, p.cfg.Node, got, body, code, texts)
	}
}

func tryGet(url string) (code int, body string) {
	r, err := http.Get(url)
	if err != nil {
		return 0, err.Error()
	}
	defer r.Body.Close()
	b, _ := io.ReadAll(r.Body)
	return r.StatusCode, string(b)
}

// podsWithTopic starts three nodes, and a topic "t" whose partition is on the given ones.
func podsWithTopic(t *testing.T, nodes ...env.NodeID) (pods []*pod) {
	t.Helper()
	for _, c := range managed(t, 3) {
		c.Admin = livetest.Address(t)
		pods = append(pods, &pod{t: t, cfg: c})
	}
	pods[0].start()
	pods[0].answers("/readyz", 503, "waits for the other first nodes", "node 2 does not answer")
	pods[1].start()
	pods[2].start()
	a := admin(t, pods[0].cfg)
	activeNodes(t, a, 3)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{nodes}}); err != nil {
		t.Fatal(err)
	}
	for _, p := range pods {
		p.answers("/readyz", 200)
	}
	return pods
}

func TestANodeThatHasLostAnOnlyCopySaysSo(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	pods := podsWithTopic(t, 2)
	pods[1].stop()
	pods[1].losesDisk()
	pods[1].start()
	for _, path := range []string{"/readyz", "/healthz", "/", "/status"} {
		pods[1].answers(path, 503, "only copy that is left of t/0", "adapter topic delete")
	}
	if _, err := admin(t, pods[0].cfg).Do(t.Context(), metadata.DeleteTopic{Name: "t"}); err != nil {
		t.Fatal(err)
	}
	pods[1].answers("/readyz", 200)
}

func TestStatusNamesAPartitionThatCannotElectALeader(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	for name, c := range map[string]struct {
		nodes  []env.NodeID
		inSync []uint64
		says   string
	}{
		"two replicas": {[]env.NodeID{1, 2}, []uint64{1}, `"adapter recover" on node 1`},
		"one replica":  {[]env.NodeID{2}, nil, "no copy is left"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pods := podsWithTopic(t, c.nodes...)
			pods[1].stop()
			pods[1].losesDisk()
			if _, err := adapter.Replace(t.Context(), pods[1].cfg, false); err != nil {
				t.Fatal(err)
			}
			pods[1].start()
			var s adapter.Status
			says := func(one adapter.Section) bool {
				return strings.Contains(one.Message, "t/0") && strings.Contains(one.Message, c.says)
			}
			if !livetest.Eventually(func() bool {
				s, _ = adapter.AskStatus(t.Context(), []string{pods[0].cfg.Listen})
				return slices.ContainsFunc(s.Sections(), says) && slices.Equal(s.Partitions[0].ISR, c.inSync)
			}) {
				t.Fatalf("the status is %+v", s.Sections())
			}
			pods[0].answers("/overview", 200, "cannot elect a leader")
			if _, body := tryGet("http://" + pods[0].cfg.Admin + "/overview"); strings.Contains(body, "wait a moment") || strings.Contains(body, "repair their copies") {
				t.Errorf("the console advises to wait: %s", body)
			}
		})
	}
}

func TestALearnerWithRecordsIsNamedIfNoOtherCopyIsLeft(t *testing.T) {
	for records, want := range map[int64]string{0: "no copy is left", 200: `"adapter recover" on node 2`} {
		held := []adapter.ReplicaStatus{
			{Node: 1, State: "asking"},
			{Node: 2, State: "serving", Learner: true, HighWatermark: records},
		}
		s := adapter.Status{
			Nodes:      []adapter.NodeStatus{{ID: 1, Up: true, Ready: true}, {ID: 2, Up: true, Ready: true}},
			Partitions: []adapter.PartitionStatus{{Topic: "t", Replicas: []uint64{1, 2}, Held: held}},
		}
		says := func(one adapter.Section) bool { return strings.Contains(one.Message, want) }
		if !slices.ContainsFunc(s.Sections(), says) {
			t.Errorf("with %d records on the learner, the status is %+v", records, s.Sections())
		}
	}
}

// TestNoAlarmWhileAMajorityOfTheCopiesIsLeft has partitions that lack a leader only for the moment.
func TestNoAlarmWhileAMajorityOfTheCopiesIsLeft(t *testing.T) {
	serving := func(node uint64) adapter.ReplicaStatus { return adapter.ReplicaStatus{Node: node, State: "serving"} }
	asking := func(node uint64) adapter.ReplicaStatus { return adapter.ReplicaStatus{Node: node, State: "asking"} }
	for name, c := range map[string]struct {
		replicas []uint64
		held     []adapter.ReplicaStatus
		down     uint64
	}{
		"one of three is lost":              {[]uint64{1, 2, 3}, []adapter.ReplicaStatus{serving(1), serving(2), asking(3)}, 0},
		"it moves from a node that is down": {[]uint64{3}, []adapter.ReplicaStatus{asking(3)}, 1},
		"it moves during an election":       {[]uint64{3}, []adapter.ReplicaStatus{serving(1), serving(2), asking(3)}, 0},
	} {
		s := adapter.Status{Partitions: []adapter.PartitionStatus{{Topic: "t", Replicas: c.replicas, Held: c.held}}}
		for id := range uint64(3) {
			s.Nodes = append(s.Nodes, adapter.NodeStatus{ID: id + 1, Up: id+1 != c.down, Ready: id+1 != c.down})
		}
		for _, one := range s.Sections() {
			if one.Message != "" {
				t.Errorf("%s: %s", name, one.Message)
			}
		}
	}
}

// TestAProbeIsAnsweredWhileTheNodeHangs blocks the event loop, as a state machine may.
func TestAProbeIsAnsweredWhileTheNodeHangs(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 1)
	all[0].Admin = livetest.Address(t)
	formatAll(t, all)
	nodes, _ := start(t, all)
	hangs, release := make(chan struct{}), make(chan struct{})
	go nodes[0].Do(func(*engine.Node) { close(hangs); <-release })
	<-hangs
	end := sync.OnceFunc(func() { close(release) })
	defer time.AfterFunc(time.Minute, end).Stop()
	if code, body := tryGet("http://" + all[0].Admin + "/readyz"); code != 503 || !strings.Contains(body, "hangs") {
		t.Errorf("the answer is %d %q", code, body)
	}
	end()
	awaitReadiness(t, &all[0], 200, "ok")
}
