package adapter_test

import (
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

func TestWhatANodeDropsIsCountedAndLogged(t *testing.T) {
	t.Parallel()
	all := configs(t, 1)
	kafkaAddresses(t, all)
	formatAll(t, all)
	c := all[0]
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	n, err := adapter.Start(c, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Kill()
	if !livetest.Eventually(func() bool { return accepts(c.Kafka) }) {
		t.Fatal("the node does not accept Kafka clients")
	}
	n.Do(func(e *engine.Node) { e.Receive(2, env.Append, []byte("cut short")) })
	sendHTTP(t, c.Listen)
	for range 50 {
		sendHTTP(t, c.Kafka)
	}
	conn, err := grpc.NewClient(c.Listen, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	malformed := new(clientpb.ProduceRequest)
	malformed.ProtoReflect().SetUnknown([]byte{0xff})
	for _, r := range []*clientpb.ProduceRequest{malformed, {Batch: make([]byte, 40<<20)}} {
		if _, err := clientpb.NewClientClient(conn).Produce(t.Context(), r); err == nil {
			t.Error("a bad request was answered")
		}
	}
	_, metrics := get(t, "http://"+c.Admin+"/metrics")
	for _, want := range []string{
		`lockstep_network_dropped_frames_total{reason="damaged"} 1`,
		`lockstep_dropped_total{reason="handshake",what="connections"} 1`,
		`lockstep_dropped_total{reason="bad_request",what="connections"} 50`,
		`lockstep_dropped_total{reason="malformed",what="requests"} 1`,
		`lockstep_dropped_total{reason="too_large",what="requests"} 1`,
		`lockstep_dropped_total{reason="stalled",what="requests"} 0`,
	} {
		if !strings.Contains(metrics, want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
	var text []byte
	if !livetest.Eventually(func() bool {
		text, _ = os.ReadFile(log.Name())
		return strings.Contains(string(text), "reason=damaged count=1 lastPeer=2")
	}) || strings.Count(string(text), "Kafka client was closed") > 20 {
		t.Errorf("the log is:\n%s", text)
	}
}

// sendHTTP sends a request to a port that speaks another protocol, and waits until the node hangs up.
func sendHTTP(t *testing.T, address string) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, conn)
}
