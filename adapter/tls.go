package adapter

import (
	"context"
	"errors"
	"log/slog"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
)

// security has the certificates of a node, and its settings for TLS. It is nil if the node does not use
// TLS.
type security struct {
	TLSConfig

	keys *secure.Keys
	log  *slog.Logger
}

// open reads the files with the certificates and the key.
func (t TLSConfig) open(log *slog.Logger) (*security, error) {
	if !t.used() {
		return nil, nil
	}
	keys, err := secure.Open(t.files(), log)
	if err != nil {
		return nil, inputf("tls: %w", err)
	}
	return &security{t.withDefaults(), keys, log}, nil
}

// port returns the TLS settings for the port that clients and nodes share.
func (s *security) port() *rpc.TLS {
	if s == nil {
		return nil
	}
	return &rpc.TLS{Keys: s.keys, Clients: s.Clients, Peers: s.Peers, ClientCertificates: s.ClientCertAuth, Log: s.log}
}

// context returns a context for requests to the other nodes of the cluster. If this node is configured
// to require TLS between nodes, it never sends such a request without TLS, because the request contains
// the nodes' secret. With other TLS settings, a request uses TLS if the other node does. Without TLS
// settings (s is nil), requests do not use TLS.
func (s *security) context(ctx context.Context) context.Context {
	switch {
	case s == nil:
		return ctx
	case s.Peers == secure.Require:
		return secure.NewContext(ctx, s.keys.NewClient(secure.Require))
	}
	return secure.NewContext(ctx, s.keys.NewClient(secure.Accept))
}

// withTLS returns a context for requests to the nodes of the cluster. Commands such as "adapter format"
// use it: they read the configuration of a node, but do not run the node.
func (c *Config) withTLS(ctx context.Context) (context.Context, error) {
	s, err := c.TLS.open(nil)
	if err != nil {
		return nil, err
	}
	return s.context(ctx), nil
}

// checkAccess returns an error if one of the nodes answers, but refuses the requests of this node
// because of TLS or of the nodes' secret. Without this check, that node would appear to be down, and a
// command such as "adapter recover" would treat it as lost.
func checkAccess(ctx context.Context, nodes []engine.NodeInfo) error {
	limited, cancel := patiently(ctx)
	defer cancel()
	return errors.Join(fromEach(nodes, func(n engine.NodeInfo) error {
		switch _, err := rpc.Status(limited, n.Address); {
		case errors.Is(err, rpc.ErrTLS):
			return inputf("node %d answers at %s, but TLS does not work with it: %s", n.ID, n.Address, shortCause(err))
		case rpc.Answers(err):
			return inputf("node %d answers at %s, but does not recognize this node by its certificate, "+
				"or by the same text in security.nodeSecret (%s)", n.ID, n.Address, shortCause(err))
		}
		return nil
	})...)
}

// ClientTLS has the names of a client's PEM files. Each name may be empty. If Authority is empty, the
// client trusts the same authorities as the system.
type ClientTLS = secure.Files

// WithTLS returns a context for the functions of this package that connect to nodes, such as
// Connect and NewAdmin. With this context, they use TLS. If a file cannot be used, the error
// matches ErrInput.
func WithTLS(ctx context.Context, files ClientTLS) (context.Context, error) {
	keys, err := secure.Open(files, nil)
	if err != nil {
		return nil, inputf("TLS: %w", err)
	}
	return secure.NewContext(ctx, keys.NewClient(secure.Require)), nil
}
