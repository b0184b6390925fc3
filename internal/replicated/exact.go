package replicated

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/stable"
)

// The states and journals of release 741a8ce1 have neither the exact encoding of package stable, nor time zones. So a
// state begins with the plain encoding, and all copies switch at an entry of the log.

// exactEntry is the entry of the switch. To release 741a8ce1 it says that version 0 of the rules applies, which does
// nothing. So it does not stand in the way of a rollback.
var exactEntry = []byte{newRules, 0, 1}

// appendRules appends the version of the rules. After the switch, the number ends with a needless 0, which
// release 741a8ce1 reads as well.
func (s *state[S, C, R]) appendRules(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(s.rules))
	if s.exact {
		dst[len(dst)-1] |= 0x80
		dst = append(dst, 0)
	}
	return dst
}

// saysExact reports whether appendRules has written the number after the switch.
func saysExact(number []byte) bool { return len(number) > 1 && number[len(number)-1] == 0 }

// saving returns the codec that saves a user's state. A cycle of maps needs the exact encoding even before the switch.
// That harms no node of release 741a8ce1, which cannot save such a state itself.
func (k *Kind[S, C, R]) saving(user S, exact bool) *stable.Codec[S] {
	c := k.states.Warning(k.Warn)
	if exact || k.states.HasCycle(&user) {
		return c.Exact()
	}
	return c
}

// loadUser replaces the first state by a saved one.
func (s *state[S, C, R]) loadUser(b []byte) error {
	first := s.user
	if !s.exact { // a node that stops at once saves the first state before the switch
		if plain, err := s.kind.states.Append(nil, &first); err == nil && bytes.Equal(plain, b) {
			return nil
		}
	}
	err := s.kind.states.Exact().Decode(b, &s.user)
	stable.CopyLeftOut(&s.user, &first)
	return err
}

// switchToExact proposes the switch if it is due. It is called before each command, so that no command of a new cluster
// is saved with the plain encoding.
func (k *Kind[S, C, R]) switchToExact(n *engine.Node, g env.GroupID) {
	m, ok := n.Machine(g).(*Machine[S, C, R])
	if ok && n.Ready() && m.State() != nil && !m.State().exact && !m.switching {
		m.switching = true
		n.Execute(g, exactEntry, switchPatience, func(engine.ProposeResponse) { m.switching = false })
	}
}

const switchPatience = time.Second

// resultCodec returns the codec for the results of the next command.
func (s *state[S, C, R]) resultCodec() *stable.Codec[R] {
	if s.exact && s.kind.results.HasTimes() {
		return s.kind.results.WithZones()
	}
	return s.kind.results
}

// Warnings names the fields of which something is lost whatever their values are.
func (k *Kind[S, C, R]) Warnings() []string {
	return slices.Concat(k.states.Warnings(), k.commands.Warnings(), k.results.Warnings())
}
