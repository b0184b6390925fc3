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
	pods := podsWithTopic(t, 2)
	pods[1].stop()
	pods[1].losesDisk()
	if _, err := adapter.Replace(t.Context(), pods[1].cfg, false); err != nil {
		t.Fatal(err)
	}
	pods[1].start()
	var s adapter.Status
	says := func(one adapter.Section) bool {
		return strings.Contains(one.Message, "t/0 cannot elect a leader, because no copy is left")
	}
	if !livetest.Eventually(func() bool {
		s, _ = adapter.AskStatus(t.Context(), []string{pods[0].cfg.Listen})
		return slices.ContainsFunc(s.Sections(), says) && len(s.Partitions[0].ISR) == 0
	}) {
		t.Fatalf("the status is %+v", s.Sections())
	}
	pods[0].answers("/overview", 200, "cannot elect a leader", "adapter partition recover t 0")
	_, body := tryGet("http://" + pods[0].cfg.Admin + "/overview")
	if strings.Contains(body, "wait a moment") || strings.Contains(body, "repair their copies") {
		t.Errorf("the console advises to wait: %s", body)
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
