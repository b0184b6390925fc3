package stable_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"reflect"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
	"unique"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// exactly saves a value with the exact encoding, and loads it as another type or the same.
func exactly[To, From any](t *testing.T, v *From) *To {
	t.Helper()
	b, err := codec[From](t).Exact().Append(nil, v)
	if err != nil {
		t.Fatal(err)
	}
	out := new(To)
	if err := codec[To](t).Exact().Decode(b, out); err != nil {
		t.Fatal(err)
	}
	return out
}

// warnings returns the sorted warnings about a value.
func warnings[T any](t *testing.T, c *stable.Codec[T], v T) (all []string) {
	t.Helper()
	if _, err := c.Warning(func(text string) { all = append(all, text) }).Append(nil, &v); err != nil {
		t.Fatal(err)
	}
	slices.Sort(all)
	return all
}

func begin(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestAPlainValueKeepsItsBytes(t *testing.T) {
	a := &account{owner: "ada"}
	v := everything{Names: map[string]int{"a": 1}, Raw: []byte{1}, first: a, second: a}
	if b, err := codec[everything](t).Exact().Append(nil, &v); err != nil || !bytes.Equal(b, encode(t, &v)) {
		t.Errorf("release 741a8ce1 cannot read %q: %v", b, err)
	}
}

func TestCyclesOfMaps(t *testing.T) {
	type room struct{ Doors map[string]room }
	type house struct{ Hall room }
	defer debug.SetMaxStack(debug.SetMaxStack(16 << 20))
	rooms := make([]room, 100)
	for i := range rooms {
		rooms[i].Doors = map[string]room{}
	}
	for i, r := range rooms {
		r.Doors["next"], r.Doors["back"] = rooms[(i+1)%100], rooms[(i+99)%100]
	}
	v := house{rooms[0]}
	first, err := codec[house](t).Append(nil, &v)
	if !errors.Is(err, stable.ErrCycle) || !strings.Contains(err.Error(), "Hall.Doors") {
		t.Errorf("the plain encoding: %v", err)
	}
	got := exactly[house](t, &v)
	if second, _ := codec[house](t).Append(nil, got); !bytes.Equal(first, second) {
		t.Error("equal values have different bytes")
	}
	if got.Hall.Doors["next"].Doors["back"].Doors["new"] = (room{}); len(got.Hall.Doors) != 3 {
		t.Error("the way back leads to another room")
	}
}

// TestSharedMemoryInAChangedType begins with a pointer into a struct that has not been seen yet.
func TestSharedMemoryInAChangedType(t *testing.T) {
	type item struct{ Price, Count int32 }
	type old struct {
		Best, Count *int32
		Items       []item
	}
	type wider struct {
		Added string
		_     int64 `lockstep:"Count"`
		Cost  int64 `lockstep:"Price"`
	}
	type next struct {
		Best, Count *int64
		Items       []wider
	}
	v := old{Items: []item{{1, 2}, {3, 4}}}
	v.Best, v.Count = &v.Items[1].Price, &v.Items[0].Count
	if got := exactly[next](t, &v); got.Best != &got.Items[1].Cost || *got.Best != 3 || *got.Count != 2 {
		t.Errorf("got %+v", got)
	}
}

// thermostat has a field with an own encoding.
type thermostat struct{ celsius celsius }

var firstSeat = seat{1, 1}

func TestWarnings(t *testing.T) {
	type state struct {
		Heat    *thermostat
		Degrees *int
		Seat    *seat
		Pattern *regexp.Regexp
		List    *structpb.ListValue
		Index   map[string]*structpb.Value
		At      time.Time
		A, B    []int
	}
	c := codec[state](t)
	v := state{Heat: new(thermostat), Seat: &firstSeat, Pattern: regexp.MustCompilePOSIX("a|ab")}
	v.Degrees = &v.Heat.celsius.degrees
	v.List = &structpb.ListValue{Values: []*structpb.Value{structpb.NewBoolValue(true)}}
	v.Index = map[string]*structpb.Value{"a": v.List.Values[0]}
	begin(t, warnings(t, c.Exact(), v), "state.Degrees refers to memory inside", "state.Index shares a message", "state.Pattern has a regular", "state.Seat points to a global")

	v = state{At: time.Unix(0, 0), A: []int{1, 2}, Seat: new(seat), Pattern: regexp.MustCompile("a")}
	v.B = v.A[1:]
	begin(t, warnings(t, c, v), "state.A shares memory", "state.At has a time zone", "state.B shares memory")
	begin(t, warnings(t, c.Exact(), v))
}

func TestHandles(t *testing.T) {
	type state struct {
		Names map[int]unique.Handle[string]
		Seats []unique.Handle[seat]
		Last  unique.Handle[seat] `lockstep:"-"`
	}
	begin(t, codec[state](t).Warnings(), "state.Seats has a unique.Handle")
	got := again(t, &state{Names: map[int]unique.Handle[string]{1: unique.Make("ada")}, Seats: []unique.Handle[seat]{unique.Make(seat{1, 2})}})
	if got.Names[1] != unique.Make("ada") || got.Seats[0].Value() != (seat{1, 2}) {
		t.Errorf("got %+v", got)
	}
}

func TestZonesInCommands(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	at := time.Unix(1e9, 5)
	b, _ := codec[[2]time.Time](t).WithZones().Append(nil, &[2]time.Time{at.In(berlin), at})
	var first, second [2]time.Time
	if err := errors.Join(codec[[2]time.Time](t).Decode(b, &first), codec[[2]time.Time](t).Decode(b, &second)); err != nil {
		t.Fatal(err)
	}
	if first[0].String() != at.In(berlin).String() || first[1] != at.UTC() || first != second || len(b) > 2000 {
		t.Errorf("%d bytes: %v, then %v", len(b), first, second)
	}
}

func TestProtocolBuffers(t *testing.T) {
	type state struct {
		At       timestamppb.Timestamp
		Settings map[string]*structpb.Struct
	}
	full, _ := structpb.NewStruct(map[string]any{"a": 1, "b": []any{"x", nil}, "c": map[string]any{}})
	v := &state{At: timestamppb.Timestamp{Seconds: 5}, Settings: map[string]*structpb.Struct{"full": full, "same": full, "none": nil}}
	got := *exactly[*state](t, &v)
	if !proto.Equal(&got.At, &v.At) || !proto.Equal(got.Settings["full"], full) || got.Settings["same"] != got.Settings["full"] || got.Settings["none"] != nil {
		t.Errorf("got %v", got)
	}
	if got.Settings["full"].Fields["c"].GetStructValue().Fields == nil || !bytes.Equal(encode(t, &v), encode(t, &got)) {
		t.Error("an empty map has become nil, or equal messages have different bytes")
	}
	full.Fields["self"] = structpb.NewStructValue(full)
	if _, err := codec[*state](t).Exact().Append(nil, &v); err == nil || !strings.Contains(err.Error(), "state.Settings[]: a message contains itself") {
		t.Errorf("a cycle: %v", err)
	}
}

func TestUnknownFieldsAreSkipped(t *testing.T) {
	type next struct {
		Added everything
		At    time.Time
		Owner *account
	}
	type old struct{ Owner *account }
	ada := &account{owner: "ada", Balance: 5}
	v := next{everything{Bool: true, F32: 1, C: 1, Raw: []byte{1}, Array: [3]string{"a"}, Names: map[string]int{"a": 1}, first: ada, second: &account{Balance: 1}}, time.Unix(1, 2), ada}
	var got old
	if err := codec[old](t).DecodeKnown(encode(t, &v), &got); err != nil || !reflect.DeepEqual(got.Owner, ada) {
		t.Errorf("%+v, %v", got.Owner, err)
	}
	v.Added.seats = map[seat]string{{1, 1}: "x"}
	if err := codec[old](t).DecodeKnown(encode(t, &v), &got); !errors.Is(err, stable.ErrMalformed) {
		t.Errorf("a map with structs as keys: %v", err)
	}
}

// TestDamagedReferencesAreRefused is like TestDamagedBytesAreRefused for the exact encoding. It changes no high bits,
// because they would make capacities for which the machine has no memory.
func TestDamagedReferencesAreRefused(t *testing.T) {
	type state struct {
		Balance  *int64
		Accounts []account
		Some     []account
		A, B     map[string]int
		At       time.Time
	}
	v := state{Accounts: []account{{owner: "ada"}, {owner: "bob"}, {}}, A: map[string]int{"a": 1}, At: time.Unix(1, 0).In(time.FixedZone("x", 1))}
	v.Balance, v.Some, v.B, v.Accounts[0].friends = &v.Accounts[1].Balance, v.Accounts[1:2], v.A, []*account{&v.Accounts[2]}
	c, draw := codec[state](t).Exact(), rand.New(rand.NewPCG(1, 2))
	whole, _ := c.Append(nil, &v)
	for range 50_000 {
		b := bytes.Clone(whole)
		for range 1 + draw.IntN(2) {
			b[draw.IntN(len(b))] = byte(draw.IntN(12))
		}
		var got state
		if c.Decode(b, &got) == nil {
			if _, err := c.Append(nil, &got); err != nil {
				t.Fatal(err)
			}
		}
		_ = c.DecodeKnown(b, &got) // it must not panic
	}
}
