package stable_test

import (
	"bytes"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/internal/stable"
)

func TestARenamedFieldKeepsItsBytes(t *testing.T) {
	type old struct {
		A, B  int
		Seats map[seat]bool
	}
	type place struct {
		Row uint16
		Z   int8 `lockstep:"Number"`
	}
	type renamed struct {
		Z      int            `lockstep:"A"`
		A      int            `lockstep:"B"`
		Places map[place]bool `lockstep:"Seats"`
	}
	before, after := encode(t, &old{1, 2, map[seat]bool{{3, 4}: true}}), encode(t, &renamed{1, 2, map[place]bool{{3, 4}: true}})
	if !bytes.Equal(before, after) {
		t.Errorf("%q became %q", before, after)
	}
	if stable.Shape[old]() != stable.Shape[renamed]() {
		t.Error("copies of the two types would not be compared")
	}
}

func TestRemovedAndLeftOutFieldsAreDropped(t *testing.T) {
	type old struct {
		Gone  map[seat]*account
		Cache []string
		Size  int
		Stays *account
	}
	type next struct {
		_      map[seat]*account `lockstep:"Gone"`
		Cache  []string          `lockstep:"-"`
		_      int               `lockstep:"Size"`
		Size   string
		Stays  *account
		Lock   sync.Mutex                 `lockstep:"-"`
		Notify struct{ F map[int]func() } `lockstep:"-"`
	}
	ada := &account{owner: "ada"}
	var got next
	if err := codec[next](t).Decode(encode(t, &old{map[seat]*account{{1, 1}: ada}, []string{"x"}, 5, ada}), &got); err != nil {
		t.Fatal(err)
	}
	if got.Cache != nil || got.Size != "" || got.Stays.owner != "ada" {
		t.Errorf("got %+v", &got)
	}
	got.Cache = []string{"y"}
	if b := encode(t, &got); !bytes.Equal(b, encode(t, &old{Stays: ada})) {
		t.Errorf("a dropped field is written: %q", b)
	}
}

func TestCopyLeftOut(t *testing.T) {
	type inner struct {
		Kept int
		Name string `lockstep:"-"`
	}
	type state struct {
		Kept  int
		Inner inner
		Log   func() `lockstep:"-"`
	}
	from, to := &state{1, inner{2, "n"}, func() {}}, &state{Kept: 3}
	if stable.CopyLeftOut(&to, &from); to.Kept != 3 || to.Inner != (inner{0, "n"}) || to.Log == nil {
		t.Errorf("got %+v", to)
	}
}

// refusal returns the text of the error with which New refuses a type.
func refusal[T any]() string {
	if _, err := stable.New[T](); err != nil {
		return err.Error()
	}
	return "no error"
}

func TestWrongTagsAreRefused(t *testing.T) {
	type key struct {
		A int
		B int `lockstep:"-"`
	}
	type part struct{ F func() }
	for want, got := range map[string]string{
		"both stored as A": refusal[struct {
			A int
			B int `lockstep:"A"`
		}](),
		".A has the tag": refusal[struct {
			A int `lockstep:"B,omitempty"`
		}](),
		"the field B in its key": refusal[map[key]int](),
		".B.F is a func": refusal[struct {
			A struct {
				P part `lockstep:"-"`
			}
			B part
		}](),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s; want %q", got, want)
		}
	}
}
