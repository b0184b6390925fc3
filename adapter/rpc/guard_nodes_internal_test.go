package rpc

import (
	"crypto/x509"
	"net"
	"testing"

	grpcpeer "google.golang.org/grpc/peer"

	"github.com/lockstep-log/lockstep/adapter/secure"
)

func TestWhichCertificatesAreThoseOfNodes(t *testing.T) {
	g := Guard{Nodes: func() []string { return []string{"one.nodes.example:9101", "localhost:9102"} }}
	for _, c := range []struct {
		host, sender string
		usage        x509.ExtKeyUsage
		want         bool
	}{
		{"one.nodes.example", "192.0.2.1", x509.ExtKeyUsageServerAuth, true},
		{"*.nodes.example", "192.0.2.1", x509.ExtKeyUsageServerAuth, true},
		{"one.nodes.example", "192.0.2.1", x509.ExtKeyUsageClientAuth, false},
		{"orders.example", "192.0.2.1", x509.ExtKeyUsageServerAuth, false},
		{"*.example", "192.0.2.1", x509.ExtKeyUsageServerAuth, false},
		{"localhost", "192.0.2.1", x509.ExtKeyUsageServerAuth, false},
		{"localhost", "127.0.0.1", x509.ExtKeyUsageServerAuth, true},
	} {
		ctx := grpcpeer.NewContext(t.Context(), &grpcpeer.Peer{Addr: &net.TCPAddr{IP: net.ParseIP(c.sender)}})
		shown := &x509.Certificate{DNSNames: []string{c.host}, ExtKeyUsage: []x509.ExtKeyUsage{c.usage}}
		if got := g.certifiesNode(ctx, secure.Identity{Certificate: shown}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
