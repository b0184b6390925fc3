package announce

import (
	"encoding/binary"
	"math"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// Listener is a named address at which a node serves Kafka clients. A client of one node's listener gets
// the addresses of the other nodes' listeners with the same name.
type Listener struct {
	Name    string
	Address string // host:port
}

// Address returns the address of the listener with the given name, or "" if the sender has none. The listener
// with the empty name is the one in Note.Kafka.
func (n *Note) Address(listener string) string {
	if listener == "" {
		return n.Kafka
	}
	for _, l := range n.Listeners {
		if l.Name == listener {
			return l.Address
		}
	}
	return ""
}

func encodeListeners(all []Listener) (p []byte) {
	for _, l := range all {
		p = append(binary.AppendUvarint(p, uint64(len(l.Name))), l.Name...)
		p = append(binary.AppendUvarint(p, uint64(len(l.Address))), l.Address...)
	}
	return p
}

func (n *Note) readListeners(p []byte) error {
	for r := (varints.Reader{B: p}); len(r.B) > 0; {
		l := Listener{r.Text(math.MaxInt), r.Text(math.MaxInt)}
		if r.Bad {
			return ErrMalformed
		}
		n.Listeners = append(n.Listeners, l)
	}
	return nil
}
