package journal

import "slices"

// HasDamage reports whether the journal still has a file in which Scrub has found damage. The next Open might then
// fence groups.
func (j *Journal) HasDamage() bool {
	return slices.ContainsFunc(j.files, func(f *file) bool { return f.damaged })
}
