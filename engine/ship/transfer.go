package ship

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// A transfer fetches the files of one snapshot, or one file for a repair, or it only removes staged
// files. Two transfers never write to the same files at the same time.
type transfer struct {
	s         *Ship
	group     env.GroupID
	at        place
	clearOnly bool                 // whether the transfer only removes staged files
	ref       Ref                  // names the manifest of a snapshot; zero for a repair
	file      machine.FileInfo     // the file of a repair; zero for a snapshot
	keep      machine.StateMachine // may be nil; files that it already has are not fetched
	parts     Assembler            // may be nil; puts the file of a repair together from damaged copies
	first     env.NodeID           // the node that is asked first
	// offered lists the nodes that offered the snapshot, the latest first. Only they have the
	// manifest.
	offered   []env.NodeID
	keepNewer bool // if clearOnly is set: keep a staged snapshot whose index is above `applied`
	applied   uint64
	keptNewer bool // a staged snapshot was kept because of keepNewer

	done     []func(*Staged, error)
	stopped  error     // why the transfer must end; nil while it may go on
	next     *transfer // the transfer that begins when this one has ended
	progress progress
	manifest machine.Manifest
	kept     []bool // for each file of the manifest: whether the state machine has it
	// absent has the names of the manifest's files that no earlier transfer has completed.
	absent   map[string]bool
	window   window
	fetching []*download
	holders  []env.NodeID // nodes that have a copy of the file that was fetched last, perhaps a damaged one
	total    int64        // length of all files of the snapshot
	had      int64        // the part of `total` that the state machine has
	admitted bool         // the rest was found to fit on the disk, and is being fetched
	bytes    int64        // number of bytes staged
	// verified is the number of bytes that were read to verify existing files. Ship.Progress returns
	// the sum of `bytes` and `verified`.
	verified int64
	// resumed is the part of `bytes` that did not have to be fetched. It was staged already by an
	// earlier process or for an older snapshot, or it was copied from shorter versions of files
	// that the state machine had.
	resumed int64
	unnamed int64 // bytes of the files that were completed since the last SyncDir
	// pace is handed from one download to the next, because a small file has too few answers to
	// measure the link's speed.
	pace pace
}

// equal reports whether x and o do the same work, so that one of them is enough for the callers of
// both. A transfer with keepNewer is never equal to another one, because its caller reads the
// result keptNewer from exactly this transfer.
func (x *transfer) equal(o *transfer) bool {
	return !x.keepNewer && !o.keepNewer && x.clearOnly == o.clearOnly && x.at == o.at && x.ref == o.ref && x.file == o.file
}

func (x *transfer) check() error { return x.stopped }

// join is called when the new transfer o would do the same work as the transfer x. Then only x
// runs, and the callers of o get the result of x. If a node has just offered the snapshot, o.first
// is that node. That node is up, so from now on, x asks that node before all others.
func (x *transfer) join(o *transfer) {
	x.done = append(x.done, o.done...)
	if o.first == 0 || o.first == x.offered[0] {
		return
	}
	x.first = o.first
	x.offered = slices.Insert(slices.DeleteFunc(x.offered, func(n env.NodeID) bool { return n == o.first }), 0, o.first)
	x.s.env.Clock.Post(func() {
		if x.s.closed {
			return
		}
		x.first = o.first // a download may have changed it meanwhile
		for _, d := range x.fetching {
			d.prefer(x.first)
		}
		x.resume()
	})
}

func (x *transfer) gained(n int64) { x.bytes += n }

func (x *transfer) reused(n int64) {
	x.bytes += n
	x.resumed += n
}

// stop asks the transfer to end. The transfer ends soon, but only after stop has returned.
func (x *transfer) stop(why error) {
	if x.stopped == nil {
		x.stopped = why
		x.s.env.Clock.Post(x.resume)
	}
}

// resume wakes the tasks that wait for pieces.
func (x *transfer) resume() {
	for _, d := range slices.Clone(x.fetching) {
		if !x.s.closed {
			d.resume()
		}
	}
}

// run is the task that carries out the transfer.
func (x *transfer) run(t *env.Task) {
	x.progress = progress{at: x.at, disk: x.s.env.Disk}
	x.window.free = x.s.cfg.Window
	var err error
	switch {
	case x.clearOnly:
		err = x.clean(t)
	case x.at.only != "":
		err = x.repair(t)
	default:
		err = x.stage(t)
	}
	x.progress.close()
	err = classify(err)
	if refused, ok := errors.AsType[*RoomError](err); errors.Is(err, env.ErrNoSpace) && (!ok || !refused.fitsAlone) {
		// The staged files are removed, because they would keep the disk full.
		if failed := x.clear(t); failed != nil {
			err = asDiskError(failed)
		}
	}
	x.s.ended(x, err)
}

// clean removes the files that are staged in the place x.at. If keepNewer is set and the staged
// snapshot is newer than the index `applied`, it removes nothing.
func (x *transfer) clean(t *env.Task) error {
	if x.keepNewer {
		b, err := x.readManifest(t)
		if err != nil {
			return err
		}
		if _, m, err := DecodeManifest(b); err == nil && m.Checkpoint.Index > x.applied {
			x.keptNewer = true
			return nil
		}
	}
	return x.clear(t)
}

// clear removes the staged files at the place x.at. If the place also includes the files of repairs
// (place.all), clear keeps the files of repairs that are running or staged. If a crash interrupts
// clear, a later transfer finds and removes the remaining files.
func (x *transfer) clear(t *env.Task) error {
	x.s.registry.forget(x.at)
	names, err := t.List(x.s.env.Disk, x.at.dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if x.at.owns(name) && (x.at.only != "" || !x.s.taken(x.at.dir, name)) {
			if err := x.s.registry.remove(t, x.at.path(name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// classify wraps failures of the disk in ErrDisk, and returns this package's own errors
// unchanged.
func classify(err error) error {
	for _, own := range []error{ErrSuperseded, ErrCanceled, ErrTooLarge, ErrManifest, ErrVersion, ErrSources} {
		if errors.Is(err, own) {
			return err
		}
	}
	return asDiskError(err)
}

// stage fetches a snapshot: first the manifest, then the files that the state machine lacks.
func (x *transfer) stage(t *env.Task) error {
	if err := x.getManifest(t); err != nil {
		return err
	}
	if err := x.keepOwn(t); err != nil {
		return err
	}
	if err := x.sweep(t); err != nil {
		return err
	}
	if err := x.fits(); err != nil {
		return err
	}
	if err := x.hasRoom(t); err != nil {
		return err
	}
	if err := x.progress.load(t); err != nil {
		return err
	}
	var files []machine.FileInfo
	for i, f := range x.manifest.Files {
		if !x.kept[i] {
			files = append(files, f)
		}
	}
	return x.getAll(t, files)
}

// repair fetches the file x.file, which replaces a damaged one.
func (x *transfer) repair(t *env.Task) error {
	x.manifest = machine.Manifest{Files: []machine.FileInfo{x.file}}
	x.kept = []bool{false}
	x.s.registry.awaitRemovals(t, x.at) // Clean or Leave may have begun to remove what an earlier repair left
	if err := x.progress.load(t); err != nil {
		return err
	}
	err := x.get(t, x.file)
	if errors.Is(err, ErrSources) && x.parts != nil && len(x.holders) > 0 {
		err = x.assemble(t, err)
	}
	if err != nil {
		return err
	}
	return t.SyncDir(x.s.env.Disk, x.at.dir)
}

// complete marks a verified and synced part as complete, by renaming it.
func (x *transfer) complete(t *env.Task, info machine.FileInfo) error {
	whole := x.at.whole(info.Name)
	if err := x.s.registry.rename(t, x.at.part(info.Name), whole); err != nil {
		return err
	}
	x.s.registry.read(whole, info)
	x.unnamed += info.Bytes
	return nil
}

// sources returns the nodes to ask: first x.first, if it is set, and then the other nodes of the
// group.
func (x *transfer) sources() []env.NodeID {
	nodes := slices.Clone(x.s.port.Nodes(x.group))
	if x.first == 0 {
		return nodes
	}
	nodes = slices.DeleteFunc(nodes, func(n env.NodeID) bool { return n == x.first })
	return slices.Insert(nodes, 0, x.first)
}

// keepOwn finds the files that the state machine already has and can verify.
func (x *transfer) keepOwn(t *env.Task) error {
	x.kept = make([]bool, len(x.manifest.Files))
	keeper, keeps := x.keep.(machine.Keeper)
	verifier, verifies := x.keep.(machine.Verifier)
	if !keeps || !verifies {
		return nil
	}
	claims := keeper.Keeps(x.manifest)
	return t.Each(len(claims), filesAtOnce, func(t *env.Task, i int) error {
		if !claims[i] {
			return nil
		}
		if err := x.check(); err != nil {
			return err
		}
		intact, err := env.AwaitResult(t, func(done func(bool, error)) { verifier.Verify(x.manifest.Files[i], done) })
		x.kept[i] = intact && err == nil // a file that cannot be verified is fetched
		x.verified += x.manifest.Files[i].Bytes
		return nil
	})
}

// sweep removes staged files that this snapshot does not need. It runs before the files are
// fetched, to make room for them. It also fills x.absent.
func (x *transfer) sweep(t *env.Task) error {
	names, err := t.List(x.s.env.Disk, x.at.dir)
	if err != nil {
		return err
	}
	x.absent = map[string]bool{}
	wanted := map[string]bool{manifestName: true, progressName: true}
	for i, f := range x.manifest.Files {
		if !x.kept[i] {
			_, listed := slices.BinarySearch(names, x.at.prefix+wholePrefix+f.Name)
			x.absent[f.Name] = !listed
			wanted[x.at.prefix+wholePrefix+f.Name] = true
			wanted[x.at.prefix+partPrefix+f.Name] = true
		}
	}
	for _, name := range names {
		if x.at.owns(name) && !wanted[name] {
			if err := x.s.registry.remove(t, x.at.path(name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// fits returns an error if the files to fetch are larger than StageBytes in total. Files that the
// state machine already has do not count.
func (x *transfer) fits() error {
	for i, f := range x.manifest.Files {
		if x.total += f.Bytes; x.kept[i] {
			x.had += f.Bytes
		}
	}
	if most := x.s.cfg.StageBytes; most > 0 && x.total-x.had > most {
		return fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, x.total-x.had, most)
	}
	return nil
}

// trace emits the events of a staged snapshot.
func (x *transfer) trace() {
	e := env.Event{Group: x.group, Replica: x.s.port.Replica(x.group), Index: x.ref.Index}
	if x.resumed > 0 {
		e.Kind, e.Length = env.EventSnapshotResumed, x.resumed
		x.s.env.Tracer.Trace(e)
	}
	e.Kind, e.Length = env.EventSnapshotStaged, x.bytes
	x.s.env.Tracer.Trace(e)
}
