package transactions

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// Kind says what a command does.
type Kind uint8

// The numbers of the kinds are stored, so they must not change.
const (
	Init    Kind = iota + 1 // Kafka's InitProducerId
	Add                     // adds partitions to the transaction
	Verify                  // confirms that partitions were added
	End                     // Kafka's EndTxn
	advance                 // aborts a transaction after its timeout, or completes it after its markers
	expire                  // forgets a transactional id
)

// Command is a request to a coordinator, and an entry of its raft group.
type Command struct {
	Kind     Kind
	ID       string
	Producer Producer // who sends the request; in Init, Nobody stands for a new instance
	NowMs    int64    // time of day

	TimeoutMs  int32       // Init
	Partitions []Partition // Add, Verify
	Commit     bool        // End
	NewEpoch   bool        // End: the producer continues with a new epoch (KIP-890)
	Since      uint64      // advance, expire: the command is only for the phase that began with this entry
	Spare      int64       // an unused producer id, or -1. The Coordinator sets it if one may be needed
	FirstEpoch int16       // Init: see Host.FirstEpoch. It is only encoded if it is not 0
}

// entryVersion is the first byte of an entry.
const entryVersion = 2

// IsCommand reports whether an entry belongs to this package.
func IsCommand(entry []byte) bool { return len(entry) > 0 && entry[0] == entryVersion }

// ErrMalformed means that a command or a state cannot be read.
var ErrMalformed = errors.New("malformed command or state of a transaction coordinator")

// Encode returns the command as an entry.
func (c *Command) Encode() []byte {
	b := appendProducer(appendText([]byte{entryVersion, byte(c.Kind)}, c.ID), c.Producer)
	b = appendPartitions(appendNumbers(b, c.NowMs, int64(c.TimeoutMs), int64(c.Since), c.Spare), c.Partitions)
	b = appendFlag(appendFlag(b, c.Commit), c.NewEpoch)
	if c.FirstEpoch != 0 {
		b = binary.AppendUvarint(b, uint64(c.FirstEpoch))
	}
	return b
}

// DecodeCommand reads what Command.Encode has written.
func DecodeCommand(entry []byte) (Command, error) {
	if !IsCommand(entry) {
		return Command{}, ErrMalformed
	}
	r := reader{varints.Reader{B: entry[1:]}}
	c := Command{Kind: Kind(r.Byte()), ID: r.Text(math.MaxInt), Producer: r.producer()}
	c.NowMs, c.TimeoutMs, c.Since, c.Spare = r.Varint(), r.Int32(), uint64(r.Varint()), r.Varint()
	c.Partitions, c.Commit, c.NewEpoch = r.partitions(), r.Flag(), r.Flag()
	if len(r.B) > 0 {
		c.FirstEpoch = int16(r.UpTo(lastEpoch))
		r.Bad = r.Bad || c.FirstEpoch == 0
	}
	if r.Bad || len(r.B) > 0 || c.Kind < Init || c.Kind > expire {
		return Command{}, ErrMalformed
	}
	return c, nil
}

// Answer is the result of a command.
type Answer struct {
	Code     Code
	Producer Producer // who may write from now on; Nobody after an error
	Fresh    bool     // no transaction has ended in this epoch, so the producer's sequences begin at 0
}

// Refused returns the answer with an error code.
func Refused(code Code) Answer { return Answer{Code: code, Producer: Nobody} }

func (a Answer) encode() []byte {
	return appendFlag(appendProducer(appendNumbers(nil, int64(a.Code)), a.Producer), a.Fresh)
}

// DecodeAnswer reads the result of an entry. If there is none, the client has to try again.
func DecodeAnswer(result []byte) Answer {
	r := reader{varints.Reader{B: result}}
	a := Answer{Code(r.Int32()), r.producer(), r.Flag()}
	if r.Bad {
		return Refused(CoordinatorNotAvailable)
	}
	return a
}

func appendNumbers(b []byte, all ...int64) []byte {
	for _, v := range all {
		b = binary.AppendVarint(b, v)
	}
	return b
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendFlag(b []byte, flag bool) []byte {
	if flag {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendProducer(b []byte, p Producer) []byte { return appendNumbers(b, p.ID, int64(p.Epoch)) }

func appendPartitions(b []byte, all []Partition) []byte {
	b = binary.AppendUvarint(b, uint64(len(all)))
	for _, p := range all {
		b = binary.AppendUvarint(binary.AppendUvarint(b, p.Topic), uint64(p.Group))
	}
	return b
}

type reader struct{ varints.Reader }

func (r *reader) producer() Producer { return Producer{r.Varint(), int16(r.Int32())} }

func (r *reader) partitions() (all []Partition) {
	for range r.Count(math.MaxInt) {
		all = append(all, Partition{r.Uvarint(), env.GroupID(r.Uvarint())})
	}
	return all
}
