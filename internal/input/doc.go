// Package input parses what people write into files and on command lines. All code that parses such
// input uses this package, so that all formats accept the same spellings:
//
//   - Text in UTF-8, or in UTF-16 with a byte-order mark, with the line endings of any system:
//     NewReader and Text.
//   - Whole numbers, sizes such as 8MiB and times such as 7d: Int, Uint, Size and Duration. In
//     JSON, such a value may be quoted even if the field needs a number.
//   - Paths that begin with ~, which a shell does not expand in a file or after "=": Path.
//   - Addresses: HostPort.
//
// File reads the files that users name, and has their limits, so that a wrong file cannot fill the memory.
//
// If an input is ambiguous, the error names both possible meanings. Errors are one line without a
// prefix; the caller adds the file, the line and the field.
package input
