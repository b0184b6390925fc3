package announce

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// Service says how well the sender can serve clients.
type Service struct {
	Flags ServiceFlags
	// BrokenLinks is the number of nodes that run, but with which the sender has no contact, or to which
	// its entries have lately not got through.
	BrokenLinks uint64
	// Heard says when the sender last got a frame from each other node. It is sent only with the flag Frequent.
	Heard []Heard
	// Received is how many bytes the sender has got from the receiver on the lane of entries, since the sender's start.
	Received uint64
}

// ServiceFlags is a set of facts about the sender. A reader ignores bits that it does not know.
type ServiceFlags uint64

// These are the flags. Their values must not change after a release.
const (
	Frequent   ServiceFlags = 1 << iota // the sender announces itself twice a second
	PortClosed                          // its ports for Kafka clients are closed
	CutOff                              // it has no contact with a majority
	Returning                           // its ports were closed or one of its links was broken lately, so it should not lead yet
	Hidden                              // some nodes do not name it to Kafka clients
	Stopping                            // it stops cleanly or seems to be removed, and must not get any leadership
	Leaving                             // it stops cleanly, and asks to be removed from the in-sync sets
)

// Heard says how long ago the sender last got a frame from a node.
type Heard struct {
	Node  uint64
	AgoMs uint64
}

// Has reports whether one of the flags f is set. It returns false if s is nil.
func (s *Service) Has(f ServiceFlags) bool { return s != nil && s.Flags&f != 0 }

func (s *Service) encode() []byte {
	p := make([]byte, 0, 3+4*len(s.Heard))
	p = binary.AppendUvarint(p, uint64(s.Flags))
	p = binary.AppendUvarint(p, s.BrokenLinks)
	p = binary.AppendUvarint(p, uint64(len(s.Heard)))
	for _, h := range s.Heard {
		p = binary.AppendUvarint(binary.AppendUvarint(p, h.Node), h.AgoMs)
	}
	if s.Received != 0 {
		p = binary.AppendUvarint(p, s.Received)
	}
	return p
}

func (n *Note) readService(p []byte) error {
	r := varints.Reader{B: p}
	s := &Service{Flags: ServiceFlags(r.Uvarint()), BrokenLinks: r.Uvarint()}
	count := r.Count(math.MaxInt)
	s.Heard = slices.Grow(s.Heard, count)
	for range count {
		s.Heard = append(s.Heard, Heard{Node: r.Uvarint(), AgoMs: r.Uvarint()})
	}
	if r.Bad {
		return ErrMalformed
	}
	s.Received = r.Uvarint() // it is 0 if the sender has left it out
	n.Service = s
	return nil
}

func (s *Service) equal(other *Service) bool {
	if s == nil || other == nil {
		return s == other
	}
	return s.Flags == other.Flags && s.BrokenLinks == other.BrokenLinks && slices.Equal(s.Heard, other.Heard) &&
		s.Received == other.Received
}
