package logmodel

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/checker/excuse"
)

// These say how many producers a log remembers if its settings do not: before and after it has first got
// the leader's time.
const (
	earlyProducers   = 8192
	defaultProducers = 262_144
)

// Settings are the settings of a log, in the order in which the command has them.
type Settings struct {
	SegmentBytes, IndexIntervalBytes, MaxBatchBytes int64
	RetentionBytes, RetentionMs                     int64
	MaxProducers, ProducerExpiryMs                  int64
}

// The kinds of commands, as in the package comment of engine/wal.
const (
	batchCommand = iota + 1
	settingsCommand
	trimCommand
	sealCommand
	planCommand
	swapCommand
	transactionalCommand
	markerCommand
	timeCommand
	otherCommands = 128 // from here on, commands are not for the log
)

// Outcome is the result of a command.
type Outcome struct {
	Offset   int64 // base offset of a batch, or the log start offset after a trim; -1 if there is none
	Repeated bool  // the log had the batch already
	Code     int   // Kafka's error code if the command was refused, 0 if not
}

// Mark is the result of a command, and what a replica must have after it.
type Mark struct {
	Outcome
	Start, End int64
	Stable     int64  // last stable offset
	TimeMs     int64  // largest timestamp of all batches so far
	Bytes      int64  // size of all commands so far
	Producers  uint64 // see Digest
}

// epochStart says that the records of a leader epoch begin at an offset.
type epochStart struct {
	epoch int32
	start int64
}

// Partition is the model. All fields have the state after the last command that Apply got.
type Partition struct {
	// Excuses counts what the model tolerates. It may be nil.
	Excuses *excuse.Tally

	reader   *Reader
	settings Settings

	first   uint64          // index of the first command
	bytes   int64           // size of all commands
	marks   []Mark          // the state after each command
	term    int32           // term of the last command
	refused map[string]bool // attempts, each with the code that it got

	start, end int64
	batches    []Batch  // without their records
	records    []Record // every record that was ever appended
	epochs     []epochStart

	producers []Producer
	timeMs    int64 // largest timestamp of all batches
	told      int64 // number of commands with the leader's time

	compaction
	transactions
}

// New returns an empty partition whose log has these settings.
func New(s Settings) *Partition {
	return &Partition{reader: NewReader(), settings: s, refused: map[string]bool{}, transactions: transactions{decided: map[uint64]uint64{}}}
}

// Index returns the index of the last command, or 0 if there was none.
func (p *Partition) Index() uint64 {
	if len(p.marks) == 0 {
		return 0
	}
	return p.first + uint64(len(p.marks)) - 1
}

// At returns what a replica must have after the command with this index.
func (p *Partition) At(index uint64) (m Mark, known bool) {
	if index < p.first || index > p.Index() || len(p.marks) == 0 {
		return m, false
	}
	return p.marks[index-p.first], true
}

// Start returns the log start offset.
func (p *Partition) Start() int64 { return p.start }

// Bytes returns the size of the commands after the index `from`, up to and including the index `to`.
func (p *Partition) Bytes(from, to uint64) int64 {
	before, _ := p.At(from)
	last, _ := p.At(to)
	return last.Bytes - before.Bytes
}

// Producers returns the producers that the partition remembers, in the order in which they last appended.
func (p *Partition) Producers() []Producer { return p.producers }

// Apply executes the next command. An entry without a command has no data. The text `wrong` describes a
// command that no leader may have proposed, or is empty.
func (p *Partition) Apply(index, term uint64, command []byte) (wrong string) {
	if len(p.marks) == 0 {
		p.first = index
	}
	p.term = int32(min(term, math.MaxInt32))
	out := Outcome{Offset: -1}
	if len(command) > 0 {
		switch kind, body := command[0], command[1:]; {
		case kind == batchCommand:
			out, wrong = p.append(body, nil)
		case kind == transactionalCommand:
			out, wrong = p.appendInTransaction(body)
		case kind == markerCommand:
			wrong = p.mark(body)
		case kind == timeCommand:
			wrong = p.tell(body)
		case kind == settingsCommand:
			if len(body) != 1+7*8 {
				wrong = fmt.Sprintf("a settings command of %d bytes", len(body))
				break
			}
			s := &p.settings
			for i, field := range []*int64{
				&s.SegmentBytes, &s.IndexIntervalBytes, &s.MaxBatchBytes, &s.RetentionBytes, &s.RetentionMs, &s.MaxProducers, &s.ProducerExpiryMs,
			} {
				*field = number(body[1+8*i:])
			}
			p.forget()
		case kind == trimCommand:
			p.start = max(p.start, min(number(body[1:]), p.end))
			p.cancel()
			out.Offset = p.start
		case kind == planCommand:
			wrong = p.plans(index, body)
		case kind == swapCommand:
			wrong = p.swap(index, body)
		case kind != sealCommand && kind < otherCommands:
			wrong = fmt.Sprintf("a command of the unknown kind %d", kind)
		}
	}
	p.bytes += int64(len(command))
	p.marks = append(p.marks, Mark{Outcome: out, Start: p.start, End: p.end, Stable: p.Stable(), TimeMs: p.timeMs, Bytes: p.bytes, Producers: Digest(p.producers)})
	return wrong
}

func number(b []byte) int64 { return int64(binary.LittleEndian.Uint64(b)) }

// append adds a batch to the log, unless the log has it already or must refuse it. `given` is nil if the
// batch is not part of a transaction.
func (p *Partition) append(body []byte, given *permit) (out Outcome, wrong string) {
	out = Outcome{Offset: -1}
	all, err := p.reader.Read(body)
	if err != nil || len(all) != 1 {
		return out, fmt.Sprintf("a batch that consumers cannot read: %v", err)
	}
	b := &all[0]
	if wrong = badHeader(b); b.Control || b.Transactional != (given != nil) {
		return out, "a batch whose attributes do not fit its command"
	}
	base, code := int64(-1), p.admit(b, given)
	if code == 0 {
		base, code = p.check(b)
	}
	switch {
	case code != 0:
		out.Code = code
		p.refused[attemptOf(b.Producer, b.ProducerEpoch, b.Sequence, len(b.Records), code)] = true
		return out, wrong
	case base >= 0:
		out.Offset, out.Repeated = base, true
		return out, wrong
	case int64(len(body)) > p.settings.MaxBatchBytes:
		out.Code = InvalidRecord
		return out, wrong
	}
	if given == nil {
		p.store(b, Plain)
	} else {
		p.store(b, Open)
	}
	p.remember(b, given)
	out.Offset = b.Base
	return out, wrong
}

// store gives a batch and its records their offsets, and keeps them.
func (p *Partition) store(b *Batch, fate Fate) {
	b.Base, b.Next, b.Epoch = p.end, p.end+int64(len(b.Records)), p.term
	if n := len(p.epochs); n == 0 || p.epochs[n-1].epoch != p.term {
		p.epochs = append(p.epochs, epochStart{p.term, b.Base})
	}
	for i := range b.Records {
		r := &b.Records[i]
		r.Offset, r.epoch, r.producer, r.fate = b.Base+int64(i), p.term, b.Producer, fate
	}
	p.end = b.Next
	p.records = append(p.records, b.Records...)
	kept := *b
	kept.Records = nil
	p.batches = append(p.batches, kept)
}

// badHeader checks what leaders promise about batches before they replicate them: the offsets begin at 0
// and have no gaps, and the header has the largest timestamp of the records.
func badHeader(b *Batch) string {
	largest, untimed := int64(math.MinInt64), false
	for i := range b.Records {
		largest, untimed = max(largest, b.Records[i].TimeMs), untimed || b.Records[i].TimeMs == -1
	}
	switch {
	case b.Base != 0 || b.Next != int64(len(b.Records)):
		return fmt.Sprintf("a batch of %d records with the offsets %d to %d", len(b.Records), b.Base, b.Next-1)
	case b.LargestMs != largest && !untimed || b.LargestMs < largest:
		return fmt.Sprintf("a batch whose largest timestamp is %d according to its header, and %d according to its records", b.LargestMs, largest)
	}
	return ""
}

// attemptOf identifies a batch of an idempotent producer, and its error code. Copies of a batch may
// get different codes.
func attemptOf(producer int64, epoch int16, sequence int32, records, code int) string {
	return fmt.Sprint(producer, epoch, sequence, records, code)
}

// Refuses reports whether the partition has refused this batch with the given error code.
func (p *Partition) Refuses(producer int64, epoch int16, sequence int32, records, code int) bool {
	return p.refused[attemptOf(producer, epoch, sequence, records, code)]
}

// from returns the position of the first record at or after an offset.
func (p *Partition) from(offset int64) int {
	i, _ := slices.BinarySearchFunc(p.records, offset, func(r Record, at int64) int {
		if r.Offset < at {
			return -1
		}
		return 1
	})
	return i
}

// between returns the records from one offset up to, but not including, another one.
func (p *Partition) between(from, to int64) []Record {
	return p.records[p.from(min(from, to)):p.from(to)]
}

// Largest returns the largest timestamp of the records from one offset up to, but not including, another
// one. It is the smallest number if there is no record. The result `untimed` says that a record has none.
func (p *Partition) Largest(from, to int64) (largestMs int64, untimed bool) {
	largestMs = math.MinInt64
	for _, r := range p.between(from, to) {
		if r.removed == 0 {
			largestMs, untimed = max(largestMs, r.TimeMs), untimed || r.TimeMs <= 0
		}
	}
	return largestMs, untimed
}
