package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// The login of the super user, as in node.yaml.
const user, password = "admin", "the first password"

const (
	requestTimeout = 2 * time.Second
	batchBytes     = 200 << 10 // less than maxBatchBytes in node.yaml
)

var (
	files     = adapter.ClientTLS{Authority: "/etc/tls/authority.crt", Certificate: "/etc/tls/client.crt", Key: "/etc/tls/client.key"}
	mechanism = oneOf(sarama.SASLTypePlaintext, sarama.SASLTypeSCRAMSHA256, sarama.SASLTypeSCRAMSHA512)
	// byCertificate means that Kafka clients with TLS log in with their certificate instead of the password.
	byCertificate = chance(2)
	// loginKnown is set once each node has accepted the login.
	loginKnown atomic.Bool
)

// withPassword reports whether Kafka clients use SASL.
func withPassword() bool { return useLogin && (!useTLS || !byCertificate) }

func addresses(port string) (all []string) {
	for _, host := range hosts {
		all = append(all, host+":"+port)
	}
	return all
}

// tlsConfig returns nil in a run without TLS.
func tlsConfig(withCertificate bool) *tls.Config {
	if !useTLS {
		return nil
	}
	c := &tls.Config{RootCAs: x509.NewCertPool()}
	c.RootCAs.AppendCertsFromPEM(must(os.ReadFile(files.Authority)))
	if withCertificate {
		c.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(files.Certificate, files.Key))}
	}
	return c
}

func login(mechanism, user, password string) sasl.Mechanism {
	switch mechanism {
	case sarama.SASLTypeSCRAMSHA256:
		return scram.Auth{User: user, Pass: password}.AsSha256Mechanism()
	case sarama.SASLTypeSCRAMSHA512:
		return scram.Auth{User: user, Pass: password}.AsSha512Mechanism()
	default:
		return plain.Auth{User: user, Pass: password}.AsMechanism()
	}
}

// anyRack returns no rack, or one of those in node.yaml. Consumers then read from the follower there.
func anyRack() string { return oneOf("", "", "zone-1", "zone-2", "zone-3") }

// franzOptions returns the options of a client of the super user, followed by more.
func franzOptions(more ...kgo.Opt) []kgo.Opt {
	options := []kgo.Opt{
		kgo.SeedBrokers(addresses("9092")...), kgo.AlwaysRetryEOF(), kgo.DialTLSConfig(tlsConfig(byCertificate)),
		kgo.DialTimeout(requestTimeout), kgo.RequestTimeoutOverhead(requestTimeout), kgo.ProduceRequestTimeout(requestTimeout),
		kgo.MetadataMinAge(250 * time.Millisecond), kgo.FetchMaxWait(requestTimeout), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(batchBytes), kgo.Rack(anyRack()),
	}
	if withPassword() {
		options = append(options, kgo.SASL(login(mechanism, user, password)))
	}
	return append(options, more...)
}

func newFranz(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(franzOptions(options...)...))
}

// newSarama waits until a client of the super user has connected.
func newSarama(configure func(*sarama.Config)) (client sarama.Client) {
	c := sarama.NewConfig()
	c.Version = oneOf(sarama.V2_4_0_0, sarama.DefaultVersion, sarama.MaxVersion)
	c.Net.DialTimeout, c.Net.ReadTimeout, c.Net.WriteTimeout = requestTimeout, 4*requestTimeout, requestTimeout
	c.Net.TLS.Enable, c.Net.TLS.Config = useTLS, tlsConfig(byCertificate)
	c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password = withPassword(), user, password
	c.Net.SASL.Mechanism = sarama.SASLMechanism(mechanism)
	c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return new(scramClient) }
	c.Producer.Partitioner, c.Producer.Return.Successes, c.Producer.Timeout = sarama.NewManualPartitioner, true, requestTimeout
	c.Consumer.Offsets.Initial, c.Consumer.MaxWaitTime = sarama.OffsetOldest, requestTimeout
	c.RackID = anyRack()
	configure(c)
	insist("connect with sarama", func(context.Context) (err error) {
		client, err = sarama.NewClient(addresses("9092"), c)
		return err
	})
	return client
}

// scramClient lends franz-go's SCRAM to sarama, which has none of its own.
type scramClient struct {
	session sasl.Session
	first   []byte
	done    bool
}

func (s *scramClient) Begin(user, password, _ string) (err error) {
	s.session, s.first, err = login(mechanism, user, password).Authenticate(context.Background(), "")
	return err
}

func (s *scramClient) Step(challenge string) (string, error) {
	if challenge == "" {
		return string(s.first), nil
	}
	done, answer, err := s.session.Challenge([]byte(challenge))
	s.done = done
	return string(answer), err
}

func (s *scramClient) Done() bool { return s.done }

func asAdmin(ctx context.Context) context.Context { return as(ctx, user, password) }

// as adds a login to a context for package adapter.
func as(ctx context.Context, user, password string) context.Context {
	if useTLS {
		ctx = must(adapter.WithTLS(ctx, adapter.ClientTLS{Authority: files.Authority}))
	}
	if useLogin {
		ctx = adapter.WithLogin(ctx, adapter.Login{User: user, Password: password, Unencrypted: !useTLS})
	}
	return ctx
}

// newAdapter waits until a client of package adapter has connected.
func newAdapter() (client *adapter.Client) {
	insist("connect with package adapter", func(context.Context) (err error) {
		client, err = adapter.Connect(asAdmin(context.Background()), addresses("9101"), adapter.ClientConfig())
		return err
	})
	return client
}

// tryLogins sets loginKnown if each node accepts the login now.
func tryLogins(client *kgo.Client) {
	for _, node := range client.SeedBrokers() {
		if !attempt("log in", func(ctx context.Context) error {
			_, err := node.Request(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
			return err
		}) {
			return
		}
	}
	loginKnown.Store(true)
}

// is reports whether an error of franz-go or sarama has one of these codes.
func is(err error, codes ...*kerr.Error) bool {
	for _, code := range codes {
		if errors.Is(err, code) || errors.Is(err, sarama.KError(code.Code)) {
			return true
		}
	}
	return false
}

// checkError fails the run after errors at which applications give up, and which a fault therefore must not cause.
func checkError(what string, err error) {
	refused := is(err, kerr.SaslAuthenticationFailed, kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed,
		kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed)
	expect.Always(!refused || !loginKnown.Load(), "the super user is never refused", what, err)
	_, truncated := errors.AsType[*kgo.ErrDataLoss](err)
	expect.Always(!truncated, "a consumer's records stay in the log", what, err)
	expect.Always(!is(err, kerr.UnknownServerError, kerr.CorruptMessage, kerr.InvalidRequest, kerr.UnsupportedVersion, kerr.MessageTooLarge),
		"a valid request gets no fatal error", what, err)
}
