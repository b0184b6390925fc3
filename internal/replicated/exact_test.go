package replicated

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/machine"
)

// twins has one map in two fields.
type twins struct{ a, b map[int]bool }

func (w *twins) Apply(n int) (int, error) {
	if w.a == nil {
		w.a = map[int]bool{}
		w.b = w.a
	}
	w.a[n] = true
	return len(w.b), nil
}

func TestTheEncodingSwitchesAtItsEntry(t *testing.T) {
	k, err := NewKind(func() *twins { return new(twins) }, 0)
	if err != nil {
		t.Fatal(err)
	}
	var warned string
	k.Warn = func(text string) { warned += text }
	s := k.empty()
	command, _ := k.Command("", 1)
	s.Apply(machine.Entry{Data: command})
	plain, _ := k.states.Append(nil, &s.user)
	if !bytes.Equal(s.Save(nil), append([]byte{plainFormat, 0, 0}, plain...)) || !strings.Contains(warned, "twins.b shares a map") {
		t.Errorf("before the switch: %q, warning %q", s.Save(nil), warned)
	}

	warned = ""
	s.Apply(machine.Entry{Data: exactEntry})
	loaded := k.empty()
	if err := loaded.Load(s.Save(nil)); err != nil {
		t.Fatal(err)
	}
	if version, _ := binary.Uvarint(s.Save(nil)[1:]); version != 0 || !loaded.exact || loaded.Fingerprint() != s.Fingerprint() || warned != "" {
		t.Errorf("after the switch: %q, warning %q", s.Save(nil), warned)
	}
	if n, _ := loaded.user.Apply(2); n != 2 {
		t.Error("the map has become two")
	}
}
