package stable

import (
	"reflect"
	"slices"
	"time"
	"unsafe"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// survey walks through a value, and finds out which of its parts share memory.
type survey struct {
	renewing bool // only make the handles unique again
	warn     func(f *field, text string)

	work     []span
	seen     map[container]bool
	field    *field // in which the walk is; nil outside of all structs
	found    int    // counts the references
	leads    []bool // by the number of a field: it has led to a reference
	spans    []span
	messages []span // those inside of other messages

	sharedMaps map[unsafe.Pointer]*field
	spare      bool   // a slice has more capacity than elements
	zone       *field // has a time that is not in UTC
	location   bool   // there is a *time.Location
}

// span is the memory that a pointer or a slice refers to.
type span struct {
	at       unsafe.Pointer
	len, cap int   // in elements; 1 for a pointer
	via      *plan // of the pointer or slice
	field    *field
}

func (s *span) begin() uintptr { return uintptr(s.at) }
func (s *span) end() uintptr   { return s.begin() + uintptr(s.cap)*s.via.elem.size }

// outside stands for the value as a whole in warnings.
var outside = &field{path: "the value"}

func newSurvey(fields int) *survey {
	return &survey{seen: map[container]bool{}, sharedMaps: map[unsafe.Pointer]*field{}, leads: make([]bool, fields), field: outside, warn: func(*field, string) {}}
}

// walk visits a variable and all that it refers to.
func (s *survey) walk(p *plan, at unsafe.Pointer) {
	s.visit(p, at)
	for len(s.work) > 0 {
		next := s.work[len(s.work)-1]
		s.work, s.field = s.work[:len(s.work)-1], next.field
		if next.via.letter == 'm' {
			s.visitEntries(next.via, next.at)
			continue
		}
		for i := range next.len {
			s.visit(next.via.elem, unsafe.Add(next.at, uintptr(i)*next.via.elem.size))
		}
	}
}

// visit notes the references in a variable, and leaves what they refer to in s.work.
func (s *survey) visit(p *plan, at unsafe.Pointer) {
	if !p.surveyed {
		return
	}
	switch p.letter {
	case 'r':
		s.visitFields(p, at)
	case 'a':
		for i := range p.typ.Len() {
			s.visit(p.elem, unsafe.Add(at, uintptr(i)*p.elem.size))
		}
	case 'p':
		s.visitPointer(p, *(*unsafe.Pointer)(at))
	case 'l', 'y':
		if h := (*sliceHeader)(at); h.cap > 0 {
			s.spare = s.spare || h.cap > h.len
			s.refer(span{h.data, h.len, h.cap, p, s.field})
		}
	case 'm':
		s.visitMap(p, *(*unsafe.Pointer)(at))
	case 't':
		if (*time.Time)(at).Location() != time.UTC {
			s.zone = s.field
		}
	case 'o':
		s.visitOwn(p.value(at))
	}
}

func (s *survey) visitFields(p *plan, at unsafe.Pointer) {
	if s.renewing && p.renew != nil {
		p.renew(at)
		return
	}
	outer := s.field
	for i := range p.fields {
		if f, before := &p.fields[i], s.found; !f.dropped && f.plan.surveyed {
			s.field = f
			if s.visit(f.plan, unsafe.Add(at, f.offset)); s.found > before {
				s.leads[f.number] = true
			}
		}
	}
	s.field = outer
}

func (s *survey) visitPointer(p *plan, to unsafe.Pointer) {
	switch {
	case to == nil:
	case p.typ == reflect.TypeFor[*time.Location]():
		s.location = true
	default:
		if p.elem.size > 0 && isGlobal(to) {
			s.warn(s.field, "points to a global variable, and will point to a copy of it; store a number or a name instead")
		}
		s.refer(span{to, 1, 1, p, s.field})
	}
}

// isGlobal reports whether an address is that of a global variable, which is near the others. It says no if
// addresses have only 32 bits, because the heap may be near them as well.
func isGlobal(at unsafe.Pointer) bool {
	const near = 64 << 20
	return unsafe.Sizeof(at) == 8 && uintptr(at)-uintptr(unsafe.Pointer(&outside))+near < 2*near
}

func (s *survey) refer(to span) {
	elem := to.via.elem
	if elem.size == 0 {
		return
	}
	if s.found++; !s.renewing {
		s.spans = append(s.spans, to)
	}
	if elem.surveyed && to.len > 0 && s.isNew(container{object{to.at, elem}, to.len}) {
		s.work = append(s.work, to)
	}
}

func (s *survey) isNew(c container) bool {
	before := len(s.seen)
	s.seen[c] = true
	return len(s.seen) > before
}

func (s *survey) visitMap(p *plan, m unsafe.Pointer) {
	if m == nil {
		return
	}
	if s.found++; !s.isNew(container{object{m, p.elem}, -1}) {
		s.sharedMaps[m] = s.field
	} else if p.elem.surveyed {
		s.work = append(s.work, span{at: m, via: p, field: s.field})
	}
}

// visitEntries visits the values of a map. Its keys have no references.
func (s *survey) visitEntries(p *plan, at unsafe.Pointer) {
	m, v := p.value(unsafe.Pointer(&at)), reflect.New(p.elem.typ)
	for i, all, before := 0, m.MapRange(), len(s.spans); all.Next(); i++ {
		if i == sampleEntries {
			s.spans = slices.Grow(s.spans, (len(s.spans)-before)*(m.Len()/sampleEntries))
		}
		v.Elem().SetIterValue(all)
		if s.visit(p.elem, v.UnsafePointer()); s.renewing {
			m.SetMapIndex(all.Key(), v.Elem())
		}
	}
}

// visitOwn looks for what the own encoding of a regular expression or a message loses.
func (s *survey) visitOwn(v reflect.Value) {
	m, isMessage := reflect.TypeAssert[proto.Message](v.Addr())
	if !isMessage {
		if longest := v.FieldByName("longest"); longest.IsValid() && longest.Bool() {
			s.warn(s.field, "has a regular expression that will no longer prefer the longest match; store its text instead")
		}
		return
	}
	_ = eachMessage(m.ProtoReflect(), 0, func(inner protoreflect.Message) { // encoding returns the error
		if to := reflect.ValueOf(inner.Interface()); inner.Interface() != m && to.Kind() == reflect.Pointer {
			s.messages = append(s.messages, span{at: to.UnsafePointer(), field: s.field})
		}
	})
}
