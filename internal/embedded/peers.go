package embedded

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/durable"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// peerFile keeps what the node knows about the commands of the other nodes. If the file is lost, the node takes those
// that do not answer to have its own commands.
type peerFile struct {
	*replicated.Peers
	name    string
	log     *slog.Logger
	unsaved atomic.Pointer[replicated.Schemas]
	started atomic.Bool // Start has succeeded; a program that it refuses must not be taken for that of other nodes

	mu     sync.Mutex // held while the file is written
	closed bool
}

func openPeerFile(cfg *Config, schema string) *peerFile {
	f := &peerFile{name: filepath.Join(cfg.Dir, "lockstep-commands.json"), log: cfg.Log}
	var known replicated.Schemas
	b, err := os.ReadFile(f.name)
	if err == nil {
		err = json.Unmarshal(b, &known)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Warn("it is not known which commands the nodes that are down can read", "file", f.name, "reason", err)
	}
	f.Peers = replicated.NewPeers(schema, known, func(s replicated.Schemas) { f.unsaved.Store(&s) })
	return f
}

// review saves what the other nodes have announced.
func (f *peerFile) review(n *adapter.Node) {
	n.Do(func(e *engine.Node) { f.Review(e) })
	f.save(false)
}

// save writes the file if it is outdated. After the call with `last`, the directory may belong to another node.
func (f *peerFile) save(last bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s := f.unsaved.Load(); s != nil && f.started.Load() && !f.closed && f.write(*s) == nil { // the next call tries again
		f.unsaved.CompareAndSwap(s, nil)
	}
	f.closed = f.closed || last
}

func (f *peerFile) write(s replicated.Schemas) error {
	b, _ := json.Marshal(s) // it has only numbers and strings
	return durable.WriteFile(f.name, b, 0o600)
}

// unheardPatience is how long a command waits for a node that could not read it, and does not answer. That node, or
// this one, may have started a moment ago.
const unheardPatience = 2 * time.Second

// refusals follows the attempts to propose one command.
type refusals struct {
	last  error     // why another node cannot read the command; nil if the last attempt had no such problem
	since time.Time // of the first refusal
}

// final reports whether an answer refuses the command for good.
func (r *refusals) final(a replicated.Answer) bool {
	if r.last = a.Err; r.last == nil {
		return false
	}
	if r.since.IsZero() {
		r.since = time.Now()
	}
	return !a.Unheard || time.Since(r.since) >= unheardPatience
}
