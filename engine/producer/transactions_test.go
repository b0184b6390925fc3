package producer_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/producer"
)

const coordinator = 9

// permitted returns a batch of one record that belongs to a transaction. If index is 0, it has no permit.
func permitted(id int64, epoch int16, sequence int32, index uint64) producer.Batch {
	b := batch(id, epoch, sequence, 1)
	if b.Transactional = true; index > 0 {
		b.Permit = producer.Permit{Coordinator: coordinator, Index: index}
	}
	return b
}

func decision(id int64, epoch int16, index uint64) producer.Marker {
	return producer.Marker{Coordinator: coordinator, Index: index, ProducerID: id, Epoch: epoch}
}

func (l *log) mark(m producer.Marker, wantEnd bool) {
	l.t.Helper()
	if _, ends := l.table.CheckMarker(m); ends != wantEnd {
		l.t.Fatalf("%+v ends a transaction: %t", m, ends)
	}
	if l.table.Marked(m); wantEnd {
		l.end++
	}
}

// reload replaces the table by its decoded encoding.
func (l *log) reload() {
	l.t.Helper()
	again, err := producer.Decode(l.table.AppendTo(nil), l.table.Settings())
	if err != nil || again.Fingerprint() != l.table.Fingerprint() {
		l.t.Fatal("the decoded table differs: ", err)
	}
	l.table = again
}

func TestOnlyAPermitOpensATransaction(t *testing.T) {
	l := newLog(t, small)
	l.refused(permitted(1, 2, 0, 0), producer.ErrNoTransaction)
	l.refused(permitted(producer.None, 0, 0, 5), producer.ErrInvalidBatch)
	l.append(permitted(1, 2, 0, 5), 0)
	l.append(permitted(1, 2, 1, 0), 0)
	l.duplicate(permitted(1, 2, 0, 0), 0)
	l.refused(permitted(1, 2, 3, 5), producer.ErrOutOfOrderSequence)
	l.refused(permitted(1, 1, 2, 5), producer.ErrInvalidProducerEpoch)
	l.refused(permitted(1, 3, 0, 7), producer.ErrNoTransaction) // the marker of epoch 2 comes first
	l.refused(batch(1, 2, 2, 1), producer.ErrInTransaction)
	l.refused(batch(1, 3, 0, 1), producer.ErrInTransaction)
	want := producer.Transaction{ProducerID: 1, Epoch: 2, FirstOffset: 0, LastSequence: 1}
	if got, open := l.table.Transaction(1); !open || got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	l.mark(decision(1, 2, 6), true)
	l.refused(permitted(1, 2, 2, 0), producer.ErrNoTransaction)
	l.refused(permitted(1, 2, 2, 5), producer.ErrNoTransaction)
	l.append(permitted(1, 3, 0, 7), 0)
}

func TestAMarkerOvertakesTheFirstBatch(t *testing.T) {
	l := newLog(t, small)
	l.append(permitted(3, 0, 0, 4), 0)
	l.mark(decision(1, 0, 6), false)
	l.mark(decision(1, 0, 2), false) // an old marker does not lower the fence
	l.reload()
	l.refused(permitted(1, 0, 0, 5), producer.ErrNoTransaction)
	l.refused(permitted(2, 0, 0, 6), producer.ErrNoTransaction) // the fence is for all producers of the coordinator
	l.append(permitted(3, 0, 1, 4), 0)                          // but not for open transactions
	l.append(permitted(2, 0, 0, 7), 0)
	other := permitted(1, 0, 0, 1)
	other.Permit.Coordinator++
	l.append(other, 0)
}

func TestAMarkerEndsOnlyItsOwnTransaction(t *testing.T) {
	l := newLog(t, small)
	l.append(permitted(1, 2, 0, 5), 0)
	l.mark(decision(1, 2, 4), false)
	l.mark(decision(1, 1, 6), false)
	l.mark(decision(2, 2, 6), false)
	l.mark(producer.Marker{Coordinator: coordinator + 1, Index: 6, ProducerID: 1, Epoch: 2}, false)
	l.mark(producer.Marker{ProducerID: 1, Epoch: 1}, false)
	l.mark(producer.Marker{ProducerID: 1, Epoch: 2}, true) // from an operator
	l.mark(decision(1, 2, 6), false)
}

// TestAFreshPermitWantsTheFirstBatch sends the second batch of an epoch after the first one was refused.
func TestAFreshPermitWantsTheFirstBatch(t *testing.T) {
	l := newLog(t, small)
	first, second := permitted(1, 0, 0, 5), permitted(1, 0, 1, 5)
	first.Permit.Fresh, second.Permit.Fresh = true, true
	l.refused(second, producer.ErrOutOfOrderSequence)
	l.append(first, 0)
	l.append(second, 0)
	l.append(permitted(2, 0, 8, 5), 0) // a later transaction of an epoch may begin anywhere
}

func TestOpenTransactionsOutliveTheirProducers(t *testing.T) {
	for name, evict := range map[string]func(*log){
		"too many producers": func(l *log) {
			for id := range int64(3) {
				l.append(batch(10+id, 0, 0, 1), 0)
			}
			l.known(10, 11, 12)
		},
		"expiry": func(l *log) {
			l.append(batch(producer.None, 0, 0, 1), 5000)
			l.known()
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t, small)
			l.append(permitted(1, 2, 0, 5), 0)
			evict(l)
			l.reload()
			if at, open := l.table.Unstable(); !open || at != 0 || l.table.End() < 1 {
				t.Fatalf("unstable from %d: %t; the table ends at %d", at, open, l.table.End())
			}
			l.duplicate(permitted(1, 2, 0, 5), 0)
			l.refused(permitted(1, 2, 2, 5), producer.ErrOutOfOrderSequence)
			l.refused(permitted(1, 1, 0, 5), producer.ErrInvalidProducerEpoch)
			l.append(permitted(1, 2, 1, 0), 0)
			l.reload()
			l.duplicate(permitted(1, 2, 0, 5), 0)
			l.mark(decision(1, 2, 6), true)
		})
	}
}

// transacted returns a table with a decision and an open transaction.
func transacted(t *testing.T) *producer.Table {
	l := newLog(t, small)
	l.append(permitted(1, 2, 0, 3), 0)
	l.mark(decision(1, 2, 4), true)
	b := permitted(1, 3, 0, 5)
	b.Permit.Fresh = true
	l.append(b, 0)
	return l.table
}

func TestEncodingOfTransactionsIsStable(t *testing.T) {
	const window = "0300" + "0100" + "00000000" + "00000000" + "0200000000000000"
	const want = "02000000" + "01000000" + "0000000000000000" +
		"0100000000000000" + "0000000000000000" + window +
		"01000000" + "0900000000000000" + "0400000000000000" +
		"01000000" + "0100000000000000" + "0200000000000000" + "0900000000000000" + "0500000000000000" + "01" + window
	if got := hex.EncodeToString(transacted(t).AppendTo(nil)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	m := producer.Marker{Coordinator: 1, Index: 2, ProducerID: 3, Epoch: 4, Commit: true, TimeMs: 5}
	b := m.AppendTo(nil)
	if got := hex.EncodeToString(b); got != "0100000000000000"+"0200000000000000"+"0300000000000000"+"0500000000000000"+"0400"+"01" {
		t.Errorf("the marker is %s", got)
	}
	if got, ok := producer.ParseMarker(b); !ok || got != m {
		t.Errorf("%+v was read as %+v", m, got)
	}
	for _, bad := range [][]byte{nil, b[1:], append(bytes.Clone(b), 0), append(bytes.Clone(b[:len(b)-1]), 2)} {
		if _, ok := producer.ParseMarker(bad); ok {
			t.Errorf("%x was read as a marker", bad)
		}
	}
}

func TestDecodeRefusesImpossibleTransactions(t *testing.T) {
	p := transacted(t).AppendTo(nil)
	for n := range p {
		if _, err := producer.Decode(p[:n], small); !errors.Is(err, producer.ErrMalformed) {
			t.Fatalf("cut to %d bytes: %v", n, err)
		}
	}
	set := func(at int, v uint64) []byte {
		q := bytes.Clone(p)
		binary.LittleEndian.PutUint64(q[at:], v)
		return q
	}
	const fence, open = 16 + 36, 16 + 36 + 20 + 4
	for name, bad := range map[string][]byte{
		"a byte more":                append(bytes.Clone(p), 0),
		"format 1":                   set(0, 1|1<<32),
		"format 2 without need":      append(bytes.Clone(p[:fence]), make([]byte, 8)...),
		"coordinator 0":              set(fence+4, 0),
		"an id below zero":           set(open, 1<<63),
		"an offset below zero":       set(open+8, 1<<63),
		"a begin after its batches":  set(open+8, 3),
		"two windows for a producer": set(len(p)-8, 3),
		"a transaction twice":        append(set(open-4, 2|1<<32), p[open:]...),
	} {
		if _, err := producer.Decode(bad, small); !errors.Is(err, producer.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestNoOrderOfCommandsLeavesATransactionOpen lets a coordinator give permits and make decisions. The batches
// and markers arrive in any order and any number of times, at a table that forgets producers. Once every
// marker has arrived, no transaction may be open, and each marker must have ended only its own.
func TestNoOrderOfCommandsLeavesATransactionOpen(t *testing.T) {
	type writer struct {
		epoch    int16
		sequence int32
		since    uint64 // the permit with which its transaction began, or 0
	}
	type sent struct {
		producer.Batch
		since uint64
	}
	type decided struct {
		producer.Marker
		since uint64
	}
	rapid.Check(t, func(rt *rapid.T) {
		var (
			table   = producer.New(settings().Draw(rt, "settings"))
			writers [3]writer
			opened  = map[int64]uint64{} // the transaction that each producer has opened in the table
			batches []sent
			markers []decided
			index   uint64
			end     int64
		)
		send := func(b sent) {
			if d, err := table.Check(b.Batch); err == nil && !d.Duplicate {
				table.Appended(b.Batch, end, end*20)
				if end++; opened[b.ProducerID] == 0 {
					opened[b.ProducerID] = b.since
				}
			}
		}
		mark := func(m decided) {
			_, ends := table.CheckMarker(m.Marker)
			if ends != (opened[m.ProducerID] == m.since) {
				rt.Fatalf("%+v ends transaction %d: %t", m, opened[m.ProducerID], ends)
			}
			if table.Marked(m.Marker); ends {
				delete(opened, m.ProducerID)
				end++
			}
		}
		decide := func(id int64, newEpoch bool) {
			if w := &writers[id]; w.since != 0 {
				index++
				markers = append(markers, decided{decision(id, w.epoch, index), w.since})
				mark(markers[len(markers)-1])
				if w.since = 0; newEpoch {
					w.epoch, w.sequence = w.epoch+1, 0
				}
			}
		}
		ids := rapid.Int64Range(0, 2)
		rt.Repeat(map[string]func(*rapid.T){
			"write": func(rt *rapid.T) {
				id := ids.Draw(rt, "id")
				w := &writers[id]
				if index++; w.since == 0 {
					w.since = index
				}
				batches = append(batches, sent{permitted(id, w.epoch, w.sequence, index), w.since})
				if w.sequence++; rapid.Bool().Draw(rt, "arrives") {
					send(batches[len(batches)-1])
				}
			},
			"decide": func(rt *rapid.T) { decide(ids.Draw(rt, "id"), rapid.Bool().Draw(rt, "new epoch")) },
			"late": func(rt *rapid.T) {
				if len(batches) > 0 {
					send(rapid.SampledFrom(batches).Draw(rt, "batch"))
				}
				if len(markers) > 0 {
					mark(rapid.SampledFrom(markers).Draw(rt, "marker"))
				}
			},
			"": func(rt *rapid.T) {
				p := table.AppendTo(nil)
				again, err := producer.Decode(p, table.Settings())
				if err != nil || len(p) != table.EncodedBytes() || again.Fingerprint() != table.Fingerprint() || !slices.Equal(again.Transactions(), table.Transactions()) {
					rt.Fatalf("%x was not read as it was written: %v", p, err)
				}
				table = again
			},
		})
		for id := range int64(3) {
			decide(id, false)
		}
		for _, b := range batches {
			send(b)
		}
		if open := table.Transactions(); len(open) > 0 {
			rt.Fatalf("nobody will end %+v", open)
		}
	})
}
