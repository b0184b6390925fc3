package replicated

import (
	"fmt"
	"io"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// stream is memstate.Config.Stream.
func (s *state[S, C, R]) stream(ready func(write func(io.Writer) error, end func())) {
	var rest []byte
	var exact bool
	s.freeze(false, func() { rest, exact = s.saveRest(nil), s.exact }, func(user func() S, end func()) {
		ready(func(w io.Writer) error {
			u := user()
			if _, err := w.Write(rest); err != nil {
				return err
			}
			err := s.kind.writeUser(w, u, exact)
			if _, snapshots := any(u).(snapshotter[S]); err != nil && !snapshots {
				return fmt.Errorf("%w: %w", machine.ErrBroken, err) // only a snapshot that cannot be saved ends the node
			}
			return err
		}, end)
	})
}

// freeze keeps the user's state as it is now, for work in the background. It calls ready on the event loop. The
// work gets the state from the function `user`, and `end` must be called on the event loop after it. Commands wait
// until then, unless the state has the method Snapshot: then they wait only for that method. The function `first`
// is called in the background, before any command is applied. If the work changes the state, no read runs beside it.
func (s *state[S, C, R]) freeze(changes bool, first func(), ready func(user func() S, end func())) {
	user := s.user
	source, snapshots := any(user).(snapshotter[S])
	if !snapshots {
		s.access.add(changes, func(end func()) { ready(func() S { first(); return user }, end) })
		return
	}
	// Snapshot may change the state, for example to mark what is shared from now on.
	s.access.add(true, func(end func()) {
		var failure error
		s.access.background(func() {
			defer func() {
				if v := recover(); v != nil {
					failure = stack.Recovered(v)
				}
			}()
			first()
			user = source.Snapshot()
		}, func() {
			end()
			ready(func() S {
				if failure != nil {
					panic(failure)
				}
				return user
			}, func() {})
		})
	})
}

func (k *Kind[S, C, R]) writeUser(w io.Writer, user S, exact bool) error {
	if k.own {
		b, err := any(user).(ownEncoding).MarshalBinary()
		if err == nil {
			_, err = w.Write(b)
		}
		return err
	}
	_, err := k.saving(user, exact).Write(w, &user)
	return err
}
