package rollback

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// fileNames are the two files that have the sightings, and the time at which this node last ran. They are written in
// the background, and no request waits for that. An outdated or lost sighting only makes the node recognize fewer
// snapshots, and an outdated time only delays retention.
//
// Changes go into one file until it is synced, and then into the other, so a power loss spares one. The valid file
// with the higher counter applies.
var fileNames = [2]string{"journal.peers-0", "journal.peers-1"}

const (
	writeEvery = 50 * time.Millisecond // a crash of the process loses the sightings of this time
	syncEvery  = time.Second           // and a power loss those of this time
)

// store is the state of the two files.
type store struct {
	files    [2]env.File // nil until the file is written for the first time
	ids      [2]uint64   // their identities
	valid    int         // how many of them had a valid trailer at the start
	clock    []byte      // the clock that was found at the start
	turn     int         // the file that gets the next write
	counter  uint64
	changed  bool // since the last write
	unsynced bool
	saving   bool // the task of SaveSoon runs
	closed   bool
	lock     env.Lock
}

// Open reads what earlier processes have stored beside the journal j.
func (d *Detector) Open(t *env.Task, j Journal) {
	d.journal = j
	stored := d.store.load(t, d.env.Disk)
	d.known = stored.peers
	d.origin.copied = stored.copied
	for _, known := range stored.peers {
		if known.seen.disk != 0 {
			d.origin.oldDisks = append(d.origin.oldDisks, known.seen.disk)
		}
	}
	for _, one := range stored.hearsay {
		d.peer(env.NodeID(one.Node)).hear(sightingOf(one))
	}
}

// load returns the content of the newer file. It ignores files that are missing, damaged or unreadable.
func (s *store) load(t *env.Task, disk env.Disk) (newest content) {
	for i, name := range fileNames {
		f, err := t.Open(disk, name, env.OpenExisting)
		if err != nil {
			continue
		}
		b, err := t.ReadFile(f)
		identity := f.Identity()
		f.Close()
		if err != nil {
			continue
		}
		stored := parse(b)
		if stored.hasTrailer {
			s.valid++
		}
		if stored.counter > newest.counter {
			newest = stored
			newest.copied = stored.copied || (identity != 0 && stored.identity != 0 && identity != stored.identity)
			s.turn = 1 - i
		}
	}
	s.counter = newest.counter
	s.clock = newest.clock
	return newest
}

// SavedClock returns the result of Env.SaveClock that Open has found, or nothing.
func (d *Detector) SavedClock() []byte { return d.store.clock }

// SaveStart stores the time of a start. It writes both files if one is missing, while the disk may still have room.
func (d *Detector) SaveStart() {
	s := &d.store
	d.env.Tasks.Go("renew marks", func(t *env.Task) {
		for range max(len(fileNames)-s.valid, 1) {
			s.changed = true
			if err := d.save(t, true); err != nil {
				d.env.Fail(err)
				return
			}
		}
	})
}

// SaveSoon writes the sightings and the clock in the background.
func (d *Detector) SaveSoon() {
	s := &d.store
	s.changed = true
	if s.saving {
		return
	}
	s.saving = true
	d.env.Tasks.Go("store marks", func(t *env.Task) {
		syncAt := d.env.Clock.Monotonic() + syncEvery
		for (s.changed || s.unsynced) && !s.closed {
			now := d.env.Clock.Monotonic()
			sync := now >= syncAt
			if sync {
				syncAt = now + syncEvery
			}
			if err := d.save(t, sync); err != nil {
				d.env.Fail(err)
				return
			}
			t.Sleep(d.env.Clock, writeEvery)
		}
		s.saving = false
	})
}

// Close makes the sightings and the clock durable when the node stops.
func (d *Detector) Close(t *env.Task) error {
	s := &d.store
	s.changed = true
	err := d.save(t, true)
	s.lock.Acquire(t) // another task may have begun to save meanwhile
	defer s.lock.Release()
	s.closed = true
	for _, f := range s.files {
		if f != nil {
			f.Close()
		}
	}
	return err
}

// save writes a file if something has changed. On a full disk, that waits for the next change.
func (d *Detector) save(t *env.Task, sync bool) error {
	s := &d.store
	s.lock.Acquire(t)
	defer s.lock.Release()
	if s.closed {
		return nil
	}
	var err error
	if s.changed {
		s.changed = false
		err = d.write(t)
	}
	if err == nil && sync && s.unsynced {
		s.unsynced = false
		if err = t.Sync(s.files[s.turn]); err == nil {
			s.turn = 1 - s.turn
		}
	}
	if err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("engine: store %s: %w", fileNames[s.turn], err)
	}
	return nil
}

func (d *Detector) write(t *env.Task) error {
	s := &d.store
	if s.files[s.turn] == nil {
		f, err := t.Open(d.env.Disk, fileNames[s.turn], env.OpenCreate)
		if err != nil {
			return err
		}
		if err := t.SyncDir(d.env.Disk, "."); err != nil {
			f.Close()
			return err
		}
		s.files[s.turn] = f
		s.ids[s.turn] = f.Identity()
	}
	s.counter++
	stored := content{
		counter: s.counter, peers: d.known,
		identity: s.ids[s.turn], copied: d.origin.copied, clock: d.env.SaveClock(nil),
	}
	for _, known := range d.known {
		for _, heard := range known.hearsay {
			stored.hearsay = append(stored.hearsay, heard.progress(known.node))
		}
	}
	err := t.WriteAt(s.files[s.turn], stored.encode(), 0)
	s.unsynced = err == nil
	return err
}
