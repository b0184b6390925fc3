package adapter_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// certified issues a certificate for each node, and enters the names of the files in its
// configuration. It returns the authority and the files of a client.
func certified(t *testing.T, all []adapter.Config) (*secure.Authority, adapter.ClientTLS) {
	t.Helper()
	a, err := secure.NewAuthority("Test authority")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files := func(name string, hosts ...string) adapter.ClientTLS {
		f := adapter.ClientTLS{Certificate: filepath.Join(dir, name+".crt"), Key: filepath.Join(dir, name+".key"), Authority: filepath.Join(dir, "ca.crt")}
		if err := errors.Join(a.Issue(name, hosts, f.Certificate, f.Key), a.Write(f.Authority)); err != nil {
			t.Fatal(err)
		}
		return f
	}
	for i := range all {
		f := files(fmt.Sprintf("node-%d", i+1), "127.0.0.1")
		all[i].TLS = adapter.TLSConfig{Certificate: f.Certificate, Key: f.Key, Authority: f.Authority}
	}
	return a, files("client")
}

// kafkaTLS returns the option with which a Kafka client connects with TLS.
func kafkaTLS(t *testing.T, f adapter.ClientTLS) kgo.Opt {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(f.Certificate, f.Key)
	if err != nil {
		t.Fatal(err)
	}
	authority, err := os.ReadFile(f.Authority)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(authority) {
		t.Fatal("the authority has no certificate")
	}
	return kgo.DialTLSConfig(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12})
}

func withTLS(t *testing.T, f adapter.ClientTLS) context.Context {
	t.Helper()
	ctx, err := adapter.WithTLS(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	return ctx
}

// TestAClusterChangesToTLSAndBack takes the steps of docs/kafka/security.md, node by node, while Kafka clients
// produce and consume. No record may be lost or repeated.
func TestAClusterChangesToTLSAndBack(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const partitions = 6
	all := managed(t, 3)
	seeds := kafkaAddresses(t, all)
	_, f := certified(t, all)
	encrypted := withTLS(t, f)
	set := func(i int, mode secure.Mode) { all[i].TLS.Clients, all[i].TLS.Peers = mode, mode }
	for i := range all {
		set(i, secure.Off)
	}
	formatAll(t, all)
	nodes, _ := start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, 3)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: partitions, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	soon := kgo.MetadataMinAge(50 * time.Millisecond) // otherwise clients look for a new leader only after 5 s
	read := newReading()
	sent, producers := 0, 0
	// produce runs a producer until the returned function is called.
	produce := func(options ...kgo.Opt) (end func()) {
		ctx, stop := context.WithCancel(t.Context())
		c := kafkaClient(t, seeds, append(options, kgo.DefaultProduceTopic("demo"), kgo.RecordPartitioner(kgo.ManualPartitioner()), soon, kgo.AlwaysRetryEOF())...)
		var n int
		var one sync.WaitGroup
		id := producers
		producers++
		one.Go(func() { n = produceUntil(ctx, t, c, read, id, partitions) })
		return func() {
			stop()
			one.Wait()
			sent += n
		}
	}
	consume := func(options ...kgo.Opt) (end func()) {
		ctx, stop := context.WithCancel(t.Context())
		c := kafkaClient(t, seeds, append(options, kgo.ConsumeTopics("demo"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), soon, kgo.AlwaysRetryEOF())...)
		var one sync.WaitGroup
		one.Go(func() { read.run(ctx, t, c) })
		return func() { stop(); one.Wait() }
	}
	// change restarts each node with another mode, and waits until the clients have made progress.
	change := func(ctx context.Context, mode secure.Mode) {
		t.Helper()
		for i := range nodes {
			if err := nodes[i].Stop(t.Context()); err != nil {
				t.Error(err)
			}
			set(i, mode)
			n, _ := start(t, all[i:i+1])
			nodes[i] = n[0]
			inSync(ctx, t, all)
			if before := read.count(); !read.until(before + 200) {
				t.Fatalf("after node %d has changed to %s, the clients make no progress", i+1, mode)
			}
		}
	}

	endConsumer := consume()
	endPlain := produce()
	change(t.Context(), secure.Accept)
	endEncrypted := produce(kafkaTLS(t, f)) // now both kinds of clients work at the same time
	if before := read.count(); !read.until(before + 200) {
		t.Fatal("no progress with both kinds of clients")
	}
	endPlain()
	if !read.until(sent) {
		t.Fatalf("only %d of %d records were read", read.count(), sent)
	}
	endConsumer()
	read.restart()
	endConsumer = consume(kafkaTLS(t, f))
	change(encrypted, secure.Require)
	if _, err := adapter.AnyStatus(t.Context(), []string{all[0].Listen}); err == nil || !strings.Contains(err.Error(), "requires TLS") {
		t.Errorf("a plain client: %v", err)
	}

	change(encrypted, secure.Accept)
	endPlain = produce()
	endEncrypted()
	if !read.until(sent) {
		t.Fatalf("only %d of %d records were read", read.count(), sent)
	}
	endConsumer()
	read.restart()
	endConsumer = consume()
	change(t.Context(), secure.Off)
	endPlain()
	if !t.Failed() && !read.until(sent) {
		t.Errorf("%d records were acknowledged, and only %d were read", sent, read.count())
	}
	endConsumer()
	if n := read.count(); n != sent {
		t.Errorf("%d records were acknowledged, and %d were read", sent, n)
	}
	t.Logf("%d records", sent)
}

// inSync waits until all nodes serve and all replicas are in sync.
func inSync(ctx context.Context, t *testing.T, all []adapter.Config) {
	t.Helper()
	var last adapter.Status
	if !livetest.Eventually(func() bool {
		s, err := adapter.AskStatus(ctx, []string{all[0].Listen})
		last = s
		if err != nil || len(s.Partitions) == 0 {
			return false
		}
		for _, n := range s.Nodes {
			if !n.Ready {
				return false
			}
		}
		for i := range s.Partitions {
			if p := &s.Partitions[i]; p.Leader == 0 || len(p.ISR) < len(p.Replicas) {
				return false
			}
		}
		return true
	}) {
		t.Fatalf("the replicas are not in sync: %+v", last)
	}
}

// TestOneExpiredCertificate checks a cluster in which the certificate of one node has expired. The
// status must name the cause. Commands for lost nodes must be refused, because this node is not
// lost. A new certificate must end the problem without a restart.
func TestOneExpiredCertificate(t *testing.T) {
	t.Parallel()
	all := managed(t, 3)
	a, f := certified(t, all)
	ctx := withTLS(t, f)
	expired := &x509.Certificate{
		Subject: pkix.Name{CommonName: "node 3"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature,
		NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().Add(-24 * time.Hour),
	}
	formatAll(t, all)
	if err := a.IssueTemplate(expired, all[2].TLS.Certificate, all[2].TLS.Key); err != nil {
		t.Fatal(err)
	}
	start(t, all)
	var s adapter.Status
	var err error
	if !livetest.Eventually(func() bool {
		s, err = adapter.AskStatus(ctx, []string{all[0].Listen})
		return err == nil && len(s.Nodes) == 3 && s.Controller != 0
	}) {
		t.Fatalf("two of three nodes have no controller: %+v, %v", s, err)
	}
	if n := s.Nodes[2]; n.Up || !strings.Contains(n.TLS, "has expired on") {
		t.Errorf("the status of node 3 is %+v", n)
	}
	replacement := all[2]
	replacement.Data += "-new"
	if err := adapter.Format(t.Context(), replacement, true); err == nil || !strings.Contains(err.Error(), "TLS does not work with it") {
		t.Errorf("a replacement for node 3, which runs: %v", err)
	}
	if err := a.Issue("node 3", []string{"127.0.0.1"}, all[2].TLS.Certificate, all[2].TLS.Key); err != nil {
		t.Fatal(err)
	}
	var admin *adapter.Admin
	if !livetest.Eventually(func() bool {
		admin, err = adapter.NewAdmin(ctx, []string{all[2].Listen})
		return err == nil
	}) {
		t.Fatal(err)
	}
	if !livetest.Eventually(func() bool {
		state, err := admin.Cluster(ctx)
		return err == nil && len(state.Capacity(nil).Active) == 3
	}) {
		t.Error("node 3 has not joined with its new certificate")
	}
}
