package replicated

import (
	"encoding/binary"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stable"
)

// A digest covers the version of the rules, the user's state and the remembered ids. It leaves out the results of
// commands: they contain the texts of errors, which another version of the program may have worded differently.

// digestFormat changes when digests are computed in another way.
const digestFormat = 1

// method is a way to sum up an encoded state. Digests of different methods have different versions.
type method uint64

// A state that encodes itself must give equal bytes each time. Some do not, such as those that hand a map to
// encoding/gob. When a replica notices that, it goes on with the next method instead of raising a false alarm.
const (
	byBytes      method = iota
	byByteCounts        // ignores the order of the bytes
	byNothing
)

// To notice that, a replica encodes a small state several times. A map of two entries keeps its order in seven of
// eight encodings, so it takes many. A large state is encoded twice.
const (
	maxEncodings = 128
	smallBytes   = 2 << 20
)

// digester sums up the states of one replica. It makes one digest at a time, perhaps in the background.
type digester struct {
	method    method
	lastBytes int // size of the last state
}

// Digest implements machine.Comparer.
func (m *Machine[S, C, R]) Digest(done func(machine.Digest)) {
	s := m.State()
	rules := s.rules
	ids := s.once.digest()
	_, changes := any(s.user).(fingerprinter) // Fingerprint may change the state, for example to keep its result
	s.freeze(changes, func() {}, func(user func() S, end func()) {
		var d machine.Digest
		m.access.background(func() {
			defer func() { _ = recover() }() // of the method Snapshot
			d = s.kind.digest(&m.digester, user(), rules)
			d.Sum += ids
		}, func() {
			end()
			done(d)
		})
	})
}

// BindDigests lets a state be compared only between nodes with the same executable, if the user's methods decide its
// digest. Another build may compute other sums for equal states, which would stop them. The function `program` returns
// a checksum of the executable. The nodes must also encode zero values alike, because encoding/gob numbers the types
// in the order in which a process first uses them.
func (k *Kind[S, C, R]) BindDigests(program func() uint64) {
	if _, fingerprints := any(*new(S)).(fingerprinter); fingerprints || k.own || k.compared.CallsUser() {
		k.shape = stable.Shape[S](digestFormat, uint64(k.version), program(), stable.SumZeros[S]())
	}
}

// digest sums up a state. If the user's code panics, there is no digest, because a comparison must not end a
// replica that works.
func (k *Kind[S, C, R]) digest(d *digester, user S, rules int) machine.Digest {
	defer func() { _ = recover() }()
	if f, ok := any(user).(fingerprinter); ok {
		return machine.Digest{Version: k.shape, Sum: f.Fingerprint() + uint64(rules)}
	}
	if !k.own && !k.compared.CallsUser() {
		sum, _, err := k.compared.Sum(binary.AppendUvarint(nil, uint64(rules)), &user)
		if err != nil {
			return machine.Digest{}
		}
		return machine.Digest{Version: k.shape, Sum: sum}
	}
	sum := d.sum(k.compared.CallsUser(), func(dst []byte) ([]byte, int) {
		dst = binary.AppendUvarint(dst, uint64(rules))
		if k.own {
			return k.appendUser(dst, user, false), 0
		}
		b, summedBytes, err := k.compared.AppendCounting(dst, &user)
		if err != nil {
			panic(err)
		}
		return b, summedBytes
	})
	return machine.Digest{Version: k.shape + uint64(d.method), Sum: sum}
}

// sum sums up what `encode` appends. If `doubt` is set, it checks that the sum does not change by itself.
func (d *digester) sum(doubt bool, encode func(dst []byte) (b []byte, summedBytes int)) uint64 {
	if d.method == byNothing {
		return 0
	}
	first, size := encode(make([]byte, 0, d.lastBytes+d.lastBytes/8))
	d.lastBytes = len(first)
	size += len(first)
	encodings := max(min(smallBytes/size, maxEncodings), 2)
	var again []byte
	for i := 1; i < encodings && doubt; i++ {
		again, _ = encode(again[:0])
		for d.method.sum(again) != d.method.sum(first) {
			d.method++
		}
	}
	return d.method.sum(first)
}

func (m method) sum(b []byte) uint64 {
	switch m {
	case byBytes:
		return stable.Sum(b)
	case byByteCounts:
		var counts [256]uint64
		for _, c := range b {
			counts[c]++
		}
		var all []byte
		for _, n := range counts {
			all = binary.AppendUvarint(all, n)
		}
		return stable.Sum(all)
	default:
		return 0
	}
}
