package replicated

import (
	"bytes"
	"encoding/gob"
	"errors"
	"math/big"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/lockstep-log/lockstep/engine/machine"
)

func TestAReusedIDIsRefused(t *testing.T) {
	l := newTillLog(t)
	l.expect(l.fresh(), "before the switch", accepted, 1)
	l.timed = true
	l.expect(l.fresh(), "after it", accepted, 1)
	l.restart()
	for _, id := range []string{"before the switch", "after it"} {
		_, err := l.kind.Result(l.send(l.fresh(), id, sale{Name: "other"}))
		if !errors.Is(err, ErrIDReused) || l.user.applied["other"] != 0 {
			t.Errorf("%s: the error is %v, and the state %v", id, err, l.user.applied)
		}
		l.expect(l.fresh(), id, accepted, 1)
	}
}

// sink counts commands of any type.
type sink[C any] struct{ count int }

func (s *sink[C]) Apply(C) (int, error) {
	s.count++
	return s.count, nil
}

// repeats checks that `same` counts as a repetition of `first`, and `other` does not.
func repeats[C any](t *testing.T, first, same, other C) {
	t.Helper()
	k := kindOf(t, func() *sink[C] { return new(sink[C]) }, 0)
	s := k.empty()
	send := func(c C) (int, error) {
		entry, err := k.Command("id", c)
		content, contentErr := k.Content(entry, c)
		if err := errors.Join(err, contentErr); err != nil {
			t.Fatal(err)
		}
		return k.Result(s.Apply(machine.Entry{Index: 1, Data: stamp{}.timedOnto(entry, content)}).Data)
	}
	for _, c := range []C{first, same, same, same, first} {
		if got, err := send(c); got != 1 || err != nil {
			t.Errorf("%T: a repetition gets %d, %v", c, got, err)
		}
	}
	if _, err := send(other); !errors.Is(err, ErrIDReused) {
		t.Errorf("%T: another command gets %v", other, err)
	}
}

// basket writes its map in a random order.
type basket struct{ items map[int]any }

func (b basket) MarshalBinary() ([]byte, error) {
	var out bytes.Buffer
	err := gob.NewEncoder(&out).Encode(b.items)
	return out.Bytes(), err
}

func (b *basket) UnmarshalBinary(in []byte) error {
	return gob.NewDecoder(bytes.NewReader(in)).Decode(&b.items)
}

func TestARepetitionMayHaveOtherBytes(t *testing.T) {
	type order struct {
		Items map[string]int
		At    time.Time
	}
	at := time.Unix(1e9, 0)
	repeats(t, order{nil, at}, order{map[string]int{}, at.In(time.FixedZone("east", 3600))}, order{nil, at.Add(1)})

	full := basket{map[int]any{}}
	swapped := basket{map[int]any{}}
	for i := range 50 {
		full.items[i] = i
		swapped.items[i] = i ^ 1
	}
	repeats(t, full, full, swapped)
	repeats(t, big.NewInt(12), big.NewInt(12), big.NewInt(-12))
	message := structpb.NewStringValue
	repeats(t, message("ab"), message("ab"), message("ba"))
}
