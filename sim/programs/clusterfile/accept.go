package clusterfile

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Accepted returns the remarks that a cluster file accepts, without looking at its other keys. The result is nil only
// if there is no such file.
func Accepted(path string) ([]string, error) {
	text, err := input.ClusterFile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	r := &reader{path: path}
	top, err := r.document(text)
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, e := range r.entries(top, "the file", "servers:") {
		if e.name == "accept" && !absent(e.value) {
			names = append(names, r.accepted(e.value)...)
		}
	}
	return names, r.err
}

// accepted reads the key accept, which has names of runs.Remarks.
func (r *reader) accepted(n *yaml.Node) (names []string) {
	var possible []string
	for _, remark := range runs.Remarks {
		possible = append(possible, remark.Name)
	}
	for _, word := range r.words(n, "a name under accept") {
		if !slices.Contains(possible, word.name) {
			r.fail(word.key, "there is no remark %.100q to accept; write some of %s",
				word.name, strings.Join(possible, ", "))
		} else if !slices.Contains(names, word.name) {
			names = append(names, word.name)
		}
	}
	return names
}
