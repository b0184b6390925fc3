package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ErrFormatted is returned by Format if the directory belongs to a node already.
var ErrFormatted = errors.New("engine: the data directory is formatted already")

// FormatMode is the reason why a data directory is formatted.
type FormatMode uint8

const (
	// FormatFirst is for a node of a new cluster. The node gets the replicas that the topology
	// places on it, and these replicas may vote at once.
	FormatFirst FormatMode = iota
	// FormatReplace is for the new disk of a node that lost its old one. The votes and entries of
	// its replicas are lost, so these replicas could break promises to their groups, for example
	// vote twice in a term. Therefore the node begins without replicas, and asks each group for a
	// new replica, which gets a fresh id.
	FormatReplace
	// FormatJoin is for a node that joins a managed cluster. The node must have been announced to
	// the cluster (metadata.RegisterNode). It begins without replicas. First it asks for a replica of
	// the metadata group.
	FormatJoin
)

// Format prepares an empty data directory for a node. With FormatFirst, the node gets the replicas
// that the topology places on it. Format writes the journal last. It refuses a directory that has files
// of groups but no journal: either an earlier call was interrupted, or the node has lost its journal.
func Format(t *env.Task, e env.Env, cfg Config, mode FormatMode) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	// This check must come first. If the journal has lost files, the node may still recover or report
	// the loss. An empty log for one of its partitions would hide it.
	switch err := journal.CheckUnformatted(t, e.Disk, cfg.Journal.Dir); {
	case errors.Is(err, journal.ErrFormatted):
		return fmt.Errorf("%w (%w)", ErrFormatted, err)
	case err != nil:
		return fmt.Errorf("engine: format: %w", err)
	}
	var tasks env.Tasks // of the state machines
	defer tasks.Stop()
	var genesis []journal.Genesis
	partitions, err := formatted(&cfg, mode)
	if err != nil {
		return err
	}
	removeEmptyGroups(t, e.Disk)
	for _, p := range partitions {
		id := p.on(cfg.Node)
		if id == 0 && !cfg.Topology.managed() {
			continue
		}
		if err := t.MakeDirs(e.Disk, machineDir(p.Group)); err != nil {
			// After an error, MakeDirs must be called again for the same directory, or the
			// directory must be removed. The next Format may begin with the directory of another
			// group. So this directory is removed here. If the directory is not empty, Remove
			// returns an error, and the directory stays.
			_ = t.Remove(e.Disk, machineDir(p.Group))
			_ = t.Remove(e.Disk, groupsDir)
			return fmt.Errorf("engine: format group %d: %w", p.Group, err)
		}
		switch err := formatLog(t, e, &tasks, &cfg, p); {
		case errors.Is(err, wal.ErrFormatted), errors.Is(err, wal.ErrForeign):
			return fmt.Errorf("%w: there are files of group %d but no journal: a format was interrupted, or the journal was lost; "+
				"move %s away if nothing in it is needed", ErrFormatted, p.Group, machineDir(p.Group))
		case err != nil:
			return fmt.Errorf("engine: format group %d: %w", p.Group, err)
		}
		if p.Unreplicated {
			continue
		}
		if mode != FormatFirst {
			id = 0
		}
		genesis = append(genesis, journal.Genesis{Group: p.Group, Replica: id})
	}
	return journal.Format(t, e, cfg.Journal, identity(&cfg), genesis)
}

// removeEmptyGroups removes the empty directories that an interrupted Format has left. A sync may have
// failed before the interruption, so that no later sync makes the name of their parent durable. MakeDirs
// creates the parent again if nothing is left in it.
func removeEmptyGroups(t *env.Task, disk env.Disk) {
	names, err := t.List(disk, groupsDir)
	if err != nil {
		return
	}
	for _, name := range names {
		dir := groupsDir + "/" + name
		if in, err := t.List(disk, dir); err == nil && len(in) == 0 {
			_ = t.Remove(disk, dir)
		}
	}
}

// formatted returns the partitions for which Format may create files. In a managed cluster, the
// result has only the metadata group. In a static cluster, the result has every partition, and
// Format skips those that have no replica on this node. The function returns an error if the
// topology does not allow this mode for the node.
func formatted(cfg *Config, mode FormatMode) (out []*Partition, err error) {
	first := slices.ContainsFunc(cfg.Topology.Metadata, func(r ReplicaInfo) bool { return r.Node == cfg.Node })
	switch managed := cfg.Topology.managed(); {
	case managed && mode == FormatFirst && !first:
		return nil, fmt.Errorf("%w: node %d is not in Topology.Metadata, so it is none of the first nodes; format it to join", ErrConfig, cfg.Node)
	case managed && mode == FormatJoin && first:
		return nil, fmt.Errorf("%w: node %d is in Topology.Metadata, so it is one of the first nodes; format it as that, or to replace a lost disk", ErrConfig, cfg.Node)
	case managed:
		return []*Partition{metadataSpec(&cfg.Topology)}, nil
	case mode == FormatJoin:
		return nil, fmt.Errorf("%w: nodes join a managed cluster only, and Topology.Metadata is empty", ErrConfig)
	}
	for i := range cfg.Topology.Partitions {
		out = append(out, &cfg.Topology.Partitions[i])
	}
	return out, nil
}

// formatLog creates the files of a partition that has no records yet.
func formatLog(t *env.Task, e env.Env, tasks *env.Tasks, cfg *Config, p *Partition) error {
	if p.Unreplicated {
		return formatUnreplicated(t, e, tasks, cfg, p)
	}
	return formatMachine(t, e, tasks, cfg, p)
}

func formatMachine(t *env.Task, e env.Env, tasks *env.Tasks, cfg *Config, p *Partition) error {
	var failed error
	m := newMachine(cfg, MachineSpec{
		Env: e, Tasks: tasks, Partition: *p, Dir: machineDir(p.Group),
		Fail: func(err error) { failed = err },
	}, wal.Config{})
	defer m.Close()
	f, ok := m.(machine.Formatter)
	if !ok {
		return nil
	}
	err := t.AwaitError(func(done func(error)) { f.Format(replica.GenesisMeta(members(p)), done) })
	return errors.Join(err, failed)
}

// newMachine makes the state machine of a partition. The parameter `log` is the configuration for a
// log of records. The state machines of package memstate use only the field log.OnRepaired.
func newMachine(cfg *Config, spec MachineSpec, log wal.Config) machine.StateMachine {
	if cfg.Topology.managed() && spec.Partition.Group == metadataGroup {
		return newStateMachine(cfg, spec, log.OnRepaired)
	}
	if spec.Partition.Groups {
		return memstate.New(spec.Env, spec.Tasks, memstate.Config[*groups.State]{
			Dir: spec.Dir, New: groups.NewState, OnRepaired: log.OnRepaired, GoOnAfterDifference: true,
		}, spec.Fail)
	}
	if cfg.NewMachine != nil {
		return cfg.NewMachine(spec)
	}
	return wal.New(spec.Env, spec.Tasks, placed(cfg, &spec.Partition, log), spec.Fail)
}

// placed returns a copy of a log's configuration, completed with the directory and the initial
// settings of a partition.
func placed(cfg *Config, p *Partition, log wal.Config) wal.Config {
	log.Dir, log.Genesis, log.TailBytes = machineDir(p.Group), cfg.Log, cfg.LogTailBytes
	log.Genesis.RetentionBytes, log.Genesis.RetentionMs = p.RetentionBytes, p.RetentionMs
	log.Genesis.MaxBatchBytes = formattedBatchBytes
	if cfg.Topology.managed() {
		log.Genesis = firstSettings
		if p.Unreplicated {
			log.Genesis.MaxBatchBytes = mostBatchBytes
		}
	}
	log.RetainsGenesis = !cfg.Topology.managed()
	return log
}

func identity(cfg *Config) journal.Identity {
	return journal.Identity{Cluster: cfg.Cluster, Node: cfg.Node}
}
