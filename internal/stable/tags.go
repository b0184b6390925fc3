package stable

import (
	"cmp"
	"fmt"
	"go/token"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// tagKey is the key of this package in the tag of a field.
const tagKey = "lockstep"

// leftOut reports whether a field has the tag "-".
func leftOut(f reflect.StructField) bool { return f.Tag.Get(tagKey) == "-" }

// storedName returns the name of a field in the encoding.
func storedName(f reflect.StructField) string {
	if name := f.Tag.Get(tagKey); name != "" && name != "-" {
		return name
	}
	return f.Name
}

// fieldsOf returns the fields of a struct that are written, in the order of their stored names.
func fieldsOf(t reflect.Type) (all []reflect.StructField) {
	for f := range t.Fields() {
		if f.Name != "_" && !leftOut(f) {
			all = append(all, f)
		}
	}
	slices.SortFunc(all, func(a, b reflect.StructField) int { return cmp.Compare(storedName(a), storedName(b)) })
	return all
}

// droppedFieldsOf returns the fields of a struct that are not written, although older values may have them.
func droppedFieldsOf(t reflect.Type) (all []reflect.StructField) {
	for f := range t.Fields() {
		if (f.Name == "_" || leftOut(f)) && storedName(f) != "_" {
			all = append(all, f)
		}
	}
	return all
}

// checkTags refuses tags of a struct that are malformed or contradict each other. Two fields may have one stored
// name only if their types are of different kinds, because the kind is stored with the name.
func checkTags(t reflect.Type, path string) error {
	seen := map[string]string{}
	for f := range t.Fields() {
		name, tagged := f.Tag.Lookup(tagKey)
		if tagged && name != "-" && (!token.IsIdentifier(name) || name == "_") || !tagged && strings.Contains(string(f.Tag), tagKey+":") {
			return fmt.Errorf("%s.%s has the tag `%s`; write `%s:\"Name\"` with the name under which the field is stored, or `%[4]s:\"-\"` to leave it out", path, f.Name, f.Tag, tagKey)
		}
		if storedName(f) == "_" {
			continue
		}
		if other, taken := seen[signatureOf(f)]; taken {
			return fmt.Errorf("%s.%s and %[1]s.%[3]s are both stored as %s; give one of them another name with the tag `%s:\"Name\"`", path, other, f.Name, storedName(f), tagKey)
		}
		seen[signatureOf(f)] = f.Name
	}
	return nil
}

// signatureOf returns the letters of a field's type and its stored name.
func signatureOf(f reflect.StructField) string { return lettersOf(f.Type) + storedName(f) }

// leftOutOf returns the fields with the tag "-" in a struct and in the structs that it contains. Their offsets count
// from the outer struct.
func leftOutOf(t reflect.Type, offset uintptr) (all []reflect.StructField) {
	if letterOf(t) != 'r' {
		return nil
	}
	for f := range t.Fields() {
		if f.Offset += offset; leftOut(f) {
			all = append(all, f)
		} else if f.Name != "_" {
			all = append(all, leftOutOf(f.Type, f.Offset)...)
		}
	}
	return all
}

// CopyLeftOut copies the fields with the tag "-", if T is a struct or points to one. It also finds them in the
// structs that this struct contains, but does not follow further pointers.
func CopyLeftOut[T any](to, from *T) {
	t, dst, src := reflect.TypeFor[T](), unsafe.Pointer(to), unsafe.Pointer(from)
	if t.Kind() == reflect.Pointer {
		t, dst, src = t.Elem(), *(*unsafe.Pointer)(dst), *(*unsafe.Pointer)(src)
	}
	if dst == nil || src == nil {
		return
	}
	for _, f := range leftOutOf(t, 0) {
		reflect.NewAt(f.Type, unsafe.Add(dst, f.Offset)).Elem().Set(reflect.NewAt(f.Type, unsafe.Add(src, f.Offset)).Elem())
	}
}
