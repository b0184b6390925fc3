package adapter

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/internal/durable"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Beside its data directory, a node of package lockstep has files whose names end like this.
const (
	noteEnding       = ".lockstep.yaml"   // the note
	restoringEnding  = ".restoring"       // the data directory, until Restore has completed it
	recoveringEnding = ".recovering"      // the data directory, from the decision to recover until the next start
	recoveredEnding  = ".before-recovery" // the same after that start; nothing reads it
)

// note describes a node, for its next start and for "adapter recover". It is no configuration file, so that
// "adapter serve" refuses it.
type note struct {
	Program    Config       `yaml:"program"`
	GivenUp    []string     `yaml:"givenUp,omitempty"`
	ReplacedBy uint64       `yaml:"replacedBy,omitempty"` // id of the cluster that has replaced this one
	Token      clusterToken `yaml:"token,omitempty"`
}

// remember writes the note, unless it is up to date.
func (c *Config) remember(replacedBy uint64) error {
	n := note{
		Program: Config{
			Cluster: c.Cluster, Node: c.Node, Nodes: c.Nodes, FirstNodes: c.FirstNodes, TLS: c.TLS, Tuning: c.Tuning,
		},
		GivenUp: c.states.givenUp, ReplacedBy: replacedBy, Token: c.states.token,
	}
	dir, err := os.Getwd()
	if err == nil {
		_ = n.Program.TLS.resolve(dir) // the node itself reports a name that cannot be used
	}
	n.Program.Data = filepath.Base(c.Data)
	b, err := yaml.Marshal(&n)
	if err != nil {
		return err
	}
	b = append([]byte("# Package lockstep writes this file when it starts the node.\n"), b...)
	if was, err := os.ReadFile(c.Data + noteEnding); err == nil && bytes.Equal(was, b) {
		return nil
	}
	if err := durable.MkdirAll(filepath.Dir(c.Data)); err != nil {
		return inputf("data: %w", err)
	}
	return durable.WriteFile(c.Data+noteEnding, b, 0o600)
}

// readNote returns the note of a data directory, or nil if it is missing or damaged.
func readNote(data string) *note {
	var n note
	if b, err := os.ReadFile(data + noteEnding); err != nil || yaml.Unmarshal(b, &n) != nil || len(n.Program.FirstNodes) == 0 {
		return nil
	}
	return &n
}

// identify returns the cluster and the node to which the journal in a data directory belongs.
func identify(data string) (id journal.Identity, found bool) {
	dir := filepath.Join(data, engine.DefaultConfig().Journal.Dir)
	names := []string{dir + ".witness"}
	files, _ := os.ReadDir(dir) // the witness may be enough
	for _, f := range files {
		names = append(names, filepath.Join(dir, f.Name()))
	}
	for _, name := range names {
		f, err := os.Open(name)
		if err != nil {
			continue
		}
		if info, err := f.Stat(); err == nil {
			id, found = journal.Identify(f, info.Size(), name)
		}
		if _ = f.Close(); found {
			break
		}
	}
	return id, found
}

// recall sets Cluster and FirstNodes to those of the data directory. It returns nil if the directory is empty, or
// if the engine has to say what is wrong with it.
func (c *Config) recall(ctx context.Context) (*note, error) {
	id, found := identify(c.Data)
	if !found || uint64(id.Node) != c.Node {
		return nil, nil
	}
	c.Cluster = id.Cluster
	if n := readNote(c.Data); n != nil && n.Program.Cluster == c.Cluster && n.Program.Node == c.Node {
		c.FirstNodes, c.states.givenUp = n.Program.FirstNodes, n.GivenUp
		c.states.token = n.Token
		return n, nil
	}
	// The release 741a8ce1 wrote no note, and the list may have got longer since.
	r, err := c.remains(ctx)
	if errors.Is(err, ErrInput) || ctx.Err() != nil {
		return nil, err
	} else if err != nil {
		return nil, nil
	}
	c.FirstNodes = knownOf(c.FirstNodes, c.Node, &r)
	if told := *c; told.findCluster(ctx) && told.Cluster == c.Cluster && len(told.FirstNodes) < len(c.FirstNodes) {
		c.FirstNodes = told.FirstNodes
	}
	return &note{}, nil
}

// knownOf returns the listed nodes without the last ones, of which the directory has never heard.
func knownOf(listed []uint64, self uint64, r *engine.Remains) []uint64 {
	if _, registered := r.Cluster.Node(env.NodeID(self)); !registered {
		return listed
	}
	for i, id := range slices.Backward(listed) {
		if _, known := r.Cluster.Node(env.NodeID(id)); known || slices.Contains(r.Copies[0].Others, env.NodeID(id)) {
			return listed[:i+1]
		}
	}
	return listed
}

// LoadDirectory returns the configuration with which Recover works on the directory of a node of package lockstep:
// its Config.Dir. Its errors match ErrInput.
func LoadDirectory(dir string) (Config, error) {
	if _, inside := identify(dir); inside && filepath.Base(filepath.Clean(dir)) == replicated.DataDir {
		dir = filepath.Dir(filepath.Clean(dir))
	}
	data := filepath.Join(dir, replicated.DataDir)
	id, found := identify(data)
	if !found {
		id, found = identify(data + recoveringEnding)
	}
	if !found {
		return Config{}, inputf("%s is not the directory of a node of package lockstep, or its journal is lost: name the program's Config.Dir, which contains \"data\"", dir)
	}
	node := uint64(id.Node)
	c := Config{Nodes: []NodeConfig{{ID: node}}, FirstNodes: []uint64{node}}
	if n := readNote(data); n != nil && n.Program.Node == node {
		c = n.Program
	}
	c.Cluster, c.Node, c.Data, c.StateTopic = id.Cluster, node, data, replicated.Topic
	return c, nil
}

// remains describes the data directory of a stopped node. It needs no state type of the user.
func (c *Config) remains(ctx context.Context) (r engine.Remains, err error) {
	onlyLook := errors.New("nothing is to be changed")
	refuse := func(engine.Remains) error { return onlyLook }
	cfg := c.Engine()
	if c.StateTopic != "" {
		cfg = c.opaque(nil)
	}
	err = onDiskUntil(ctx, c.Data, func(e env.Env, done func(error)) (stop func()) {
		return engine.TakeOver(e, cfg, refuse, func(found engine.Remains, err error) {
			r = found
			done(err)
		})
	})
	if errors.Is(err, onlyLook) {
		err = nil
	}
	return r, err
}

// opaque returns a configuration of the engine that needs no type of the user. A checkpoint then has the bytes in
// `saved`, which has an element for each partition. If that is nil, the checkpoint has the bytes of the one before.
func (c *Config) opaque(saved [][]byte) engine.Config {
	e := c.Engine()
	e.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
		var replacement []byte
		if number := int(s.Partition.Partition); number < len(saved) {
			replacement = saved[number]
		}
		fresh := func() *opaqueState { return &opaqueState{saved: replacement} }
		return memstate.New(s.Env, s.Tasks, memstate.Config[*opaqueState]{Dir: s.Dir, New: fresh}, s.Fail)
	}
	return e
}

// opaqueState stands for a state of an unknown type.
type opaqueState struct {
	saved   []byte
	skipped int // number of commands that it could not apply
}

func (s *opaqueState) Apply(machine.Entry) machine.Result { s.skipped++; return machine.Result{} }
func (s *opaqueState) Fingerprint() uint64                { return 0 }

func (s *opaqueState) Load(b []byte) error {
	if s.saved == nil {
		s.saved = b
	}
	return nil
}

func (s *opaqueState) Save(dst []byte) []byte {
	if s.skipped > 0 {
		panic(fmt.Sprintf("adapter: a checkpoint would lack %d commands", s.skipped))
	}
	return append(dst, s.saved...)
}
