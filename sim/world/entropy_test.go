package world

import (
	"crypto/rand"
	"testing"
)

func TestEntropyFollowsItsKeyAlone(t *testing.T) {
	e := new(entropy)
	restore := e.install()
	defer restore()
	draw := func(key, turn uint64, n int) string {
		e.setKey(key, turn)
		p := make([]byte, n)
		if _, err := rand.Reader.Read(p); err != nil {
			t.Fatal(err)
		}
		return string(p)
	}
	if first, again := draw(1, 1, 20), draw(1, 1, 20); first != again {
		t.Error("the same turn draws other bytes")
	}
	if draw(1, 1, 8) == draw(1, 2, 8) || draw(1, 1, 8) == draw(2, 1, 8) {
		t.Error("another turn or node draws the same bytes")
	}
}

func TestEntropyBelongsToOneRun(t *testing.T) {
	restore := new(entropy).install()
	defer restore()
	defer func() {
		if recover() == nil {
			t.Error("a second simulation began in this process")
		}
	}()
	new(entropy).install()
}

func TestEntropyOutsideATurnPanics(t *testing.T) {
	e := new(entropy)
	e.setKey(1, 1)
	e.clearKey()
	defer func() {
		if recover() == nil {
			t.Error("random bytes were drawn outside of a turn")
		}
	}()
	_, _ = e.Read(make([]byte, 1))
}
