//go:build unix

package clusterfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheDigestOfAMountHasTheModesThatAMachineSees(t *testing.T) {
	hashed := func(mode fs.FileMode) string {
		var text strings.Builder
		file := filepath.Join(t.TempDir(), "key")
		if err := errors.Join(os.WriteFile(file, nil, mode), os.Chmod(file, mode), hashTree(&text, file)); err != nil {
			t.Fatal(err)
		}
		return text.String()
	}
	if hashed(0o600) == hashed(0o644) {
		t.Error("a private file has the digest of a public one")
	}
	if hashed(0o664) != hashed(0o644) {
		t.Error("the digest depends on whether the umask is 002 or 022")
	}
}
