package adapter_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// addListener gives a node a listener on a free port, and returns its address.
func addListener(t *testing.T, c *adapter.Config, l adapter.KafkaListenerConfig) string {
	t.Helper()
	l.Listen = livetest.Address(t)
	c.KafkaListeners = append(c.KafkaListeners, l)
	return l.Listen
}

// awaitBrokers waits until a client gets exactly these addresses, in the order of the nodes.
func awaitBrokers(t *testing.T, c *kgo.Client, want ...string) {
	t.Helper()
	var got []string
	if !livetest.Eventually(func() bool {
		m, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), c.SeedBrokers()[0])
		if got = nil; err == nil {
			for _, b := range m.Brokers {
				got = append(got, fmt.Sprintf("%s:%d", b.Host, b.Port))
			}
		}
		return slices.Equal(got, want)
	}) {
		t.Fatalf("the brokers are %v, want %v", got, want)
	}
}

// TestClientsStayOnTheirListener has a listener on all nodes, and one that the third node gets only with a restart.
func TestClientsStayOnTheirListener(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	usual := kafkaAddresses(t, all)
	var late []string
	for i, name := range []string{"late", "LATE"} {
		late = append(late, addListener(t, &all[i], adapter.KafkaListenerConfig{Name: name}))
	}
	formatAll(t, all)
	start(t, all[:2])
	_, stop := start(t, all[2:])
	activeNodes(t, admin(t, all[0]), 3)
	if err := admin(t, all[0]).CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 3, Factor: 1}); err != nil {
		t.Fatal(err)
	}
	c := kafkaClient(t, late, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10*time.Millisecond))
	awaitBrokers(t, kafkaClient(t, usual), usual...)
	awaitBrokers(t, c, late...)
	var partitions []kmsg.MetadataResponseTopicPartition
	if !livetest.Eventually(func() bool {
		m, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("demo")}}}).RequestWith(t.Context(), c.SeedBrokers()[0])
		if err == nil {
			partitions = m.Topics[0].Partitions
		}
		return slices.ContainsFunc(partitions, func(p kmsg.MetadataResponseTopicPartition) bool {
			return p.ErrorCode == kerr.ListenerNotFound.Code && p.Leader == -1 && slices.Equal(p.OfflineReplicas, []int32{3})
		})
	}) {
		t.Errorf("no partition says that node 3 lacks the listener: %+v", partitions)
	}

	stop()
	late = append(late, addListener(t, &all[2], adapter.KafkaListenerConfig{Name: "late"}))
	all[2].Kafka = ""
	start(t, all[2:])
	awaitBrokers(t, c, late...)
	awaitBrokers(t, kafkaClient(t, usual[:1]), usual[:2]...)
	for p := range int32(3) {
		if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: "demo", Partition: p}).FirstErr(); err != nil {
			t.Errorf("partition %d: %v", p, err)
		}
	}
}

func TestAListenerWithoutLoginsObeysTheAccessRules(t *testing.T) {
	t.Parallel()
	all := secured(t, 1)
	open := all[0]
	open.Kafka = addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "open", Authentication: "None"})
	inherits := addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "inherits"})
	formatAll(t, all)
	start(t, all)
	ctx := loggedIn(t, all)
	root := kadm.NewClient(as(t, open, "admin", adminPassword)) // a login works although none is needed
	if err := retried(func() error { _, err := root.CreateTopic(ctx, 1, 1, nil, "demo"); return err }); err != nil {
		t.Fatal(err)
	}
	nobody := kafkaClient(t, []string{open.Kafka}, kgo.MetadataMinAge(10*time.Millisecond))
	write := func() error { return nobody.ProduceSync(ctx, &kgo.Record{Topic: "demo"}).FirstErr() }
	if err := write(); !errors.Is(err, kerr.TopicAuthorizationFailed) && !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		t.Errorf("writing without a rule: %v", err)
	}
	if _, err := root.CreateACLs(ctx, kadm.NewACLs().Topics("demo").Operations(kadm.OpWrite).Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral)); err != nil {
		t.Fatal(err)
	}
	nobody = kafkaClient(t, []string{open.Kafka})
	if err := write(); err != nil {
		t.Errorf("writing with a rule: %v", err)
	}
	if _, err := kadm.NewClient(nobody).DescribeUserSCRAMs(ctx); !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		t.Errorf("listing the users: %v", err)
	}
	for _, address := range []string{all[0].Kafka, inherits} {
		if _, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, kafkaClient(t, []string{address}).SeedBrokers()[0]); err == nil {
			t.Errorf("%s answers without a login", address)
		}
	}
}

func TestAnExceptionFromSecurityIsNeverSilent(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(all []adapter.Config){
		"User:ANONYMOUS or User:*":  func([]adapter.Config) {},
		"ANONYMOUS is a super user": func(all []adapter.Config) { all[0].Security.SuperUsers = []string{"admin", "ANONYMOUS"} },
	} {
		all := secured(t, 1)
		change(all)
		addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "open", Authentication: "none", TLS: adapter.ListenerTLSConfig{Clients: secure.Off}})
		formatAll(t, all)
		var log strings.Builder
		n, err := adapter.Start(all[0], slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		if n.Kill(); !strings.Contains(log.String(), want) || strings.Count(log.String(), " listener=") != 1 {
			t.Errorf("want one warning with %q:\n%s", want, log.String())
		}
	}
	c := managed(t, 1)[0]
	addListener(t, &c, adapter.KafkaListenerConfig{Name: "closed", Authentication: "required"})
	if _, err := adapter.Start(c, nil); err == nil || !strings.Contains(err.Error(), "would protect nothing") {
		t.Errorf("a login that the node cannot demand: %v", err)
	}
}

func TestEachListenerHasItsOwnTLS(t *testing.T) {
	t.Parallel()
	all := managed(t, 1)
	authority, client := certified(t, all)
	all[0].TLS.ClientCertAuth = true
	own := adapter.ListenerTLSConfig{Certificate: filepath.Join(t.TempDir(), "crt"), Key: filepath.Join(t.TempDir(), "key"), ClientCertAuth: new(false)}
	issue := func(name string) {
		if err := authority.Issue(name, []string{"127.0.0.1"}, own.Certificate, own.Key); err != nil {
			t.Fatal(err)
		}
	}
	issue("public")
	inherits := addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "inherits"})
	public := addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "public", TLS: own})
	plain := addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "plain", TLS: adapter.ListenerTLSConfig{Clients: secure.Off}})
	formatAll(t, all)
	start(t, all)
	awaitBrokers(t, kafkaClient(t, []string{plain}), plain)
	awaitBrokers(t, kafkaClient(t, []string{inherits}, kafkaTLS(t, client)), inherits)

	var shown string
	withoutCertificate := kgo.DialTLSConfig(&tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		shown = s.PeerCertificates[0].Subject.CommonName
		return nil
	}})
	ask := func(address string, opts ...kgo.Opt) error {
		c := kafkaClient(t, []string{address}, opts...)
		defer c.Close()
		_, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), c.SeedBrokers()[0])
		return err
	}
	if ask(inherits) == nil || ask(public) == nil || ask(inherits, withoutCertificate) == nil {
		t.Error("a listener admits a client without TLS, or without a certificate")
	}
	for _, name := range []string{"public", "public again"} {
		issue(name)
		if err := ask(public, withoutCertificate); err != nil || shown != name {
			t.Errorf("the listener shows the certificate %q, want %q: %v", shown, name, err)
		}
	}
}

func TestAFullListenerLeavesRoomForOthers(t *testing.T) {
	t.Parallel()
	all := managed(t, 1)
	all[0].Admin = livetest.Address(t)
	small := addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "small", MaxConnections: 1})
	other := addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "other"})
	formatAll(t, all)
	_, stop := start(t, all)
	awaitBrokers(t, kafkaClient(t, []string{other}), other)
	dial := func() net.Conn {
		c, err := net.Dial("tcp", small)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	ends := func(c net.Conn) bool {
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		_, err := c.Read(make([]byte, 1))
		return errors.Is(err, io.EOF)
	}
	first := dial()
	if !ends(dial()) {
		t.Error("a second connection stays open")
	}
	awaitBrokers(t, kafkaClient(t, []string{other}), other)
	_, metrics := get(t, "http://"+all[0].Admin+"/metrics")
	for _, line := range []string{`connections{listener="small"} 1`, `refused_connections_total{listener="small"} 1`, `refused_connections_total{listener="other"} 0`} {
		if !strings.Contains(metrics, "lockstep_kafka_listener_"+line+"\n") {
			t.Errorf("the metrics lack %s", line)
		}
	}
	if stop(); !ends(first) || accepts(small) || accepts(other) {
		t.Error("a connection or a port is open after the stop")
	}
}

const withListeners = "cluster: 1\nnode: 1\ndata: d\nnodes: [{id: 1, address: '127.0.0.1:1'}]\nfirstNodes: [1]\nkafka: 127.0.0.1:2\nkafkaListeners:\n  - "

func TestWrongListenersAreRefused(t *testing.T) {
	t.Parallel()
	const good = "name: a, listen: '127.0.0.1:3'"
	for entry, want := range map[string]string{
		"{listen: '127.0.0.1:3'}":                                           `name ""`,
		"{name: a}":                                                         "a: listen:",
		"{name: Default, listen: '127.0.0.1:3'}":                            "the listener in the key kafka",
		"{" + good + "}\n  - {name: A, listen: '127.0.0.1:4'}":              "A is listed twice",
		"{name: a, listen: ':2', advertised: 'h:2'}":                        "is taken by kafka",
		"{name: a, listen: ':3'}":                                           "a: advertised:",
		"{name: a, listen: ':3', advertised: 'h:3'}":                        "a: :3 can be reached from other machines",
		"{" + good + ", authentication: off}":                               "use required or none",
		"{" + good + ", authentication: required}":                          "would protect nothing",
		"{" + good + ", maxConnections: -1}":                                "maxConnections is negative",
		"{" + good + ", tls: {key: k}}":                                     "set both certificate and key",
		"{" + good + ", tls: {clients: require}}":                           "a: tls: set certificate and key",
		"{" + good + ", tls: {clientCertAuth: yes}}":                        "does not use TLS",
		"{" + good + ", tls: {certificate: c, key: k, clientCertAuth: on}}": "requires authority",
	} {
		if _, err := adapter.ParseConfig([]byte(withListeners + entry)); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", entry, err, want)
		}
	}
}

func TestFilesOfAListenerAreBesideTheConfiguration(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/node.yaml", []byte(withListeners+"{name: a, listen: '127.0.0.1:3', tls: {certificate: c, key: k}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := adapter.LoadConfig(dir + "/node.yaml")
	if err == nil {
		_, err = adapter.Start(c, nil)
	}
	if !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "kafkaListeners: a: tls: ") || !strings.Contains(err.Error(), filepath.Join(dir, "c")) {
		t.Errorf("a start without the certificate: %v", err)
	}
}
