package stable

import (
	"errors"
	"reflect"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// messageEncoding is for messages of Protocol Buffers.
var messageEncoding = itself{
	func(v any) ([]byte, error) {
		if err := eachMessage(v.(proto.Message).ProtoReflect(), 0, func(protoreflect.Message) {}); err != nil {
			return nil, err
		}
		return proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(v.(proto.Message))
	},
	func(v any, b []byte) error {
		if err := (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(b, v.(proto.Message)); err != nil {
			return err
		}
		return eachMessage(v.(proto.Message).ProtoReflect(), 0, makeMaps)
	},
}

func isMessage(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[proto.Message]())
}

// makeMaps replaces the nil maps of a message by empty ones. The encoding does not tell them apart, and code that
// has written to an empty map before must not panic afterwards.
func makeMaps(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); f.IsMap() {
			m.Mutable(f)
		}
	}
}

// maxMessageDepth is so low that proto.Unmarshal reads each message that passes, although it counts a map twice.
const maxMessageDepth = 4000

var errTooDeep = errors.New("a message contains itself, or is nested more than 4,000 times")

// eachMessage visits a message and all messages in it.
func eachMessage(m protoreflect.Message, depth int, visit func(protoreflect.Message)) (err error) {
	if depth > maxMessageDepth {
		return errTooDeep
	}
	if !m.IsValid() {
		return nil
	}
	visit(m)
	inner := func(v protoreflect.Value) bool {
		err = eachMessage(v.Message(), depth+1, visit)
		return err == nil
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil || f.IsMap() && f.MapValue().Message() == nil:
		case f.IsMap():
			v.Map().Range(func(_ protoreflect.MapKey, v protoreflect.Value) bool { return inner(v) })
		case f.IsList():
			for i := 0; i < v.List().Len() && err == nil; i++ {
				inner(v.List().Get(i))
			}
		default:
			inner(v)
		}
		return err == nil
	})
	return err
}
