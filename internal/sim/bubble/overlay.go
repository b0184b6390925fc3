package bubble

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// edit replaces a piece of the installed Go. An empty `old` appends. Otherwise the piece must be in its file exactly
// once, unless `file` is a pattern: then it is replaced wherever it is, and must be somewhere.
type edit struct{ file, old, new string }

// edits are the changes. They fit Go 1.26 and 1.27.
var edits = slices.Concat(schedulerEdits, mapEdits, lockEdits, callEdits())

// imports are the packages that an edit may use without importing them.
var imports = [][2]string{{"lockstepRuntime", "runtime"}, {"lockstepSys", "internal/runtime/sys"}}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// sources has the texts of the changed files, by their paths.
type sources map[string]string

// apply makes an edit in the folder src, and returns how often it has found the old piece.
func (s sources) apply(src string, e edit) (found int, err error) {
	paths := []string{filepath.Join(src, filepath.FromSlash(e.file))}
	if e.everywhere() {
		if paths, err = fs.Glob(os.DirFS(src), e.file); err != nil {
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
			if err != nil {
				return 0, err
			}
			text = string(b)
		}
		if e.old == "" {
			s[path], found = text+e.new, 1
		} else if n := strings.Count(text, e.old); n > 0 {
			s[path], found = strings.ReplaceAll(text, e.old, e.new), found+n
		}
	}
	return found, nil
}

func (e edit) everywhere() bool { return strings.Contains(e.file, "*") }

// withImports adds the imports that the edits of a file need. The numbers of its lines stay the same.
func withImports(text string) string {
	for _, i := range imports {
		if at := packageClause.FindStringIndex(text); at != nil && strings.Contains(text, i[0]+".") {
			text = fmt.Sprintf("%s; import %s %q%s", text[:at[1]], i[0], i[1], text[at[1]:])
		}
	}
	return text
}

// Overlay writes changed copies of some files of the Go installation goroot to the folder dir, and returns the file
// for the option -overlay of the go command.
func Overlay(goroot, dir string) (string, error) {
	src, texts, replace := filepath.Join(goroot, "src"), sources{}, map[string]string{}
	for _, e := range slices.Concat(edits, laterEdits) {
		n, err := texts.apply(src, e)
		if err != nil {
			return "", err
		}
		if n == 0 && !slices.Contains(laterEdits, e) || n > 1 && !e.everywhere() {
			return "", fmt.Errorf("this release of Go is not supported yet: %s has the line %q %d times", e.file, strings.TrimSpace(e.old), n)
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
