package stable

import (
	"math"
	"reflect"
	"time"

	"google.golang.org/protobuf/runtime/protoimpl"
)

// SumFields returns a checksum of a value that does not call its methods. So it also serves for a type that encodes
// itself with varying bytes, as encoding/gob does. It ignores the order of maps and fields, fields that are zero or
// empty, and time zones. Use it on a value that was just decoded, because another one may have filled a cache.
func SumFields(v any) uint64 {
	var s fieldSummer
	return s.sum(reflect.ValueOf(v))
}

// fieldSummer has the sums of the references that it has followed, so that it ends on cycles.
type fieldSummer struct{ sums map[followed]uint64 }

type followed struct {
	at     uintptr
	length int
	typ    reflect.Type
}

// sum returns 0 for a value that is zero or empty.
func (s *fieldSummer) sum(v reflect.Value) (sum uint64) {
	switch kind := v.Kind(); {
	case !v.IsValid() || v.IsZero():
	case v.Type() == reflect.TypeFor[*time.Location](), v.Type() == reflect.TypeFor[protoimpl.MessageState]():
	case kind == reflect.Bool:
		return 1
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return math.Float64bits(v.Float())
	case v.CanComplex():
		return joinSums(math.Float64bits(real(v.Complex())), math.Float64bits(imag(v.Complex())))
	case kind == reflect.String:
		return sumBytes([]byte(v.String()))
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return sumBytes(v.Bytes())
	case kind == reflect.Interface:
		return joinSums(sumBytes([]byte(v.Elem().Type().String())), s.sum(v.Elem()))
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); !leftOut(f) {
				if one := s.sum(v.Field(i)); one != 0 {
					sum += joinSums(sumBytes([]byte(storedName(f))), one)
				}
			}
		}
	case kind == reflect.Array:
		return s.sumElements(v)
	case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Map:
		return s.follow(v)
	default: // a function, a channel or an unsafe pointer
		return uint64(v.Pointer())
	}
	return sum
}

// follow sums up what a pointer, a slice or a map refers to.
func (s *fieldSummer) follow(v reflect.Value) (sum uint64) {
	key := followed{at: v.Pointer(), typ: v.Type()}
	if v.Kind() == reflect.Slice {
		key.length = v.Len()
	}
	if known, ok := s.sums[key]; ok {
		return known
	}
	if s.sums == nil {
		s.sums = map[followed]uint64{}
	}
	s.sums[key] = 1
	switch v.Kind() {
	case reflect.Pointer:
		sum = joinSums(1, s.sum(v.Elem()))
	case reflect.Map:
		for k, value := range v.Seq2() {
			sum += joinSums(s.sum(k), s.sum(value))
		}
	default:
		sum = s.sumElements(v)
	}
	s.sums[key] = sum
	return sum
}

func (s *fieldSummer) sumElements(v reflect.Value) (sum uint64) {
	for i := range v.Len() {
		sum = joinSums(sum, s.sum(v.Index(i)))
	}
	return sum
}

func sumBytes(b []byte) uint64 {
	if len(b) == 0 {
		return 0
	}
	return joinSums(uint64(len(b)), Sum(b))
}

// joinSums returns a checksum of two numbers that depends on their order.
func joinSums(a, b uint64) uint64 {
	const odd = 0x9e3779b97f4a7c15
	scramble := func(x uint64) uint64 {
		x = (x ^ x>>32) * odd
		x = (x ^ x>>29) * odd
		return x ^ x>>32
	}
	return scramble(scramble(a+odd) + b)
}
