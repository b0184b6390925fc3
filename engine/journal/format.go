package journal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Format creates an empty journal for the given groups. A group with Genesis.Replica 0 is blank: it
// has no replica on this disk until Adopt is called. Format returns ErrFormatted if there is a
// witness, or if the directory has any files other than spares. It removes spares, because an
// interrupted Format may have left them.
func Format(t *env.Task, e env.Env, cfg Config, id Identity, groups []Genesis) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	j := newJournal(e, cfg, id, &env.Tasks{}, func(error) {})
	for j.id.Disk == 0 {
		j.id.Disk = e.Entropy.Uint64()
	}
	j.groups.life, j.groups.born = newLife(e.Entropy), highestBegun(0, groups)
	if err := j.addGroups(groups); err != nil {
		return err
	}
	if err := j.makeDir(t); err != nil {
		return err
	}
	name := spareName(cfg.Dir, 0)
	handle, err := t.Open(e.Disk, name, env.OpenNew)
	if err != nil {
		return fmt.Errorf("journal: create %s: %w", name, err)
	}
	defer func() {
		handle.Close()
		if j.witness.handle != nil {
			j.witness.handle.Close()
		}
	}()
	// The field `size` is not set here, because startFile sets it.
	j.spares.ready = []*file{{name: name, handle: handle}}
	if _, _, err := j.startFile(t, 1, position{}, func(*file) []copiedRecord { return nil }); err != nil {
		return err
	}
	return nil
}

func (j *Journal) addGroups(groups []Genesis) error {
	for _, g := range slices.SortedFunc(slices.Values(groups), func(a, b Genesis) int { return cmp.Compare(a.Group, b.Group) }) {
		if g.Group == 0 || j.groups.byID[g.Group] != nil {
			return fmt.Errorf("%w: group %d, replica %d: the group is 0 or named twice", ErrConfig, g.Group, g.Replica)
		}
		j.addGroup(newGroup(g))
	}
	return nil
}

// makeDir creates the directory durably, and removes the spares that an interrupted Format may have
// left. It returns ErrFormatted if there are other files, or a witness.
func (j *Journal) makeDir(t *env.Task) error {
	disk, dir := j.env.Disk, j.cfg.Dir
	names, err := t.List(disk, dir)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("journal: list %s: %w", dir, err)
	}
	if err := checkUnformatted(t, disk, dir, names); err != nil {
		return err
	}
	for _, n := range sortNames(names).spares {
		if err := t.Remove(disk, spareName(dir, n)); err != nil {
			return fmt.Errorf("journal: remove %s: %w", spareName(dir, n), err)
		}
	}
	if err := t.MakeDirs(disk, dir); err != nil {
		return fmt.Errorf("journal: make directory %s: %w", dir, err)
	}
	return nil
}

// CheckUnformatted returns ErrFormatted if the directory `dir` exists and Format would refuse it. It
// changes nothing. If the directory does not exist, CheckUnformatted returns nil without looking for
// a witness, which only Format does.
func CheckUnformatted(t *env.Task, disk env.Disk, dir string) error {
	names, err := t.List(disk, dir)
	switch {
	case errors.Is(err, env.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("journal: list %s: %w", dir, err)
	}
	return checkUnformatted(t, disk, dir, names)
}

// checkUnformatted returns ErrFormatted if there is a witness, or if the names in the journal's
// directory are not all names of spares.
func checkUnformatted(t *env.Task, disk env.Disk, dir string, names []string) error {
	if handle, err := t.Open(disk, witnessName(dir), env.OpenExisting); err == nil {
		handle.Close()
		return fmt.Errorf("%w: %s exists", ErrFormatted, witnessName(dir))
	} else if !errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("journal: open %s: %w", witnessName(dir), err)
	}
	if found := sortNames(names); len(found.files) > 0 || len(found.others) > 0 {
		return fmt.Errorf("%w: directory %s is not empty", ErrFormatted, dir)
	}
	return nil
}
