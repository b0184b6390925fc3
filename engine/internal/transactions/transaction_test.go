package transactions

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// replica applies commands for the transactional id "x".
type replica struct {
	t     testing.TB
	state *State
	index uint64
	spare int64 // the value of Command.Spare
}

// newReplica returns a replica in which "x" belongs to producer 7 in epoch 0.
func newReplica(t testing.TB) *replica {
	r := &replica{t: t, state: new(State), spare: 7}
	r.do(initBy(Nobody))
	r.spare = -1
	return r
}

// do applies a command. It then replaces the state by its loaded copy, as a restart does.
func (r *replica) do(c Command) Answer {
	r.t.Helper()
	r.index++
	if c.ID, c.Spare, c.NowMs = "x", r.spare, int64(r.index); c.Since == 0 && r.x() != nil {
		c.Since = r.x().Since
	}
	result := r.state.Apply(machine.Entry{Index: r.index, Data: c.Encode()})
	loaded := new(State)
	if err := errors.Join(result.Err, loaded.Load(r.state.Save(nil))); err != nil {
		r.t.Fatal(err)
	}
	if !reflect.DeepEqual(loaded.Find("x"), r.x()) || len(loaded.active) != len(r.state.active) || loaded.Fingerprint() != r.state.Fingerprint() {
		r.t.Fatalf("%+v was loaded as %+v", r.x(), loaded.Find("x"))
	}
	r.state = loaded
	return DecodeAnswer(result.Data)
}

func (r *replica) x() *Transaction { return r.state.Find("x") }

func epoch(e int16) Producer { return Producer{7, e} }

func partitions(groups ...env.GroupID) (all []Partition) {
	for _, g := range groups {
		all = append(all, Partition{Topic: 1, Group: g})
	}
	return all
}

func initBy(p Producer) Command { return Command{Kind: Init, Producer: p, TimeoutMs: 10_000} }

func add(p Producer, groups ...env.GroupID) Command {
	return Command{Kind: Add, Producer: p, Partitions: partitions(groups...)}
}

func verify(p Producer, groups ...env.GroupID) Command {
	return Command{Kind: Verify, Producer: p, Partitions: partitions(groups...)}
}

// commit and abort keep the epoch. commit2 and abort2 are the requests of KIP-890.
func commit(p Producer) Command { return Command{Kind: End, Producer: p, Commit: true} }
func abort(p Producer) Command  { return Command{Kind: End, Producer: p} }
func commit2(p Producer) Command {
	return Command{Kind: End, Producer: p, Commit: true, NewEpoch: true}
}
func abort2(p Producer) Command { return Command{Kind: End, Producer: p, NewEpoch: true} }

var timeout, marked = Command{Kind: advance}, Command{Kind: advance}

// step is a command, its code, and the phase and the producer after it.
type step struct {
	command  Command
	code     Code
	phase    Phase
	producer Producer
}

func (r *replica) follows(steps ...step) {
	r.t.Helper()
	for i, s := range steps {
		before, want := r.state.Save(nil), Refused(s.code)
		got := r.do(s.command)
		if s.code == OK {
			want.Producer, want.Fresh = s.producer, got.Fresh
		}
		if x := r.x(); got != want || x.Phase != s.phase || x.Producer != s.producer {
			r.t.Fatalf("step %d: %+v, then %v of %v; want %+v, then %v of %v", i, got, x.Phase, x.Producer, want, s.phase, s.producer)
		}
		if s.code != OK && s.command.Kind != Init && !bytes.Equal(before, r.state.Save(nil)) {
			r.t.Fatalf("step %d was refused, and has changed the state", i)
		}
	}
}

func TestRules(t *testing.T) {
	e0, e1, e2 := epoch(0), epoch(1), epoch(2)
	begin := step{add(e0, 1), OK, Ongoing, e0}
	for name, steps := range map[string][]step{
		"a commit, and its retries": {
			begin,
			{commit(e0), OK, PrepareCommit, e0},
			{commit(e0), OK, PrepareCommit, e0},
			{abort(e0), InvalidTxnState, PrepareCommit, e0},
			{marked, OK, CompleteCommit, e0},
			{commit(e0), OK, CompleteCommit, e0},
			{abort(e0), InvalidTxnState, CompleteCommit, e0},
			begin,
		},
		"an abort, and its retries": {
			begin,
			{abort(e0), OK, PrepareAbort, e0},
			{commit(e0), InvalidTxnState, PrepareAbort, e0},
			{marked, OK, CompleteAbort, e0},
			{abort(e0), OK, CompleteAbort, e0},
			{commit(e0), InvalidTxnState, CompleteAbort, e0},
		},
		"nothing begins while markers are missing": {
			begin,
			{commit(e0), OK, PrepareCommit, e0},
			{add(e0, 2), ConcurrentTransactions, PrepareCommit, e0},
			{verify(e0, 1), ConcurrentTransactions, PrepareCommit, e0},
			{initBy(Nobody), ConcurrentTransactions, PrepareCommit, e0},
			{abort2(e0), ConcurrentTransactions, PrepareCommit, e0},
		},
		"there is nothing to end": {
			{add(e0), OK, Empty, e0},
			{commit(e0), InvalidTxnState, Empty, e0},
			{abort(e0), InvalidTxnState, Empty, e0},
			{commit2(e0), InvalidTxnState, Empty, e0},
			{abort2(e0), OK, CompleteAbort, e1},
			{add(e0, 1), ProducerFenced, CompleteAbort, e1},
		},
		"only added partitions are confirmed": {
			{verify(e0, 1), InvalidTxnState, Empty, e0},
			begin,
			{verify(e0, 1), OK, Ongoing, e0},
			{verify(e0, 1, 2), InvalidTxnState, Ongoing, e0},
			{commit(e0), OK, PrepareCommit, e0},
			{marked, OK, CompleteCommit, e0},
			{verify(e0, 1), InvalidTxnState, CompleteCommit, e0},
		},
		"a commit with a new epoch, and its retries": {
			begin,
			{commit2(e0), OK, PrepareCommit, e1},
			{commit2(e0), OK, PrepareCommit, e1},
			{abort2(e0), InvalidTxnState, PrepareCommit, e1},
			{marked, OK, CompleteCommit, e1},
			{commit2(e0), OK, CompleteCommit, e1},
			{commit2(e1), InvalidTxnState, CompleteCommit, e1},
			{add(e0, 1), ProducerFenced, CompleteCommit, e1},
			{add(e1, 1), OK, Ongoing, e1},
			{commit2(e0), ProducerFenced, Ongoing, e1},
			{abort2(e0), ProducerFenced, Ongoing, e1},
			{initBy(e0), ProducerFenced, Ongoing, e1},
		},
		"an abort with a new epoch, and its retries": {
			begin,
			{abort2(e0), OK, PrepareAbort, e1},
			{abort2(e0), OK, PrepareAbort, e1},
			{commit2(e0), ProducerFenced, PrepareAbort, e1},
		},
		"strangers": {
			begin,
			{add(e1, 2), ProducerFenced, Ongoing, e0},
			{commit(e1), ProducerFenced, Ongoing, e0},
			{commit(Producer{8, 0}), InvalidProducerIDMapping, Ongoing, e0},
			{abort2(Nobody), InvalidProducerIDMapping, Ongoing, e0},
			{initBy(Producer{8, 0}), ProducerFenced, Ongoing, e0},
		},
		"a new instance aborts the transaction of the old one": {
			begin,
			{initBy(Nobody), ConcurrentTransactions, PrepareAbort, e1},
			{commit(e0), ProducerFenced, PrepareAbort, e1},
			{abort2(e0), ProducerFenced, PrepareAbort, e1},
			{marked, OK, CompleteAbort, e1},
			{initBy(e0), ProducerFenced, CompleteAbort, e1},
			{initBy(Nobody), OK, Empty, e2},
		},
		"an instance asks for a new epoch, and the answer is lost": {
			{initBy(e0), OK, Empty, e1},
			{initBy(e0), OK, Empty, e1},
			{initBy(Nobody), OK, Empty, e2},
			{initBy(e0), ProducerFenced, Empty, e2},
			{initBy(e1), ProducerFenced, Empty, e2},
		},
		"an instance asks for a new epoch within a transaction": {
			begin,
			{initBy(e0), ConcurrentTransactions, PrepareAbort, e1},
			{initBy(e0), ConcurrentTransactions, PrepareAbort, e1},
			{marked, OK, CompleteAbort, e1},
			{initBy(e0), OK, Empty, e1},
		},
		"an instance recovers from a timeout": {
			begin,
			{timeout, OK, PrepareAbort, e1},
			{commit(e0), ProducerFenced, PrepareAbort, e1},
			{commit2(e0), ProducerFenced, PrepareAbort, e1},
			{marked, OK, CompleteAbort, e1},
			{add(e0, 1), ProducerFenced, CompleteAbort, e1},
			{abort2(e0), OK, CompleteAbort, e1},
			{initBy(e0), OK, Empty, e1},
		},
		"but not once it was replaced": {
			begin,
			{timeout, OK, PrepareAbort, e1},
			{marked, OK, CompleteAbort, e1},
			{initBy(Nobody), OK, Empty, e2},
			{initBy(e0), ProducerFenced, Empty, e2},
			{abort2(e0), ProducerFenced, Empty, e2},
		},
		"late commands of a coordinator": {
			begin, // entry 2
			{commit(e0), OK, PrepareCommit, e0},
			{Command{Kind: advance, Since: 2}, OK, PrepareCommit, e0},
			{Command{Kind: expire}, OK, PrepareCommit, e0},
			{marked, OK, CompleteCommit, e0},
			{Command{Kind: expire, Since: 1}, OK, CompleteCommit, e0},
			begin,
			{Command{Kind: advance, Since: 3}, OK, Ongoing, e0},
			{Command{Kind: expire}, OK, Ongoing, e0},
		},
	} {
		t.Run(name, func(t *testing.T) { newReplica(t).follows(steps...) })
	}
}

func TestAddingPartitionsDoesNotRenewTheTimeout(t *testing.T) {
	r := newReplica(t)
	r.do(add(epoch(0), 3, 1))
	r.do(add(epoch(0), 2, 3, 2))
	if x := r.x(); !slices.Equal(x.Partitions, partitions(1, 2, 3)) || x.StartMs != 2 || x.Since != 2 {
		t.Errorf("%+v", x)
	}
}

func TestOnlyTheFirstTransactionOfAnEpochIsFresh(t *testing.T) {
	r := newReplica(t)
	for i, one := range []struct {
		before []Command
		fresh  bool
	}{
		{nil, true},
		{[]Command{abort(epoch(0)), marked}, false},
		{[]Command{commit2(epoch(0)), marked}, true},
		{[]Command{commit(epoch(1)), marked, initBy(epoch(1))}, true},
	} {
		for _, c := range one.before {
			r.do(c)
		}
		if a := r.do(add(r.x().Producer, 1)); a.Code != OK || a.Fresh != one.fresh {
			t.Errorf("transaction %d: %+v", i, a)
		}
	}
}

func TestTheProducerGetsANewIDAfterTheLastEpoch(t *testing.T) {
	last, next := epoch(32766), Producer{8, 0}
	for name, one := range map[string]struct{ without, with step }{
		"commit":  {step{commit2(last), ConcurrentTransactions, Ongoing, last}, step{commit2(last), OK, PrepareCommit, next}},
		"timeout": {step{timeout, OK, Ongoing, last}, step{timeout, OK, PrepareAbort, next}},
		"init":    {step{initBy(last), ConcurrentTransactions, Ongoing, last}, step{initBy(last), ConcurrentTransactions, PrepareAbort, next}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplica(t)
			r.x().Producer.Epoch = 32765
			r.state.sum = r.x().checksum()
			r.follows(step{initBy(Nobody), OK, Empty, last}, step{add(last, 1), OK, Ongoing, last}, one.without)
			r.spare = 8
			r.follows(one.with)
			if r.x().Ran != last {
				t.Errorf("the markers are for %v", r.x().Ran)
			}
			r.do(marked)
			r.spare = 9
			done := r.x().Phase
			retry := Command{Kind: End, Producer: last, Commit: done == CompleteCommit, NewEpoch: true}
			r.follows(step{retry, OK, done, next}, step{add(last, 1), ProducerFenced, done, next}, step{initBy(last), OK, Empty, next})
		})
	}
}

func TestAnExpiredIDIsUnknown(t *testing.T) {
	r := newReplica(t)
	if r.do(Command{Kind: expire}); r.state.Len() != 0 {
		t.Fatal("the id has not expired")
	}
	for _, c := range []Command{add(epoch(0), 1), verify(epoch(0), 1), commit(epoch(0)), abort2(epoch(0))} {
		if a := r.do(c); a != Refused(InvalidProducerIDMapping) {
			t.Errorf("%+v: %+v", c, a)
		}
	}
	if a := r.do(initBy(Nobody)); a != Refused(ConcurrentTransactions) {
		t.Errorf("without a spare id: %+v", a)
	}
	r.spare = 8
	r.follows(step{initBy(epoch(0)), OK, Empty, Producer{8, 0}})
}

func TestTheNumberOfIDsIsLimited(t *testing.T) {
	var s State
	for i := range MostIDs {
		s.put(&Transaction{ID: fmt.Sprint(i)})
	}
	for id, want := range map[string]Code{"0": OK, "new": PolicyViolation} {
		if got := s.execute(&Command{Kind: Init, ID: id, Producer: Nobody, Spare: 1}, 1); got != want {
			t.Errorf("%s: code %d, want %d", id, got, want)
		}
	}
}

var sampleCommand = Command{
	Kind: End, ID: "x", Producer: epoch(1), NowMs: 2, TimeoutMs: 3, Partitions: partitions(4), Commit: true, Since: 5, Spare: -1,
}

func sampleState(t testing.TB) []byte {
	r := newReplica(t)
	r.do(add(epoch(0), 4))
	r.do(commit2(epoch(0)))
	return r.state.Save(nil)
}

func TestEncodingsAreStable(t *testing.T) {
	for want, got := range map[string][]byte{
		"0204" + "0178" + "0e02" + "04060a01" + "010104" + "0100": sampleCommand.Encode(),
		"00" + "0e02" + "01": Answer{Producer: epoch(1), Fresh: true}.encode(),
		"01" + "0178" + "02" + "0e02" + "0e00" + "0e00" + "a09c01060604" + "00" + "010104": sampleState(t),
	} {
		if fmt.Sprintf("%x", got) != want {
			t.Errorf("got  %x\nwant %s", got, want)
		}
	}
}

func TestOtherBytesAreRefused(t *testing.T) {
	entry, state := sampleCommand.Encode(), sampleState(t)
	entries := [][]byte{append(slices.Clone(entry), 0), (&Command{}).Encode(), (&Command{Kind: expire + 1}).Encode()}
	for n := range entry {
		entries = append(entries, entry[:n])
	}
	for _, b := range entries {
		if err := new(State).Apply(machine.Entry{Data: b}).Err; !errors.Is(err, ErrMalformed) {
			t.Errorf("entry %x: %v", b, err)
		}
	}
	states := [][]byte{append(slices.Clone(state), 0), slices.Concat([]byte{2}, state[1:], state[1:]), slices.Concat(state[:3], []byte{6}, state[4:])}
	for n := range state {
		states = append(states, state[:n])
	}
	for _, b := range states {
		if err := new(State).Load(b); !errors.Is(err, ErrMalformed) {
			t.Errorf("state %x: %v", b, err)
		}
	}
	if a := DecodeAnswer(nil); a != Refused(CoordinatorNotAvailable) {
		t.Errorf("no answer is read as %+v", a)
	}
}

// FuzzApply checks that any entry can be applied to any state that Load accepts, and that the result can be
// loaded again.
func FuzzApply(f *testing.F) {
	for _, c := range []Command{sampleCommand, initBy(Nobody), add(epoch(1), 2), {Kind: advance, Since: 3}, {Kind: expire, Since: 3}} {
		c.ID = "x"
		f.Add(sampleState(f), c.Encode())
	}
	f.Fuzz(func(t *testing.T, state, entry []byte) {
		DecodeAnswer(entry)
		if c, err := DecodeCommand(entry); err == nil {
			if again, err := DecodeCommand(c.Encode()); err != nil || !reflect.DeepEqual(again, c) {
				t.Fatalf("%+v was read as %+v, %v", c, again, err)
			}
		}
		var s, again State
		if s.Load(state) != nil {
			return
		}
		s.Apply(machine.Entry{Index: 9, Data: entry})
		if err := again.Load(s.Save(nil)); err != nil || !bytes.Equal(again.Save(nil), s.Save(nil)) || len(again.active) != len(s.active) {
			t.Fatalf("%x was not read as it was written: %v", s.Save(nil), err)
		}
	})
}
