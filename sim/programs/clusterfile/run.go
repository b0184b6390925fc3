package clusterfile

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
)

// command is the value of run, prepare or ready, whose variables are not replaced yet.
type command struct {
	Line *template  `json:",omitzero"` // if it is one text
	List []template `json:",omitzero"`
}

// command reads a command, or returns nil if the key is missing.
func (r *reader) command(n *yaml.Node, key string) *command {
	if n == nil {
		return nil
	}
	if n.Kind == yaml.MappingNode {
		r.fail(n, "%s needs a command line or a list of its words; if the line has a colon and a space, put it in quotes", key)
		return nil
	}
	var c command
	c.Line, c.List = r.args(n)
	if len(c.List) == 0 && (c.Line == nil || strings.TrimSpace(c.Line.Text) == "") {
		r.fail(n, "%s is empty; write a command, or remove the key", key)
	}
	return &c
}

// needsShell reports whether a command line has more than words and quotes.
func needsShell(line string) bool {
	var quote rune
	for _, c := range strings.TrimSpace(line) {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == '"' && strings.ContainsRune("$`\\", c), quote == 0 && strings.ContainsRune("$`\\;|&<>()*?~\n", c):
			return true
		}
	}
	first, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	return strings.Contains(first, "=") || slices.Contains([]string{"exec", "exit", "cd", "."}, first)
}

// wordsOf returns the words of a command, or nil for none.
func (r *reader) wordsOf(c *command, s scope) (words []string) {
	if c == nil {
		return nil
	}
	for _, word := range c.List {
		words = append(words, r.argument(word, "an argument", s))
	}
	if c.Line == nil {
		return words
	}
	if line := r.argument(*c.Line, "a command", s); needsShell(line) {
		return []string{"/bin/sh", "-c", line}
	}
	words = r.commandLine(*c.Line, s)
	if len(words) == 0 {
		r.fail(c.Line.at, "the command is empty once its variables are replaced")
	}
	return words
}

var userName = regexp.MustCompile(`^[A-Za-z_][\w.-]{0,31}$`)

// user reads the user of a group. That of an image is checked when the image is there.
func (r *reader) user(n *yaml.Node, g *group) string {
	name := r.word(n, "user")
	if !slices.ContainsFunc(g.Versions, func(p program) bool { return p.Image == nil }) {
		return name
	}
	if n != nil && !userName.MatchString(name) {
		r.fail(n, "%q cannot be the name of a user; write one such as postgres, which need not exist on this machine", name)
	}
	return name
}

func (r *reader) workdir(n *yaml.Node) string {
	folder := r.word(n, "workdir")
	if n != nil && (!path.IsAbs(folder) || strings.Contains(folder, "${") || strings.Contains(folder, "\x00")) {
		r.fail(n, "workdir needs an absolute path on the machine, without variables, such as /app")
	}
	return folder
}

// mounts reads the real files and folders that the machines of a group see.
func (r *reader) mounts(n *yaml.Node) (all []binaries.Mount) {
	for _, e := range r.entries(n, "mount", "/app: ./shop") {
		from := r.word(e.value, "the real path of a mount")
		if !path.IsAbs(e.name) || strings.Contains(e.name, "\x00") || absent(e.value) {
			r.fail(e.key, "a mount has the absolute path on the machine, and then the real one, as in /app: ./shop")
		} else if strings.Contains(e.name+from, "${") {
			r.fail(e.key, "a mount cannot have variables; put what differs between machines into files")
		}
		if r.err != nil {
			return nil
		}
		from = r.beside(e.value, from)
		resolved, err := filepath.EvalSymlinks(from)
		if errors.Is(err, fs.ErrNotExist) {
			r.fail(e.value, "there is no file or folder %s; give its path as seen from this file", from)
		} else if err != nil {
			r.fail(e.value, "%w", err)
		}
		all = append(all, binaries.Mount{At: path.Clean(e.name), From: resolved})
	}
	return all
}
