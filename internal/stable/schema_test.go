package stable

import (
	"strings"
	"testing"
	"time"
)

// judge checks what Fits says about v and a reader of the type Old, and that Decode agrees.
func judge[Old, T any](t *testing.T, v T, expected string) {
	t.Helper()
	reader, err := New[Old]()
	if err != nil {
		t.Fatal(err)
	}
	writer, err := New[T]()
	if err != nil {
		t.Fatal(err)
	}
	s, err := ParseSchema(reader.Schema())
	if err != nil {
		t.Fatal(err)
	}
	got := writer.Fits(&v, s)
	if (got == nil) != (expected == "") || got != nil && !strings.Contains(got.Error(), expected) {
		t.Errorf("%+v: got %v, want %q", v, got, expected)
	}
	b, _ := writer.Append(nil, &v)
	if err := reader.Decode(b, new(Old)); (err == nil) != (got == nil) {
		t.Errorf("%+v: Fits returns %v, and Decode %v", v, got, err)
	}
}

func TestFitsAgreesWithDecode(t *testing.T) {
	type oldItem struct{ Name string }
	type before struct {
		Count  int8
		Size   uint8
		Items  []oldItem
		ByName map[string]*oldItem
		ByCell map[struct{ X int8 }]bool
		ByID   map[int]bool
		Pair   [2]int
		At     time.Time
		Kind   int
		Title  string
		_      string `lockstep:"Gone"`
		Next   *before
	}
	type item struct{ Name, Color string }
	type cell struct{ X int }
	type after struct {
		Count   int
		Size    uint
		Items   []item
		ByName  map[string]*item
		ByCell  map[cell]bool
		ByID    map[string]bool
		Pair    [3]int
		At      time.Time
		Kind    string
		Heading string `lockstep:"Title"`
		Gone    string
		Next    *after
		Cancel  *struct{}
		Cache   int `lockstep:"-"`
	}
	ring := &after{Count: 1}
	ring.Next = ring
	for _, c := range []struct {
		v        after
		expected string
	}{
		{after{}, ""},
		{after{Count: -128, Size: 255, Items: []item{{Name: "a"}}, ByName: map[string]*item{"a": {Name: "a"}, "b": nil}}, ""},
		{after{ByCell: map[cell]bool{{127}: true}, At: time.Unix(5, 0).UTC(), Heading: "h", Gone: "g", Next: ring, Cache: 1}, ""},
		{after{Count: 128}, "after.Count has a smaller type there, which cannot hold 128"},
		{after{Size: 256}, "after.Size has a smaller type"},
		{after{Items: []item{{}, {Color: "red"}}}, "after.Items[].Color is missing"},
		{after{ByName: map[string]*item{"a": {Color: "red"}}}, "after.ByName[].Color is missing"},
		{after{ByCell: map[cell]bool{{128}: true}}, "after.ByCell[].X has a smaller type"},
		{after{ByID: map[string]bool{}}, "after.ByID[] has another type of keys"},
		{after{Pair: [3]int{1}}, "after.Pair has another type"},
		{after{Kind: "k"}, "after.Kind is missing there, or has another type"},
		{after{Next: &after{Cancel: &struct{}{}}}, "after.Next.Cancel is missing"},
	} {
		judge[before](t, c.v, c.expected)
	}
	judge[int](t, item{Name: "a"}, "item has another type")
	judge[int64](t, time.Second, "")
}

func TestFitsWithNestedKeys(t *testing.T) {
	type point[N any] struct{ X, Y N }
	type key[N any] struct {
		At   point[N]
		Path [2]point[N]
	}
	judge[map[key[int8]]bool](t, map[key[int]]bool{{}: true, {At: point[int]{1, 2}}: true}, "")
	judge[map[key[int8]]bool](t, map[key[int]]bool{{Path: [2]point[int]{1: {Y: 128}}}: true}, "Path[].Y has a smaller type")
}

func TestMalformedSchemas(t *testing.T) {
	for _, text := range []string{"", "[]", "{}", `[{"l":"p","e":1}]`, `[{"l":"r","f":{"iN":-1}}]`, `[{"l":"i","n":-1}]`} {
		if _, err := ParseSchema(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
