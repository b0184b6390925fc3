package ship

import (
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A server answers the requests of other nodes for pieces of files. It keeps no state about these
// nodes. After a crash of either side, or if a message is lost, the requesting node sends its
// request again.
type server struct {
	s       *Ship
	send    budget
	queue   []request // requests that wait, in the order of arrival
	reading int       // requests that have left the queue and are being read
	timer   env.Timer // runs while the limit of bytes per second delays the next request
	offers  []offer
}

type request struct {
	from  env.NodeID
	group env.GroupID
	fetch wire.Fetch
}

// offer is a manifest that followers may fetch.
type offer struct {
	ref   Ref
	bytes []byte
	count int
}

// Offer makes a manifest available to other nodes. It returns the reference to the manifest, for
// raft's snapshot message. The manifest stays available until Withdraw was called as often as
// Offer.
func (s *Ship) Offer(g env.GroupID, m machine.Manifest) (Ref, error) {
	b, err := EncodeManifest(g, m)
	if err != nil {
		return Ref{}, err
	}
	ref := Ref{Group: g, Index: m.Checkpoint.Index, Term: m.Checkpoint.Term, Bytes: int64(len(b)), Sum: checksum(b)}
	if o := s.server.offer(ref); o != nil {
		o.count++
	} else {
		s.server.offers = append(s.server.offers, offer{ref: ref, bytes: b, count: 1})
	}
	return ref, nil
}

// Withdraw undoes one call of Offer.
func (s *Ship) Withdraw(ref Ref) {
	if o := s.server.offer(ref); o != nil {
		o.count--
	}
	s.server.offers = slices.DeleteFunc(s.server.offers, func(o offer) bool { return o.count <= 0 })
}

func (v *server) offer(ref Ref) *offer {
	i := slices.IndexFunc(v.offers, func(o offer) bool { return o.ref == ref })
	if i < 0 {
		return nil
	}
	return &v.offers[i]
}

// handleDamageReport handles another node's report that this node's copy of a file is damaged.
func (v *server) handleDamageReport(g env.GroupID, o *wire.DamageReport) {
	if validName(o.File) {
		v.s.port.Suspect(g, o.File)
	}
}

// handleFetch handles another node's request for a piece of a file. It ignores invalid requests.
func (v *server) handleFetch(from env.NodeID, g env.GroupID, o *wire.Fetch) {
	if o.Length == 0 || o.Length > MaxChunkBytes || o.Offset > o.FileBytes-int64(o.Length) ||
		(o.File != "" && !validName(o.File)) {
		return
	}
	var all, theirs int // an urgent request does not wait behind others, so it need not share their room
	for i := range v.queue {
		r := &v.queue[i]
		if r.from == from && r.group == g && samePiece(&r.fetch, o) {
			r.fetch.ID = o.ID // the sender has repeated the request, so the answer gets the newest id
			r.fetch.Urgent = o.Urgent
			v.serveNext()
			return
		}
		if r.fetch.Urgent || !o.Urgent {
			if all++; r.from == from {
				theirs++
			}
		}
	}
	r := request{from: from, group: g, fetch: *o}
	if all >= v.s.cfg.ServeQueue || theirs >= v.s.cfg.PeerQueue {
		v.s.stats.Refused++
		v.answer(r, wire.Busy, nil)
		return
	}
	v.queue = append(v.queue, r)
	v.serveNext()
}

// samePiece reports whether two requests are for the same bytes. It does not compare their ids,
// which always differ.
func samePiece(a, b *wire.Fetch) bool {
	return a.Index == b.Index && a.Term == b.Term && a.File == b.File && a.FileBytes == b.FileBytes &&
		a.FileSum == b.FileSum && a.Offset == b.Offset && a.Length == b.Length
}

// serveNext serves waiting requests until the limit of bytes per second or of concurrent reads is
// reached. Urgent requests come first, and do not count for the bytes per second.
func (v *server) serveNext() {
	for len(v.queue) > 0 && v.reading < serveReads {
		next := slices.IndexFunc(v.queue, func(r request) bool { return r.fetch.Urgent })
		if next < 0 {
			now := v.s.now()
			if v.send.free > now && v.timer == nil {
				v.timer = v.s.env.Clock.AfterFunc(v.send.free-now, func() { v.timer = nil; v.serveNext() })
			}
			if v.timer != nil {
				return
			}
			next = 0
			v.send.take(now, int(v.queue[0].fetch.Length))
		}
		r := v.queue[next]
		v.queue = slices.Delete(v.queue, next, next+1)
		v.serve(r)
	}
}

// serve reads one piece and sends it.
func (v *server) serve(r request) {
	o := &r.fetch
	if o.File == "" {
		ref := Ref{Group: r.group, Index: o.Index, Term: o.Term, Bytes: o.FileBytes, Sum: o.FileSum}
		if m := v.offer(ref); m != nil {
			v.answer(r, wire.OK, m.bytes[o.Offset:][:o.Length])
		} else {
			v.answer(r, wire.Gone, nil)
		}
		return
	}
	local, ok := v.s.port.Local(r.group)
	if !ok {
		v.answer(r, wire.NotHere, nil)
		return
	}
	v.reading++
	local.ReadAt(o.File, o.Offset, int(o.Length), func(b []byte, err error) {
		v.reading--
		if v.s.closed {
			return
		}
		switch _, here := v.s.port.Local(r.group); {
		case !here: // the replica has stopped serving during the read
			v.answer(r, wire.NotHere, nil)
		case errors.Is(err, env.ErrNotExist) || (err == nil && len(b) != int(o.Length)):
			v.answer(r, wire.Gone, nil)
		case err != nil:
			v.answer(r, wire.Damaged, nil)
		default:
			v.answer(r, wire.OK, b)
		}
		v.serveNext()
	})
}

func (v *server) answer(r request, code wire.Code, b []byte) {
	o := &wire.Chunk{ID: r.fetch.ID, Code: code, File: r.fetch.File, Offset: r.fetch.Offset}
	if code == wire.OK {
		o.Data, o.Sum = b, chunkSum(o.File, o.Offset, b)
		v.s.stats.SentBytes += int64(len(b))
	}
	v.s.port.Send(r.from, wire.Message{Group: r.group, Control: o})
}

// down is called when the connection to a node was lost. It drops the waiting requests of that
// node.
func (v *server) down(node env.NodeID) {
	v.queue = slices.DeleteFunc(v.queue, func(r request) bool { return r.from == node })
}

func (v *server) stop() {
	v.queue = nil
	if v.timer != nil {
		v.timer.Stop()
		v.timer = nil
	}
}
