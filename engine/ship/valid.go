package ship

import (
	"errors"
	"fmt"
	"slices"
)

// Check returns an error if the state of a transfer contradicts itself, which is a bug of this package. It is a hook for tests
// and for the simulator.
func (s *Ship) Check() error {
	for _, x := range s.transfers {
		if err := x.valid(); err != nil && !s.closed {
			return fmt.Errorf("ship: the transfer into %s: %w", x.at.dir, err)
		}
	}
	return nil
}

// valid checks the invariants of a running transfer:
//
//  1. No other transfer writes to its files, and no complete one still relies on them.
//  2. It has reused no more bytes than it has staged, and has staged no more than the snapshot lacks.
//  3. Its files hold no more than the window, and only the first transfer for the same files runs.
//  4. The pieces of each download follow each other up to the next one to request, and fit into the window.
//  5. A download that waits for a piece has a source and a timer, so that it cannot wait for ever.
func (x *transfer) valid() error {
	s := x.s
	switch {
	case slices.ContainsFunc(s.transfers, func(o *transfer) bool { return o != x && o.at.same(x.at) }),
		slices.ContainsFunc(s.staged, func(g *Staged) bool { return g.at.same(x.at) }):
		return errors.New("invariant 1: its files are used twice")
	case x.resumed < 0 || x.resumed > x.bytes || (x.admitted && x.had+x.bytes > x.total):
		return fmt.Errorf("invariant 2: %d bytes are staged, %d of them reused, and the state machine has %d of %d", x.bytes, x.resumed, x.had, x.total)
	case x.window.free < 0 || x.window.free > s.cfg.Window || slices.Contains(s.transfers, x.next):
		return fmt.Errorf("invariant 3: %d pieces of the window are free", x.window.free)
	}
	for _, d := range x.fetching {
		next := d.next
		for _, p := range slices.Backward(d.pieces) {
			if next -= int64(p.count); p.off != next || len(d.pieces) > s.cfg.Window {
				return fmt.Errorf("invariant 4: %q has a piece at %d instead of %d, among %d", d.file.Name, p.off, next, len(d.pieces))
			}
		}
		waits := d.err == nil && slices.ContainsFunc(d.pieces, func(p *piece) bool { return p.data == nil })
		if waits && (d.timer == nil || d.current >= len(d.sources)) {
			return fmt.Errorf("invariant 5: %q waits for source %d of %d; has a timer: %v", d.file.Name, d.current, len(d.sources), d.timer != nil)
		}
	}
	return nil
}
