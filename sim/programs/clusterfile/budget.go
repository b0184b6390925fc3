package clusterfile

import (
	"fmt"

	"go.yaml.in/yaml/v4"
)

// Aliases, settings, count and ${each} multiply what a file says. These limits keep a small file from taking all memory
// or much time. Each is checked before the memory is taken.
const (
	// mostBytes limits the arguments, variables and files of all machines together. Each worker has them in memory. It
	// also limits the file with all its aliases written out.
	mostBytes = 128 << 20
	// mostWork limits the bytes that are read and written to make these machines. Variables without a value need it.
	mostWork = 3 * mostBytes
	// itemBytes is what a value, an argument or a variable counts for besides its text.
	itemBytes = 32
)

var (
	errTooLarge = fmt.Errorf("the machines get more than %d MiB of files and arguments; let a client write large data", mostBytes>>20)
	errTooBusy  = fmt.Errorf("the machines have more than %d MiB of variables and paths together; use fewer or shorter ones", mostBytes>>20)
)

// budget is what the machines of one run have used so far.
type budget struct{ bytes, work int }

// spend adds to the bytes that the machines get, and to the work besides that.
func (b *budget) spend(bytes, work int) error {
	b.bytes += bytes
	b.work += bytes + work
	switch {
	case b.bytes > mostBytes:
		return errTooLarge
	case b.work > mostWork:
		return errTooBusy
	}
	return nil
}

// spend is budget.spend for something at n. It reports whether the file is still without a mistake.
func (r *reader) spend(n *yaml.Node, bytes, work int) bool {
	if err := r.budget.spend(bytes, work); err != nil {
		r.fail(n, "%w", err)
	}
	return r.err == nil
}

// take counts a value that is read, each time that an alias or a version leads to it. It reports whether the file is
// still without a mistake.
func (r *reader) take(n *yaml.Node, bytes int) bool {
	if r.taken += itemBytes + bytes; r.taken > mostBytes {
		r.fail(n, "with its aliases, versions and copied files written out, the file has more than %d MiB; repeat less", mostBytes>>20)
	}
	return r.err == nil
}
