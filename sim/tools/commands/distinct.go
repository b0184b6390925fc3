package commands

import (
	"os"
	"path/filepath"
)

// Distinct returns an error if two options name the same regular file, because one result would
// overwrite the other. Its arguments are the name of an option, its path, the name of the next
// option, and so on. Options may share a device such as /dev/null.
func Distinct(options ...string) error {
	for i := 2; i < len(options); i += 2 {
		for j := 0; j < i; j += 2 {
			if options[i+1] != "" && sameFile(options[i+1], options[j+1]) {
				return BadInputf("%s: %s is also the file of %s; choose another file", options[i], options[i+1], options[j])
			}
		}
	}
	return nil
}

func sameFile(a, b string) bool {
	if b == "" {
		return false
	}
	one, errA := os.Stat(a)
	other, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return one.Mode().IsRegular() && os.SameFile(one, other)
	}
	a, errA = filepath.Abs(a)
	b, errB = filepath.Abs(b)
	return errA == nil && errB == nil && a == b
}
