// Package ignored lets tools load the packages that go.mod keeps out of "./...". scripts/packages.sh does the same for
// commands.
package ignored

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

var directive = regexp.MustCompile(`(?ms)^ignore \(.*?^\)`)

// Pattern matches all packages of the main module, given the flag of Include. "./..." would still read go.mod.
const Pattern = "work"

// Include returns a flag for the go command with which Pattern matches all packages of the module in a folder. The flag
// names a temporary file, which remove deletes.
func Include(module string) (flag string, remove func(), err error) {
	mod, err := os.ReadFile(filepath.Join(module, "go.mod"))
	if err != nil {
		return "", nil, err
	}
	sum, err := os.ReadFile(filepath.Join(module, "go.sum"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "ignored-")
	if err != nil {
		return "", nil, err
	}
	remove = func() { _ = os.RemoveAll(dir) } // it is only a temporary folder
	file := filepath.Join(dir, "go.mod")
	err = errors.Join(os.WriteFile(file, directive.ReplaceAll(mod, nil), 0o600), os.WriteFile(filepath.Join(dir, "go.sum"), sum, 0o600))
	if err != nil {
		remove()
		return "", nil, err
	}
	return "-modfile=" + file, remove, nil
}
