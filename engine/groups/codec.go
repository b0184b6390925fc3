package groups

import (
	"encoding/binary"
	"math"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// These versions are the first byte of an encoded state and of an encoded entry. A state has the lowest
// version that it needs, because the release 8fbb8ade knows only the first.
const (
	stateVersion              = 1
	expiringStateVersion      = 2 // offsets have the field ExpiresMs
	transactionalStateVersion = 3 // the same, followed by pending offsets and transactional ids
	commandVersion            = 1
)

// writer appends values in the encoding of this package. Numbers are varints. Texts and lists begin
// with their length.
type writer struct {
	b       []byte
	expires bool // offsets are written with the field ExpiresMs
}

func (w *writer) number(v int64) { w.b = binary.AppendVarint(w.b, v) }
func (w *writer) count(n int)    { w.b = binary.AppendUvarint(w.b, uint64(n)) }

func (w *writer) text(s string) {
	w.count(len(s))
	w.b = append(w.b, s...)
}

// group writes a group without its offsets.
func (w *writer) group(g *Group) {
	for _, s := range []string{g.ID, g.ProtocolType, g.Protocol, g.Leader} {
		w.text(s)
	}
	w.number(int64(g.Generation))
	w.number(g.EmptySinceMs)
	w.count(len(g.Members))
	for i := range g.Members {
		m := &g.Members[i]
		for _, s := range []string{m.ID, m.Instance, m.ClientID, m.Host, string(m.Assignment)} {
			w.text(s)
		}
		w.count(len(m.Protocols)) // Member.Metadata is not written, because the protocols contain it
		for _, p := range m.Protocols {
			w.text(p.Name)
			w.text(string(p.Metadata))
		}
		w.number(int64(m.SessionMs))
		w.number(int64(m.RebalMs))
	}
}

func (w *writer) offsets(all []Offset) {
	w.count(len(all))
	for i := range all {
		o := &all[i]
		w.text(o.Topic)
		w.text(o.Metadata)
		for _, v := range [...]int64{int64(o.Partition), o.Offset, int64(o.LeaderEpoch), o.CommittedMs, int64(o.TopicID)} {
			w.number(v)
		}
		if w.expires {
			w.number(o.ExpiresMs)
		}
	}
}

// reader reads what a writer has written.
type reader struct {
	varints.Reader
	expires bool // offsets have the field ExpiresMs
}

func (r *reader) end() error {
	if r.Bad || len(r.B) > 0 {
		return ErrCommand
	}
	return nil
}

func (r *reader) count() int   { return r.Count(math.MaxInt) }
func (r *reader) text() string { return r.Text(math.MaxInt) }

func (r *reader) group() *Group {
	g := &Group{ID: r.text(), ProtocolType: r.text(), Protocol: r.text(), Leader: r.text()}
	g.Generation, g.EmptySinceMs = int32(r.Varint()), r.Varint()
	for range r.count() {
		m := Member{ID: r.text(), Instance: r.text(), ClientID: r.text(), Host: r.text()}
		m.Assignment = []byte(r.text())
		for range r.count() {
			m.Protocols = append(m.Protocols, Protocol{r.text(), []byte(r.text())})
		}
		m.Metadata = metadata(m.Protocols, g.Protocol)
		m.SessionMs, m.RebalMs = int32(r.Varint()), int32(r.Varint())
		g.Members = append(g.Members, m)
	}
	return g
}

func (r *reader) offsets() (all []Offset) {
	for range r.count() {
		o := Offset{Topic: r.text(), Metadata: r.text()}
		o.Partition, o.Offset, o.LeaderEpoch = int32(r.Varint()), r.Varint(), int32(r.Varint())
		o.CommittedMs, o.TopicID = r.Varint(), uint64(r.Varint())
		if r.expires {
			o.ExpiresMs = r.Varint()
		}
		all = append(all, o)
	}
	return all
}
