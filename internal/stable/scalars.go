package stable

import (
	"encoding/binary"
	"math"
	"reflect"
	"unsafe"
)

// simple is the plan for booleans and strings.
func (p *plan) simple() {
	if p.typ.Kind() == reflect.Bool {
		p.zero = func(at unsafe.Pointer) bool { return !*(*bool)(at) }
		p.encode = func(e *encoder, at unsafe.Pointer) { e.bool(*(*bool)(at)) }
		p.decode = func(d *decoder, at unsafe.Pointer) { *(*bool)(at) = d.uvarint() != 0 }
		return
	}
	p.zero = func(at unsafe.Pointer) bool { return *(*string)(at) == "" }
	p.encode = func(e *encoder, at unsafe.Pointer) { e.text(*(*string)(at)) }
	p.decode = func(d *decoder, at unsafe.Pointer) { *(*string)(at) = string(d.bytes()) }
}

func (e *encoder) bool(v bool) {
	if v {
		e.b = append(e.b, 1)
	} else {
		e.b = append(e.b, 0)
	}
}

func (p *plan) signed() {
	size := p.typ.Size()
	p.zero = func(at unsafe.Pointer) bool { return loadInt(at, size) == 0 }
	p.encode = func(e *encoder, at unsafe.Pointer) { e.b = binary.AppendVarint(e.b, loadInt(at, size)) }
	p.decode = func(d *decoder, at unsafe.Pointer) {
		v := d.varint()
		if to := p.value(at); to.OverflowInt(v) {
			d.fail("%d is too large for %v", v, p.typ)
		} else {
			to.SetInt(v)
		}
	}
}

func loadInt(at unsafe.Pointer, size uintptr) int64 {
	switch size {
	case 1:
		return int64(*(*int8)(at))
	case 2:
		return int64(*(*int16)(at))
	case 4:
		return int64(*(*int32)(at))
	default:
		return *(*int64)(at)
	}
}

func (p *plan) unsigned() {
	size := p.typ.Size()
	p.zero = func(at unsafe.Pointer) bool { return loadUint(at, size) == 0 }
	p.encode = func(e *encoder, at unsafe.Pointer) { e.uvarint(loadUint(at, size)) }
	p.decode = func(d *decoder, at unsafe.Pointer) {
		v := d.uvarint()
		if to := p.value(at); to.OverflowUint(v) {
			d.fail("%d is too large for %v", v, p.typ)
		} else {
			to.SetUint(v)
		}
	}
}

func loadUint(at unsafe.Pointer, size uintptr) uint64 {
	switch size {
	case 1:
		return uint64(*(*uint8)(at))
	case 2:
		return uint64(*(*uint16)(at))
	case 4:
		return uint64(*(*uint32)(at))
	default:
		return *(*uint64)(at)
	}
}

// float is the plan for floating-point and complex numbers.
func (p *plan) float() {
	// Unlike the method IsZero, these functions tell -0 from 0.
	positive := func(v float64) bool { return math.Float64bits(v) == 0 }
	if p.typ.Kind() == reflect.Complex64 || p.typ.Kind() == reflect.Complex128 {
		p.zero = func(at unsafe.Pointer) bool {
			v := p.value(at).Complex()
			return positive(real(v)) && positive(imag(v))
		}
		p.encode = func(e *encoder, at unsafe.Pointer) {
			v := p.value(at).Complex()
			e.float(real(v))
			e.float(imag(v))
		}
		p.decode = func(d *decoder, at unsafe.Pointer) {
			re := d.float()
			p.value(at).SetComplex(complex(re, d.float()))
		}
		return
	}
	load := func(at unsafe.Pointer) float64 { return *(*float64)(at) }
	if p.typ.Kind() == reflect.Float32 {
		load = func(at unsafe.Pointer) float64 { return float64(*(*float32)(at)) }
	}
	p.zero = func(at unsafe.Pointer) bool { return positive(load(at)) }
	p.encode = func(e *encoder, at unsafe.Pointer) { e.float(load(at)) }
	p.decode = func(d *decoder, at unsafe.Pointer) { p.value(at).SetFloat(d.float()) }
}

// float writes a number. There are many NaNs, and processors differ in which one they compute, so all
// of them are written as the same one.
func (e *encoder) float(v float64) {
	if math.IsNaN(v) {
		v = math.NaN()
	}
	e.b = binary.LittleEndian.AppendUint64(e.b, math.Float64bits(v))
}

func (d *decoder) float() float64 {
	b := d.take(8)
	if b == nil {
		return 0
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(b))
}
