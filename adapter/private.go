package adapter

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/durable"
)

// makePrivate takes from other users the access to a data directory, and to what package lockstep keeps beside it.
// It changes no directory without a node's journal, because a mistake in the configuration may name any directory.
func makePrivate(data string) error {
	for _, ending := range []string{"", restoringEnding, recoveringEnding, recoveredEnding} {
		if _, found := identify(data + ending); found {
			if err := durable.MakePrivate(data + ending); err != nil {
				return err
			}
		}
	}
	note, err := os.Open(data + noteEnding)
	if err != nil { // only package lockstep writes one
		return nil
	}
	defer func() { _ = note.Close() }() // nothing was written
	if dir := filepath.Dir(data); hasOnlyNode(dir, filepath.Base(data)) {
		_ = durable.MakePrivate(dir) // it may belong to root, and what matters in it is private by itself
	}
	return durable.MakeFilePrivate(note) // it has the token of the cluster
}

// hasOnlyNode reports whether a program keeps nothing of its own in its Config.Dir.
func hasOnlyNode(dir, data string) bool {
	ours := []string{"lost+found"}
	for _, ending := range []string{"", noteEnding, restoringEnding, recoveringEnding, recoveredEnding} {
		ours = append(ours, data+ending)
	}
	entries, err := os.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return !slices.Contains(ours, e.Name()) && !strings.HasPrefix(e.Name(), "lockstep-commands.")
	})
}
