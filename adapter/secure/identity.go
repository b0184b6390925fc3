package secure

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
)

// Identity says who the client of a connection is.
type Identity struct {
	// Encrypted reports whether the connection uses TLS.
	Encrypted bool
	// Certificate is the certificate that the client has shown. One of the server's authorities has
	// signed it. It is nil if the client has shown none.
	Certificate *x509.Certificate
}

// identify returns the identity of a client after its handshake.
func identify(s *tls.ConnectionState) Identity {
	i := Identity{Encrypted: true}
	if len(s.VerifiedChains) > 0 {
		i.Certificate = s.VerifiedChains[0][0]
	}
	return i
}

// Principal returns the distinguished name of the certificate's subject as Kafka writes it in the names
// of its principals, for example "CN=orders,O=Example". It returns "" if there is no certificate.
func (i Identity) Principal() string {
	if i.Certificate == nil {
		return ""
	}
	name, err := subjectText(i.Certificate.RawSubject)
	if err != nil {
		return i.FormerPrincipal()
	}
	return name
}

// FormerPrincipal returns the name that earlier versions gave to the client instead of Principal. The two
// differ if the subject has an e-mail address, for example. Access rules may contain either.
func (i Identity) FormerPrincipal() string {
	if i.Certificate == nil {
		return ""
	}
	// Only the encoded subject (RawSubject) keeps the order of its parts.
	var names pkix.RDNSequence
	if _, err := asn1.Unmarshal(i.Certificate.RawSubject, &names); err != nil {
		return i.Certificate.Subject.String()
	}
	return names.String()
}

// CheckServer returns an error unless the client has shown a server certificate. Nodes of the cluster
// identify themselves with such certificates. A server certificate names a host. If it lists
// extended key usages, serverAuth or anyExtendedKeyUsage is one of them.
func (i Identity) CheckServer() error {
	switch c := i.Certificate; {
	case c == nil:
		return errors.New("it has shown no certificate")
	case len(c.DNSNames)+len(c.IPAddresses) == 0:
		return fmt.Errorf("the certificate of %s names no host", i.Principal())
	case len(c.ExtKeyUsage) > 0 && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth) && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny):
		return fmt.Errorf("the certificate of %s lacks the extended key usage serverAuth", i.Principal())
	}
	return nil
}
