package clusterfile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// mostWarnings limits the warnings about one file.
const mostWarnings = 20

// warn notes something at n that is valid, but probably not what the author means.
func (r *reader) warn(n *yaml.Node, format string, args ...any) {
	if len(r.warnings) == mostWarnings {
		return
	}
	if text := fmt.Sprintf("%s:%d: warning: %s", r.path, n.Line, fmt.Sprintf(format, args...)); !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// trailingComment matches a line with a # outside of quotes that looks like a comment, or like a flag that is turned off.
var trailingComment = regexp.MustCompile(`^(?:[^"']|"[^"]*"|'[^']*')*\s#+(?:\s|-|$)`)

// warnOfComments warns of what looks like a comment in a value of several lines. YAML has no comments there.
func (r *reader) warnOfComments(n *yaml.Node, what string) {
	if n == nil || n.Style == 0 || r.searched[n] || !strings.Contains(n.Value, "#") {
		return
	}
	r.searched[n] = true
	block := n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0
	if !block && !strings.Contains(n.Value, " #") && !strings.Contains(n.Value, "\n#") { // no line of it can begin with #
		return
	}
	// The node does not say where it ends. Its lines are those that appear in the value, one after the other.
	for below, rest := 1, n.Value; n.Line+below <= len(r.lines) && rest != ""; below++ {
		line := r.lines[n.Line+below-1]
		if !block {
			line, _, _ = strings.Cut(line[:min(len(line), len(rest))], quoteOf(n))
		}
		var found bool
		if _, rest, found = strings.Cut(rest, line); !found || line == "" && !block {
			return
		}
		if strings.HasPrefix(line, "#") || block && trailingComment.MatchString(line) {
			r.warn(lineOf(n, below), "# begins no comment inside a value of several lines, so the rest of this line is part of %s; move it above the key", what)
		}
	}
}

// quoteOf returns the character that ends a quoted value.
func quoteOf(n *yaml.Node) string {
	if n.Style&yaml.SingleQuotedStyle != 0 {
		return "'"
	}
	return `"`
}

// flagWithValue matches a flag and its value with a space between them.
var flagWithValue = regexp.MustCompile(`^--?[A-Za-z][\w.-]* +\S`)

// warnOfJoinedFlag warns of an item in a list of arguments that looks like two.
func (r *reader) warnOfJoinedFlag(n *yaml.Node) {
	if n.Style == 0 && flagWithValue.MatchString(n.Value) {
		r.warn(n, "each item of a list is one argument, also with a space in it; write two items, or put it in quotes if it is meant so")
	}
}

// warnOfComma warns if only a comma stands between two plain values inside [ ] or { }, as in --peers=a,b.
func (r *reader) warnOfComma(before, n *yaml.Node) {
	if before.Kind == yaml.ScalarNode && before.Style == 0 && n.Style == 0 && adjacent(before, n) {
		r.warn(n, "inside [ ] and { }, a comma ends a value; put the value in quotes, or write a space after the comma if it is meant so")
	}
}

// adjacent reports whether one character stands between a plain value and the next.
func adjacent(before, n *yaml.Node) bool {
	return n.Line == before.Line && n.Column == before.Column+len(before.Value)+1
}

// warnOfSplitArguments warns of an argument that has been cut at a comma. A list that has no space after any comma is
// only written tightly, unless the argument is a flag with its value.
func (r *reader) warnOfSplitArguments(list *yaml.Node) {
	spaced := false
	for i := 1; i < len(list.Content); i++ {
		before := list.Content[i-1]
		spaced = spaced || before.Kind == yaml.ScalarNode && before.Style == 0 && !adjacent(before, list.Content[i])
	}
	for i := 1; i < len(list.Content); i++ {
		before, n := list.Content[i-1], list.Content[i]
		if !strings.HasPrefix(n.Value, "-") && (spaced || strings.HasPrefix(before.Value, "-") && strings.Contains(before.Value, "=")) {
			r.warnOfComma(before, n)
		}
	}
}

// warnOfSplitVariables warns of names without a value in env: {...}, as they come from {PEERS: a,b} and {PORT:80}.
func (r *reader) warnOfSplitVariables(env *yaml.Node) {
	if env == nil || env.Style&yaml.FlowStyle == 0 {
		return
	}
	for i := 0; i+1 < len(env.Content); i += 2 {
		key, value := env.Content[i], env.Content[i+1]
		switch {
		case !absent(value) || value.Value != "":
		case i > 0 && adjacent(env.Content[i-1], key):
			r.warnOfComma(env.Content[i-1], key)
		case key.Style == 0 && strings.Contains(key.Value, ":"):
			r.warn(key, "%.100q becomes the name of a variable without a value; write a space after the colon", key.Value)
		}
	}
}

// warnOfPath warns of the text of a file that looks like the path of a real one.
func (r *reader) warnOfPath(n *yaml.Node) {
	const longestPath = 4096
	text := strings.ReplaceAll(n.Value, `\`, "/")
	if r.searched[n] || text == "" || len(text) > longestPath || strings.Contains(text, "\n") || n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return
	}
	r.searched[n] = true
	isPath := strings.HasPrefix(text, "./") || strings.HasPrefix(text, "../") || strings.HasPrefix(text, "~/")
	if filepath.IsAbs(text) {
		info, err := os.Stat(text)
		isPath = err == nil && info.Mode().IsRegular() // a text may well name a folder of the machine, such as /var/lib
	} else if beside := filepath.Join(filepath.Dir(r.path), text); exists(beside) && !exists(filepath.Join(beside, "main.go")) {
		isPath = true // but the name of a program may well be a text, such as the name of a role
	}
	if isPath {
		r.warn(n, "the file gets the text %q, not what is in that file; write {copy: %s} or {template: %[2]s}, or put the text below |- if it is meant so", n.Value, n.Value)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
