package replicated

import (
	"errors"
	"fmt"
	"maps"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/stable"
)

// A replica that cannot read a command is out of service for good, because the command stays in the log. So each node
// announces the schema of its commands (engine.Config.Program), and the node that proposes a command first checks it
// against the schemas of the others.

// ErrUnreadable is lockstep.ErrUnreadable.
var ErrUnreadable = errors.New("lockstep: not every node can read the command")

// Schemas has the schema that each node has announced last. It outlives the process, because a node that is down
// cannot be asked. The key 0 stands for the nodes that have never announced one: it has the last schema that all nodes
// had in common, or else the first one of this node.
type Schemas map[env.NodeID]string

// Peers is what one node knows about the commands that the others can read. Only its event loop may use it.
type Peers struct {
	own     string
	known   Schemas // replaced, and never changed
	changed func(Schemas)
	parsed  map[string]stable.Schema
}

// Schema returns the value for engine.Config.Program.
func (k *Kind[S, C, R]) Schema() string { return k.commands.Schema() }

// NewPeers returns the value for Kind.Peers. The function `changed` gets what the next process of the node needs as
// `known`, whenever that has changed. For the first process, `known` is nil.
func NewPeers(own string, known Schemas, changed func(Schemas)) *Peers {
	p := &Peers{own: own, known: known, changed: changed, parsed: map[string]stable.Schema{}}
	if known[0] == "" {
		p.learn(0, own)
	}
	return p
}

func (p *Peers) learn(node env.NodeID, schema string) {
	if p.known[node] != schema {
		next := Schemas{}
		maps.Copy(next, p.known)
		next[node], p.known = schema, next
		p.changed(next)
	}
}

// Review notes what the other nodes have announced, and reports whether all of them have the schema of this one.
func (p *Peers) Review(n *engine.Node) (equal bool) {
	equal = true
	for peer := range n.PeerPrograms {
		if peer.Program != "" {
			p.learn(peer.Node, peer.Program)
		}
		equal = equal && peer.Program == p.own
	}
	if equal && n.KnowsCluster() {
		p.learn(0, p.own)
	}
	return equal
}

// schemaOf returns the schema of another node, or nil if it is that of this node or cannot be used.
func (p *Peers) schemaOf(node env.NodeID) stable.Schema {
	text, known := p.known[node]
	if !known {
		text = p.known[0]
	}
	if text == p.own {
		return nil
	}
	s, done := p.parsed[text]
	if !done {
		s, _ = stable.ParseSchema(text) // such a node is like one of a release that announces none
		p.parsed[text] = s
	}
	return s
}

// Unreadable returns the answer to a proposal, and true, if another node cannot read its entry. It must be called
// on the event loop.
func (k *Kind[S, C, R]) Unreadable(n *engine.Node, entry []byte) (Answer, bool) {
	if k.Peers == nil || k.Peers.Review(n) {
		return Answer{}, false
	}
	var command *C
	for peer := range n.PeerPrograms {
		s := k.Peers.schemaOf(peer.Node)
		if s == nil {
			continue
		}
		if command == nil {
			command = new(C)
			if err := k.decodeEntry(entry, command); err != nil {
				return Answer{Code: engine.InvalidRecord, Err: err}, true
			}
		}
		if err := k.commands.Fits(command, s); err != nil {
			who := "runs another program"
			if !peer.Heard {
				who = "does not answer, and last ran another program"
			}
			err = fmt.Errorf("%w: node %d %s: %w; update that node first, or remove it from the cluster", ErrUnreadable, peer.Node, who, err)
			return Answer{Code: engine.InvalidRecord, Err: err, Unheard: !peer.Heard}, true
		}
	}
	return Answer{}, false
}

// decodeEntry decodes what Command has encoded. It fails if a type that encodes itself refuses its own bytes.
func (k *Kind[S, C, R]) decodeEntry(entry []byte, c *C) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v", v)
		}
		if err != nil {
			err = fmt.Errorf("%w: this program cannot read it: %w", ErrUnreadable, err)
		}
	}()
	data := entry[1:]
	if entry[0] == commandWithID {
		_, data = cut(data)
	}
	return k.commands.Decode(data, c)
}

// CheckOwn returns an error if this program cannot read its own entry, because a type that encodes itself refuses its
// bytes. Such a command would take all copies out of service.
func (k *Kind[S, C, R]) CheckOwn(entry []byte) error {
	if !k.commands.CallsUser() {
		return nil
	}
	return k.decodeEntry(entry, new(C))
}
