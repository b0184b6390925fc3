// Package overlay changes files of the installed Go for one build, without touching them.
package overlay

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Edit replaces a piece of the installed Go. An empty Old appends. Otherwise the piece must be in its file exactly
// once, unless File is a pattern: then it is replaced wherever it is, and must be somewhere.
type Edit struct {
	File, Old, New string
	Optional       bool // some releases of Go do not have the piece
	Whole          bool // New is the whole file, which need not exist
}

// imports are the packages that an edit may use without importing them.
var imports = [][2]string{{"lockstepRuntime", "runtime"}, {"lockstepSys", "internal/runtime/sys"}, {"lockstepUnsafe", "unsafe"}}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// sources has the texts of the changed files, by their paths.
type sources map[string]string

// apply makes an edit in the folder src, and returns how often it has found the old piece.
func (s sources) apply(src string, e Edit) (found int, err error) {
	paths := []string{filepath.Join(src, filepath.FromSlash(e.File))}
	if e.everywhere() {
		if paths, err = fs.Glob(os.DirFS(src), e.File); err != nil {
			return 0, err
		}
		paths = slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") })
		for i, p := range paths {
			paths[i] = filepath.Join(src, filepath.FromSlash(p))
		}
	}
	for _, path := range paths {
		text, known := s[path]
		if !known {
			b, err := os.ReadFile(path)
			if err != nil && !e.Whole {
				return 0, err
			}
			text = string(b)
		}
		if e.Whole {
			s[path], found = e.New, 1
		} else if e.Old == "" {
			s[path], found = text+e.New, 1
		} else if n := strings.Count(text, e.Old); n > 0 {
			s[path], found = strings.ReplaceAll(text, e.Old, e.New), found+n
		}
	}
	return found, nil
}

func (e Edit) everywhere() bool { return strings.Contains(e.File, "*") }

// withImports adds the imports that the Edits of a file need. The numbers of its lines stay the same.
func withImports(text string) string {
	for _, i := range imports {
		if at := packageClause.FindStringIndex(text); at != nil && strings.Contains(text, i[0]+".") {
			text = fmt.Sprintf("%s; import %s %q%s", text[:at[1]], i[0], i[1], text[at[1]:])
		}
	}
	return text
}

// Write writes changed copies of some files of the Go installation goroot to the folder dir, and returns the file
// for the option -overlay of the go command.
func Write(goroot, dir string, edits []Edit) (string, error) {
	src, texts, replace := filepath.Join(goroot, "src"), sources{}, map[string]string{}
	for _, e := range edits {
		n, err := texts.apply(src, e)
		if err != nil {
			return "", err
		}
		if n == 0 && !e.Optional || n > 1 && !e.everywhere() {
			return "", fmt.Errorf("this release of Go is not supported yet: %s has the line %q %d times", e.File, strings.TrimSpace(e.Old), n)
		}
	}
	for path, text := range texts {
		copied := filepath.Join(dir, strings.ReplaceAll(strings.TrimPrefix(path, src), string(filepath.Separator), "_"))
		if err := os.WriteFile(copied, []byte(withImports(text)), 0o644); err != nil {
			return "", err
		}
		replace[path] = copied
	}
	b, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, b, 0o644)
}

// Installation returns where Go is installed, and its command. If the go command has downloaded this release itself,
// that is in the module cache, where an overlay cannot change files. Then the result has another path to the same files.
func Installation(goroot, modules, link string) (path, command string, err error) {
	if below, err := filepath.Rel(modules, goroot); err == nil && filepath.IsLocal(below) {
		if err := os.Symlink(goroot, link); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", "", err
		}
		goroot = link
	}
	return goroot, filepath.Join(goroot, "bin", "go"), nil
}
