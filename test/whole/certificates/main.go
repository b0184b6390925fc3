// Certificates writes the keys and certificates of the simulated cluster into a folder. They are the same each time, because other
// files would give a seed another run. Anybody can compute these keys, so they are only for simulations.
//
// Usage: certificates FOLDER
package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log"
	"math/big"
	"os"
	"path/filepath"
	"time"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: certificates FOLDER")
	}
	if err := write(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

// keyOf derives a key from a name. The signatures of Ed25519 need no random numbers.
func keyOf(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func write(folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	var authority *x509.Certificate
	for i, name := range []string{"authority", "client", "node-1", "node-2", "node-3"} {
		c := &x509.Certificate{
			SerialNumber: big.NewInt(int64(i + 1)), Subject: pkix.Name{CommonName: name}, KeyUsage: x509.KeyUsageDigitalSignature,
			NotBefore: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(2049, 1, 1, 0, 0, 0, 0, time.UTC),
		}
		switch name {
		case "authority":
			c.IsCA, c.BasicConstraintsValid, c.KeyUsage, authority = true, true, x509.KeyUsageCertSign, c
		case "client":
			c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
		default:
			c.ExtKeyUsage, c.DNSNames = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}, []string{name}
		}
		certificate, err := x509.CreateCertificate(nil, c, authority, keyOf(name).Public(), keyOf("authority"))
		if err != nil {
			return err
		}
		key, err := x509.MarshalPKCS8PrivateKey(keyOf(name))
		if err != nil {
			return err
		}
		for ending, block := range map[string]*pem.Block{".crt": {Type: "CERTIFICATE", Bytes: certificate}, ".key": {Type: "PRIVATE KEY", Bytes: key}} {
			if err := os.WriteFile(filepath.Join(folder, name+ending), pem.EncodeToMemory(block), 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}
