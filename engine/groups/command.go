package groups

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// command is a change of a State. The coordinator checks each command before it proposes it, so
// apply cannot fail.
type command interface {
	apply(s *State)
	write(w *writer)
}

// These are the kinds of commands. The first byte of an encoded command is its kind.
const (
	kindPut     = 1
	kindCommit  = 2
	kindForget  = 3
	kindDelete  = 4
	kindReshape = 5
	kindDepart  = 6
	// kindExpiring is a commit whose offsets have the field ExpiresMs. Nodes of the release 8fbb8ade do
	// not know it.
	kindExpiring = 7

	kindHold = 8
	kindMark = 9
)

// put creates a group of the classic protocol. If the group exists, the command replaces everything
// except the committed offsets.
type put struct{ group *Group }

func (c put) apply(s *State) {
	next := *c.group
	next.Offsets = nil
	if was := s.groups[next.ID]; was != nil {
		next.Offsets = was.Offsets
	}
	s.set(&next)
}

func (c put) write(w *writer) {
	w.b = append(w.b, kindPut)
	w.group(c.group)
}

// commit stores offsets of a group. The group need not exist, because consumers without a group
// protocol may commit offsets too.
type commit struct {
	group   string
	nowMs   int64
	offsets []Offset
}

func (c commit) apply(s *State) {
	s.store(c.group, c.nowMs, c.offsets...)
	for i := range c.offsets {
		s.pending.drop(c.group, &c.offsets[i])
	}
}

// store sets offsets of a group, and creates the group if it does not exist.
func (s *State) store(group string, nowMs int64, offsets ...Offset) {
	g := s.groups[group]
	if g == nil {
		g = &Group{ID: group, EmptySinceMs: nowMs}
		s.set(g)
	}
	for _, o := range offsets {
		i, found := g.find(o.Topic, o.Partition)
		if !found {
			g.Offsets = slices.Insert(g.Offsets, i, Offset{})
		}
		g.Offsets[i] = o
	}
}

func (c commit) write(w *writer) {
	kind := byte(kindCommit)
	if w.expires = slices.ContainsFunc(c.offsets, func(o Offset) bool { return o.ExpiresMs != 0 }); w.expires {
		kind = kindExpiring
	}
	w.b = append(w.b, kind)
	w.text(c.group)
	w.number(c.nowMs)
	w.offsets(c.offsets)
	w.expires = false
}

// forget removes offsets of a group.
type forget struct {
	group   string
	offsets []Offset // only Topic and Partition are used
}

func (c forget) apply(s *State) {
	g := s.groups[c.group]
	for i := range c.offsets {
		s.pending.drop(c.group, &c.offsets[i])
		if g == nil {
			continue
		}
		if at, found := g.find(c.offsets[i].Topic, c.offsets[i].Partition); found {
			g.Offsets = slices.Delete(g.Offsets, at, at+1)
		}
	}
}

func (c forget) write(w *writer) {
	w.b = append(w.b, kindForget)
	w.text(c.group)
	w.offsets(c.offsets)
}

// remove deletes a group with its offsets.
type remove struct{ group string }

func (c remove) apply(s *State) {
	if s.groups[c.group] != nil {
		s.ids.Remove(c.group)
	}
	delete(s.groups, c.group)
	s.pending.set(c.group, nil)
}

func (c remove) write(w *writer) {
	w.b = append(w.b, kindDelete)
	w.text(c.group)
}

// depart records that a member has left its group or was removed, so that a new coordinator does
// not wait for this member. The list of members itself does not show this yet, because it changes
// only at the end of the rebalance, by a command `put`.
type depart struct{ group, member string }

func (c depart) apply(s *State) {
	g := s.groups[c.group]
	if g == nil {
		return
	}
	if i := slices.IndexFunc(g.Members, func(m Member) bool { return m.ID == c.member }); i >= 0 {
		g.Members[i].SessionMs = 0 // a new coordinator then removes the member at once
	}
}

func (c depart) write(w *writer) {
	w.b = append(w.b, kindDepart)
	w.text(c.group)
	w.text(c.member)
}

// encode puts changes from the beginning of a batch into one entry, as many as fit into `limit`
// bytes. The first change is in the entry even if it is too large. encode returns the entry and the
// number of changes in it.
func encode(batch []change, limit int) (entry []byte, n int) {
	w := writer{b: []byte{commandVersion}}
	for i := range batch {
		end := len(w.b)
		batch[i].command.write(&w)
		if len(w.b) > limit && i > 0 {
			return w.b[:end], i
		}
	}
	return w.b, len(batch)
}

// decode reads what encode has written.
func decode(b []byte) (commands []command, err error) {
	if b[0] != commandVersion {
		return nil, fmt.Errorf("%w: version %d", ErrCommand, b[0])
	}
	r := reader{Reader: varints.Reader{B: b[1:]}}
	for len(r.B) > 0 && !r.Bad {
		var c command
		switch kind := r.Byte(); kind {
		case kindPut:
			c = put{r.group()}
		case kindCommit, kindExpiring:
			r.expires = kind == kindExpiring
			c = commit{r.text(), r.Varint(), r.offsets()}
			r.expires = false
		case kindForget:
			c = forget{r.text(), r.offsets()}
		case kindDelete:
			c = remove{r.text()}
		case kindReshape:
			c = r.reshape()
		case kindDepart:
			c = depart{r.text(), r.text()}
		case kindHold:
			c = hold{r.text(), r.transactional(), r.offsets()}
		case kindMark:
			c = r.mark()
		default:
			return nil, fmt.Errorf("%w: kind %d", ErrCommand, kind)
		}
		commands = append(commands, c)
	}
	return commands, r.end()
}
