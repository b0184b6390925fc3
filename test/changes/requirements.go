package main

import (
	"os"
	"path/filepath"
	"strings"
)

// onlyAddsRequirements reports whether go.mod says all that it said in the commit base, and nothing new but
// requirements. The folders to ignore do not count. It returns false if one of the two files cannot be read.
func (r clone) onlyAddsRequirements(base string) bool {
	oldText, err := r.git("show", base+":go.mod")
	if err != nil {
		return false
	}
	newText, err := os.ReadFile(filepath.Join(string(r), "go.mod"))
	if err != nil {
		return false
	}
	before, after := directives(oldText), directives(string(newText))
	for directive := range before {
		if !after[directive] {
			return false
		}
	}
	for directive := range after {
		if !before[directive] && !strings.HasPrefix(directive, "require ") {
			return false
		}
	}
	return true
}

// directives returns the lines of a go.mod file without comments and folders to ignore. A line of a block gets the
// block's verb, as in "require example.com/a v1.0.0".
func directives(text string) map[string]bool {
	all := map[string]bool{}
	verb := ""
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "//")
		line = strings.TrimSpace(line)
		switch {
		case line == ")":
			verb = ""
		case strings.HasSuffix(line, "("):
			verb = strings.TrimSuffix(line, "(")
		case line != "" && !strings.HasPrefix(verb+line, "ignore "):
			all[verb+line] = true
		}
	}
	return all
}
