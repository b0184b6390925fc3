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
// A type that has the methods of encoding.BinaryMarshaler and encoding.BinaryUnmarshaler, or else of the
// same interfaces for texts, encodes itself, and so does a message of Protocol Buffers. A struct that only
// inherits the methods from an embedded field does not, and neither does a slice of bytes that has only the
// methods for texts, such as net.IP.
//
// There are two encodings. The plain one is that of release 741a8ce1. It keeps a time as a moment in UTC
// (but see [Codec.WithZones]), and makes copies of shared maps, shared slices, and of what a pointer into the
// middle of another value refers to. [Codec.Exact] keeps all that, and the capacities of slices. What neither
// keeps, [Codec.Warning] and [Codec.Warnings] report.
//
// # Reading order
//
// plan.go chooses how a type is encoded; scalars.go, structs.go, containers.go and maps.go have the ordinary
// cases. For the exact encoding, survey.go first collects the memory that references lead to, layout.go
// joins what overlaps into blocks, and exact.go writes references to them.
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
//	time             varint seconds since 1970, uvarint nanoseconds + 1e9 × zone
//	zone             0: UTC; 1: time.Local; 2: a new one, whose rules follow as a string; n+3: the n-th so far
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
//
// # Exact format
//
// It begins with the bytes 0x80 0x00, and differs for these types. Shared maps and blocks are numbered together
// with the variables, and follow after the whole value like them.
//
//	pointer          0: nil; 1: a new variable; 2 and a place; n+3: the n-th variable so far
//	*time.Location   0: nil; zone+1
//	slice            0: nil; 1, a place, length and capacity; 2×length+2 and the elements;
//	                 2×length+3, the capacity and the elements
//	map              0: nil; 1 and a number: a shared map, 0 if it is new and else n+1; length+2 and the rest as above
//	place            0 for a new block, its type (see encoder.typeOf) and its number of elements, or n+1; an index;
//	                 for each step into the element a field's name and an index; 0; the size of what the reference
//	                 counts in, in innermost elements
//	block            number of runs; for each the distance from the last, the length, and the elements
package stable
