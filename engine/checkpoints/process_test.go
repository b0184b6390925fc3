package checkpoints_test

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// number is a checkpoint of the simplest state machine: its state is one number. The checkpoint is
// longer than a sector, so that a power loss can leave only a part of it.
type number struct {
	id, value uint64
	record    []byte
}

func (n *number) ID() uint64    { return n.id }
func (n *number) Bytes() []byte { return n.record }

func newNumber(id, value uint64) *number {
	p := binary.LittleEndian.AppendUint64(nil, id)
	p = binary.LittleEndian.AppendUint64(p, value)
	p = slices.Repeat(p, 100)
	return &number{id, value, binary.LittleEndian.AppendUint32(p, crc32.ChecksumIEEE(p))}
}

var (
	errDamaged = errors.New("damaged")
	errUnread  = errors.New("unread")
	errVersion = errors.New("another version")
	errMissing = errors.New("no checkpoint")
)

var format = checkpoints.Format[*number]{
	Parse: func(p []byte) (*number, error) {
		if string(p) == "another version" {
			return nil, errVersion
		}
		if len(p) < 16 {
			return nil, errDamaged
		}
		n := newNumber(binary.LittleEndian.Uint64(p), binary.LittleEndian.Uint64(p[8:]))
		if string(n.record) != string(p) {
			return nil, errDamaged
		}
		return n, nil
	},
	IsFormatted: func(n *number) bool { return n.value == 0 },
	Again:       func(n *number, id uint64) *number { return newNumber(id, n.value) },
	Damaged:     errDamaged, Unread: errUnread, Version: errVersion,
}

// process is one process that keeps a number on a disk. It follows the protocol in the
// package comment.
type process struct {
	*eventloop.Loop
	t         *testing.T
	scheduler *sim.Scheduler
	disk      *diskmodel.Disk
	tasks     *env.Tasks
	store     checkpoints.Store[*number]
	newest    *number
}

func start(t *testing.T, k *sim.Scheduler, d *diskmodel.Disk) *process {
	p := &process{Loop: eventloop.New(k), t: t, scheduler: k, disk: d, tasks: &env.Tasks{}}
	p.store = checkpoints.Store[*number]{
		Dir:    checkpoints.Dir{Disk: d.Mount(p.Do), Name: "groups/7", Stopped: func() error { return nil }},
		Format: &format, Clock: p, Tasks: p.tasks, Failed: func(err error) { t.Error(err) },
	}
	return p
}

// format makes the first checkpoint. It may be repeated.
func (p *process) format(t *env.Task) error {
	if err := t.Mkdir(p.store.Disk, p.store.Name); err != nil {
		return err
	}
	names, ids, err := p.store.List(t)
	if err != nil {
		return err
	}
	if len(ids) > 0 {
		return p.store.Confirm(t, names, ids)
	}
	if err := errors.Join(p.store.RemoveTemporary(t, names), p.store.SyncParents(t)); err != nil {
		return err
	}
	return p.save(t, 0)
}

func (p *process) save(t *env.Task, value uint64) error {
	n := newNumber(p.store.NextID(), value)
	if full, failed := p.store.Commit(t, n); full != nil || failed != nil {
		return errors.Join(full, failed)
	}
	p.newest = n
	names, _, err := p.store.List(t)
	if err != nil {
		return err
	}
	return p.store.RemoveOthers(t, names, n.id)
}

func (p *process) open(t *env.Task) error {
	names, ids, err := p.store.List(t)
	if errors.Is(err, env.ErrNotExist) || err == nil && len(ids) == 0 {
		return errMissing
	}
	if err != nil {
		return err
	}
	newest, lost, err := p.store.Read(t, ids[0], names)
	if err != nil {
		return err
	}
	if err := p.store.RemoveTemporary(t, names); err != nil {
		return err
	}
	p.newest = newest
	if !checkpoints.IsDurable(ids, lost) {
		return p.save(t, newest.value)
	}
	return nil
}

// rewrite writes each lost file of the newest checkpoint again.
func (p *process) rewrite(t *env.Task) error {
	for _, name := range format.Files(p.newest.id) {
		if _, err := p.store.ReadOne(t, name); err == nil {
			continue
		}
		if full, failed := p.store.Rewrite(t, p.newest, name); full != nil || failed != nil {
			return errors.Join(full, failed)
		}
	}
	return nil
}

// run runs body as a task and waits until it has ended.
func (p *process) run(body func(t *env.Task) error) (err error) {
	p.t.Helper()
	ended := false
	p.tasks.Go("test", func(t *env.Task) {
		err = body(t)
		ended = true
	})
	for !ended && p.Alive() {
		if !p.scheduler.Step() {
			p.t.Fatal("nothing is left to happen")
		}
	}
	return err
}

func (p *process) must(body func(t *env.Task) error) {
	p.t.Helper()
	if err := p.run(body); err != nil {
		p.t.Fatal(err)
	}
}

// runUntil runs body. When the disk has carried out the given number of operations, runUntil ends
// the process in the way that loss selects. It reports whether the process ended before body did.
func (p *process) runUntil(loss, operations int, body func(t *env.Task) error) bool {
	p.t.Helper()
	p.disk.Observe(func(diskmodel.Step) {
		if operations--; operations == 0 {
			p.end(loss)
		}
	})
	err := p.run(body)
	p.disk.Observe(nil)
	if err != nil && !errors.Is(err, errMissing) { // the crash may have come before the first checkpoint
		p.t.Fatal(err)
	}
	return !p.Alive()
}

// processOnly is a loss that ends only the process. Each other loss is a diskmodel.LossMode, which
// is a kind of power loss.
const processOnly = -1

var losses = []int{processOnly, int(diskmodel.LoseAll), int(diskmodel.KeepPrefix), int(diskmodel.KeepSubset), int(diskmodel.TornSector)}

func (p *process) end(loss int) {
	p.End()
	p.tasks.Stop()
	if loss == processOnly {
		p.disk.Crash()
	} else {
		p.disk.PowerLoss(diskmodel.LossMode(loss))
	}
}

// next ends the process and starts another one on the same disk.
func (p *process) next(loss int) *process {
	p.end(loss)
	return start(p.t, p.scheduler, p.disk)
}

func (p *process) rot(name string) {
	p.t.Helper()
	if !p.disk.Rot(p.store.Path(name), 700, 3) {
		p.t.Fatalf("%s cannot rot", name)
	}
}
