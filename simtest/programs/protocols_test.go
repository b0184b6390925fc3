package programs_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/rpc"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// Arithmetic is a service for net/rpc.
type Arithmetic struct{}

// Double returns twice the number.
func (Arithmetic) Double(n int, twice *int) error { *twice = 2 * n; return nil }

// TestProtocols uses protocols whose implementations have many goroutines, timers and pools. A sweep repeats some runs,
// so it also finds out whether they repeat exactly.
func TestProtocols(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Duration(5 * time.Second)
		w.Machine("server", serveAll)
		w.Client("client", func(m *programs.Machine) error {
			calls := callAll(m)
			for n := 0; m.Context().Err() == nil; n++ {
				ctx, cancel := context.WithTimeout(m.Context(), 500*time.Millisecond)
				_ = calls[n%len(calls)](ctx) // it may fail as long as there are faults
				cancel()
				time.Sleep(20 * time.Millisecond)
			}
			return nil
		})
		w.Finally("every protocol works", func(m *programs.Machine) error {
			var errs []error
			for _, call := range callAll(m) {
				ctx, cancel := context.WithTimeout(context.Background(), time.Second)
				errs = append(errs, call(ctx))
				cancel()
			}
			return errors.Join(errs...)
		})
	})
}

// serveAll serves HTTP/1 at port 80, HTTP/2 with TLS at 443, net/rpc at 1000 and gRPC at 2000.
func serveAll(m *programs.Machine) error {
	var listeners []net.Listener
	for _, port := range []string{":80", ":443", ":1000", ":2000"} {
		l, err := m.Listen("tcp", port)
		if err != nil {
			return err
		}
		listeners = append(listeners, l)
	}
	ended := make(chan error, len(listeners))
	answer := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.Proto) })
	go func() { ended <- http.Serve(listeners[0], answer) }()
	go func() {
		certificate, err := selfSigned()
		if err != nil {
			ended <- err
			return
		}
		s := &http.Server{Handler: answer, TLSConfig: &tls.Config{Certificates: []tls.Certificate{certificate}}}
		ended <- s.ServeTLS(listeners[1], "", "")
	}()
	go func() {
		s := rpc.NewServer()
		if err := s.Register(Arithmetic{}); err != nil {
			ended <- err
			return
		}
		s.Accept(listeners[2])
		ended <- nil
	}()
	go func() {
		s := grpc.NewServer()
		healthpb.RegisterHealthServer(s, health.NewServer())
		ended <- s.Serve(listeners[3])
	}()
	select {
	case err := <-ended:
		return err
	case <-m.Context().Done():
		return nil
	}
}

func selfSigned() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"server"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// callAll returns a function for each protocol, which uses it once.
func callAll(m *programs.Machine) []func(context.Context) error {
	client := &http.Client{Transport: &http.Transport{
		DialContext: m.DialContext, ForceAttemptHTTP2: true,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // the certificate is not what is tested
	}}
	get := func(url, proto string) func(context.Context) error {
		return func(ctx context.Context) error {
			r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
			if err != nil {
				return err
			}
			answer, err := client.Do(r)
			if err != nil {
				return err
			}
			defer func() { _ = answer.Body.Close() }()
			if b, err := io.ReadAll(answer.Body); err != nil || string(b) != proto {
				return fmt.Errorf("%s answered %q, %w", url, b, err)
			}
			return nil
		}
	}
	conn, err := grpc.NewClient("passthrough:///server:2000", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) { return m.DialContext(ctx, "tcp", address) }))
	if err != nil {
		panic(err)
	}
	return []func(context.Context) error{
		get("http://server/", "HTTP/1.1"),
		get("https://server/", "HTTP/2.0"),
		func(ctx context.Context) error {
			c, err := m.DialContext(ctx, "tcp", "server:1000")
			if err != nil {
				return err
			}
			client := rpc.NewClient(c)
			defer func() { _ = client.Close() }()
			twice := 0
			call := client.Go("Arithmetic.Double", 21, &twice, nil)
			select {
			case <-call.Done:
				if call.Error != nil || twice != 42 {
					return fmt.Errorf("net/rpc answered %d, %w", twice, call.Error)
				}
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		},
		func(ctx context.Context) error {
			_, err := healthpb.NewHealthClient(conn).Check(ctx, &healthpb.HealthCheckRequest{})
			return err
		},
	}
}
