//go:build linux && (amd64 || arm64)

package binaries

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// certificate says where a certificate is, and when it is valid.
type certificate struct {
	machine, path string
	from, to      time.Time
}

// invalidCertificates returns the certificates in mounts and files that are not valid all the time from begin to end.
// The newest come first, because libraries bring old ones for their own tests.
func (c *Cluster) invalidCertificates(begin, end time.Time) (invalid []certificate) {
	seen := map[string]bool{}
	for _, m := range slices.Concat(c.Servers, c.Clients) {
		var all []certificate
		for _, f := range m.Files {
			all = append(all, certificatesIn(absolute(f.Path), f.Data)...)
		}
		for _, mount := range m.Mounts {
			all = append(all, c.mountedCertificates(mount)...)
		}
		for _, one := range all {
			if !seen[one.path] && (one.from.After(begin) || one.to.Before(end)) {
				seen[one.path] = true
				one.machine = m.Name
				invalid = append(invalid, one)
			}
		}
	}
	slices.SortStableFunc(invalid, func(a, b certificate) int { return b.from.Compare(a.from) })
	return invalid
}

// searchedMounts has the results of mountedCertificates.
var searchedMounts sync.Map

// mountedCertificates searches a mount. After its first files, it reads only those with the usual extensions.
func (c *Cluster) mountedCertificates(m Mount) (all []certificate) {
	const firstFiles, mostBytes = 1000, 64 << 10
	key := [...]string{c.Cache, m.At, m.From}
	if known, is := searchedMounts.Load(key); is {
		return known.([]certificate)
	}
	files := 0
	_ = filepath.WalkDir(m.From, func(name string, _ fs.DirEntry, _ error) error { // what cannot be read has no certificate
		files++
		if files > firstFiles && !slices.Contains([]string{".pem", ".crt", ".cer", ".cert", ".der"}, strings.ToLower(filepath.Ext(name))) {
			return nil
		}
		if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() && info.Size() <= mostBytes {
			data, _ := os.ReadFile(name)
			all = append(all, certificatesIn(path.Join(m.At, strings.TrimPrefix(name, m.From)), data)...)
		}
		return nil
	})
	searchedMounts.Store(key, all)
	return all
}

// certificatesIn reads a file as DER and as PEM. It ignores a bundle of authorities, of which some have always expired.
func certificatesIn(file string, data []byte) (all []certificate) {
	const longestChain = 10
	add := func(der []byte) {
		if c, err := x509.ParseCertificate(der); err == nil {
			all = append(all, certificate{path: file, from: c.NotBefore, to: c.NotAfter})
		}
	}
	add(data)
	for block, rest := pem.Decode(bytes.TrimPrefix(data, []byte("\ufeff"))); block != nil; block, rest = pem.Decode(rest) {
		add(block.Bytes)
	}
	if len(all) > longestChain {
		return nil
	}
	return all
}
