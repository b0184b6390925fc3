package memory

import (
	"strings"
	"unsafe"
)

// Uncleared returns n bytes of new memory with arbitrary contents, for a caller that overwrites all of them
// before it reads any. make would first fill them with zeros, which takes as long as a copy.
func Uncleared(n int) []byte {
	if n == 0 {
		return []byte{}
	}
	// Only a Builder allocates like this. Its string is not used again, so nobody sees it change.
	var b strings.Builder
	b.Grow(n)
	b.WriteByte(0)
	return unsafe.Slice(unsafe.StringData(b.String()), n)
}
