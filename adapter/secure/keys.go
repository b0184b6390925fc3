package secure

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Keys holds the certificates of a process. Its methods may be called from any goroutine.
type Keys struct {
	files Files
	log   *slog.Logger

	latest  atomic.Pointer[content] // for those who cannot wait for mu
	overdue atomic.Int32            // calls of reload that nobody waits for any more

	mu      sync.Mutex
	content *content
	read    stamps    // state of the files when content was read
	failed  time.Time // when reading the changed files first failed; zero if there is no problem
	logged  string    // the last problem that was logged
}

// patience is how long changed files may be unusable before the log says so. A program that replaces
// a certificate and its key needs a moment between the two.
const patience = 5 * time.Second

// soon is the time before a certificate's end in which the process logs warnings.
const soon = 14 * 24 * time.Hour

// Open reads the certificates and the key of a process. Its errors say what the user has to change.
func Open(files Files, log *slog.Logger) (*Keys, error) {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	k := &Keys{files: files, log: log, read: files.stamps()}
	var err error
	if k.content, err = files.read(); err != nil {
		return nil, err
	}
	k.latest.Store(k.content)
	k.warnOfExpiry()
	return k, nil
}

// diskPatience is how long a handshake waits for the disk with the files.
const diskPatience = time.Second

// current is like reload, but returns the previous content while the disk hangs. A node must still be able to
// tell others about that.
func (k *Keys) current() *content {
	if k.overdue.Load() > 0 {
		return k.latest.Load()
	}
	loaded := make(chan *content, 1)
	go func() { loaded <- k.reload() }()
	select {
	case c := <-loaded:
		return c
	case <-time.After(diskPatience):
	}
	k.overdue.Add(1)
	go func() {
		<-loaded
		k.overdue.Add(-1)
	}()
	return k.latest.Load()
}

// reload returns the content of the files. If the files have changed, it reads them again. As long
// as the changed files cannot be used, it returns their previous content.
func (k *Keys) reload() *content {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := k.files.stamps()
	if now.equal(k.read) {
		k.failed, k.logged = time.Time{}, "" // the changed files may have been moved back
		return k.content
	}
	next, err := k.files.read()
	if err == nil && !k.files.stamps().equal(now) {
		err = errChanging
	}
	if err != nil {
		k.report(err)
		return k.content
	}
	k.content, k.read, k.failed, k.logged = next, now, time.Time{}, ""
	k.latest.Store(next)
	k.log.Info("the TLS files have changed: new connections use their new content")
	k.warnOfExpiry()
	return k.content
}

var errChanging = errors.New("the files are being written")

// report is called when the files have changed but cannot be used. Another program may still be
// replacing them, so the error is logged only if the files remain unusable for 5 seconds (the
// constant `patience`).
func (k *Keys) report(err error) {
	if k.failed.IsZero() {
		k.failed = time.Now()
	}
	if time.Since(k.failed) >= patience && k.logged != err.Error() {
		k.logged = err.Error()
		k.log.Error("the TLS files have changed, but cannot be used: new connections use their previous content", "reason", err)
	}
}

// warnOfExpiry logs a warning if the certificate has expired, or will expire within 14 days (the
// constant `soon`).
func (k *Keys) warnOfExpiry() {
	if k.content.pair == nil {
		return
	}
	if end := k.content.pair.Leaf.NotAfter; time.Until(end) < soon {
		k.log.Warn("the TLS certificate expires: replace its file and that of its key; no restart is needed", "certificate", k.files.Certificate, "expires", end)
	}
}

// Watch checks the certificate once a day until ctx ends. It logs a warning if the certificate has
// expired or will expire soon.
func (k *Keys) Watch(ctx context.Context) {
	for {
		select {
		case <-time.After(24 * time.Hour):
		case <-ctx.Done():
			return
		}
		k.current()
		k.mu.Lock()
		k.warnOfExpiry()
		k.mu.Unlock()
	}
}

// Leaf returns the certificate of the process, or nil if there is none.
func (k *Keys) Leaf() *x509.Certificate {
	if pair := k.current().pair; pair != nil {
		return pair.Leaf
	}
	return nil
}

// base returns the TLS settings that are the same for clients and servers.
func base(protocols []string) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: protocols}
}

// stamps has the state of the certificate, key and authority files at one moment. If a later state
// differs, one of the files has changed. The element of a file that does not exist is nil.
type stamps [3]os.FileInfo

func (f *Files) stamps() (s stamps) {
	for i, name := range []string{f.Certificate, f.Key, f.Authority} {
		if info, err := os.Stat(name); err == nil {
			s[i] = info
		}
	}
	return s
}

func (s stamps) equal(other stamps) bool {
	for i, a := range s {
		b := other[i]
		if (a == nil) != (b == nil) {
			return false
		}
		if a != nil && (!os.SameFile(a, b) || a.Size() != b.Size() || !a.ModTime().Equal(b.ModTime())) {
			return false
		}
	}
	return true
}
