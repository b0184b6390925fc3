package schedule

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// lossMode is a value of Fault.Mode. The text of a chosen mode is followed by the file.
type lossMode struct{ name, text string }

// lossModes is indexed by the modes of the disk model.
var lossModes = []lossMode{
	diskmodel.LossAny:        {name: "any", text: "some unsynced writes lost"},
	diskmodel.LoseAll:        {name: "all", text: "all unsynced writes lost"},
	diskmodel.KeepPrefix:     {name: "prefix", text: "only the first unsynced writes kept"},
	diskmodel.KeepSubset:     {name: "subset", text: "a random part of the unsynced writes lost"},
	diskmodel.TornSector:     {name: "torn", text: "an unsynced write torn"},
	diskmodel.LoseBytes:      {name: "bytes", text: "losing only the unsynced bytes of"},
	diskmodel.ZeroBytes:      {name: "zeros", text: "leaving zeros for the unsynced end of"},
	diskmodel.LoseNames:      {name: "names", text: "undoing the unsynced creation, rename or removal of"},
	diskmodel.LoseWriteEnd:   {name: "write-end", text: "losing only the end of the last write to"},
	diskmodel.LoseWriteStart: {name: "write-start", text: "losing only the start of the last write to"},
	diskmodel.LoseLength:     {name: "length", text: "keeping the overwritten bytes but losing the new length of"},
}

// ModeName returns the value of Fault.Mode for a mode of the disk model.
func ModeName(mode diskmodel.LossMode) string { return lossModes[mode].name }

// CutsPower reports whether the fault turns machines off and keeps their disks, so that Mode matters.
func (f *Fault) CutsPower() bool {
	return slices.Contains([]string{PowerLoss, LostEntry, LostEnd, SwapDisks}, f.Kind)
}

// LossMode returns the mode of the disk model that Mode names.
func (f *Fault) LossMode() diskmodel.LossMode {
	i := slices.IndexFunc(lossModes, func(m lossMode) bool { return m.name == f.Mode })
	return diskmodel.LossMode(max(i, 0))
}

// FileMatcher returns a function that reports whether a path ends with the pattern File, or nil if File is empty.
func (f *Fault) FileMatcher() func(name string) bool {
	if f.File == "" {
		return nil
	}
	pattern := strings.TrimPrefix(path.Clean(f.File), "/")
	return func(name string) bool {
		for more := true; more; _, name, more = strings.Cut(name, "/") {
			if matches, _ := path.Match(pattern, name); matches { // Validate refuses malformed patterns
				return true
			}
		}
		return false
	}
}

// loss checks Fault.Mode and Fault.File.
func (c *fieldCheck) loss(at string, f *Fault) {
	names := []string{""}
	for _, m := range lossModes {
		names = append(names, m.name)
	}
	c.oneOf(at+".mode", f.Mode, names...)
	if c.err != nil || f.File == "" {
		return
	}
	if _, err := path.Match(f.File, ""); err != nil {
		c.err = &fieldError{at + ".file", fmt.Sprintf("%q: %v", f.File, err)}
	} else if !f.LossMode().Chosen() {
		c.err = &fieldError{at + ".file", fmt.Sprintf("needs one of the modes %q", names[1+diskmodel.LoseBytes:])}
	}
}

// lossText describes Fault.Mode and Fault.File.
func lossText(f *Fault) string {
	mode := f.LossMode()
	text := ", " + lossModes[mode].text
	switch {
	case mode == diskmodel.LoseNames:
		return text + " " + cmp.Or(f.File, "each file")
	case mode.Chosen():
		return text + " " + cmp.Or(f.File, "one file")
	}
	return text
}
