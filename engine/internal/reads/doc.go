// Package reads limits what the fetches of all partitions of a node take from its disk and its memory. Queue decides
// when a read may begin, and Buffers has the memory that it reads into. Neither does I/O or reads a clock.
//
// # Promises
//
//   - Reads begin in the order of their arrival, except that one which completes a response goes first.
//   - The reads that run at the same time stay within the limit, unless there is only one.
//   - A read from memory never waits, and batches that a waiting fetch holds take no room from reads.
package reads
