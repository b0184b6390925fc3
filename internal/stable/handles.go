package stable

import (
	"net/netip"
	"reflect"
	"strings"
	"unique"
	"unsafe"
)

// isHandle reports whether a type is a unique.Handle. It is encoded like any struct with one pointer, and made
// unique again after decoding.
func isHandle(t reflect.Type) bool {
	return t.PkgPath() == "unique" && strings.HasPrefix(t.Name(), "Handle[")
}

// renewers has, by the type of a handle, a function that replaces the handle at an address by the one that
// unique.Make returns. Reflection cannot call a generic function, so this works only for types that are known here.
var renewers = map[reflect.Type]func(at unsafe.Pointer){}

func renews[T comparable]() {
	renewers[reflect.TypeFor[unique.Handle[T]]()] = func(at unsafe.Pointer) {
		if h := (*unique.Handle[T])(at); *h != (unique.Handle[T]{}) {
			*h = unique.Make(h.Value())
		}
	}
}

func init() {
	for _, add := range []func(){
		renews[string], renews[bool], renews[netip.Addr], renews[netip.AddrPort], renews[netip.Prefix], renews[[16]byte], renews[[32]byte],
		renews[int], renews[int8], renews[int16], renews[int32], renews[int64], renews[float32], renews[float64],
		renews[uint], renews[uint8], renews[uint16], renews[uint32], renews[uint64],
	} {
		add()
	}
}

// warnings names the handles that cannot be renewed.
func (p *plan) warnings(path string, seen map[*plan]bool) (all []string) {
	if isHandle(p.typ) && p.renew == nil {
		return []string{path + " has a " + p.typ.String() + ", which differs from the result of unique.Make after it was saved or sent; " +
			"use the value itself, or a unique.Handle[string]"}
	}
	if seen[p] || p.renew != nil {
		return nil
	}
	seen[p] = true
	if p.elem != nil {
		return p.elem.warnings(path, seen)
	}
	for _, f := range p.fields {
		if !f.dropped {
			all = append(all, f.plan.warnings(f.path, seen)...)
		}
	}
	return all
}
