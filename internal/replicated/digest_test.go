package replicated

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
)

func kindOf[S State[C, R], C, R any](tb testing.TB, fresh func() S, version int) *Kind[S, C, R] {
	tb.Helper()
	k, err := NewKind(fresh, version)
	if err != nil {
		tb.Fatal(err)
	}
	return k
}

func digestOf[S State[C, R], C, R any](k *Kind[S, C, R], s S) machine.Digest {
	return k.digest(new(digester), s, 0)
}

// office has what makes a copy that was loaded look different from one that never was.
type office struct {
	desks   map[string]*desk
	opened  time.Time
	visits  []string
	manager *person
}

type desk struct{ layout *layout }

type layout struct{ plan string }

type person struct {
	name   string
	deputy *person
}

var layouts = []*layout{{"small"}, {strings.Repeat("large", 100)}}

func newOffice() *office { return &office{desks: map[string]*desk{}} }

func (o *office) Apply(name string) (int, error) {
	o.desks[name] = &desk{layouts[len(o.desks)%2]}
	o.manager = &person{name, o.manager}
	return len(o.desks), nil
}

func TestALoadedCopyHasTheSameDigest(t *testing.T) {
	k := kindOf(t, newOffice, 0)
	kept := newOffice()
	kept.opened = time.Now().In(time.FixedZone("east", 3600))
	hire := func(o *office, from int) {
		for i := range 20 {
			_, _ = o.Apply(fmt.Sprint(from + i))
		}
	}
	hire(kept, 0)
	loaded, err := k.Copy(kept)
	if err != nil {
		t.Fatal(err)
	}
	hire(kept, 20)
	hire(loaded, 20)
	loaded.visits = []string{}
	want := digestOf(k, kept)
	if got := digestOf(k, loaded); got != want || want.Version == 0 {
		t.Fatalf("the digest is %x instead of %x", got, want)
	}
	for what, change := range map[string]func(o *office){
		"time":       func(o *office) { o.opened = o.opened.Add(1) },
		"slice":      func(o *office) { o.visits = []string{""} },
		"large part": func(o *office) { o.desks["1"].layout.plan += "r" },
		"swap":       func(o *office) { o.desks["0"], o.desks["1"] = o.desks["1"], o.desks["0"] },
		"cycle":      func(o *office) { o.manager.deputy.deputy = o.manager },
	} {
		other, _ := k.Copy(kept)
		change(other)
		if got := digestOf(k, other); got.Version != want.Version || got.Sum == want.Sum {
			t.Errorf("%s: the digest is %x, and was %x", what, got, want)
		}
	}
}

// longCounter is a later version of counter.
type longCounter struct {
	counter
	history []int
}

func TestOtherProgramsAreNotCompared(t *testing.T) {
	fresh := func() *counter { return new(counter) }
	first := digestOf(kindOf(t, fresh, 0), fresh()).Version
	if again := digestOf(kindOf(t, fresh, 0), fresh()).Version; again != first {
		t.Errorf("the same program has the versions %x and %x", first, again)
	}
	if digestOf(kindOf(t, fresh, 1), fresh()).Version == first {
		t.Error("another Config.Version has the same version of digests")
	}
	if digestOf(kindOf(t, func() *longCounter { return nil }, 0), &longCounter{history: []int{1}}).Version == first {
		t.Error("another type has the same version of digests")
	}
}

func TestOwnMethodsAreComparedOnlyWithinOneExecutable(t *testing.T) {
	own := func(program uint64) uint64 {
		k := kindOf(t, func() *cached { return new(cached) }, 0)
		k.BindDigests(func() uint64 { return program })
		return digestOf(k, &cached{value: 1}).Version
	}
	if first := own(1); first != own(1) || first == own(2) {
		t.Error("the version of a digest by Fingerprint does not follow the executable")
	}
	k := kindOf(t, newOffice, 0)
	before := digestOf(k, newOffice())
	if k.BindDigests(func() uint64 { return 1 }); digestOf(k, newOffice()) != before {
		t.Error("a plain state is not compared with that of another executable")
	}
}

// numbered begins its bytes with a number that belongs to the process, as encoding/gob does.
type numbered struct{ value byte }

var typeNumber byte

func (*numbered) Apply(int) (int, error)           { return 0, nil }
func (*numbered) UnmarshalBinary([]byte) error     { return nil }
func (n *numbered) MarshalBinary() ([]byte, error) { return []byte{typeNumber, n.value}, nil }

type numberedParts struct{ parts []numbered }

func (*numberedParts) Apply(int) (int, error) { return 0, nil }

func TestTheTypeNumbersOfAProcessAreNoDifference(t *testing.T) {
	ignoresTypeNumbers(t, func(value byte) *numbered { return &numbered{value} })
	ignoresTypeNumbers(t, func(value byte) *numberedParts { return &numberedParts{[]numbered{{value}}} })
}

func ignoresTypeNumbers[S State[int, int]](t *testing.T, with func(value byte) S) {
	t.Helper()
	differ := func(number, value byte) bool {
		digest := func(number, value byte) machine.Digest {
			typeNumber = number
			k := kindOf(t, func() S { return with(value) }, 0)
			k.BindDigests(func() uint64 { return 1 })
			return digestOf(k, with(value))
		}
		first := digest(64, 1)
		second := digest(number, value)
		return first.Version == second.Version && first.Sum != second.Sum
	}
	if differ(65, 1) {
		t.Errorf("%T: equal copies differ", with(0))
	}
	if !differ(64, 2) {
		t.Errorf("%T: a difference is not found", with(0))
	}
}

// gobbed writes its map in a random order.
type gobbed struct{ values map[int]string }

func (*gobbed) Apply(int) (int, error)       { return 0, nil }
func (*gobbed) UnmarshalBinary([]byte) error { return nil }

func (g *gobbed) MarshalBinary() ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(g.values)
	return b.Bytes(), err
}

func TestTheOrderOfAMapInAnOwnEncodingIsNoDifference(t *testing.T) {
	k := kindOf(t, func() *gobbed { return new(gobbed) }, 0)
	for _, size := range []int{20, 50_000} {
		g := &gobbed{map[int]string{}}
		for i := range size {
			g.values[i] = "value"
		}
		want := digestOf(k, g)
		if got := digestOf(k, g); got != want {
			t.Errorf("%d values: the digests %x and %x", size, got, want)
		}
		g.values[1] = "other"
		if got := digestOf(k, g); got.Version != want.Version || got.Sum == want.Sum {
			t.Errorf("%d values: after a change, the digest is %x, and was %x", size, got, want)
		}
	}
}

// cached has a field that its fingerprint leaves out.
type cached struct{ value, hits int }

func (*cached) Apply(int) (int, error) { return 0, nil }
func (c *cached) Fingerprint() uint64  { return uint64(100 / c.value) }

func TestAnOwnFingerprintDecides(t *testing.T) {
	k := kindOf(t, func() *cached { return new(cached) }, 0)
	if one := digestOf(k, &cached{1, 1}); one != digestOf(k, &cached{1, 2}) || one == digestOf(k, &cached{2, 1}) {
		t.Error("the digest does not follow the fingerprint")
	}
	if d := digestOf(k, &cached{}); d != (machine.Digest{}) {
		t.Errorf("a fingerprint that panics gives the digest %x", d)
	}
}

// BenchmarkDigest measures one digest of 100,000 notes. The next one follows a hundred times as long after it.
func BenchmarkDigest(b *testing.B) {
	s := &notes{texts: map[string]string{}}
	for i := range 100_000 {
		s.texts[fmt.Sprint(i)] = strings.Repeat("x", 100)
	}
	k, d := kindOf(b, func() *notes { return s }, 0), new(digester)
	b.ReportAllocs()
	for b.Loop() {
		k.digest(d, s, 0)
	}
	b.SetBytes(int64(d.lastBytes))
}
