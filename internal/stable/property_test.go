package stable

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones
	"unique"
	"unsafe"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// Package reflect cannot make types that have names or refer to themselves.
type (
	graph  map[string]graph
	forest []forest
	counts map[string]int
	meters int
	link   struct {
		Next  *link
		Owner *member
	}
	member struct {
		Link   link
		Scores [2][2]int
		Others []member
		Best   *int
	}
	wrapper struct{ Only [1]link }
)

var (
	drawnKeys   = typesOf("", 0, uint8(0), [2]bool{}, struct{ A, B int8 }{}, netip.Addr{})
	drawnLeaves = typesOf("", 0, 0, 0, uint8(0), uint8(0), true, 0.0, float32(0), struct{}{}, meters(0), time.Time{}, time.UTC, unique.Handle[string]{},
		netip.Addr{}, new(big.Int), graph{}, forest{}, counts{}, map[string]int{}, link{}, member{}, wrapper{}, []int{}, []byte{})
)

func typesOf(values ...any) (all []reflect.Type) {
	for _, v := range values {
		all = append(all, reflect.TypeOf(v))
	}
	return all
}

// drawer draws types, values, and changes of values.
type drawer struct {
	*rand.Rand
	types     []reflect.Type
	variables []reflect.Value // all so far, also fields and elements
	budget    int
}

func oneOf[T any](d *drawer, all []T) T { return all[d.IntN(len(all))] }

func (d *drawer) typ(depth int) (t reflect.Type) {
	switch n := d.IntN(10); {
	case depth > 0 && n < 3 && len(d.types) > 0: // only equal types can share memory
		t = oneOf(d, d.types)
		t = oneOf(d, []reflect.Type{t, reflect.PointerTo(t), reflect.SliceOf(t)})
	case depth > 3 || depth > 0 && n < 5:
		t = oneOf(d, drawnLeaves)
	case depth == 0 || n == 5:
		fields := make([]reflect.StructField, 1+d.IntN(7-depth))
		for i := range fields {
			fields[i] = reflect.StructField{Name: string(rune('Z' - i)), Type: d.typ(depth + 1)}
		}
		t = reflect.StructOf(fields)
	case n == 6:
		t = reflect.PointerTo(d.typ(depth + 1))
	case n == 7:
		t = reflect.SliceOf(d.typ(depth + 1))
	case n == 8:
		t = reflect.ArrayOf(d.IntN(4), d.typ(depth+1))
	default:
		t = reflect.MapOf(oneOf(d, drawnKeys), d.typ(depth+1))
	}
	d.types = append(d.types, t)
	return t
}

var drawnZones = func() []*time.Location {
	berlin, _ := time.LoadLocation("Europe/Berlin")
	minusFive, _ := time.LoadLocation("Etc/GMT+5")
	return []*time.Location{time.UTC, time.Local, berlin, minusFive, time.FixedZone("", 3600), time.FixedZone("far", -12345)}
}()

// scalar sets a variable that has no parts for this test, or returns false.
func (d *drawer) scalar(v reflect.Value) bool {
	n := d.IntN(200)
	switch to := v.Addr().Interface().(type) {
	case *time.Time:
		*to = oneOf(d, []time.Time{{}, time.Unix(int64(n)*2e7, int64(n))}).In(oneOf(d, drawnZones))
	case **time.Location:
		*to = oneOf(d, drawnZones)
	case *unique.Handle[string]:
		*to = unique.Make(fmt.Sprint(n % 3))
	case *netip.Addr:
		*to = netip.MustParseAddr(oneOf(d, []string{"10.0.0.1", "::ffff:10.0.0.1", "fe80::1%a"}))
	case *big.Int:
		to.Lsh(big.NewInt(int64(n-100)), uint(n))
	case *string:
		*to = strings.Repeat("x", n%4)
	case *bool:
		*to = n%2 == 0
	default:
		switch {
		case v.CanInt():
			v.SetInt(int64(n - 100))
		case v.CanUint():
			v.SetUint(uint64(n))
		case v.CanFloat():
			v.SetFloat(oneOf(d, []float64{0, math.Copysign(0, -1), math.NaN(), math.Inf(1), float64(n) / 3}))
		default:
			return false
		}
	}
	return true
}

// share lets v refer to the memory of an earlier variable, if there is a suitable one.
func (d *drawer) share(v reflect.Value) bool {
	t := v.Type()
	for _, i := range d.Perm(len(d.variables)) {
		switch other := d.variables[i]; {
		case t.Kind() == reflect.Pointer && other.Addr().Type().ConvertibleTo(t):
			v.Set(other.Addr().Convert(t))
		case t.Kind() == reflect.Map && other.Type().ConvertibleTo(t) && !other.IsNil():
			v.Set(other.Convert(t))
		case t.Kind() == reflect.Slice && (other.Kind() == reflect.Slice || other.Kind() == reflect.Array) && other.Type().Elem() == t.Elem() && other.Cap() > 0:
			cuts := []int{d.IntN(other.Cap()), d.IntN(other.Cap() + 1), d.IntN(other.Cap() + 1)}
			slices.Sort(cuts)
			v.Set(other.Slice3(cuts[0], cuts[1], cuts[2]).Convert(t))
		default:
			continue
		}
		return true
	}
	return false
}

func (d *drawer) fill(v reflect.Value) {
	d.variables, d.budget = append(d.variables, v), d.budget-1
	if d.scalar(v) {
		return
	}
	t, count := v.Type(), d.IntN(4)
	switch {
	case t.Kind() == reflect.Struct:
		for _, i := range d.Perm(t.NumField()) {
			d.fill(v.Field(i))
		}
	case t.Kind() == reflect.Array:
		for i := range v.Len() {
			d.fill(v.Index(i))
		}
	case d.IntN(8) == 0 || (d.budget < 0 || d.IntN(2) == 0) && d.share(v) || d.budget < 0:
	case t.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		d.fill(v.Elem())
	case t.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, count, count+d.IntN(3)))
		for i := range count {
			d.fill(v.Index(i))
		}
		v.SetLen(max(0, count-d.IntN(5)/4)) // a pointer to the last element may remain
	default:
		v.Set(reflect.MakeMap(t))
		for range count {
			key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
			d.fill(key)
			d.fill(value)
			v.SetMapIndex(key, value)
		}
	}
}

func sortedKeys(m reflect.Value) []reflect.Value {
	return slices.SortedFunc(slices.Values(m.MapKeys()), func(a, b reflect.Value) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
}

// observe writes down what a program can see of a value that has no parts for this test.
func observe(w *strings.Builder, v reflect.Value) {
	switch v := v.Interface().(type) {
	case time.Time:
		fmt.Fprintln(w, v, v.AddDate(0, 6, 0), v.AddDate(80, 0, 0), v.Location(), v.Location() == time.Local, v == v.UTC()) //nolint:staticcheck // programs use == too
	case *time.Location:
		fmt.Fprintln(w, v, v == time.Local, v == time.UTC, v != nil && time.Unix(1e9, 0).In(v).IsDST())
	case unique.Handle[string]:
		fmt.Fprintln(w, v == unique.Make("0"), v == unique.Make("1"), v == unique.Handle[string]{})
	case big.Int:
		fmt.Fprintln(w, &v)
	default:
		fmt.Fprintln(w, v)
	}
}

// use takes a random way through a value, writes down what it sees, and changes something at the end.
func (d *drawer) use(w *strings.Builder, v reflect.Value, depth int) {
	if d.scalar(reflect.New(v.Type()).Elem()) {
		if observe(w, v); d.IntN(3) == 0 {
			d.scalar(v)
		}
		return
	}
	t, changes := v.Type(), d.IntN(8) == 0
	if t.Kind() != reflect.Struct && t.Kind() != reflect.Array {
		fmt.Fprint(w, v.IsNil(), " ")
	}
	switch {
	case depth > 12:
	case t.Kind() == reflect.Struct && t.NumField() > 0:
		d.use(w, v.Field(d.IntN(t.NumField())), depth+1)
	case t.Kind() == reflect.Pointer && !v.IsNil():
		d.use(w, v.Elem(), depth+1)
	case t.Kind() == reflect.Slice || t.Kind() == reflect.Array:
		if fmt.Fprint(w, v.Len(), v.Cap(), " "); changes && t.Kind() == reflect.Slice {
			v.Set(reflect.Append(v, reflect.Zero(t.Elem())))
		} else if v.Len() > 0 {
			d.use(w, v.Index(d.IntN(v.Len())), depth+1)
		}
	case t.Kind() == reflect.Map && !v.IsNil():
		keys, key, value := sortedKeys(v), reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		if fmt.Fprint(w, len(keys), " "); changes || len(keys) == 0 {
			d.scalar(key)
		} else {
			key = oneOf(d, keys)
			observe(w, key)
			value.Set(v.MapIndex(key))
			d.use(w, value, depth+1)
		}
		v.SetMapIndex(key, value)
	}
}

// behaviour returns what the program with the given seed sees of a value.
func behaviour(v reflect.Value, seed uint64) string {
	var w strings.Builder
	d := drawer{Rand: rand.New(rand.NewPCG(seed, 2))}
	for range 300 {
		d.use(&w, v, 0)
	}
	return w.String()
}

// behavesAlike saves and loads the value of a seed, and runs one program on both.
func behavesAlike(seed uint64, exact bool) error {
	d := drawer{Rand: rand.New(rand.NewPCG(seed, 1)), budget: 120}
	before := reflect.New(d.typ(0))
	d.fill(before.Elem())
	c, err := newCodec[unsafe.Pointer](before.Type(), false)
	if err != nil {
		return err
	}
	var warnings []string
	if exact {
		c = c.Exact().Warning(func(text string) { warnings = append(warnings, text) })
	}
	original, loaded := before.UnsafePointer(), unsafe.Pointer(nil)
	saved, err := c.Append(nil, &original)
	if err != nil || warnings != nil {
		return fmt.Errorf("save: %w, %q", err, warnings)
	}
	if err := c.Read(bytes.NewReader(saved), int64(len(saved)), &loaded); err != nil {
		return fmt.Errorf("load: %w", err)
	}
	compared, _ := newCodec[unsafe.Pointer](before.Type(), true)
	first, _, err := compared.Sum(nil, &original)
	if second, _, _ := compared.Sum(nil, &loaded); first != second || err != nil {
		return fmt.Errorf("the checksums differ: %w", err)
	}
	want, got := behaviour(before.Elem(), seed), behaviour(reflect.NewAt(before.Type().Elem(), loaded).Elem(), seed)
	for i := range min(len(want), len(got)) {
		if want[i] != got[i] {
			return fmt.Errorf("a %v shows\n%.200s\ninstead of\n%.200s", before.Type(), got[max(0, i-60):], want[max(0, i-60):])
		}
	}
	return nil
}

// TestValuesBehaveAsBeforeSaving also checks that its programs notice what the plain encoding loses.
func TestValuesBehaveAsBeforeSaving(t *testing.T) {
	seeds := shorttest.Choose[uint64](100, 1500)
	if shorttest.Long() {
		seeds = 30_000
	}
	for seed := range seeds {
		if err := behavesAlike(seed, true); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	noticed := 0
	for seed := range uint64(200) {
		if behavesAlike(seed, false) != nil {
			noticed++
		}
	}
	if noticed < 100 {
		t.Errorf("the plain encoding fails with only %d of 200 seeds", noticed)
	}
}
