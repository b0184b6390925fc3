package clusterfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
)

// The permissions of a machine's first files do not depend on those of the originals, which differ between checkouts.
// Some servers refuse keys and data that others can read.
const (
	filePerm   = 0o600
	folderPerm = 0o700 | fs.ModeDir
)

// fileBytes is what a file counts for besides its path and its data.
const fileBytes = 256

// source is a file of all machines of a group.
type source struct {
	binaries.File
	Expanded bool // its variables are replaced

	at       *yaml.Node
	template string // the real file that has these variables, if there is one
	copyOf   string // the real file or folder that is copied, if there is one
}

// files reads the files of a group.
func (r *reader) files(n *yaml.Node) (all []source) {
	for _, e := range r.entries(n, "files", "/etc/db.conf: {copy: db.conf}") {
		s := source{File: binaries.File{Path: path.Clean(e.name), Perm: filePerm}, at: e.value}
		switch {
		case !path.IsAbs(e.name) || strings.Contains(e.name, "\x00"):
			r.fail(e.key, "%q is no absolute path; write where the file is on the machine, such as /etc/db.conf", e.name)
		case absent(e.value) && strings.HasSuffix(e.name, "/"):
			s.Perm = folderPerm
			all = append(all, s)
		case e.value.Kind == yaml.ScalarNode && strings.HasSuffix(e.name, "/"):
			r.fail(e.key, "%s is a folder and cannot have a text; remove the last / or the text", e.name)
		case e.value.Kind == yaml.ScalarNode:
			s.Data, s.Expanded = []byte(r.text(e.value, "a file")), true
			r.warnOfPath(e.value)
			if e.value.Style&yaml.FoldedStyle != 0 { // below |, a comment is one of the file
				r.warnOfComments(e.value, "the file, whose lines > joins")
			}
			all = append(all, s)
		default:
			all = append(all, r.fromBeside(s)...)
		}
		if r.err != nil {
			return nil
		}
	}
	return all
}

// fromBeside reads the real file or folder that {copy: ...} or {template: ...} names.
func (r *reader) fromBeside(s source) (all []source) {
	keys := r.fields(s.at, "a file", "{copy: db.conf}", "copy", "template")
	var err error
	switch n := keys["template"]; {
	case len(keys) != 1 || r.word(cmp.Or(n, keys["copy"]), "the path of a file") == "":
		r.fail(s.at, "a file needs a text, or one of copy and template, as in {copy: db.conf}")
	case n != nil:
		s.template, s.Expanded = r.beside(n, r.word(n, "template")), true
		if s.Data, err = input.Template.Read(s.template); err == nil {
			s.Data, err = input.Text(s.Data)
		}
		s.Data = []byte(r.withEnvironment(string(s.Data), n))
		r.checkMissing()
		all = []source{s}
	default:
		left := mostBytes - r.taken
		s.copyOf = r.beside(keys["copy"], r.word(keys["copy"], "copy"))
		all, err = copied(s, s.copyOf, &left)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrNotExist) {
		r.fail(s.at, "there is no file %s; give its path as seen from this file", failed.Path)
	} else if err != nil {
		r.fail(s.at, "%s cannot be read: %w", s.Path, err)
	}
	for _, f := range all {
		r.take(s.at, fileBytes+len(f.Path)+len(f.Data))
	}
	return all
}

// copied reads a real file, or a folder with all that is in it, and subtracts its size from left. It follows links.
func copied(s source, from string, left *int) ([]source, error) {
	const entryBytes = 4 << 10 // so that empty files count, too
	info, err := os.Stat(from)
	if err != nil {
		return nil, err
	}
	if *left -= entryBytes + len(s.Path); *left < 0 || info.Size() > int64(*left) {
		return nil, fmt.Errorf("with %s the files have more than %d MiB; copy only what the program needs", from, mostBytes>>20)
	}
	if info.Mode().IsRegular() {
		s.Data, err = input.File{What: "copied files", Bytes: mostBytes}.Read(from)
		*left -= len(s.Data)
		return []source{s}, err
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%s is neither a file nor a folder; move it away", from)
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return nil, err
	}
	all := []source{s}
	all[0].Perm = folderPerm
	for _, e := range entries {
		inner := s
		inner.Path = path.Join(s.Path, e.Name())
		more, err := copied(inner, filepath.Join(from, e.Name()), left)
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
	return all, nil
}

// filesOf returns the files of one machine.
func (r *reader) filesOf(sources []source, s scope) (files []binaries.File) {
	folders := map[string]bool{"/": true} // false for a path that is a file
	for _, from := range sources {
		f := from.File
		if !r.spend(from.at, fileBytes, 0) {
			return nil
		}
		f.Path = path.Clean(r.expand(template{f.Path, lineOf(from.at, 0)}, s))
		switch {
		case from.template != "":
			text, rest, err := s.expand(string(f.Data))
			if err != nil {
				r.fail(from.at, "%s:%d: %w", from.template, 1+strings.Count(string(f.Data[:len(f.Data)-len(rest)]), "\n"), err)
			}
			f.Data = []byte(text)
		case from.Expanded:
			f.Data = []byte(r.expand(template{string(f.Data), from.at}, s))
		default:
			r.spend(from.at, len(f.Data), -len(f.Data)) // the machines share it, so it is no work
		}
		if r.err != nil {
			return nil
		}
		for at, folder := f.Path, f.Perm.IsDir(); r.spend(from.at, 0, len(at)); at, folder = path.Dir(at), true {
			if was, taken := folders[at]; taken {
				if !was || !folder {
					r.fail(from.at, "%s is there twice, as a file or as a folder; choose another path", at)
				}
				break
			}
			folders[at] = folder
		}
		files = append(files, f)
	}
	return files
}
