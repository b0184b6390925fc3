// Package crc computes CRC32C checksums from those of their parts, so that data which has a checksum need not
// be read again.
//
// # Promises
//
//   - A joined checksum equals that of the whole data, so a journal that was written with such checksums is
//     read like any other. Oracle: recovered-state.
package crc
