package secure

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/internal/input"
)

// Files are the names of the PEM files of a process. A name may be empty.
type Files struct {
	// Certificate has the certificate of the process, followed by those of intermediate authorities.
	Certificate string
	// Key has the private key of the certificate.
	Key string
	// Authority has the certificates of the authorities that the process trusts. If it is empty, the
	// process trusts the same authorities as the operating system.
	Authority string
}

// content is what the files contained when they were last read.
type content struct {
	pair  *tls.Certificate // nil if there is no certificate
	roots *x509.CertPool   // nil means the authorities that the system trusts
}

func (f *Files) read() (*content, error) {
	var c content
	if f.Certificate != "" || f.Key != "" {
		pair, err := f.readPair()
		if err != nil {
			return nil, err
		}
		c.pair = pair
	}
	if f.Authority != "" {
		roots, err := readRoots(f.Authority)
		if err != nil {
			return nil, err
		}
		c.roots = roots
	}
	return &c, nil
}

func (f *Files) readPair() (*tls.Certificate, error) {
	switch {
	case f.Key == "":
		return nil, fmt.Errorf("certificate %s: its private key is missing: name the file of the key as well", f.Certificate)
	case f.Certificate == "":
		return nil, fmt.Errorf("key %s: its certificate is missing: name the file of the certificate as well", f.Key)
	}
	certificates, err := readPEM("certificate", f.Certificate)
	if err != nil {
		return nil, err
	}
	key, err := readPEM("key", f.Key)
	if err != nil {
		return nil, err
	}
	if err := checkKey(key); err != nil {
		return nil, fmt.Errorf("key %s: %w", f.Key, err)
	}
	if _, err := parseCertificates(certificates); err != nil {
		return nil, fmt.Errorf("certificate %s: %w", f.Certificate, err)
	}
	pair, err := tls.X509KeyPair(certificates, key)
	switch {
	case err == nil:
		return &pair, nil
	case strings.Contains(err.Error(), "does not match"):
		return nil, fmt.Errorf("key %s does not fit certificate %s: the first certificate in that file must be the one that was made for this key", f.Key, f.Certificate)
	}
	return nil, fmt.Errorf("certificate %s and key %s: %s", f.Certificate, f.Key, strings.TrimPrefix(err.Error(), "tls: "))
}

func readRoots(file string) (*x509.CertPool, error) {
	text, err := readPEM("authority", file)
	if err != nil {
		return nil, err
	}
	certificates, err := parseCertificates(text)
	if err != nil {
		return nil, fmt.Errorf("authority %s: %w", file, err)
	}
	roots := x509.NewCertPool()
	for _, c := range certificates {
		roots.AddCert(c)
	}
	return roots, nil
}

// readPEM reads a text file with PEM blocks. `what` is the purpose of the file, for errors.
func readPEM(what, file string) ([]byte, error) {
	b, err := input.PEM.Read(file)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", what, err)
	case len(b) == 0:
		return nil, fmt.Errorf("%s %s: the file is empty", what, file)
	}
	// The file is not in PEM format if it cannot be decoded as text, or if it has no PEM block.
	text, err := input.Text(b)
	if err != nil || !bytes.Contains(text, []byte("-----BEGIN ")) {
		return nil, fmt.Errorf("%s %s: %s", what, file, describeBinary(b))
	}
	return text, nil
}

// describeBinary says how to convert a file that is not in PEM format.
func describeBinary(b []byte) string {
	switch {
	case bytes.HasPrefix(b, []byte("\xfe\xed\xfe\xed")):
		return `it is a Java keystore, not a PEM file: convert it with "keytool -importkeystore -deststoretype PKCS12" and "openssl pkcs12 -nodes"`
	case b[0] == 0x30: // an ASN.1 sequence
		if _, err := x509.ParseCertificate(b); err == nil {
			return `it is a certificate in DER format, not a PEM file: convert it with "openssl x509 -inform der"`
		}
		return `it is a binary file, not a PEM file: convert a PKCS #12 file with "openssl pkcs12 -nodes", and a key in DER format with "openssl pkey -inform der"`
	}
	return `it is not a PEM file: such a file has a line "-----BEGIN ..."`
}

// checkKey refuses keys that the node cannot use, and says what to do.
func checkKey(text []byte) error {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED") {
			return errors.New(`the key is encrypted with a password, which nobody could type when the program starts: decrypt it with "openssl pkey -in FILE -out NEW", and let only the program's user read the new file`)
		}
		if strings.HasSuffix(block.Type, "PRIVATE KEY") {
			return nil
		}
	}
	return errors.New("the file has no private key")
}

// parseCertificates returns all certificates of a PEM file. A file that ends in the middle of a
// certificate is an error, because a program may still be writing it.
func parseCertificates(text []byte) (all []*x509.Certificate, err error) {
	begun := bytes.Count(text, []byte("-----BEGIN "))
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		begun--
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d of the file is damaged: %s", len(all)+1, strings.TrimPrefix(err.Error(), "x509: "))
		}
		all = append(all, c)
	}
	switch {
	case begun > 0:
		return nil, errors.New("the file is damaged or incomplete: one of its PEM blocks has no valid end")
	case len(all) == 0:
		return nil, errors.New("the file has no certificate")
	}
	return all, nil
}
