package adapter_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/live"
)

// configs returns the configurations of a cluster with n nodes on free ports and a topic
// "demo".
func configs(t testing.TB, n int) []adapter.Config {
	t.Helper()
	c, err := live.New(t.TempDir(), "", n)
	if err != nil {
		t.Fatal(err)
	}
	c.Static(adapter.TopicConfig{Name: "demo", Partitions: 1, Replicas: n, MinISR: n/2 + 1})
	c[0].Config.Admin = livetest.Address(t)
	var all []adapter.Config
	for _, one := range c {
		one.Config.Kafka, one.Config.Log, one.Config.Tuning.JournalFileBytes = "", "debug", 4<<20
		if err := one.Config.Validate(); err != nil {
			t.Fatal(err)
		}
		all = append(all, one.Config)
	}
	return all
}

// start runs nodes that are already formatted, until the test ends or the function `stop` is called.
func start(t testing.TB, all []adapter.Config) (nodes []*adapter.Node, stop func()) {
	t.Helper()
	for _, c := range all {
		n, err := adapter.Start(c, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(n.Kill)
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		select {
		case <-n.Ready():
		case err := <-n.Failed():
			t.Fatal(err)
		}
	}
	for _, c := range all {
		if c.Kafka != "" && len(all) == len(c.Nodes) && !livetest.Eventually(func() bool { return accepts(c.Kafka) }) {
			t.Fatalf("node %d does not accept Kafka clients", c.Node)
		}
	}
	return nodes, func() {
		for _, n := range nodes {
			if err := n.Stop(context.Background()); err != nil {
				t.Error(err)
			}
		}
	}
}

// accepts reports whether somebody accepts connections at an address.
func accepts(address string) bool {
	c, err := net.Dial("tcp", address)
	if err != nil {
		return false
	}
	return c.Close() == nil
}

func formatAll(t testing.TB, all []adapter.Config) {
	t.Helper()
	for _, c := range all {
		if err := adapter.Format(t.Context(), c, false); err != nil {
			t.Fatal(err)
		}
	}
}

func connect(t testing.TB, c adapter.Config) *adapter.Client {
	t.Helper()
	cfg := adapter.ClientConfig()
	cfg.RetryUnknown = true
	conn, err := adapter.Connect(context.Background(), []string{c.Listen}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	return conn
}

// produce appends one batch to partition 0 of the topic "demo", once even if the leader changes, and returns its offset.
func produce(t testing.TB, c *adapter.Client, values ...string) int64 {
	t.Helper()
	return produceWith(t, c.ProduceOnce, values...)
}

func produceWith(t testing.TB, send func(context.Context, string, int32, []byte, time.Duration) (client.ProduceResult, error), values ...string) int64 {
	t.Helper()
	b := record.NewBuilder(time.Now().UnixMilli())
	for _, v := range values {
		b.Add(0, nil, []byte(v))
	}
	r, err := send(context.Background(), "demo", 0, b.Build(), time.Minute)
	if err != nil || r.Err != engine.None {
		t.Fatalf("produce: %+v, %v", r, err)
	}
	return r.BaseOffset
}

// readAll returns the values of all records in partition 0 of the topic "demo".
func readAll(t *testing.T, c *adapter.Client) []string {
	t.Helper()
	values, _ := logged(t, c, 0)
	return values
}

func get(t *testing.T, url string) (int, string) {
	t.Helper()
	r, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.StatusCode, string(b)
}

func TestAClusterKeepsItsDataAfterACleanStop(t *testing.T) {
	t.Parallel()
	all := configs(t, 3)
	formatAll(t, all)
	_, stop := start(t, all)
	c := connect(t, all[1])
	if at := produce(t, c, "one", "two"); at != 0 {
		t.Errorf("the first batch has offset %d", at)
	}
	if at := produce(t, c, "three"); at != 2 {
		t.Errorf("the second batch has offset %d", at)
	}
	stop()
	start(t, all)
	if got := strings.Join(readAll(t, connect(t, all[0])), " "); got != "one two three" {
		t.Fatalf("after a restart the log contains %q", got)
	}
}

func TestAClusterWorksWithoutItsLeader(t *testing.T) {
	t.Parallel()
	all := configs(t, 3)
	formatAll(t, all)
	nodes, _ := start(t, all)
	c := connect(t, all[0])
	produce(t, c, "before")
	var leader env.NodeID
	if !livetest.Eventually(func() bool {
		known := adapter.ClusterStatus(t.Context(), c.Nodes())[1].Metadata.Partitions
		if len(known) > 0 {
			leader = known[0].Leader
		}
		return leader != 0
	}) {
		t.Fatal("the partition has no leader")
	}
	nodes[leader-1].Kill()
	produce(t, c, "after")
	if again, err := adapter.Start(all[leader-1], nil); err != nil {
		t.Error(err)
	} else {
		t.Cleanup(again.Kill)
		<-again.Ready()
	}
	if got := strings.Join(readAll(t, c), " "); got != "before after" {
		t.Fatalf("the log contains %q", got)
	}
}

func TestAdministration(t *testing.T) {
	t.Parallel()
	all := configs(t, 1)
	formatAll(t, all)
	nodes, _ := start(t, all)
	produceWith(t, connect(t, all[0]).Produce, "a", "b", "c") // the metrics would also count the record that reserves a producer id
	base := "http://" + all[0].Admin
	if code, body := get(t, base+"/healthz"); code != 200 || body != "ok\n" {
		t.Errorf("healthz: %d %q", code, body)
	}
	awaitReadiness(t, &all[0], 200, "ok\n")
	code, body := get(t, base+"/metrics")
	for _, want := range []string{
		`lockstep_events_total{kind="produce_acked"} 1`, "lockstep_ready 1",
		"lockstep_produce_acknowledged_batches_total 1", "lockstep_produce_acknowledged_records_total 3",
		`lockstep_client_requests_total{code="NONE",request="produce"} 1`,
		`lockstep_disk_sync_seconds_bucket{directory="journal",le="+Inf"}`,
		`lockstep_partition_in_sync_replicas{partition="0",topic="demo"} 1`,
		`lockstep_partition_high_watermark{partition="0",topic="demo"} 3`,
		`lockstep_partition_leader{partition="0",topic="demo"} 1`, "go_goroutines",
		`lockstep_checkpoint_seconds_bucket{le="+Inf"}`,
		`lockstep_bound_limit_bytes{bound="LogTailsBytes"} 2.68435456e+08`, `lockstep_bound_used_files{bound="MaxOpenFiles"}`,
		`lockstep_bound_limit_checkpoints{bound="CheckpointsAtOnce"} 4`, `lockstep_bound_limit_requests{bound="Ship.ServeQueue"} 64`,
		`lockstep_bound_used_transfers{bound="Ship.RepairsAtOnce"} 0`,
		`lockstep_bound_used_bytes{bound="Journal.WindowBytes"}`,
		`lockstep_bound_used_bytes{bound="AnswerBytes"} 0`,
	} {
		if !strings.Contains(body, want+"\n") && !strings.Contains(body, want+" ") {
			t.Errorf("metrics (%d) lack %q", code, want)
		}
	}
	problems, err := promlint.New(strings.NewReader(body)).Lint()
	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "lockstep_") {
			t.Errorf("metric %s: %s", p.Metric, p.Text)
		}
	}
	if err != nil {
		t.Error(err)
	}
	var s adapter.Status
	if _, body = get(t, base+"/status"); json.Unmarshal([]byte(body), &s) != nil || len(s.Nodes) != 1 || !s.Nodes[0].Ready ||
		len(s.Partitions) != 1 || s.Partitions[0].HighWatermark != 3 || s.Partitions[0].Leader != 1 {
		t.Errorf("status: %s", body)
	}
	if code, body := get(t, base+"/"); code != 200 || !strings.Contains(body, "<title>Lockstep</title>") {
		t.Errorf("the console is %d %s", code, body)
	}
	if code, body := get(t, base+"/overview"); code != 200 || !strings.Contains(body, `"topics":[{"name":"demo"`) {
		t.Errorf("the data of the console is %d %s", code, body)
	}
	samePage(t, base)
	if code, _ := get(t, base+"/other"); code != 404 {
		t.Errorf("a path that does not exist is answered with %d", code)
	}
	nodes[0].Kill()
	if _, err := http.Get(base + "/healthz"); err == nil {
		t.Error("a node that was killed still answers")
	}
}

// samePage checks that a node collects the data of the console once for all who look at it.
func samePage(t *testing.T, base string) {
	t.Helper()
	began, answers, seen := time.Now(), make(chan string), map[string]bool{}
	const readers = 20
	for range readers {
		go func() {
			r, err := http.Get(base + "/overview")
			if err != nil {
				answers <- err.Error()
				return
			}
			defer r.Body.Close()
			b, _ := io.ReadAll(r.Body) // a part of the answer differs from the others
			answers <- string(b)
		}()
	}
	for range readers {
		seen[<-answers] = true
	}
	if most := 2 + int(time.Since(began)/(4*time.Second)); len(seen) > most {
		t.Errorf("%d readers got %d different answers, want at most %d", readers, len(seen), most)
	}
}

// TestBadDirectoriesAndPorts checks that a node refuses a wrong directory or a port in use with
// an error that matches ErrInput, and does not change the directory.
func TestBadDirectoriesAndPorts(t *testing.T) {
	expect := func(what string, err error, want string) {
		t.Helper()
		if !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want one line with %q", what, err, want)
		}
	}
	failing := func(c adapter.Config) error {
		n, err := adapter.Start(c, nil)
		if err != nil {
			return err
		}
		defer n.Kill()
		return <-n.Failed()
	}
	c := configs(t, 1)[0]
	expect("absent", failing(c), "does not exist; create it with")
	if err := os.Mkdir(c.Data, 0o700); err != nil {
		t.Fatal(err)
	}
	expect("unformatted", failing(c), "is not formatted; run \"adapter format\" first")
	if names, err := os.ReadDir(c.Data); err != nil || len(names) > 0 {
		t.Errorf("serving an unformatted directory left %v in it, %v", names, err)
	}
	if err := adapter.Format(t.Context(), c, false); err != nil {
		t.Fatal(err)
	}
	expect("formatted twice", adapter.Format(t.Context(), c, false), "is not empty")

	foreign := c
	foreign.Cluster = 8
	expect("foreign", failing(foreign), "check cluster, node and data")
	other := c
	other.Topics = []adapter.TopicConfig{{Name: "a", Partitions: 2, Replicas: 1, MinISR: 1}}
	expect("other topics", failing(other), "must stay as they were")

	l, err := net.Listen("tcp", c.Listen)
	if err != nil {
		t.Fatal(err)
	}
	expect("used port", failing(c), c.Listen+" is in use")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	start(t, []adapter.Config{c})
	second := c
	second.Listen, second.Admin = livetest.Address(t), ""
	expect("used directory", failing(second), osenv.ErrLocked.Error())
}

func TestServeStopsWhenItsContextEnds(t *testing.T) {
	c := configs(t, 1)[0]
	formatAll(t, []adapter.Config{c})
	ctx, cancel := context.WithCancel(context.Background())
	p := &pod{t: t, cfg: c}
	served := make(chan error, 1)
	go func() { served <- adapter.Serve(ctx, c, p) }()
	p.logged("node is serving")
	cancel()
	if err := <-served; err != nil {
		t.Fatal(err)
	}
	log := p.log.String()
	if !strings.Contains(log, " go="+runtime.Version()+" logFiles=") || !strings.Contains(log, " version=") {
		t.Errorf("the log does not name the version of the program:\n%s", log)
	}
	if !strings.Contains(log, "node is stopping") {
		t.Errorf("log: %s", log)
	}
}
