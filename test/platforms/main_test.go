package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCheck checks a module that does not compile on some platforms.
func TestCheck(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "b"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"go.mod":         "module example.org/m\n\ngo 1.26\n\nignore (\n\t./b\n)\n",
		"b/b_openbsd.go": "package b\n\nfunc f() { g() }\n",
		"a.go":           "package m\n\nimport \"syscall\"\n\nvar Signal = syscall.SIGSTOP\n",
		"a_test.go":      "package m\n\nconst size int = 1 << 40\n",
		"a_freebsd.go":   "package m\n\nfunc f() { g() }\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for platform, want := range map[string]string{
		"linux/arm64":   "",
		"windows/amd64": "a.go:5:22: undefined: syscall.SIGSTOP",
		"linux/386":     "a_test.go:3:18: cannot use 1 << 40",
		"openbsd/amd64": filepath.Join("b", "b_openbsd.go") + ":3:12: undefined: g",
		"freebsd/amd64": "a_freebsd.go:3:12: undefined: g",
	} {
		found, err := check(dir, platform)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(found, "\n")
		if want == "" && got != "" || !strings.HasPrefix(got, want) || len(found) > 1 {
			t.Errorf("%s: got %q, want %q", platform, got, want)
		}
	}
}
