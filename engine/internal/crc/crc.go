package crc

import "hash/crc32"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Join returns the checksum of two consecutive pieces of data. a and b are the checksums of the
// pieces, and length is the length of the second piece in bytes.
//
// A checksum is a polynomial over GF(2) modulo the CRC polynomial, and appending zeros
// multiplies it by a power of x. Mark Adler's crc32_combine in zlib works in the same way.
func Join(a, b uint32, length int64) uint32 {
	power := uint32(1) << 31 // x^0: the highest bit is the lowest power
	for n, k := uint64(length), 3; n > 0; n, k = n>>1, k+1 {
		if n&1 != 0 {
			power = multiply(squares[k%len(squares)], power)
		}
	}
	return multiply(power, a) ^ b
}

// squares[k] is x^(2^k) modulo the polynomial. From k = 31 on, the sequence starts again at
// squares[0].
var squares = func() (s [31]uint32) {
	s[0] = 1 << 30
	for k := 1; k < len(s); k++ {
		s[k] = multiply(s[k-1], s[k-1])
	}
	return s
}()

// multiply returns a times b modulo the polynomial of CRC32C.
func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b & -(a >> 31)
		b = b>>1 ^ crc32.Castagnoli&-(b&1)
	}
	return product
}
