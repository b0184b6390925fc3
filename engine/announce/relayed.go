package announce

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// Relayed has the addresses at which a third node serves Kafka clients.
type Relayed struct {
	Node      uint64
	Kafka     string
	Listeners []Listener
}

func (r Relayed) equal(other Relayed) bool {
	return r.Node == other.Node && r.Kafka == other.Kafka && slices.Equal(r.Listeners, other.Listeners)
}

func encodeRelayed(all []Relayed) (p []byte) {
	for _, r := range all {
		listeners := encodeListeners(r.Listeners)
		p = binary.AppendUvarint(p, r.Node)
		p = append(binary.AppendUvarint(p, uint64(len(r.Kafka))), r.Kafka...)
		p = append(binary.AppendUvarint(p, uint64(len(listeners))), listeners...)
	}
	return p
}

func (n *Note) readRelayed(p []byte) error {
	for r := (varints.Reader{B: p}); len(r.B) > 0; {
		one := Relayed{Node: r.Uvarint(), Kafka: r.Text(math.MaxInt)}
		var its Note
		if err := its.readListeners([]byte(r.Text(math.MaxInt))); err != nil || r.Bad {
			return ErrMalformed
		}
		one.Listeners = its.Listeners
		n.Relayed = append(n.Relayed, one)
	}
	return nil
}
