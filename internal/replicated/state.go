package replicated

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stable"
)

// The kinds of entries.
const (
	plainCommand byte = iota + 1
	commandWithID
	newRules
	stampedCommand
	timedCommand
	clockTick
)

// state is a user's state with what belongs to it on every replica. It implements memstate.State.
type state[S State[C, R], C, R any] struct {
	kind   *Kind[S, C, R]
	user   S
	rules  int  // version of the rules that apply now
	exact  bool // the state has switched to the exact encoding
	once   once
	access *access // that of the Machine
}

// Apply implements memstate.State. It panics if this program cannot apply an entry, so that the replica
// is taken out of service: if it skipped the entry, it would differ from the others.
func (s *state[S, C, R]) Apply(e machine.Entry) machine.Result {
	kind, data := e.Data[0], e.Data[1:]
	switch kind {
	case plainCommand:
		return machine.Result{Data: s.apply(data)}
	case commandWithID:
		return machine.Result{Data: s.applyUnstamped(data)}
	case stampedCommand:
		return machine.Result{Data: s.applyStamped(e.Index, data)}
	case timedCommand:
		return machine.Result{Data: s.applyTimed(e.Index, data)}
	case clockTick:
		s.applyTick(data)
		return machine.Result{}
	case newRules:
		s.upgrade(data)
		return machine.Result{}
	}
	panic(fmt.Sprintf("lockstep: another version of this program has written an entry of kind %d; update this node", kind))
}

// apply applies an encoded command, and returns the encoded result.
func (s *state[S, C, R]) apply(command []byte) []byte {
	var c C
	if err := s.kind.commands.Decode(command, &c); err != nil {
		panic(fmt.Sprintf("lockstep: this version of the program cannot read a command: %v", err))
	}
	if s.kind.Before != nil {
		s.kind.Before(s.user, c)
	}
	r, err := s.user.Apply(c)
	if s.kind.After != nil {
		s.kind.After(s.user, c, r, err)
	}
	if err != nil {
		return appendRefusal([]byte{refused}, err)
	}
	b, err := s.resultCodec().Append([]byte{accepted}, &r)
	if err != nil {
		panic(fmt.Sprintf("lockstep: the result of Apply cannot be encoded: %v", err))
	}
	return b
}

func (s *state[S, C, R]) upgrade(data []byte) {
	s.exact = s.exact || bytes.Equal(data, exactEntry[1:])
	v, _ := binary.Uvarint(data)
	version := int(v)
	if version > s.kind.version {
		panic(fmt.Sprintf("lockstep: the cluster uses version %d of the state's rules, and this program knows version %d (Config.Version); update this node", version, s.kind.version))
	}
	// If two nodes have noticed at the same time that all nodes know the version, the second entry does nothing.
	for s.rules < version {
		s.rules++
		if u, ok := any(s.user).(upgrader); ok {
			u.Upgrade(s.rules)
		}
	}
}

// Save implements memstate.State.
func (s *state[S, C, R]) Save(dst []byte) []byte {
	return s.kind.appendUser(s.saveRest(dst), s.user, s.exact)
}

// saveRest appends everything except the user's state.
func (s *state[S, C, R]) saveRest(dst []byte) []byte {
	return s.once.save(s.appendRules(append(dst, s.once.format())))
}

func (k *Kind[S, C, R]) appendUser(dst []byte, user S, exact bool) []byte {
	var err error
	if k.own {
		var b []byte
		b, err = any(user).(ownEncoding).MarshalBinary()
		dst = append(dst, b...)
	} else {
		dst, err = k.saving(user, exact).Append(dst, &user)
	}
	if err != nil {
		panic(fmt.Sprintf("lockstep: the state cannot be encoded: %v", err))
	}
	return dst
}

var errSaved = errors.New("lockstep: the saved state has another format")

// Load implements memstate.State.
func (s *state[S, C, R]) Load(b []byte) error {
	rules, rest, err := s.once.load(b)
	if err != nil {
		return err
	}
	version, _ := binary.Uvarint(rules)
	if s.rules = int(version); s.rules > s.kind.version {
		return fmt.Errorf("lockstep: the state follows version %d of its rules, and this program knows version %d (Config.Version); update this node", s.rules, s.kind.version)
	}
	s.exact = saysExact(rules)
	if s.kind.own {
		return any(s.user).(ownEncoding).UnmarshalBinary(rest) // it may need what the first state has
	}
	return s.loadUser(rest)
}

// Fingerprint implements memstate.State.
func (s *state[S, C, R]) Fingerprint() uint64 {
	h := fnv.New64a()
	if f, ok := any(s.user).(fingerprinter); ok {
		b := binary.AppendUvarint(s.once.save(nil), uint64(s.rules))
		_, _ = h.Write(binary.LittleEndian.AppendUint64(b, f.Fingerprint())) // writing to a hash never fails
	} else if s.kind.own {
		_, _ = h.Write(s.Save(nil)) // writing to a hash never fails
	} else {
		// The plain encoding leaves out the capacities of slices, which the user's method Snapshot may change.
		_, _ = h.Write(s.saveRest(nil))
		if _, err := s.kind.states.Write(h, &s.user); err != nil && !errors.Is(err, stable.ErrCycle) {
			panic(fmt.Sprintf("lockstep: the state cannot be encoded: %v", err))
		}
	}
	return h.Sum64()
}
