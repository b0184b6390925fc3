package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The witness is a file outside the journal's directory. It names the newest journal file. Without
// it, a journal that has lost its newest file would look like a complete, shorter journal. A
// journal that has lost all files would look as if it had never existed.
//
// The witness has two slots, which are written in turn, so that a crash during a write damages only
// one of them (but see protectOlderSlot). A slot is written and synced after a new journal file was renamed to its final name,
// and before anything is appended to that file. The format is described in doc.go.
//
// The witness also holds the history of the journal (history.go). Open writes that into both slots.
//
// A lost witness is written again. If the witness and a journal file are lost together, the loss is
// not noticed.
const (
	witnessMagic = 0x574a4b4c
	witnessSlots = 2

	witnessHistoryAt = 56
	witnessSumAt     = 508
)

func witnessName(dir string) string { return dir + ".witness" }

// witness holds the open witness file and its newest slot.
type witness struct {
	handle env.File // nil if the file does not exist or is damaged
	slot   witnessSlot
}

// witnessSlot is a decoded slot. All fields are zero if there is no witness.
type witnessSlot struct {
	counter     uint64
	id          Identity
	seq         uint64
	incarnation uint64
	history     history
}

// number returns the highest number of a file or a process that the slot knows.
func (w *witnessSlot) number() uint64 { return max(w.seq, w.incarnation) }

// put writes the slot into the first sector of b.
func (w *witnessSlot) put(b []byte) {
	b = b[:sectorBytes]
	clear(b)
	le := binary.LittleEndian
	le.PutUint32(b[0:], witnessMagic)
	le.PutUint16(b[4:], version)
	for i, v := range [...]uint64{w.counter, w.id.Cluster, uint64(w.id.Node), w.id.Disk, w.seq, w.incarnation} {
		le.PutUint64(b[8+8*i:], v)
	}
	w.history.append(b[:witnessHistoryAt])
	le.PutUint32(b[witnessSumAt:], w.place().sum(b[:witnessSumAt]))
}

// place returns the offset of the slot in the witness file, which depends on whether the counter is
// even or odd. The slot's checksum is seeded with this offset (see the type `place`).
func (w *witnessSlot) place() place {
	return place{offset: sectorBytes * int64(w.counter%witnessSlots)}
}

func parseWitness(b []byte, slot int) (witnessSlot, error) {
	le := binary.LittleEndian
	switch {
	case len(b) < sectorBytes:
		return witnessSlot{}, errShort
	case le.Uint32(b) != witnessMagic:
		return witnessSlot{}, errMagic
	}
	w := witnessSlot{
		counter:     le.Uint64(b[8:]),
		id:          Identity{Cluster: le.Uint64(b[16:]), Node: env.NodeID(le.Uint64(b[24:])), Disk: le.Uint64(b[32:])},
		seq:         le.Uint64(b[40:]),
		incarnation: le.Uint64(b[48:]),
		history:     parseHistory(b[witnessHistoryAt:witnessSumAt]),
	}
	if w.place().sum(b[:witnessSumAt]) != le.Uint32(b[witnessSumAt:]) {
		return witnessSlot{}, errChecksum
	}
	if err := checkVersion(b); err != nil {
		return witnessSlot{}, err
	}
	if w.counter%witnessSlots != uint64(slot) {
		return witnessSlot{}, errPlace
	}
	return w, nil
}

// newestSlot returns the valid slot with the higher counter, or an error if neither slot is valid or one
// has another version.
func newestSlot(b []byte) (witnessSlot, error) {
	var newest witnessSlot
	var bad error
	for slot := range witnessSlots {
		w, err := parseWitness(b[min(len(b), slot*sectorBytes):], slot)
		if errors.Is(err, ErrVersion) {
			return witnessSlot{}, err
		}
		if bad == nil {
			bad = err
		}
		if err == nil && w.counter >= newest.counter {
			newest = w
		}
	}
	if newest.counter > 0 {
		bad = nil
	}
	return newest, bad
}

// updateWitness stores the sequence number of the newest journal file in the witness, a file
// outside the journal's directory.
func (j *Journal) updateWitness(t *env.Task, seq uint64) error {
	w := &j.witness.slot
	w.id, w.seq, w.incarnation = j.id, seq, max(j.incarnation, w.incarnation)
	if j.witness.handle == nil {
		w.counter++
		return j.createWitness(t, witnessName(j.cfg.Dir))
	}
	return j.writeSlot(t)
}

// writeSlot writes the witness into the slot that its next counter selects, usually the older one.
func (j *Journal) writeSlot(t *env.Task) error {
	w, name := &j.witness.slot, witnessName(j.cfg.Dir)
	w.counter++
	slot := make([]byte, sectorBytes)
	w.put(slot)
	if err := j.overwrite(t, j.witness.handle, slot, w.place().offset); err != nil {
		return fmt.Errorf("journal: write %s: %w", name, err)
	}
	if err := t.Sync(j.witness.handle); err != nil {
		return fmt.Errorf("journal: sync %s: %w", name, err)
	}
	return nil
}

// createWitness creates the witness file and writes its two slots. If the disk is full, the journal
// continues without a witness and tries again when the next file is begun.
func (j *Journal) createWitness(t *env.Task, name string) error {
	handle, err := t.Open(j.env.Disk, name, env.OpenCreate)
	if err == nil {
		both := make([]byte, witnessSlots*sectorBytes)
		for range witnessSlots {
			j.witness.slot.counter++
			j.witness.slot.put(both[j.witness.slot.place().offset:])
		}
		err = t.WriteAt(handle, both, 0)
		if err == nil {
			err = t.Sync(handle)
		}
		if err == nil {
			err = t.SyncDir(j.env.Disk, path.Dir(name))
		}
		if err != nil {
			handle.Close()
		} else {
			j.witness.handle = handle
		}
	}
	if err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("journal: make %s: %w", name, err)
	}
	return nil
}

// readWitness reads the sequence number of the newest journal file from the witness file. If the
// content of the witness file is valid, readWitness keeps the witness file open.
func (r *recovery) readWitness() error {
	j := r.journal
	name := witnessName(j.cfg.Dir)
	handle, err := r.t.Open(j.env.Disk, name, env.OpenExisting)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("journal: open %s: %w", name, err)
	}
	size, err := r.t.Size(handle)
	if err != nil {
		handle.Close()
		return fmt.Errorf("journal: size of %s: %w", name, err)
	}
	in := reader{readAt: readWith(r.t, handle), size: size}
	both := in.at(0, witnessSlots*sectorBytes)
	w, bad := newestSlot(both)
	if bad != nil {
		handle.Close()
		r.witnessErr = &DamageError{File: name, What: "witness: " + bad.Error()}
		if errors.Is(bad, ErrVersion) {
			return fmt.Errorf("%s: %w", name, bad)
		}
		return nil
	}
	j.witness.slot, j.witness.handle = w, handle
	r.witnessWhole = true
	r.witnessAgrees = true
	for slot := range witnessSlots {
		one, err := parseWitness(both[min(len(both), slot*sectorBytes):], slot)
		r.witnessWhole = r.witnessWhole && err == nil
		r.witnessAgrees = r.witnessAgrees && one.seq == w.seq
	}
	return r.checkIdentity(name, w.id)
}

// protectOlderSlot lets the next write of the witness replace the newer slot, if an earlier recovery has written that slot and
// has then ended without a new file. Its sync may have failed. The older slot is then the only one on the disk that names the
// newest file, and a power loss must not tear it.
func (r *recovery) protectOlderSlot() {
	w := &r.journal.witness.slot
	if n := len(r.files); r.witnessAgrees && (n == 0 || r.files[n-1].file.seq <= w.seq) {
		w.counter++
	}
}
