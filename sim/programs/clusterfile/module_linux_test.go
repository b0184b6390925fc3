package clusterfile

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// TestAModuleWithReplacementsIsFetched has a module that go install refuses. A folder is the module proxy.
func TestAModuleWithReplacementsIsFetched(t *testing.T) {
	shorttest.Skip(t)
	dir := t.TempDir()
	publish := func(path, version, mod, file, source string) {
		var archive bytes.Buffer
		z := zip.NewWriter(&archive)
		mod = "module " + path + "\ngo 1.26\n" + mod
		for name, text := range map[string]string{"go.mod": mod, file: source} {
			w, _ := z.Create(path + "@" + version + "/" + name) // in memory, nothing fails
			_, _ = io.WriteString(w, text)
		}
		_ = z.Close()
		for ending, text := range map[string]string{".zip": archive.String(), ".mod": mod, ".info": `{"Version":"` + version + `"}`} {
			write(t, filepath.Join(dir, "proxy", path, "@v", version+ending), text)
		}
	}
	publish("example.com/db", "v1.2.0", `require (
		example.com/api v1.1.0
		example.com/util v0.0.0-00010101000000-000000000000
		example.com/lib v1.0.0
	)
	replace example.com/api => ../api
	replace example.com/util => ../util
	replace example.com/lib => example.com/fork v1.0.0`, "cmd/db/main.go", `package main
	import ("fmt"; "example.com/api"; "example.com/util"; "example.com/lib")
	func main() { fmt.Print(api.Is, util.Is, lib.Is) }`)
	publish("example.com/api", "v1.1.0", "", "a.go", `package api; const Is = "required "`)
	publish("example.com/util", "v1.2.0", "", "a.go", `package util; const Is = "sibling "`)
	publish("example.com/fork", "v1.0.0", "", "a.go", `package lib; const Is = "fork"`)
	for name, value := range map[string]string{
		"GOPROXY": "file://" + filepath.Join(dir, "proxy"), "GOSUMDB": "off", "GONOPROXY": "none",
		"GOMODCACHE": filepath.Join(dir, "modules"), "GOFLAGS": os.Getenv("GOFLAGS") + " -modcacherw",
	} {
		t.Setenv(name, value)
	}
	b, module := &build{pkg: "example.com/db/cmd/db", version: "v1.2.0"}, filepath.Join(dir, "module")
	if err := b.fetch(t.Context(), module); err != nil {
		t.Fatal(err)
	}
	if out, err := goCommand(t.Context(), module, alone, "run", b.pkg); err != nil || string(out) != "required sibling fork" {
		t.Errorf("got %q, %v", out, err)
	}
	b.pkg = "example.com/db/cmd/other"
	if err := b.fetch(t.Context(), module+"2"); err == nil || !strings.Contains(err.Error(), "has no package") {
		t.Errorf("got %v", err)
	}
}
