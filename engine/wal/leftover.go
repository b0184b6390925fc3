package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
)

// If both files of a log's checkpoint are lost, the replica gets a new id and its log begins again
// at index 0. The old segments still exist, and most of them are good. They stay on the disk as
// leftovers, which no checkpoint names. The replica then gets a snapshot from another replica. If a
// segment of the snapshot is equal to a leftover, it need not be transferred. If the leader sends all
// entries instead of a snapshot, the next checkpoint removes the leftovers.

// leftover is a segment that stayed on the disk when the log lost its checkpoint.
type leftover struct {
	extent
	file     *handle
	verified bool // the checksum (Sum) was computed from the bytes of the file
}

// Format of the file that lists the leftover segments; see the package comment.
const (
	leftoversName        = "seeds"
	leftoversMagic       = 0x4453574c // "LWSD"
	leftoversVersion     = 1
	leftoversHeaderBytes = 16
	leftoverBytes        = 24
)

func encodeLeftovers(leftovers []leftover) []byte {
	p := make([]byte, 0, leftoversHeaderBytes+len(leftovers)*leftoverBytes)
	p = binary.LittleEndian.AppendUint32(p, leftoversMagic)
	p = binary.LittleEndian.AppendUint32(p, leftoversVersion)
	p = binary.LittleEndian.AppendUint32(p, uint32(len(leftovers)))
	p = binary.LittleEndian.AppendUint32(p, 0)
	for _, s := range leftovers {
		p = binary.LittleEndian.AppendUint64(p, uint64(s.Base))
		p = binary.LittleEndian.AppendUint64(p, uint64(s.Bytes))
		p = binary.LittleEndian.AppendUint32(p, s.Generation)
		p = binary.LittleEndian.AppendUint32(p, 0)
	}
	binary.LittleEndian.PutUint32(p[12:], sumAround(p, 12))
	return p
}

func parseLeftovers(p []byte) ([]leftover, error) {
	if len(p) < leftoversHeaderBytes || (len(p)-leftoversHeaderBytes)%leftoverBytes != 0 {
		return nil, fmt.Errorf("%w: leftovers of %d bytes", ErrDamaged, len(p))
	}
	var leftovers []leftover
	for at := leftoversHeaderBytes; at < len(p); at += leftoverBytes {
		leftovers = append(leftovers, leftover{extent: extent{
			Base:       int64(binary.LittleEndian.Uint64(p[at:])),
			Bytes:      int64(binary.LittleEndian.Uint64(p[at+8:])),
			Generation: binary.LittleEndian.Uint32(p[at+16:]),
		}})
	}
	if string(encodeLeftovers(leftovers)) != string(p) {
		return nil, fmt.Errorf("%w: leftovers do not match their checksum", ErrDamaged)
	}
	return leftovers, nil
}

// Reformat gives up a damaged log and starts an empty one in its place. It makes a durable
// checkpoint at index 0, with the bytes `meta` and the settings Config.Genesis. The id of this
// checkpoint is larger than `above` and than the ids of all existing files. The old segments stay
// on the disk as leftovers.
//
// The log must have lost its newest checkpoint, or the last Open must have returned a DamageError.
// The second case is for segments that cannot be repaired, because no replica has their bytes. If
// the log is not damaged, the error is ErrFormatted and nothing changes.
//
// The new log lacks entries that the replica has acknowledged, so the replica must rejoin its raft
// group under a new id.
func (l *Log) Reformat(t *env.Task, meta []byte, above uint64) error {
	if l.opened || l.busy {
		panic("wal: Reformat of an open log")
	}
	if err := l.cfg.Genesis.Validate(); err != nil {
		return err
	}
	l.store.Lock.Acquire(t)
	defer l.store.Lock.Release()
	if err := t.Mkdir(l.env.Disk, l.cfg.Dir); err != nil {
		return err
	}
	names, ids, err := l.store.List(t)
	if err != nil {
		return err
	}
	if len(ids) > 0 {
		_, _, err := l.store.Read(t, ids[0], names)
		lost := errors.Is(err, ErrDamaged) || errors.Is(err, ErrUnread) || err == nil && len(l.bad) > 0
		if !lost {
			return errors.Join(fmt.Errorf("%w: %s: checkpoint %d is not damaged", ErrFormatted, l.cfg.Dir, ids[0]), err)
		}
	}
	l.store.SkipIDs(above)
	return l.startAgain(t, names, meta)
}

// startAgain writes the list of leftover segments and then commits the checkpoint of an empty log.
func (l *Log) startAgain(t *env.Task, names []string, meta []byte) error {
	var unfinished []string
	for _, name := range names {
		if _, _, segment := parseSegmentName(name); isStray(name) && !segment && name != leftoversName {
			unfinished = append(unfinished, name)
		}
	}
	if err := l.store.Remove(t, unfinished...); err != nil {
		return err
	}
	leftovers, generation := l.findLeftovers(t, names)
	full, failed := l.store.Create(t, leftoversName+checkpoints.Temporary, encodeLeftovers(leftovers))
	if err := errors.Join(full, failed); err != nil {
		return err
	}
	if err := l.store.Rename(t, leftoversName+checkpoints.Temporary, leftoversName); err != nil {
		return err
	}
	if err := errors.Join(l.store.Sync(t), l.store.SyncParents(t)); err != nil {
		return err
	}
	c := l.empty(l.store.NextID(), meta)
	c.generation = generation
	full, failed = l.commit(t, c)
	if err := errors.Join(full, failed); err != nil {
		return err
	}
	l.durable, l.bad = stored{}, nil // the log stays closed until Open loads the checkpoint
	return l.store.RemoveOthers(t, names, c.id)
}

// findLeftovers returns the segments among the files in the list `names`. It also returns a
// generation that none of these files has. New segments get this generation, so their file names
// differ from the existing ones.
func (l *Log) findLeftovers(t *env.Task, names []string) (leftovers []leftover, generation uint32) {
	for _, name := range names {
		base, g, ok := parseSegmentName(name)
		if !ok {
			continue
		}
		if g < compactedGenerations {
			generation = max(generation, g+1)
		}
		e := extent{Base: base, Generation: g}
		if name != e.fileName() {
			continue // the file is an index
		}
		// A file that cannot be opened is listed without a length, because Open removes those that are not listed.
		if size, err := l.fileLength(t, name); err != nil || size > 0 {
			e.Bytes = size
			leftovers = append(leftovers, leftover{extent: e})
		}
	}
	return leftovers, generation
}

// loadLeftovers reads the list of leftover segments. The list exists only between a Reformat and
// the first checkpoint after it. If the list is damaged or cannot be read, the files themselves are used.
func (l *Log) loadLeftovers(t *env.Task, names []string) {
	l.leftovers = nil
	if l.durable.state.index != 0 || !slices.Contains(names, leftoversName) {
		return
	}
	var leftovers []leftover
	p, err := l.store.ReadFile(t, leftoversName)
	if err == nil {
		leftovers, err = parseLeftovers(p)
	}
	if err != nil {
		leftovers, _ = l.findLeftovers(t, names)
		leftovers = slices.DeleteFunc(leftovers, func(s leftover) bool { // these were written after the Reformat
			return s.Generation >= l.durable.generation && s.Generation < compactedGenerations
		})
	}
	for _, s := range leftovers {
		if slices.Contains(names, s.fileName()) {
			s.file = l.newHandle(s.extent)
			l.leftovers = append(l.leftovers, s)
		}
	}
}

// Leftovers returns the number of leftover segments, and of other old files that Open had to keep.
// They stay until a snapshot is installed or the next checkpoint is complete.
func (l *Log) Leftovers() int { return len(l.leftovers) + len(l.spared) }

// dropLeftover removes the file of one leftover segment.
func (l *Log) dropLeftover(t *env.Task, s *leftover) error {
	name := s.fileName()
	s.file.retire(nil)
	// The slice is copied, because a call of Verify may still use an element of the old one.
	l.leftovers = slices.DeleteFunc(slices.Clone(l.leftovers), func(o leftover) bool { return o.fileName() == name })
	return l.store.Remove(t, name)
}

// dropLeftovers removes the files of all leftover segments, except those that the durable checkpoint
// now uses. Then it removes the file that lists the leftovers. It also removes the files in l.spared.
func (l *Log) dropLeftovers(t *env.Task) error {
	if spared := l.spared; len(spared) > 0 {
		l.spared = nil
		if err := l.removeStrays(t, spared, nil); err != nil {
			return err
		}
	}
	if len(l.leftovers) == 0 {
		return nil
	}
	var names []string
	for _, s := range l.leftovers {
		named := slices.ContainsFunc(l.durable.segments, func(e extent) bool { return e.fileName() == s.fileName() })
		if !named {
			names = append(names, s.fileName())
		}
		s.file.retire(nil)
	}
	l.leftovers = nil
	return l.store.Remove(t, append(names, leftoversName)...)
}
