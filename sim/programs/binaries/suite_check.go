//go:build linux && (amd64 || arm64)

package binaries

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/programs/testreport"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// CheckSuites returns an error unless all tests pass twice in a row without faults, and each load works. If the servers
// do not start, it only returns false, because a run explains that better.
func (t *Trial) CheckSuites() (passed bool, err error) {
	s := t.Schedule(1)
	s.Faults = nil
	c := t.Cluster
	c.warmup = t.Warmup
	if err := c.check(&s); err != nil {
		return false, err
	}
	defer native.StayOnCore()()
	r := c.newRun(world.New(s, runs.Options{}))
	defer r.close()
	if err := r.furnish(&c); err != nil {
		return false, err
	}
	r.w.Load.Boot = func() bool {
		passed = r.bootForSuites() && r.testOnce((*suite).checkFirst) && r.testOnce((*suite).checkSecond) && r.checkLoads()
		return false
	}
	r.w.Run()
	if r.err != nil {
		return false, fmt.Errorf("%w%s", r.err, r.explainDate(&c, nil))
	}
	return passed, nil
}

func (s *suite) checkFirst(x *repetition) {
	s.refuse(x, "The tests must pass without faults. Fix or deselect these, or give a server that starts slowly the key ready.")
	for _, pattern := range s.Always {
		if x.passes(pattern) {
			continue
		}
		hint := "let the runner name the tests that pass, with -v, --verbose or a JUnit file"
		if passed := x.report.With(testreport.Passed); len(passed) > 0 {
			hint = fmt.Sprintf("write whole words of a name such as %q", passed[0].Name)
		}
		s.r.abandon(fmt.Errorf("%s: always: no test %q has passed without faults; %s", s.m.Name, pattern, hint))
	}
}

func (s *suite) checkSecond(x *repetition) {
	s.refuse(x, "The tests pass once, but not twice in a row. If they trip over their own data, remove it with a command under the key reset.")
}

func (r *run) checkLoads() bool {
	for _, s := range r.suites {
		if s.Load {
			s.repeat(func(x *repetition) { s.refuse(x, "The load must work without faults.") }).stopAfter(enoughLoad)
		}
	}
	return r.runWhile(r.repeats)
}

// refuse ends the check with an error if a repetition has failed.
func (s *suite) refuse(x *repetition, advice string) {
	const mostListed = 20
	if len(x.failures) == 0 {
		return
	}
	var lines []string
	for _, f := range x.failures[:min(len(x.failures), mostListed)] {
		lines = append(lines, s.m.Name+" "+f.text("without faults"))
	}
	if more := len(x.failures) - mostListed; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	if details := x.failures[0].details; details != "" {
		lines = append(lines, details)
	}
	for _, v := range s.r.w.Found.Violations() {
		lines = append(lines, v.Message)
	}
	lines = append(lines, s.r.serverLogs()...)
	for i := range lines {
		lines[i] = strings.ReplaceAll(lines[i], "\n", "\n  ")
	}
	lines = append(lines, advice, "To see the servers' whole logs, make it a client with run, and use sim run --verbose.")
	s.r.abandon(errors.New(timeline.Printable(strings.Join(lines, "\n"))))
}

// serverLogs returns the ends of the logs of a few servers. They often say why a test has got an error.
func (r *run) serverLogs() (logs []string) {
	const mostShown = 3
	for _, m := range slices.Backward(r.servers) { // the tests mostly talk to those that start last
		if m.process != nil && len(m.process.log.recent) > 0 && len(logs) < mostShown {
			logs = append(logs, "The server "+m.Name+" is running. "+m.process.log.lastLines())
		}
	}
	return logs
}
