package adapter

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/backup"
)

// InspectedItem is one item in a file of a data directory.
type InspectedItem struct {
	Offset, Length int64
	What           string
	Err            error // why the item is damaged, or nil if it is intact
}

// Inspect reads and verifies a file of a data directory or a backup, and calls the function `visit` for each
// item in it, in the order of their offsets. It changes nothing. If items are damaged, it returns
// the error of the first one. If the file cannot be opened or is not a file of a node, the error
// matches ErrInput.
func Inspect(file string, visit func(InspectedItem)) error {
	f, err := os.Open(file)
	if err != nil {
		return inputError{err}
	}
	defer func() { _ = f.Close() }() // the file was only read, so this error does not matter
	info, err := f.Stat()
	if err != nil {
		return inputError{err}
	}
	if !info.Mode().IsRegular() {
		return inputf("%s is not a file; name the files to inspect", file)
	}
	if isBackup(f) {
		return inspectBackup(f, info.Size(), visit)
	}
	_, err = os.Stat(filepath.Join(filepath.Dir(file), direct.NoteFile))
	alone := err == nil
	if alone {
		visit = markLostTail(file, visit)
	}
	err = inspectAs(f, info.Size(), filepath.Base(file), alone, visit)
	if errors.Is(err, wal.ErrNotOurs) || errors.Is(err, ship.ErrNotOurs) {
		return inputf("%s is not a file of a node, judging by its name", file)
	}
	return err
}

func isBackup(f io.ReaderAt) bool {
	begin := make([]byte, len(backup.Magic))
	_, err := f.ReadAt(begin, 0)
	return err == nil && string(begin) == backup.Magic
}

// inspectBackup verifies a backup of package lockstep, which is one item.
func inspectBackup(r io.Reader, size int64, visit func(InspectedItem)) error {
	item := InspectedItem{Length: size, What: "backup"}
	b, err := backup.Read(r)
	if item.Err = err; err == nil {
		item.What = fmt.Sprintf("backup of cluster %d from %s, partitions: %d", b.Cluster, b.Time.UTC().Format(time.RFC3339), len(b.States))
	}
	visit(item)
	return err
}

// sparePrefix is the prefix of journal files that are not in use.
const sparePrefix = "spare-"

// markLostTail is used for unreplicated logs. If a segment ends with zeros and another segment follows,
// markLostTail adds a warning to the description of the zeros. The warning names the offset at which the
// next segment starts. If the batches before the zeros end below this offset, the records in between are
// lost.
//
// If the batches end exactly at this offset, no records are missing. The node had removed the zeros when
// it began the next segment, but the removal was not durable yet when the node crashed. The next start
// removes the zeros again.
func markLostTail(file string, visit func(InspectedItem)) func(InspectedItem) {
	return func(i InspectedItem) {
		next, followed := nextSegment(file)
		if followed && i.Err == nil && strings.HasPrefix(i.What, "zeros") {
			i.What = fmt.Sprintf("zeros, and the next segment starts at offset %d: records between the end given below and that offset are lost", next)
		}
		visit(i)
	}
}

// nextSegment returns the base offset of the segment after the given file, if there is one.
func nextSegment(file string) (base int64, ok bool) {
	number, kind, _ := strings.Cut(filepath.Base(file), ".")
	of, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return 0, false
	}
	// Glob only fails if the pattern is invalid.
	names, _ := filepath.Glob(filepath.Join(filepath.Dir(file), "*."+kind))
	for _, name := range names {
		number, _, _ := strings.Cut(filepath.Base(name), ".")
		if n, err := strconv.ParseInt(number, 10, 64); err == nil && n > of && (!ok || n < base) {
			base, ok = n, true
		}
	}
	return base, ok
}

// inspectAs verifies a file in the format that its name implies. `alone` means that the file
// belongs to an unreplicated log.
func inspectAs(r io.ReaderAt, size int64, name string, alone bool, visit func(InspectedItem)) error {
	switch {
	case strings.HasPrefix(name, sparePrefix):
		visit(InspectedItem{Length: size, What: "spare journal file, either zeros or a file that was recycled; its contents have no meaning, so nothing is verified"})
		return nil
	case strings.HasPrefix(name, "journal.peers-"):
		visit(InspectedItem{Length: size, What: "how far the journals of other nodes were seen, and when " +
			"this node last ran; the node works without this file, so nothing is verified"})
		return nil
	case alone:
		return direct.Inspect(r, size, name, func(i wal.Item) { visit(InspectedItem(i)) })
	case strings.HasSuffix(name, ".witness"), strings.HasPrefix(name, "j-"):
		return journal.Inspect(r, size, name, func(i journal.Item) {
			visit(InspectedItem{Offset: i.Offset, Length: i.Length, What: i.What, Err: i.Err})
		})
	case strings.Contains(name, ".state"): // checkpoint of an in-memory state machine
		return memstate.Inspect(r, size, name, func(i wal.Item) { visit(InspectedItem(i)) })
	case strings.HasPrefix(name, ship.Prefix):
		return ship.Inspect(r, size, name, func(i ship.Item) { visit(InspectedItem(i)) })
	default:
		return wal.Inspect(r, size, name, func(i wal.Item) { visit(InspectedItem(i)) })
	}
}

// String formats the item as a line of output.
func (i InspectedItem) String() string {
	if i.Err != nil {
		return fmt.Sprintf("%10d  %10d  %s: DAMAGED: %v", i.Offset, i.Length, i.What, i.Err)
	}
	return fmt.Sprintf("%10d  %10d  %s", i.Offset, i.Length, i.What)
}
