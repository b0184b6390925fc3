package announce

import (
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestNoteRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := Note{Wall: rapid.Int64().Draw(t, "wall"), Features: Features(rapid.Uint64().Draw(t, "features"))}
		key := uint64(0)
		for range rapid.IntRange(0, 5).Draw(t, "settings") {
			key += uint64(rapid.IntRange(1, 300).Draw(t, "step"))
			want.Settings = append(want.Settings, Setting{key, rapid.Uint64().Draw(t, "value")})
		}
		want.Kafka = rapid.String().Draw(t, "kafka")
		want.Program = rapid.String().Draw(t, "program")
		for range rapid.IntRange(0, 3).Draw(t, "listeners") {
			want.Listeners = append(want.Listeners, Listener{rapid.String().Draw(t, "name"), rapid.String().Draw(t, "address")})
		}
		if want.Term = rapid.Uint64().Draw(t, "term"); want.Term != 0 {
			want.Offline = rapid.SliceOf(rapid.Uint64()).Draw(t, "offline")
		}
		if rapid.Bool().Draw(t, "service") {
			want.Service = &Service{Flags: ServiceFlags(rapid.Uint64().Draw(t, "flags")), BrokenLinks: rapid.Uint64().Draw(t, "broken")}
			for _, node := range rapid.SliceOf(rapid.Uint64()).Draw(t, "heard") {
				want.Service.Heard = append(want.Service.Heard, Heard{node, rapid.Uint64().Draw(t, "ago")})
			}
		}
		for _, node := range rapid.SliceOfN(rapid.Uint64(), 0, 2).Draw(t, "relayed") {
			want.Relayed = append(want.Relayed, Relayed{Node: node, Kafka: want.Kafka, Listeners: want.Listeners})
		}
		want.Step = time.Duration(rapid.Int64().Draw(t, "clock step"))
		want.Progress = rapid.SliceOfN(rapid.Make[Progress](), 0, 2).Draw(t, "progress")
		encoded := want.Append(nil)
		got, err := Decode(encoded)
		if err != nil || !got.Equal(&want) {
			t.Fatalf("%+v was read as %+v, %v", want, got, err)
		}
		// Decode may also succeed, because a note that is cut between two fields is valid.
		for cut := 1; cut < len(encoded); cut++ {
			if _, err := Decode(encoded[:cut]); err != nil && !errors.Is(err, ErrMalformed) {
				t.Fatal(err)
			}
		}
	})
}

// TestNotesOfLaterVersionsAreRead checks that a note can be read if a later version has added a
// field and made an existing one longer.
func TestNotesOfLaterVersionsAreRead(t *testing.T) {
	want := Note{Wall: 5, Features: Known, Settings: []Setting{{1, 2}}}
	later := binary.AppendUvarint(nil, wallField)
	later = append(later, 9, 5, 0, 0, 0, 0, 0, 0, 0, 77)
	later = appendFixed(later, featuresField, uint64(Known))
	later = append(later, settingsField, 2, 1, 2)
	later = append(later, 99, 3, 'n', 'e', 'w')
	got, err := Decode(later)
	if err != nil || !got.Equal(&want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestMalformedNotesAreRefused(t *testing.T) {
	for name, bytes := range map[string][]byte{
		"a value that is cut off":   {1, 8, 0, 0},
		"a clock of 4 bytes":        {1, 4, 0, 0, 0, 0},
		"fields in a wrong order":   {9, 0, 8, 0},
		"the same field twice":      {9, 0, 9, 0},
		"a length without end":      {1, 0xff},
		"a setting without value":   {3, 1, 1},
		"settings in wrong order":   {3, 4, 2, 0, 1, 0},
		"a controller without term": {5, 2, 0, 1},
		"a name without address":    {7, 2, 1, 'a'},
		"a heard node without age":  {9, 4, 0, 0, 1, 2},
		"a key that is no uvarint":  {0x80},
	} {
		if n, err := Decode(bytes); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %+v, %v", name, n, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	n := Note{Wall: 1, Features: Known, Settings: []Setting{{1, 1 << 40}, {7, 0}}}
	f.Add(n.Append(nil))
	f.Fuzz(func(t *testing.T, p []byte) {
		n, err := Decode(p)
		if err != nil {
			return
		}
		again, err := Decode(n.Append(nil))
		if err != nil || !again.Equal(&n) {
			t.Errorf("%x: %+v, then %+v, %v", p, n, again, err)
		}
	})
}
