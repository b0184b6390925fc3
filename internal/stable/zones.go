package stable

import (
	"encoding/binary"
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"time"
	"unsafe"
	"weak"
)

// References to a time zone. Higher numbers refer to earlier zones.
const (
	zoneUTC = iota
	zoneLocal
	newZone
	firstZone
)

// time is the plan for time.Time.
func (p *plan) time(comparing bool) {
	p.zero = func(at unsafe.Pointer) bool {
		t := (*time.Time)(at)
		return t.IsZero() && (comparing || t.Location() == time.UTC)
	}
	p.encode = func(e *encoder, at unsafe.Pointer) {
		t := (*time.Time)(at)
		e.b = binary.AppendVarint(e.b, t.Unix())
		zone := t.Location()
		if e.keeps == keepsMoments || e.keeps == keepsZones && zone == time.Local {
			zone = time.UTC
		}
		e.zone(zone, uint64(t.Nanosecond()), 1e9)
	}
	p.decode = func(d *decoder, at unsafe.Pointer) { *(*time.Time)(at) = d.time() }
}

func (d *decoder) time() time.Time {
	seconds, n := d.varint(), d.uvarint()
	return time.Unix(seconds, int64(n%1e9)).In(d.zone(n / 1e9))
}

// location changes the plan for *time.Location. The struct behind it has a cache, which depends on when it was
// loaded, and package time recognizes the local zone by its address.
func (p *plan) location(comparing bool) {
	encode, decode := p.encode, p.decode
	p.encode = func(e *encoder, at unsafe.Pointer) {
		switch zone := *(**time.Location)(at); {
		case comparing && zone == time.Local:
			e.text("Local")
		case comparing && zone != nil:
			e.text(zone.String())
		case e.exact && zone != nil:
			e.zone(zone, 1, 1)
		default:
			encode(e, at)
		}
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		if !d.exact {
			decode(d, at)
		} else if n := d.uvarint(); n > 0 {
			*(**time.Location)(at) = d.zone(n - 1)
		}
	}
}

// zones has the zones that an encoder has written.
type zones struct {
	byRules map[string]uint64
	recent  map[*time.Location]uint64
}

// zone writes base + factor × the reference to a zone, and then the zone's rules if it is new.
func (e *encoder) zone(zone *time.Location, base, factor uint64) {
	n, known := e.zones.recent[zone]
	switch {
	case zone == time.UTC:
		n = zoneUTC
	case zone == time.Local:
		n = zoneLocal
	case !known:
		rules, err := rulesOf(zone)
		if err != nil {
			e.fail(err)
		}
		if e.zones.byRules == nil {
			e.zones = zones{map[string]uint64{}, map[*time.Location]uint64{}}
		} else if len(e.zones.recent) > 1024 { // each time may have a zone of its own
			clear(e.zones.recent)
		}
		if n, known = e.zones.byRules[rules]; !known {
			n = firstZone + uint64(len(e.zones.byRules))
			e.zones.byRules[rules], e.zones.recent[zone] = n, n
			e.uvarint(base + factor*newZone)
			e.text(rules)
			return
		}
		e.zones.recent[zone] = n
	}
	e.uvarint(base + factor*n)
}

func (d *decoder) zone(n uint64) *time.Location {
	switch {
	case n == zoneUTC:
	case n == zoneLocal:
		return time.Local
	case n == newZone:
		zone, err := zoneWith(string(d.bytes()))
		if err == nil {
			d.zones = append(d.zones, zone)
			return zone
		}
		d.fail("a time zone: %v", err)
	case n-firstZone < uint64(len(d.zones)):
		return d.zones[n-firstZone]
	default:
		d.fail("there is no time zone number %d", n-firstZone)
	}
	return time.UTC
}

// rulesOf encodes all that a zone knows, because other machines may have other files for its name, or none. Package
// time has no function that returns the rule for the future, so this one reads the fields.
func rulesOf(zone *time.Location) (rules string, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the time zone %v cannot be read with %s, so use times in UTC: %v", zone, runtime.Version(), v)
		}
	}()
	var e encoder
	v := reflect.ValueOf(zone).Elem()
	offsets, changes := v.FieldByName("zone"), v.FieldByName("tx")
	e.text(zone.String())
	e.text(v.FieldByName("extend").String())
	e.uvarint(uint64(offsets.Len()))
	for _, one := range offsets.Seq2() {
		e.text(one.FieldByName("name").String())
		e.b = binary.AppendVarint(e.b, one.FieldByName("offset").Int())
		e.bool(one.FieldByName("isDST").Bool())
	}
	last := int64(0)
	for _, one := range changes.Seq2() {
		when := one.FieldByName("when").Int()
		e.b = append(binary.AppendVarint(e.b, when-last), byte(one.FieldByName("index").Uint()))
		last = when
	}
	return string(e.b), nil
}

// loadZone makes the zone that rulesOf has encoded. Package time takes rules only as a file (RFC 8536).
func loadZone(rules string) (*time.Location, error) {
	d := decoder{b: []byte(rules)}
	name, future, count := string(d.bytes()), string(d.bytes()), d.length(d.uvarint())
	var offsets, names, times, indexes []byte
	for range count {
		short, offset, summer := string(d.bytes()), d.varint(), byte(d.uvarint())
		if count == 1 && short == name && future == "" && summer == 0 {
			return time.FixedZone(name, int(offset)), d.err
		}
		offsets = append(binary.BigEndian.AppendUint32(offsets, uint32(offset)), summer, byte(len(names)))
		names = append(append(names, short...), 0)
	}
	if count == 0 {
		return time.FixedZone(name, 0), d.err
	}
	for when := int64(0); len(d.b) > 0; {
		when += d.varint()
		times, indexes = binary.BigEndian.AppendUint64(times, uint64(when)), append(indexes, d.take(1)...)
	}
	if d.err != nil {
		return nil, d.err
	}
	header := append([]byte("TZif2"), make([]byte, 15+3*4)...)
	file := slices.Concat(header, make([]byte, 3*4), header) // the part for version 1 is empty
	for _, n := range []int{len(indexes), count, len(names)} {
		file = binary.BigEndian.AppendUint32(file, uint32(n))
	}
	return time.LoadLocationFromTZData(name, slices.Concat(file, times, indexes, offsets, names, []byte("\n"+future+"\n")))
}

// loadedZones has the decoded zones that are in use, by their rules. So times from different commands share the
// memory of their zone, and the operator == finds them equal if they were before.
var loadedZones = struct {
	sync.Mutex
	by map[string]weak.Pointer[time.Location]
}{by: map[string]weak.Pointer[time.Location]{}}

func zoneWith(rules string) (*time.Location, error) {
	loadedZones.Lock()
	defer loadedZones.Unlock()
	if zone := loadedZones.by[rules].Value(); zone != nil {
		return zone, nil
	}
	zone, err := loadZone(rules)
	if err != nil {
		return nil, err
	}
	if len(loadedZones.by)%1024 == 1023 {
		maps.DeleteFunc(loadedZones.by, func(_ string, p weak.Pointer[time.Location]) bool { return p.Value() == nil })
	}
	loadedZones.by[rules] = weak.Make(zone)
	return zone, nil
}
