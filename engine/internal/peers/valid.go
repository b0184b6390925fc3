package peers

import (
	"errors"
	"fmt"
	"slices"
)

// Check returns an error if the table contradicts itself, which is a bug. It is a hook for tests.
func (t *Table) Check() error {
	if err := t.valid(); err != nil {
		return fmt.Errorf("peers: %w", err)
	}
	return nil
}

// valid must return nil after each event.
func (t *Table) valid() error {
	for i, p := range t.peers {
		if i > 0 && t.peers[i-1].id >= p.id {
			return fmt.Errorf("node %d follows on node %d", p.id, t.peers[i-1].id)
		}
		if err := p.valid(); err != nil {
			return fmt.Errorf("node %d: %w", p.id, err)
		}
	}
	u := &t.unknown
	l := &t.links
	switch {
	case u.process.known || u.disconnected || u.announcement.note != nil || u.link.seen != 0 || u.link.doubted != 0:
		return errors.New("the record that stands for unknown nodes was changed")
	case slices.Contains(l.broken, t.cfg.Self) || slices.Contains(t.leaving, t.cfg.Self):
		return errors.New("the node is among its own peers")
	case len(l.broken) > 0 && (l.cutOff || !l.troubled):
		return errors.New("a link is broken, but the node is cut off or has no trouble")
	case t.probing.began == 0 && slices.ContainsFunc(t.peers, func(p *peer) bool { return p.link.probe != probe{} }):
		return errors.New("a probe has outlived its round")
	case l.contactAt > l.ticked || l.from > l.ticked || t.silence.from > t.silence.ticked:
		return errors.New("a time is later than the last tick")
	case len(slices.Compact(slices.Sorted(slices.Values(t.leaving)))) != len(t.leaving):
		return errors.New("a node leaves twice")
	}
	return nil
}

func (p *peer) valid() error {
	a := &p.announcement
	switch {
	case p.ended && !p.disconnected:
		return errors.New("it has ended, but is connected")
	case p.process.Began > p.process.Heard:
		return errors.New("its process began after its last frame")
	case slices.Contains(p.process.retired, p.process.Disk) || len(p.process.retired) > maxRetired:
		return errors.New("its disk is retired, or too many are")
	case a.earlier && a.note == nil, (a.current() != nil) != (len(a.ahead) > 0), len(a.ahead) > maxClockSamples:
		return errors.New("the samples of its clock do not match its announcement")
	}
	return nil
}
