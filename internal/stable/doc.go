// Package stable encodes Go values so that equal values have equal bytes on every machine and in every
// process. Package lockstep uses it for the states, commands and results of its users.
//
// # What is kept
//
// Every field is kept, also one that is not exported, and so is the difference between an empty and a
// nil slice or map. Two pointers to the same variable still point to one variable after decoding, and
// cycles are allowed. [New] refuses a type if something in it cannot be kept, such as a function or an
// interface, and names the field.
//
// There are three exceptions. A time is kept as a moment in UTC. Slices that share memory, and pointers
// into the middle of another value, are separate after decoding. A type that has the methods of
// encoding.BinaryMarshaler and encoding.BinaryUnmarshaler, or else of the same interfaces for texts,
// encodes itself. A struct that only inherits them from an embedded field does not, and neither does a slice of
// bytes that has only the methods for texts, such as net.IP.
//
// # Changed types
//
// Fields are found by their names, and fields with a zero value are not written. So fields may be
// added and moved. If a value has a field that the type lacks, or that now has another kind of type,
// decoding fails and names the field. Tags allow more:
//
//	Title string `lockstep:"Name"`   // renamed: it is still stored as Name
//	_     []int  `lockstep:"Scores"` // removed: older values of Scores are read and dropped
//	cache *lru   `lockstep:"-"`      // left out: it may have any type, and older values are dropped
//
// # Format
//
//	bool, integers   uvarint; signed ones as zigzag
//	floats           8 bytes, little-endian; complex numbers are two floats
//	string           uvarint length, bytes
//	time             varint seconds since 1970, uvarint nanoseconds
//	own encoding     as a string
//	slice            uvarint length+1, or 0 for nil; elements
//	array            uvarint length; elements
//	map              as a slice, then the checksum of the key's type (4 bytes); the keys are sorted by
//	                 their encoding, and each is followed by its value
//	pointer          0: nil; 1: a new variable; n+2: the n-th variable so far. The variables follow after the
//	                 whole value, in this order
//	struct           for each field that is not zero a reference to its name, and its value; then 0. The
//	                 reference is 1 and a new name (as a string, which begins with letters for the kinds of
//	                 the type and of what it contains), or n+2 for the n-th name so far
//
// A struct within the key of a map has no references: all its fields follow in the order of their names.
package stable
