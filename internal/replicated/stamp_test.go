package replicated

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
)

// till counts how often each command was applied. A result has as many bytes as the command asks for.
type till struct{ applied map[string]int }

type sale struct {
	Name        string // not counted if it is empty
	ResultBytes int
}

func (t *till) Apply(s sale) (string, error) {
	if s.Name != "" {
		t.applied[s.Name]++
	}
	return strings.Repeat("x", s.ResultBytes), nil
}

// tillLog applies entries with consecutive indexes to a till.
type tillLog struct {
	*state[*till, sale, string]
	t     testing.TB
	index uint64
	timed bool // commands with a stamp are timed
}

func newTillLog(t testing.TB) *tillLog {
	k, err := NewKind(func() *till { return &till{applied: map[string]int{}} }, 0)
	if err != nil {
		t.Fatal(err)
	}
	return &tillLog{state: k.empty(), t: t}
}

// send applies a command. The stamp is nil if it has none.
func (l *tillLog) send(st *stamp, id string, s sale) []byte {
	entry, err := l.kind.Command(id, s)
	if err != nil {
		l.t.Fatal(err)
	}
	if l.timed {
		content, _ := l.kind.Content(entry, s) // a sale does not encode itself
		entry = st.timedOnto(entry, content)
	} else if st != nil {
		entry = st.onto(entry)
	}
	l.index++
	return l.Apply(machine.Entry{Index: l.index, Data: entry}).Data
}

func (l *tillLog) fresh() *stamp { return &stamp{since: l.index} }

func (l *tillLog) others(count, resultBytes int) {
	for range count {
		l.send(l.fresh(), fmt.Sprint("other-", l.index), sale{ResultBytes: resultBytes})
	}
}

// restart replaces the state by one that was saved and loaded.
func (l *tillLog) restart() {
	l.t.Helper()
	saved, next := l.Save(nil), l.kind.empty()
	if err := next.Load(saved); err != nil || !bytes.Equal(next.Save(nil), saved) {
		l.t.Fatalf("the loaded state is not the saved one: %v", err)
	}
	l.state = next
}

// turnedAway stands for an empty result in the arguments of expect.
const turnedAway byte = 0xff

// expect sends the command with the name as its id, and checks the kind of its result and how often it has been applied.
func (l *tillLog) expect(st *stamp, name string, kind byte, applied int) {
	l.t.Helper()
	got := append(slices.Clone(l.send(st, name, sale{Name: name})), turnedAway)[0]
	if got != kind || l.user.applied[name] != applied {
		l.t.Errorf("%.20s: a result of kind %d, and applied %d times; want kind %d, and %d times", name, got, l.user.applied[name], kind, applied)
	}
}

func TestLateAttemptsAreNotApplied(t *testing.T) {
	l := newTillLog(t)
	first, again := &stamp{}, &stamp{repeated: true}
	l.expect(first, "answer lost", accepted, 1)
	l.expect(again, "overtaken", accepted, 1)
	l.others(RememberedIDs, 0)
	l.restart()
	l.expect(first, "overtaken", turnedAway, 1)
	l.expect(nil, "overtaken", turnedAway, 1)
	l.expect(again, "answer lost", idForgotten, 1)
	l.restart()
	l.expect(l.fresh(), "answer lost", idForgotten, 1) // a new call, on any node
	l.expect(first, "from a node that lags", turnedAway, 0)
	l.expect(l.fresh(), "from a node that lags", accepted, 1)
}

// TestStampsEndExactlyWithTheIDs has the last repetition that can be told from a new command, and the first that cannot.
func TestStampsEndExactlyWithTheIDs(t *testing.T) {
	l := newTillLog(t)
	l.others(1, 0)
	again := &stamp{since: l.index, repeated: true}
	l.expect(l.fresh(), "a", accepted, 1)
	l.others(RememberedIDs-1, 0)
	l.index += 10 * RememberedIDs // commands without ids
	l.expect(again, "never arrived", accepted, 1)
	l.expect(again, "a", idForgotten, 1)
}

// TestARepeatedIDIsRememberedAnew loses the answer to a second call, whose id was about to be forgotten.
func TestARepeatedIDIsRememberedAnew(t *testing.T) {
	l := newTillLog(t)
	l.expect(l.fresh(), "a", accepted, 1)
	l.others(RememberedIDs-1, 0)
	second := l.fresh()
	l.expect(second, "a", accepted, 1)
	l.others(2, 0)
	second.repeated = true
	l.expect(second, "a", accepted, 1)
}

// TestStampsAfterARestore continues a state in a log whose indexes are lower than those that it remembers.
func TestStampsAfterARestore(t *testing.T) {
	l := newTillLog(t)
	l.index = 1 << 40
	l.others(RememberedIDs+1, 0)
	l.expect(l.fresh(), "old", accepted, 1)
	l.restart()
	l.index = 5
	again := &stamp{since: l.index, repeated: true}
	l.expect(again, "new", accepted, 1)
	l.expect(again, "old", accepted, 1)
	l.others(RememberedIDs, 0)
	l.expect(again, "new", idForgotten, 1)
}

func TestLargeResultsAndLongIDsPushNoIDsOut(t *testing.T) {
	l := newTillLog(t)
	long := strings.Repeat("long", 1<<18)
	l.expect(l.fresh(), "small", accepted, 1)
	l.send(l.fresh(), "large", sale{Name: "large", ResultBytes: 1 << 20})
	for i := range 20 {
		l.send(l.fresh(), fmt.Sprint(long, i), sale{ResultBytes: 1 << 20})
	}
	l.restart()
	l.expect(l.fresh(), "small", accepted, 1)
	l.expect(l.fresh(), "large", resultDropped, 1)
	if got := l.send(l.fresh(), fmt.Sprint(long, 19), sale{}); len(got) < 1<<20 {
		t.Errorf("the newest large result has %d bytes", len(got))
	}
	if saved := len(l.Save(nil)); saved > RememberedBytes {
		t.Errorf("the state has %d bytes", saved)
	}
	if _, err := l.kind.Result([]byte{resultDropped}); !errors.Is(err, ErrForgotten) {
		t.Errorf("the error for a result that was dropped is %v", err)
	}
	if l.others(RememberedIDs, 0); l.once.bytes != 0 || l.once.large.Len() != 0 || len(l.once.byKey) != RememberedIDs {
		t.Errorf("%d ids and %d large results with %d bytes are left", len(l.once.byKey), l.once.large.Len(), l.once.bytes)
	}
}

// TestTheSwitchToStamps checks that ids are kept, and that it makes no difference whether a replica has loaded them.
func TestTheSwitchToStamps(t *testing.T) {
	long := strings.Repeat("long", 100)
	var saved [2][]byte
	for i := range saved {
		l := newTillLog(t)
		l.expect(nil, "short", accepted, 1)
		l.expect(nil, long, accepted, 1)
		if format := l.Save(nil)[0]; format != plainFormat {
			t.Errorf("before the switch, the state has format %d", format)
		}
		if i == 1 {
			l.restart()
		}
		l.expect(l.fresh(), "short", accepted, 1)
		l.expect(l.fresh(), long, accepted, 1)
		saved[i] = l.Save(nil)
	}
	if !bytes.Equal(saved[0], saved[1]) {
		t.Errorf("the replicas differ:\n%q\n%q", saved[0], saved[1])
	}
	for i := range saved[0] {
		if err := newTillLog(t).Load(saved[0][:i]); err == nil {
			t.Errorf("%d bytes of %d are accepted", i, len(saved[0]))
		}
	}
}

// TestTheSwitchAfterAHugeResult has an id that only the replica without a restart knows to be forgotten.
func TestTheSwitchAfterAHugeResult(t *testing.T) {
	var saved [2][]byte
	for i := range saved {
		l := newTillLog(t)
		l.send(nil, "forgotten", sale{ResultBytes: 9 << 20})
		l.send(nil, "kept", sale{ResultBytes: 7<<20 + 1000})
		if i == 1 {
			l.restart()
		}
		l.expect(l.fresh(), "stamped", accepted, 1)
		saved[i] = l.Save(nil)
	}
	if !bytes.Equal(saved[0], saved[1]) {
		t.Error("the replicas differ")
	}
}

func TestReusedIDsAreReported(t *testing.T) {
	l := newTillLog(t)
	var reused []string
	l.kind.Live = &Live{Reused: func(id string) { reused = append(reused, id) }}
	for _, name := range []string{"a", "a", "b"} {
		l.send(nil, "before the switch", sale{Name: name})
	}
	for _, name := range []string{"c", "c", "d"} {
		l.send(l.fresh(), "after it", sale{Name: name})
		l.restart()
	}
	if !slices.Equal(reused, []string{"before the switch", "after it"}) || len(l.user.applied) != 2 {
		t.Errorf("reported: %q; applied: %v", reused, l.user.applied)
	}
}

func TestReach(t *testing.T) {
	var o once
	o.switchToStamps()
	loaded, applied := &used{key: "loaded"}, &used{key: "applied", at: 12 * time.Second}
	expect := func(now, want time.Duration) {
		t.Helper()
		if got := o.reach(now); got != want {
			t.Errorf("at %v, the ids reach back %v instead of %v", now, got, want)
		}
	}
	expect(10*time.Second, 0)
	o.remember(loaded)
	o.remember(applied)
	expect(15*time.Second, 5*time.Second)
	o.renew(loaded, 1, 16*time.Second)
	expect(20*time.Second, 8*time.Second)
}
