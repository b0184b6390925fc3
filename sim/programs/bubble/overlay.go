package bubble

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/linux/driver/overlay"
)

// edit is the short form of an overlay.Edit.
type edit struct{ file, old, new string }

// edits are the changes. They fit Go 1.26 and 1.27.
var edits = slices.Concat(schedulerEdits, mapEdits, lockEdits, freezeEdits, callEdits())

// Overlay writes changed copies of some files of the Go installation goroot to the folder dir, and returns the file
// for the option -overlay of the go command. The build also needs overlay.CompilerFlags.
func Overlay(goroot, dir string) (string, error) {
	all := overlay.Atomics(step)
	for i, e := range slices.Concat(edits, laterEdits) {
		all = append(all, overlay.Edit{File: e.file, Old: e.old, New: e.new, Optional: i >= len(edits)})
	}
	return overlay.Write(goroot, dir, all)
}
