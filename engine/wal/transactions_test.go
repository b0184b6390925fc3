package wal_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// transacted is a compacted log with transactions. It also plays their coordinator.
type transacted struct {
	*compacted
	index   uint64 // of the coordinator's last entry
	writers map[int64]*writer
	hidden  map[int64]bool // offsets of markers and of aborted records
	markers [][]byte       // all marker commands so far
}

// writer is a transactional producer that keeps its epoch.
type writer struct {
	sequence int32
	offsets  []int64 // of the records in its open transaction
}

const coordinator = 9

func newTransacted(t *testing.T, seed uint64) *transacted {
	return &transacted{compacted: newCompacted(t, seed), writers: map[int64]*writer{}, hidden: map[int64]bool{}}
}

func transactional(id int64, epoch int16, sequence int32, b []byte) []byte {
	record.SetProducer(b, id, epoch, sequence)
	record.SetTransactional(b)
	return b
}

// write adds a batch to the transaction of a producer. Each record is given as "key=value".
func (c *transacted) write(id int64, records ...string) {
	if c.writers[id] == nil {
		c.writers[id] = new(writer)
	}
	w, b := c.writers[id], record.NewBuilder(c.nowMs)
	for _, one := range records {
		key, value, _ := strings.Cut(one, "=")
		b.Add(c.nowMs, []byte(key), []byte(value))
		w.offsets = append(w.offsets, int64(len(c.records)))
		c.records = append(c.records, record.Record{Offset: int64(len(c.records)), Key: []byte(key), Value: []byte(value)})
	}
	c.index++
	c.put(wal.AppendTransactionalCommand(nil, producer.Permit{Coordinator: coordinator, Index: c.index}, transactional(id, 0, w.sequence, b.Build())))
	w.sequence += int32(len(records))
}

// end adds a marker for the transaction of a producer.
func (c *transacted) end(id int64, commit bool) {
	c.index++
	command := wal.AppendMarkerCommand(nil, producer.Marker{Coordinator: coordinator, Index: c.index, ProducerID: id, Commit: commit, TimeMs: c.nowMs})
	c.put(command)
	c.markers = append(c.markers, command)
	w := c.writers[id]
	if w == nil || len(w.offsets) == 0 {
		return
	}
	for _, at := range w.offsets {
		c.hidden[at] = !commit
	}
	c.hidden[int64(len(c.records))] = true
	c.records, w.offsets = append(c.records, record.Record{}), nil
}

func (c *transacted) commit(id int64) { c.end(id, true) }
func (c *transacted) abort(id int64)  { c.end(id, false) }
func (c *transacted) seal()           { c.put([]byte{4, 1}) }

// current returns a replica that has applied all entries.
func (c *transacted) current(i int) *process {
	c.replicas[i].apply(c.h, uint64(len(c.h)))
	return c.replicas[i]
}

func (p *process) beginCommitted(offset int64, maxBytes int, done func([]byte, []wal.Aborted, error)) {
	p.log.ReadCommitted(func(n int) []byte { return make([]byte, n) }, offset, p.log.StableOffset(), maxBytes, done)
}

func (p *process) readCommitted(offset int64, maxBytes int) (batches []byte, aborted []wal.Aborted, err error) {
	p.t.Helper()
	done := false
	p.beginCommitted(offset, maxBytes, func(b []byte, a []wal.Aborted, e error) { batches, aborted, err, done = b, a, e, true })
	p.until(func() bool { return done })
	return batches, aborted, err
}

// consume returns the records that Kafka's consumer takes from the answer to a fetch. Like that consumer, it
// knows only the producer and the first offset of an aborted transaction.
func consume(t tb, offset int64, batches []byte, aborted []wal.Aborted) (all []record.Record) {
	t.Helper()
	skipped := map[int64]bool{}
	for b, err := range record.Batches(batches) {
		h, _ := record.ParseHeader(b)
		if err != nil {
			t.Fatal(err)
		}
		for ; len(aborted) > 0 && aborted[0].First < h.NextOffset(); aborted = aborted[1:] {
			skipped[aborted[0].ProducerID] = true
		}
		if m, ok := record.ParseMarker(b); ok && !m.Commit {
			delete(skipped, m.ProducerID)
		}
		if h.Transactional() && skipped[h.ProducerID] {
			continue
		}
		for r, err := range record.RecordsFrom(offset, b) {
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, r)
		}
	}
	return all
}

// committed returns what a consumer gets from the whole log, in fetches of the given size.
func (p *process) committed(maxBytes int) (all []record.Record) {
	p.t.Helper()
	for at := p.log.StartOffset(); at < p.log.StableOffset(); {
		batches, aborted, err := p.readCommitted(at, maxBytes)
		if err != nil || len(batches) == 0 {
			p.t.Fatalf("read at %d: %d bytes, %v", at, len(batches), err)
		}
		all, at = append(all, consume(p.t, at, batches, aborted)...), record.End(batches)
	}
	return all
}

// shows checks that consumers get exactly these records, whatever the size of their fetches.
func (p *process) shows(want ...string) {
	p.t.Helper()
	for _, maxBytes := range []int{1, 200, 1 << 20} {
		var got []string
		for _, r := range p.committed(maxBytes) {
			got = append(got, fmt.Sprintf("%s=%s", r.Key, r.Value))
		}
		if !slices.Equal(got, want) {
			p.t.Fatalf("fetches of %d bytes give %q, want %q", maxBytes, got, want)
		}
	}
}

// do applies one more command.
func (p *process) do(command []byte) machine.Result {
	return p.log.Apply(machine.Entry{Index: p.log.AppliedIndex() + 1, Term: 1, Data: command})
}

func TestTheLogIsStableUpToTheOldestOpenTransaction(t *testing.T) {
	c := newTransacted(t, 1)
	for _, step := range []struct {
		what        string
		do          func()
		stable, end int64
		shown       []string
	}{
		{"a plain batch", func() { c.put1(1, "a", "0") }, 1, 1, []string{"a=0"}},
		{"a transaction", func() { c.write(1, "b=1", "b=2") }, 1, 3, []string{"a=0"}},
		{"another one", func() { c.write(2, "c=3") }, 1, 4, []string{"a=0"}},
		{"a plain batch behind them", func() { c.put1(1, "d", "4") }, 1, 5, []string{"a=0"}},
		{"a third one", func() { c.write(3, "e=5") }, 1, 6, []string{"a=0"}},
		{"the second commits", func() { c.commit(2) }, 1, 7, []string{"a=0"}},
		{"the first aborts", func() { c.abort(1) }, 5, 8, []string{"a=0", "c=3", "d=4"}},
		{"a marker without batches", func() { c.abort(4) }, 5, 8, []string{"a=0", "c=3", "d=4"}},
		{"the third commits", func() { c.commit(3) }, 9, 9, []string{"a=0", "c=3", "d=4", "e=5"}},
	} {
		step.do()
		p := c.current(0)
		if p.log.StableOffset() != step.stable || p.log.EndOffset() != step.end {
			t.Fatalf("%s: stable up to %d of %d, want %d of %d", step.what, p.log.StableOffset(), p.log.EndOffset(), step.stable, step.end)
		}
		p.shows(step.shown...)
	}
}

func TestLateAndRepeatedCommandsOfTransactions(t *testing.T) {
	_, p := fresh(t, 1, 4096)
	write := func(permit uint64, sequence int32) []byte {
		return wal.AppendTransactionalCommand(nil, producer.Permit{Coordinator: coordinator, Index: permit}, transactional(1, 0, sequence, batch(0, 1, 1)))
	}
	abort := func(from, index uint64, epoch int16) []byte {
		return wal.AppendMarkerCommand(nil, producer.Marker{Coordinator: from, Index: index, ProducerID: 1, Epoch: epoch})
	}
	marker := record.Marker{ProducerID: 1, Commit: true}.Batch()
	permit := producer.Permit{Coordinator: coordinator, Index: 99}
	for _, step := range []struct {
		what        string
		command     []byte
		want        machine.Result
		stable, end int64
	}{
		{"no permit", wal.AppendTransactionalCommand(nil, producer.Permit{}, transactional(1, 0, 0, batch(0, 1, 1))), machine.Result{Offset: -1, Err: producer.ErrNoTransaction}, 0, 0},
		{"the first batch", write(5, 0), machine.Result{}, 0, 1},
		{"its retry", write(5, 0), machine.Result{Repeated: true}, 0, 1},
		{"the marker", abort(coordinator, 6, 0), machine.Result{Offset: -1}, 2, 2},
		{"its retry", abort(coordinator, 6, 0), machine.Result{Offset: -1}, 2, 2},
		{"a late batch", write(5, 1), machine.Result{Offset: -1, Err: producer.ErrNoTransaction}, 2, 2},
		{"the next transaction", write(8, 1), machine.Result{Offset: 2}, 2, 3},
		{"a late marker", abort(coordinator, 6, 0), machine.Result{Offset: -1}, 2, 3},
		{"a transactional batch in a plain command", wal.AppendBatchCommand(nil, transactional(1, 0, 2, batch(0, 1, 1))), machine.Result{Offset: -1, Err: record.ErrTransactional}, 2, 3},
		{"a marker in a plain command", wal.AppendBatchCommand(nil, marker), machine.Result{Offset: -1, Err: record.ErrControl}, 2, 3},
		{"a marker with a permit", wal.AppendTransactionalCommand(nil, permit, marker), machine.Result{Offset: -1, Err: wal.ErrTransaction}, 2, 3},
		{"a plain batch with a permit", wal.AppendTransactionalCommand(nil, permit, batch(0, 1, 1)), machine.Result{Offset: -1, Err: wal.ErrTransaction}, 2, 3},
		{"half a permit", write(8, 2)[:9], machine.Result{Offset: -1, Err: wal.ErrTransaction}, 2, 3},
		{"half a marker", abort(coordinator, 9, 0)[:9], machine.Result{Offset: -1, Err: wal.ErrTransaction}, 2, 3},
		{"an operator names another epoch", abort(0, 0, 1), machine.Result{Offset: -1, Err: producer.ErrInvalidProducerEpoch}, 2, 3},
		{"an operator aborts", abort(0, 0, 0), machine.Result{Offset: -1}, 4, 4},
		{"and again", abort(0, 0, 0), machine.Result{Offset: -1, Err: producer.ErrNoTransaction}, 4, 4},
	} {
		got := p.do(step.command)
		if got.Offset != step.want.Offset || got.Repeated != step.want.Repeated || !errors.Is(got.Err, step.want.Err) {
			t.Fatalf("%s: %+v, want %+v", step.what, got, step.want)
		}
		if p.log.StableOffset() != step.stable || p.log.EndOffset() != step.end {
			t.Fatalf("%s: stable up to %d of %d, want %d of %d", step.what, p.log.StableOffset(), p.log.EndOffset(), step.stable, step.end)
		}
	}
	p.shows()
}

// spread returns a log in which producer 1 aborts a transaction that spans three segments, and then commits
// one. Producer 2 does it the other way round, and its last marker is in the active segment.
func spread(t *testing.T) (c *transacted, shown []string) {
	c = newTransacted(t, 2)
	c.write(1, "a=aborted") // offset 0
	c.write(2, "b=1")
	c.seal()
	c.write(1, "b=aborted")
	c.commit(2)
	c.seal()
	c.write(2, "c=aborted") // offset 4
	c.abort(1)
	c.write(1, "a=2")
	c.seal()
	c.commit(1)
	c.abort(2) // offset 8
	return c, []string{"b=1", "a=2"}
}

func TestReadersLearnOfMarkersInLaterSegments(t *testing.T) {
	c, shown := spread(t)
	p := c.current(0)
	p.shows(shown...)
	first, second := wal.Aborted{ProducerID: 1, First: 0, Marker: 5}, wal.Aborted{ProducerID: 2, First: 4, Marker: 8}
	for offset, want := range [][]wal.Aborted{{first}, {first}, {first}, {first}, {first, second}, {first, second}, {second}, {second}, {second}, nil} {
		if _, got, err := p.readCommitted(int64(offset), 1); err != nil || !slices.Equal(got, want) {
			t.Errorf("the batch at %d comes with %v, %v; want %v", offset, got, err, want)
		}
	}
}

// TestTransactionsSurviveRestarts makes a checkpoint after each entry in turn, and lets the power fail.
func TestTransactionsSurviveRestarts(t *testing.T) {
	c, shown := spread(t)
	want := c.current(0)
	for at := range uint64(len(c.h) + 1) {
		_, p := fresh(t, at, 1)
		p.apply(c.h, at)
		promised, stable, open := p.checkpoint(""), p.log.StableOffset(), p.log.Transactions()
		p, _ = p.reborn(loss(at%uint64(losses)), promised)
		if p.log.StableOffset() != stable || !slices.Equal(p.log.Transactions(), open) {
			t.Fatalf("entry %d: stable up to %d with %v, want %d with %v", at, p.log.StableOffset(), p.log.Transactions(), stable, open)
		}
		p.apply(c.h, uint64(len(c.h)))
		p, _ = p.reborn(crashOnly, p.checkpoint("")) // the index of the active segment was never loaded
		p.shows(shown...)
		p, _ = p.reborn(crashOnly, p.checkpoint(""))
		p.shows(shown...)
		equal(t, want, p)
	}
}

// TestAbortedTransactionsOnBothSidesOfARestart reads a segment whose index is partly in memory.
func TestAbortedTransactionsOnBothSidesOfARestart(t *testing.T) {
	c := newTransacted(t, 3)
	c.write(1, "a=aborted")
	c.abort(1)
	c.write(1, "a=1")
	c.commit(1)
	c.replicas[0], _ = c.replicas[0].reborn(crashOnly, c.current(0).checkpoint(""))
	c.write(1, "a=aborted")
	c.abort(1)
	c.current(0).shows("a=1")
}

func TestAbortedTransactionsAreFoundWithoutIndexFiles(t *testing.T) {
	for name, harm := range map[string]func(p *process, file string){
		"unharmed": func(*process, string) {},
		"lost":     func(p *process, file string) { delete(p.mount.names, file) },
		"damaged":  func(p *process, file string) { n := p.mount.names[file]; n.data[len(n.data)-9] ^= 1 },
		"cut":      func(p *process, file string) { n := p.mount.names[file]; n.data = n.data[:len(n.data)-24] },
	} {
		t.Run(name, func(t *testing.T) {
			c, shown := spread(t)
			p := c.current(0)
			promised := p.checkpoint("")
			var versions []byte
			for _, s := range p.log.Segments() {
				file := strings.Replace(s.Name, ".log", ".index", 1)
				versions = append(versions, p.mount.names[file].data[4])
				harm(p, file)
			}
			if want := []byte{2, 2, 3, 3}; !bytes.Equal(versions, want) {
				t.Errorf("the indexes have the versions %v, want %v", versions, want)
			}
			p, _ = p.reborn(crashOnly, promised)
			p.shows(shown...)
			if mended := len(p.repairsOfIndexes()) > 0; name != "lost" && mended != (name != "unharmed") {
				t.Errorf("repaired indexes: %v", p.repairsOfIndexes())
			}
		})
	}
}

// TestADamagedMarkerIsNotOverlooked reads an undamaged segment whose aborted transaction is known only to a
// damaged one. The reader must get an error, and not the aborted record.
func TestADamagedMarkerIsNotOverlooked(t *testing.T) {
	c, shown := spread(t)
	p := c.current(0)
	promised, name := p.checkpoint(""), p.log.Segments()[2].Name
	delete(p.mount.names, strings.Replace(name, ".log", ".index", 1))
	p.mount.names[name].data[70] ^= 1
	p, _ = p.reborn(crashOnly, promised)
	c.replicas[0] = p
	if batches, _, err := p.readCommitted(0, 1); !errors.Is(err, wal.ErrDamaged) || len(batches) > 0 {
		t.Fatalf("%d bytes, %v", len(batches), err)
	}
	c.current(1)
	c.mend(p)
	p.shows(shown...)
}

func TestSnapshotsHaveTransactions(t *testing.T) {
	c, shown := spread(t)
	from := c.replicas[0]
	for at := range uint64(len(c.h)) {
		from.apply(c.h, at+1)
		from.checkpoint("")
		m, err := from.log.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		_, p := fresh(t, at, 1)
		p.apply(c.h, at/2) // it can keep some of its segments
		if _, err := p.restore(m, from.fetched(m)); err != nil {
			t.Fatal(err)
		}
		if p.log.Fingerprint() != from.log.Fingerprint() || p.log.StableOffset() != from.log.StableOffset() {
			t.Fatalf("entry %d: stable up to %d, want %d", at+1, p.log.StableOffset(), from.log.StableOffset())
		}
		p.apply(c.h, uint64(len(c.h)))
		p.shows(shown...)
	}
}

func TestATrimKeepsWhatReadersOfAbortedBatchesNeed(t *testing.T) {
	c, _ := spread(t)
	c.put(wal.AppendTrimCommand(nil, 2))
	p := c.current(0)
	p, _ = p.reborn(crashOnly, p.checkpoint(""))
	p.shows("a=2")
}

func TestATrimPassesAnOpenTransaction(t *testing.T) {
	c := newTransacted(t, 4)
	c.write(1, "a=aborted")
	c.put1(1, "b", "1")
	c.put(wal.AppendTrimCommand(nil, 2))
	c.write(1, "c=aborted")
	c.put1(1, "d", "2")
	p := c.current(0)
	c.replicas[0], _ = p.reborn(crashOnly, p.checkpoint(""))
	if got := c.current(0).log.StableOffset(); got != 2 {
		t.Fatalf("stable up to %d, want the log start offset", got)
	}
	c.abort(1)
	c.current(0).shows("d=2")
}

// TestOnlyLogsWithTransactionsHaveTheNewFormat matters because earlier releases refuse the new format.
func TestOnlyLogsWithTransactionsHaveTheNewFormat(t *testing.T) {
	c := newTransacted(t, 5)
	check := func(what string, want uint32) {
		t.Helper()
		p := c.current(0)
		c.replicas[0], _ = p.reborn(crashOnly, p.checkpoint(""))
		m, err := c.replicas[0].log.Snapshot()
		if got := binary.LittleEndian.Uint32(m.Body[4:]); err != nil || got != want {
			t.Fatalf("%s: version %d, %v; want %d", what, got, err, want)
		}
	}
	c.put1(1, "a", "1")
	check("plain batches", wal.FileVersion)
	c.commit(1)
	check("a marker that ends nothing", wal.TransactionalFileVersion)
	c.write(1, "a=2")
	c.commit(1)
	c.put(wal.AppendTrimCommand(nil, 3))
	check("all transactions are deleted", wal.TransactionalFileVersion)
}

// stored returns the offsets of all batches in the log.
func (p *process) stored() (offsets []int64) {
	p.t.Helper()
	for at := p.log.StartOffset(); at < p.log.EndOffset(); {
		b, err := p.read(at, p.log.EndOffset(), 1)
		h, bad := record.ParseHeader(b)
		if err != nil || bad != nil {
			p.t.Fatal(err, bad)
		}
		offsets, at = append(offsets, h.BaseOffset), h.NextOffset()
	}
	return offsets
}

// compacts compacts the log, and checks which batches stay.
func (c *transacted) compacts(want ...int64) {
	c.t.Helper()
	c.current(0)
	c.compactNow()
	c.converge(0)
	if got := c.replicas[0].stored(); !slices.Equal(got, want) {
		c.t.Fatalf("the log has batches at %v, want %v", got, want)
	}
}

func TestCompactionRemovesAbortedBatchesAndMarkers(t *testing.T) {
	c, shown := spread(t)
	c.compacts(1, 6, 7, 8)
	c.replicas[0].shows(shown...)
	c.seal()
	c.put1(1, "d", "3")
	c.compacts(1, 6, 8, 9) // the last batch of a plan stays
	c.replicas[0].shows(append(shown, "d=3")...)
}

func TestCompactionStopsAtAnOpenTransaction(t *testing.T) {
	c := newTransacted(t, 6)
	c.put1(1, "a", "0")
	c.put1(1, "a", "1")
	c.seal()
	c.write(1, "a=aborted")
	c.put1(1, "b", "3")
	c.put1(1, "b", "4")
	c.seal()
	c.put1(1, "c", "5")
	c.compacts(1, 2, 3, 4, 5)

	// A deposed leader may have made a plan that reaches further.
	plan := binary.LittleEndian.AppendUint64([]byte{5, 2}, 5)
	plan = binary.LittleEndian.AppendUint32(append(plan, make([]byte, 20)...), 1)
	if err := c.current(2).do(plan).Err; !errors.Is(err, wal.ErrCompaction) {
		t.Errorf("a plan beyond the open transaction: %v", err)
	}
	c.put(plan)
	c.abort(1)
	c.compacts(1, 4, 5, 6)
	c.replicas[0].shows("a=1", "b=4", "c=5")
}

// TestAnAbortedBatchEndsAPlan checks that the batch, which has to stay, neither replaces a record nor becomes
// visible, and that the next compaction removes it.
func TestAnAbortedBatchEndsAPlan(t *testing.T) {
	c := newTransacted(t, 7)
	c.put1(1, "a", "0")
	c.write(1, "a=aborted")
	c.write(1, "a=aborted")
	c.seal()
	c.abort(1)
	c.write(1, "b=1")
	c.commit(1)
	c.compacts(0, 2, 3, 4, 5)
	p := c.replicas[0]
	c.replicas[0], _ = p.reborn(crashOnly, p.checkpoint(""))
	c.replicas[0].shows("a=0", "b=1")
	c.seal()
	c.put1(1, "c", "2")
	c.compacts(0, 4, 5, 6)
	c.replicas[0].shows("a=0", "b=1", "c=2")
}

// TestALateReplicaServesNoCommittedReads applies two compactions on a replica that has written neither. Its old
// segments have aborted batches, and the new ones lack their markers.
func TestALateReplicaServesNoCommittedReads(t *testing.T) {
	c, shown := spread(t)
	c.current(0)
	c.compactNow()
	c.seal()
	c.put1(1, "d", "3")
	c.current(0)
	c.compactNow()
	late := c.current(1)
	late, _ = late.reborn(crashOnly, late.checkpoint(""))
	c.replicas[1] = late
	if _, _, err := late.readCommitted(0, 1000); !errors.Is(err, wal.ErrCompacting) {
		t.Fatalf("a read of old segments: %v", err)
	}
	if batches, _, err := late.readCommitted(9, 1000); err != nil || record.End(batches) != 10 {
		t.Fatalf("a read behind them: %v", err)
	}
	late.steps(1 << 20)
	late.shows(append(shown, "d=3")...)
	c.converge(0)
}

func TestACompactionEndsDuringACommittedRead(t *testing.T) {
	c, _ := spread(t)
	p := c.current(0)
	c.replicas[0], _ = p.reborn(crashOnly, p.checkpoint(""))
	p = c.replicas[0]
	for !p.log.Planned() {
		c.lead(p)
		c.current(0).steps(1 << 20)
	}
	c.lead(p) // the swap
	var got error
	p.beginCommitted(0, 1000, func(_ []byte, _ []wal.Aborted, err error) { got = err })
	c.current(0).steps(1 << 20)
	if !errors.Is(got, wal.ErrReplaced) {
		t.Fatal(got)
	}
}

// TestSegmentsGoWhileTheirMarkersAreRead lets a reader load the indexes of many segments, one after the other.
// Meanwhile, the files of these segments are removed. That is no damage.
func TestSegmentsGoWhileTheirMarkersAreRead(t *testing.T) {
	const count = 60
	for _, install := range []bool{false, true} {
		c := newTransacted(t, 8)
		c.put(wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 1 << 20, IndexIntervalBytes: 200, MaxBatchBytes: 4000}))
		for id := range int64(count) {
			c.write(id, "a=aborted")
		}
		for id := range int64(count) {
			c.seal()
			c.abort(id)
		}
		p := c.current(0)
		p, _ = p.reborn(crashOnly, p.checkpoint(""))
		c.put(wal.AppendTrimCommand(nil, 2*count))
		c.current(1).checkpoint("")
		var got error
		p.mount.reads = 0
		p.beginCommitted(0, count*len(batch(0, 1, 1)), func(_ []byte, _ []wal.Aborted, err error) { got = err })
		p.until(func() bool { return p.mount.reads > 2 }) // the batches are read
		want := wal.ErrOffsetOutOfRange
		if m, _ := c.replicas[1].log.Snapshot(); install {
			want = wal.ErrReplaced
			if _, err := p.restore(m, files{}); err != nil {
				t.Fatal(err)
			}
		} else {
			p.apply(c.h, uint64(len(c.h)))
			p.checkpoint("")
		}
		if p.steps(1 << 20); !errors.Is(got, want) || len(p.fatal)+len(p.damaged)+len(p.log.Bad()) > 0 {
			t.Errorf("install %t: %v; fatal %v, damaged %v", install, got, p.fatal, p.damaged)
		}
		(&busyReplica{process: p}).onlyNeededFiles(0)
	}
}

// TestInspectTransactions checks that Inspect finds no damage, and that it shows open and aborted transactions.
func TestInspectTransactions(t *testing.T) {
	c, _ := spread(t)
	c.write(3, "a=open")
	p := c.current(0)
	p.checkpoint("meta")
	var all []string
	for name, n := range p.mount.names {
		lines, err := inspect(name, n.data)
		if all = append(all, lines...); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, want := range []string{"aborted transaction of producer 1, offsets 0 to 5", "open transactions [{ProducerID:3 Epoch:0 FirstOffset:9"} {
		if !strings.Contains(strings.Join(all, "\n"), want) {
			t.Errorf("no item says %q", want)
		}
	}
}

// TestTransactionsWithManyFaults is like TestCompactionWithManyFaults, with transactions, repeated markers, and
// readers of committed records that overlap with everything else.
func TestTransactionsWithManyFaults(t *testing.T) {
	seeds, swaps := shorttest.Choose(1, 8), 0
	if os.Getenv("LOCKSTEP_LONG") != "" {
		seeds = 100
	}
	for seed := range uint64(seeds) {
		c := newTransacted(t, 2000+seed)
		var all []*busyReplica
		for i, p := range c.replicas {
			p.mount.openFiles = int(seed+uint64(i)) % 4
			c.replicas[i], _ = p.reborn(crashOnly, machine.Checkpoint{})
			all = append(all, &busyReplica{process: c.replicas[i]})
		}
		for range 900 {
			i := c.rng.IntN(len(all))
			c.transact(seed, all[i], all)
			if c.replicas[i] = all[i].process; len(c.replicas[i].fatal) > 0 {
				t.Fatalf("seed %d: replica %d has stopped: %v", seed, i, c.replicas[i].fatal)
			}
		}
		for id := range int64(3) {
			c.end(id, id == 0)
		}
		for _, r := range all {
			r.mount.full = false
			r.steps(1 << 20)
		}
		c.converge(seed)
		for _, p := range c.replicas {
			c.judge(seed, p.log.StartOffset(), p.log.EndOffset(), p.committed(700))
		}
		swaps += c.swaps
	}
	if swaps < 2*seeds {
		t.Errorf("only %d compactions", swaps)
	}
}

// transact does one random thing.
func (c *transacted) transact(seed uint64, r *busyReplica, all []*busyReplica) {
	switch n, id := c.rng.IntN(30), c.rng.Int64N(3); {
	case n < 3:
		c.write(id, fmt.Sprintf("key %d=%s", c.rng.IntN(12), strings.Repeat("v", c.rng.IntN(200))))
	case n < 6:
		c.end(id, c.rng.IntN(2) == 0)
	case n == 6 && len(c.markers) > 0:
		c.put(c.markers[c.rng.IntN(len(c.markers))])
	case n == 7 && !r.mount.full:
		for range 2 { // a whole compaction, after which the other replicas are late
			c.lead(r.process)
			r.apply(c.h, uint64(len(c.h)))
			r.steps(400)
		}
	case n < 11:
		at := r.log.StartOffset() + c.rng.Int64N(r.log.StableOffset()-r.log.StartOffset()+1)
		r.beginCommitted(at, c.rng.IntN(3000), func(batches []byte, aborted []wal.Aborted, err error) {
			switch {
			case err == nil:
				c.judge(seed, at, record.End(batches), consume(c.t, at, batches, aborted))
			case !slices.ContainsFunc([]error{wal.ErrDamaged, wal.ErrReplaced, wal.ErrCompacting, wal.ErrOffsetOutOfRange}, func(e error) bool { return errors.Is(err, e) }):
				c.t.Errorf("seed %d: read at %d: %v", seed, at, err)
			}
		})
	default:
		c.disturb(r, all)
	}
}

// judge checks the records that a consumer has got from a range of offsets. All must be committed, and a
// committed one may be missing only if compaction may remove it.
func (c *transacted) judge(seed uint64, from, to int64, got []record.Record) {
	shown := func(at int64) bool {
		open := false
		for _, w := range c.writers {
			open = open || slices.Contains(w.offsets, at)
		}
		return !open && !c.hidden[at]
	}
	for at := from; at < to; at++ {
		was := c.records[at]
		if len(got) > 0 && got[0].Offset == at {
			if !shown(at) || !bytes.Equal(got[0].Value, was.Value) {
				c.t.Errorf("seed %d: a consumer gets offset %d, which is not committed", seed, at)
			}
			got = got[1:]
			continue
		}
		replaces := func(r record.Record) bool { return bytes.Equal(r.Key, was.Key) && shown(r.Offset) }
		if shown(at) && was.Value != nil && !slices.ContainsFunc(c.records[at+1:], replaces) {
			c.t.Errorf("seed %d: a consumer misses offset %d", seed, at)
		}
	}
}
