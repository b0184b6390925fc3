//go:build linux && (amd64 || arm64)

package binaries

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/linux/driver/host"
	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/linux/driver/ptrace"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Prepare runs the commands Prepare of all machines, unless the cache has their results. It calls begins before each.
func (c *Cluster) Prepare(begins func(machine string)) error {
	if err := c.checkHost(); err != nil {
		return err
	}
	for _, m := range slices.Concat(c.Servers, c.Clients) {
		if _, err := c.firstFiles(&m, c.Date, begins); err != nil {
			return err
		}
	}
	return nil
}

// checkHost returns an error if the real machine cannot run the cluster. A sweep would otherwise report a failure for
// each seed.
func (c *Cluster) checkHost() error {
	if err := host.Check(); err != nil {
		return err
	}
	isTraced := func(m Machine) bool { return m.Ready != nil || m.mayHaveChildren() }
	if !slices.ContainsFunc(slices.Concat(c.Servers, c.Clients), isTraced) {
		return nil
	}
	tracer, err := ptrace.NewTracer()
	if err == nil {
		tracer.Close()
	}
	return err
}

// firstFiles returns what a new disk of the machine has.
func (c *Cluster) firstFiles(m *Machine, date string, begins func(machine string)) (files []linux.File, err error) {
	if m.Prepare == nil {
		v := &m.Versions[0]
		for _, f := range m.Files {
			if v.Image != nil { // an entry point often changes the user
				f.Perm |= f.Perm&0o500>>3 | f.Perm&0o500>>6
			}
			files = append(files, linux.File{Path: f.Path, Data: f.Data, Perm: f.Perm, Owner: m.user(v)})
		}
		return files, nil
	}
	// Each machine has a seed of its own, because the ids that commands draw must differ within a cluster.
	seed := slices.IndexFunc(slices.Concat(c.Servers, c.Clients), func(other Machine) bool { return other.Name == m.Name })
	alone := Machine{
		Name: m.Name, Group: m.Group, Aliases: m.Aliases, Files: m.Files, User: m.User, Mounts: m.Mounts, Workdir: m.Workdir,
		Versions: []Program{{Traced: true, Args: m.Prepare, Env: m.Versions[0].Env, Image: m.Versions[0].Image}},
	}
	return c.preparedFiles(&preparation{Machine: alone, Seed: uint64(seed), Date: date, Simulator: cmp.Or(simulatorID(), c.Cache)}, begins)
}

// run runs the command as the client of a world without faults and other programs.
//
// Computing takes no virtual time, so a command that increases its work until that takes long enough, as the calibration of
// a key derivation does, may seem to hang. It gets a second try, in which readings of the clock take much longer.
func (p *preparation) run(cache string) (*preparedDisk, error) {
	disk, err := p.try(cache, false)
	if errors.As(err, new(hangError)) {
		if second, failed := p.try(cache, true); failed == nil {
			return second, nil
		}
	}
	return disk, err
}

// hangError is the error of a command that has computed for too long.
type hangError struct{ error }

// try runs the command once. For slowClock, see ptrace.Tracer.
func (p *preparation) try(cache string, slowClock bool) (*preparedDisk, error) {
	limit := 10 * time.Minute
	if slowClock {
		limit = 24 * time.Hour
	}
	c := &Cluster{Clients: []Machine{p.Machine}, Cache: cache, Date: p.Date}
	s := schedule.Defaults(p.Seed)
	s.Nodes, s.Faults = 0, nil
	s.Date = p.Date
	defer native.StayOnCore()()
	r := c.newRun(world.New(s, runs.Options{}))
	defer r.close()
	r.slowClock = slowClock
	if err := r.furnish(c); err != nil {
		return nil, err
	}
	r.startClients()
	client := r.clients[0]
	ends := r.w.Until(limit, func() bool { return r.err != nil || client.process == nil })
	switch violations := r.w.Found.Violations(); {
	case r.err != nil:
		return nil, fmt.Errorf("prepare: %w", r.err)
	case len(violations) > 0:
		err := fmt.Errorf("prepare: %s%s\n%s", violations[0].Message, r.explainDate(c, nil), violations[0].Details)
		if violations[0].Oracle == checker.Hang {
			err = hangError{err}
		}
		return nil, err
	case !ends:
		return nil, fmt.Errorf("prepare: the command of %s does not end%s\n%s", client.Name, client.retries(), r.stacks())
	}
	files := r.processes[0].system.Files()
	seen := client.root.Seen()
	return &preparedDisk{Files: files, Seen: seen, Fingerprint: client.root.Fingerprint(seen)}, nil
}
