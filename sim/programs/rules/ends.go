package rules

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/world"
)

// End is how a process has ended that no fault has killed.
type End struct {
	Kind EndKind
	Code int // the exit code, if there is one
	// How continues a sentence that begins with the machine's name, such as "exits with code 1".
	How string
	// Reason, unless it is empty, is an error's text that takes the place of How where no sentence is needed.
	Reason string
	// Details has the stack or the last lines of the log.
	Details string
}

// IsExit reports whether the process has exited with a code, and has not crashed.
func (e End) IsExit() bool { return e.Kind == Succeeded || e.Kind == Failed }

// EndKind is what the rules need to know about an End. The guest tells it from exit codes, signals and what the
// program's runtime has printed.
type EndKind int

// The kinds of ends.
const (
	Succeeded EndKind = iota // with exit code 0, or without an error
	Returned                 // a program that is a function has returned an error
	Failed                   // with another exit code
	Aborted                  // in a way that a program may choose, such as a panic or abort()
	Broke                    // in a way that no program chooses, such as by following a nil pointer
	Killed                   // by the real machine, or because it has used too much memory
	Hung                     // the simulator has ended a computation without end
)

// ends is what is known about the ends of a server's processes.
type ends struct {
	damaged bool // a fault has damaged or replaced the disk
	crashed bool // a crash has failed the run
	own     int  // how many count against Restart.Most

	// A fault has last killed a child of this process, at this time.
	lostChild   *world.Process
	lostChildAt sim.Time
}

// followingTime is for how long after the loss of a child the exit of a server counts as a part of that fault.
const followingTime = 10 * time.Second

// Judge reports an end that fails the run by itself: any but a success of a client, and a crash of a server. The guest
// calls it as soon as it knows of the end, and then calls Exit.
func (m *Machine) Judge(e End) {
	found := m.run.w.Found
	if m.Client != nil {
		found.Count(m.run.oracle(userprograms.Exit), 1)
	}
	switch {
	case e.Kind == Hung:
		m.violate(checker.Hang, e.How, e)
		m.ends.crashed = true
		m.run.stuck = true
	case m.Client != nil:
		if e.Kind != Succeeded {
			m.violate(userprograms.Exit, e.How, e)
			m.run.stuck = true
		}
	case e.Kind == Killed:
		m.ends.crashed = true
		m.violate(checker.Crash, e.How, e)
	case e.Kind == Aborted || e.Kind == Broke:
		excused := e.Kind == Aborted && m.DiskIsBad()
		if !found.Excuses(checker.Crash, userprograms.DiskFailed, excused) {
			m.ends.crashed = true
			m.violate(checker.Crash, e.How, e)
		}
	}
}

// Exit ends the machine's process. A server starts again, unless it has hung or keeps crashing after the faults.
func (m *Machine) Exit(e End) {
	text := cmp.Or(e.Reason, e.How)
	if m.Client != nil {
		if e.Kind == Succeeded {
			text = ""
		}
		m.Client.Exit(text)
		return
	}
	if m.GivesUp(e) {
		m.gaveUp(e)
	} else if e.Kind == Succeeded {
		m.restarts = restarts{}
	}
	if e.Kind == Hung { // the run has failed, and each further hang costs ten real seconds; only healing starts it again
		m.restarts.held = true
		m.Server.Hold()
	}
	var err error
	if text != "" {
		err = errors.New(text)
	}
	m.Server.Process().Exit(err)
}

// GivesUp reports whether an end is that of a server which should have gone on. It must be called before Exit.
func (m *Machine) GivesUp(e End) bool {
	if m.Server == nil || m.Server.Process().Stopping() || m.FollowsChild(e) {
		return false
	}
	finished := e.Kind == Succeeded || e.Kind == Returned
	return !finished || !m.run.settings.ServersMayFinish
}

// LosesChild must be called when a fault kills a child of a server's process.
func (m *Machine) LosesChild() {
	m.ends.lostChild, m.ends.lostChildAt = m.Server.Process(), m.run.w.Now()
}

// FollowsChild reports whether a server exits because a fault has killed its child, as a shell does. That is like a
// crash which a fault has caused. An abort is not excused, because handling the loss of a child is what the fault tests.
func (m *Machine) FollowsChild(e End) bool {
	if m.ends.lostChild == nil || m.ends.lostChild != m.Server.Process() {
		return false
	}
	return e.IsExit() && m.run.w.Now()-m.ends.lostChildAt <= sim.Time(followingTime)
}

// DiskIsBad reports whether the disk of a server is damaged, or has refused its present process something.
func (m *Machine) DiskIsBad() bool { return m.diskDamaged() || m.diskFailed() }

// diskDamaged reports whether lasting damage to its disk excuses a server.
func (m *Machine) diskDamaged() bool { return m.ends.damaged && !m.run.settings.DisksExcuseNothing }

// diskFailed reports whether an error of its disk excuses a server's present process.
func (m *Machine) diskFailed() bool {
	if m.run.settings.DisksExcuseNothing {
		return false
	}
	s := m.Server
	return s.Foreign() || s.Refused() || s.RefusedRoom() || s.Short()
}

func (m *Machine) violate(oracle, what string, e End) {
	m.run.settings.Violate(m.run.oracle(oracle), fmt.Sprintf("%s %s", m.Name, what), e.Details)
}

// oracle returns the name under which this run reports an oracle.
func (r *Run) oracle(usual string) string { return cmp.Or(r.settings.Oracle, usual) }
