package bubble

// mapEdits make the order of a map independent of addresses, which differ between processes. When a pointer is first
// used in a key, it gets a number from a seeded stream, and this number is hashed in its place. The number is kept in a
// special record of the heap, which the garbage collector frees together with the object.
var mapEdits = []edit{
	{"internal/runtime/maps/*.go", "typ.Hasher(", "lockstepHash(typ, "},
	{"internal/runtime/maps/runtime.go", "", `
//go:linkname lockstepHashKey
//go:noescape
func lockstepHashKey(t *abi.Type, key unsafe.Pointer, seed uintptr) uintptr

func lockstepHash(typ *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	if typ.Key.PtrBytes == 0 || typ.Key.Kind() == abi.String {
		return typ.Hasher(key, seed)
	}
	return lockstepHashKey(typ.Key, key, seed)
}
`},
	{"internal/sync/hashtriemap.go", "	ht.keyHash = mapType.Hasher\n", "	ht.keyHash = func(key unsafe.Pointer, seed uintptr) uintptr { return lockstepRuntime.LockstepHash(mapType.Key, key, seed) }\n"},
	{"runtime/mheap.go", "	case _KindSpecialBubble:\n", "	case _KindSpecialBubble, lockstepSpecial:\n"},
	{"runtime/alg.go", "", `
const lockstepSpecial = 100

func lockstepNumber(p uintptr) uint64 {
	span := spanOfHeap(p)
	if span == nil {
		if p < firstmoduledata.text {
			return uint64(p)
		}
		return uint64(p - firstmoduledata.text) // the system may load the program anywhere
	}
	// The records of a span are a list, so all elements of an array share one. Tiny objects share their block by chance.
	within := uintptr(0)
	if span.elemsize > maxTinySize {
		within = p - span.base() - span.objIndex(p)*span.elemsize
		p -= within
	}
	mp := acquirem()
	span.ensureSwept()
	lock(&span.speciallock)
	at, exists := span.specialFindSplicePoint(p-span.base(), lockstepSpecial)
	if !exists {
		lock(&mheap_.speciallock)
		s := (*specialBubble)(mheap_.specialBubbleAlloc.alloc())
		unlock(&mheap_.speciallock)
		s.special.kind, s.special.offset, s.special.next = lockstepSpecial, p-span.base(), *at
		s.bubbleid = lockstepNext(&lockstepPointers)
		*at = &s.special
		spanHasSpecials(span)
	}
	number := (*specialBubble)(unsafe.Pointer(*at)).bubbleid
	unlock(&span.speciallock)
	releasem(mp)
	return number + uint64(within)
}

//go:linkname lockstepHashKey internal/runtime/maps.lockstepHashKey
func lockstepHashKey(t *_type, p unsafe.Pointer, h uintptr) uintptr { return LockstepHash(t, p, h) }

func LockstepHash(t *_type, p unsafe.Pointer, h uintptr) uintptr {
	if t.PtrBytes == 0 {
		return typehash(t, p, h)
	}
	switch t.Kind() {
	case abi.Pointer, abi.UnsafePointer, abi.Chan:
		n := lockstepNumber(*(*uintptr)(p))
		return memhash64(noescape(unsafe.Pointer(&n)), h)
	case abi.Interface:
		e := (*eface)(p)
		inner := e._type
		if inner != nil && len((*interfacetype)(unsafe.Pointer(t)).Methods) > 0 {
			inner = (*iface)(p).tab.Type
		}
		if inner == nil || inner.Equal == nil {
			return typehash(t, p, h)
		}
		if inner.IsDirectIface() {
			return LockstepHash(inner, unsafe.Pointer(&e.data), h)
		}
		return LockstepHash(inner, e.data, h)
	case abi.Array:
		a := (*arraytype)(unsafe.Pointer(t))
		for i := range a.Len {
			h = LockstepHash(a.Elem, add(p, i*a.Elem.Size_), h)
		}
		return h
	case abi.Struct:
		for _, f := range (*structtype)(unsafe.Pointer(t)).Fields {
			if !f.Name.IsBlank() {
				h = LockstepHash(f.Typ, add(p, f.Offset), h)
			}
		}
		return h
	}
	return typehash(t, p, h)
}
`},
}

// laterEdits are for pieces that Go 1.26 does not have. Go 1.27 hashes keys of one word without calling Hasher.
var laterEdits = []edit{
	{"internal/runtime/maps/runtime_fast[36]*.go", "	if memHashAESImplemented && UseAeshash {\n", `	if typ.Key.PtrBytes != 0 {
		k := key
		hash = lockstepHashKey(typ.Key, unsafe.Pointer(&k), m.seed)
	} else if memHashAESImplemented && UseAeshash {
`},
}
