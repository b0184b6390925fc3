package judge

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// scene is a managed cluster whose first node votes in group 1, with a history of clients.
type scene struct {
	*Judge
	w       *world.World
	host    *view.Host
	history checker.History
	deleted string // a topic
	unread  bool   // the logs could not be read at the end
}

// step is something that happens in a scene.
type step func(*scene)

// play returns the verdict on a scene, as the end of a run does, and the number of records lost with an excuse.
func play(steps ...step) (checker.Report, int) {
	plan := schedule.Defaults(1)
	plan.Managed = true
	c, w := withoutNodes(plan)
	s := &scene{Judge: c, w: w, host: c.Hosts[0]}
	g := c.Groups[0]
	g.Part.Topic = "t"
	g.Members = []*view.Replica{{Group: g, Host: s.host, ID: 1}}
	s.history.Logs = []checker.Log{{Topic: "t"}}
	for _, do := range steps {
		do(s)
	}
	abandoned := func(topic string) bool { return topic == s.deleted }
	h := &s.history
	lost, _ := c.Logs.ExcusedLoss(h.Ops, h.Logs, abandoned)
	h.Ops = c.Logs.JudgedOps(h.Ops, abandoned)
	if s.unread {
		h = nil
	}
	report, _ := c.Finish(h, nil, false)
	return c.Differences.Excuse(c.found.AddTo(report)), lost
}

func fences(err error) step {
	return func(s *scene) {
		s.Events.Fenced(&view.Process{Host: s.host}, &env.Event{Kind: env.EventFenced, Group: 1, Replica: 1, Text: err.Error(), Cause: err})
	}
}

func cannotInstall(err error) step {
	return func(s *scene) {
		s.Events.judgeInstall(&view.Process{Host: s.host}, &env.Event{Group: 1, Text: replica.NotInstalled + err.Error(), Cause: err})
	}
}

func stopsItself(err error) step    { return func(s *scene) { s.Events.Failed(s.host, err) } }
func refusesCommand(err error) step { return func(s *scene) { s.Events.Refuses(s.host, "no", err) } }
func cannotFormat(err error) step   { return func(s *scene) { s.Events.NotFormatted(s.host, err) } }
func damageOf(id env.GroupID) step  { return func(s *scene) { s.host.Damage.Add(id) } }
func repairOf(id env.GroupID) step  { return func(s *scene) { s.host.Damage.SetRepaired(id, true) } }

func (s *scene) giveUp()   { s.host.GivenUp = true }
func (s *scene) loseVote() { s.Groups[0].Members = nil }

func (s *scene) restart() {
	s.w.Machines[0].Crash()
	s.w.Machines[0].StartUnlessDown()
}

// ceaseToServe puts the node where one is that starts.
func (s *scene) ceaseToServe() { s.w.Machines[0].Crash() }

func (s *scene) swapDisks() { s.w.Inflict(&schedule.Fault{Kind: schedule.SwapDisks}, s.w.Machines[:2]) }

func (s *scene) failSync() {
	s.w.Machines[0].Device().SetSyncErrors(true)
	s.useDisk()
}

func (s *scene) fillDisk() {
	s.w.Machines[0].Device().SetFull(true)
	s.useDisk()
}

func (s *scene) useDisk() {
	disk := s.w.Machines[0].Device().Mount(func(f func()) { f() })
	new(env.Tasks).Go("write", func(t *env.Task) {
		if f, err := t.Open(disk, "file", env.OpenCreate); err == nil && t.WriteAt(f, []byte("x"), 0) == nil {
			_ = t.Sync(f)
		}
	})
	s.w.Scheduler.Run(s.Now() + int64(time.Second))
}

func runtimeError() (err error) {
	defer func() { err = stack.Recovered(recover()) }()
	return []error{}[len(schedule.Defaults(1).Faults)]
}

// TestNoFaultExcusesABug reports bugs in each way in which a node can fail, while every excuse is in force.
func TestNoFaultExcusesABug(t *testing.T) {
	excused := errors.Join(wal.ErrDamaged, env.ErrIO, env.ErrNoSpace, replica.ErrRemoved, engine.ErrOutdated, journal.ErrForeign)
	for i, fail := range []func(error) step{fences, stopsItself, refusesCommand, cannotInstall, cannotFormat} {
		crashes := func(err error) bool {
			report, _ := play((*scene).swapDisks, (*scene).failSync, (*scene).fillDisk, (*scene).giveUp, (*scene).loseVote, damageOf(0), damageOf(1), fail(err))
			return violates(report, checker.Crash)
		}
		if crashes(excused) {
			t.Errorf("way %d: the faults excuse nothing", i)
		}
		for _, bug := range []error{
			runtimeError(), errors.Join(excused, runtimeError()), fmt.Errorf("%w: %w", excused, replica.ErrPhase), errors.New(excused.Error()),
		} {
			if !crashes(bug) {
				t.Errorf("way %d: %q is excused", i, bug)
			}
		}
	}
}
