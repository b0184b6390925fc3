package adapter

import (
	"cmp"
	"path/filepath"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/internal/input"
)

// TLSConfig is the section tls of a configuration file. The files are in PEM format. They are read again
// after they have changed, so new certificates need no restart.
type TLSConfig struct {
	// Certificate is the file with the certificate of this node, followed by those of intermediate
	// authorities. It must be valid for the hosts at which clients and other nodes reach this node.
	// If the certificate has extended key usages, it needs serverAuth and clientAuth. Default: none,
	// the node does not use TLS.
	Certificate string `yaml:"certificate,omitempty"`

	// Key is the file with the private key of the certificate. It must not be encrypted. Default: none.
	Key string `yaml:"key,omitempty"`

	// Authority is the file with the certificates of the authorities that sign the certificates of
	// nodes and clients. Without logins, anyone with a certificate from such an authority may do
	// everything. With logins, only a server certificate for the host of a node may. Default: none.
	Authority string `yaml:"authority,omitempty"`

	// Clients says whether clients, including Kafka clients, use TLS: off, accept (each client
	// chooses) or require (clients without TLS are refused). Default: require, if there is a
	// certificate.
	Clients secure.Mode `yaml:"clients,omitempty"`

	// Peers says whether nodes use TLS among themselves: off, accept (TLS is used if the other node
	// supports it) or require. Each node checks the certificate of the other. Default: require, if there
	// is a certificate.
	Peers secure.Mode `yaml:"peers,omitempty"`

	// ClientCertAuth requires each client that uses TLS to show a certificate signed by an
	// authority in the file `authority`. Without the key security.authentication, a port that other
	// machines can reach always requires that. Default: false, a client may show one.
	ClientCertAuth bool `yaml:"clientCertAuth,omitempty"`
}

// withDefaults returns a copy of the section, with the defaults for the modes that are not set.
func (t TLSConfig) withDefaults() TLSConfig {
	usual := secure.Off
	if t.Certificate != "" || t.Key != "" {
		usual = secure.Require
	}
	t.Clients, t.Peers = cmp.Or(t.Clients, usual), cmp.Or(t.Peers, usual)
	return t
}

// used reports whether the node uses TLS for anything.
func (t TLSConfig) used() bool {
	t = t.withDefaults()
	return t.Clients != secure.Off || t.Peers != secure.Off
}

func (t TLSConfig) validate() error {
	t = t.withDefaults()
	for _, one := range []struct {
		key  string
		mode secure.Mode
	}{{"clients", t.Clients}, {"peers", t.Peers}} {
		if err := new(secure.Mode).UnmarshalText([]byte(one.mode)); err != nil {
			return inputf("tls: %s: %w", one.key, err)
		}
	}
	switch {
	case !t.used():
		return nil
	case t.Certificate == "" || t.Key == "":
		return inputf("tls: set certificate and key, the files with the certificate of this node and with its private key")
	case t.Authority == "" && t.Peers != secure.Off:
		return inputf("tls: set authority, the file with the certificate of the authority that has signed the certificates of the nodes; or set peers to off")
	case t.Authority == "" && t.ClientCertAuth:
		return inputf("tls: clientCertAuth requires authority, the file with the certificate of the authority that has signed the certificates of the clients")
	}
	return nil
}

// resolve turns the names of the files into paths that can be opened. The parameter `dir` is the
// directory of the configuration file.
func (t *TLSConfig) resolve(dir string) error {
	return resolveFiles(dir, &t.Certificate, &t.Key, &t.Authority)
}

func resolveFiles(dir string, files ...*string) error {
	for _, file := range files {
		if *file == "" {
			continue
		}
		path, err := input.Path(*file)
		if err != nil {
			return inputf("tls: %w", err)
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		*file = path
	}
	return nil
}
