// Package rehearsal lets the power fail on a copy of a node's journal, perhaps damages the copy, and recovers it. The run
// in which the node lives notices nothing of this. The oracle rehearsed-recovery judges the result.
package rehearsal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/eventloop"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Rehearsal is a copy of a node's journal in a simulation of its own.
type Rehearsal struct {
	Story   string // what has happened to the copy
	Damaged bool   // the copy has suffered more than a power loss

	scheduler *sim.Scheduler
	disk      *diskmodel.Disk
	draw      *sim.Rand
	config    journal.Config
	id        journal.Identity
}

// AfterPowerLoss copies the journal of a host, and lets the power fail on the copy. The seed decides what is lost.
func AfterPowerLoss(h *view.Host, seed uint64) *Rehearsal {
	k, cfg := sim.New(seed), h.Cluster.Config(h.ID)
	r := &Rehearsal{
		scheduler: k, disk: h.Disk().Fork(k, view.JournalDir), draw: k.Rand("rehearsal", 0),
		config: cfg.Journal, id: journal.Identity{Cluster: cfg.Cluster, Node: h.ID},
	}
	r.losePower()
	return r
}

// recoverySteps is about the number of disk operations of a recovery.
const recoverySteps = 40

// losePower lets the power fail, either at once, or while the next process recovers from a crash.
func (r *Rehearsal) losePower() {
	r.Story = "a power loss now"
	if r.draw.Chance(1, 4) {
		steps := 1 + r.draw.Pick(recoverySteps)
		r.Story = fmt.Sprintf("a crash now and a power loss at operation %d of the recovery", steps)
		_, _ = r.recover(steps) // only the next recovery is judged
	}
	r.disk.PowerLoss(diskmodel.LossAny)
}

// MayDamage does, in half of the calls, one kind of harm that the journal promises to notice. The given file may be
// damaged before the offset `proven`.
func (r *Rehearsal) MayDamage(file string, proven int64) {
	files := slices.DeleteFunc(r.disk.Files(), func(name string) bool { // the oldest first, without the spares
		area, _ := schedule.AreaOf(name)
		return area != schedule.AreaJournal
	})
	if !r.draw.Chance(1, 2) || len(files) == 0 {
		return
	}
	newest, one, off := files[len(files)-1], files[r.draw.Pick(len(files))], int64(r.draw.Below(uint64(proven)+1))
	var harm string
	switch kind := r.draw.Pick(4); {
	case kind == 0 && off < proven && r.disk.Rot(file, off, 0):
		harm = fmt.Sprintf("a wrong bit at %d of %s", off, file)
	case kind == 1 && off < proven && r.disk.FailReads(file, off&^(world.SectorBytes-1), world.SectorBytes):
		harm = fmt.Sprintf("an unreadable sector at %d of %s", off, file)
	case kind == 2 && r.disk.LoseEntry(one):
		harm = "the loss of " + one
	case off < r.config.FileBytes && r.disk.LoseEnd(newest, off&^(world.SectorBytes-1)): // the head does not know of later growth
		harm = fmt.Sprintf("the loss of all after %d bytes of %s", off&^(world.SectorBytes-1), newest)
	default:
		return
	}
	r.Story, r.Damaged = r.Story+", and "+harm, true
}

// Recover opens the journal, and reads what it has of each replica.
func (r *Rehearsal) Recover() ([]checker.Rehearsed, error) { return r.recover(0) }

// recover is like Recover. Unless `steps` is 0, the process is killed after so many operations of the disk.
func (r *Rehearsal) recover(steps int) (found []checker.Rehearsed, err error) {
	loop := eventloop.New(r.scheduler)
	tasks := new(env.Tasks)
	done := false
	err = errors.New("the recovery does not end")
	loop.Panicked = func(value any) { err, done = fmt.Errorf("panic: %v", value), true }
	r.disk.Observe(func(diskmodel.Step) {
		if steps--; steps == 0 {
			r.disk.Crash()
			done = true
		}
	})
	ports := env.Env{Clock: loop, Disk: r.disk.Mount(loop.Do), Tracer: env.Discard, Entropy: r.draw}
	loop.Do(func() {
		tasks.Go("rehearsal", func(t *env.Task) {
			var j *journal.Journal
			if j, err = journal.Open(t, ports, r.config, r.id, []journal.Genesis{}, tasks, func(error) {}); err == nil {
				found = readReplicas(t, j)
			}
			done = true
		})
	})
	for !done && r.scheduler.Now() < recoveryLimit && r.scheduler.Step() {
	}
	loop.End()
	r.disk.Crash()
	tasks.Stop()
	return found, err
}

// recoveryLimit is the time in which a rehearsal must end.
const recoveryLimit = sim.Time(10 * time.Minute)

func readReplicas(t *env.Task, j *journal.Journal) (found []checker.Rehearsed) {
	for _, g := range j.Groups() {
		hs, err := g.HardState, g.Fenced
		one := checker.Rehearsed{Group: uint64(g.Group), Replica: uint64(g.Replica), Term: hs.Term, Vote: uint64(hs.Vote), Commit: hs.Commit, First: g.First}
		if err == nil {
			// Older entries are kept only for slow followers, who can get a snapshot instead.
			one.First = max(g.First, g.CheckpointIndex+1)
			err = j.View(g.Group).Replay(t, one.First, g.Last, func(e *raftpb.Entry) error {
				one.Entries = append(one.Entries, checker.RehearsedEntry{Term: e.GetTerm(), Sum: crc32.Checksum(e.GetData(), castagnoli)})
				return nil
			})
		}
		if err != nil {
			one.Fenced = err.Error()
		}
		found = append(found, one)
	}
	return found
}
