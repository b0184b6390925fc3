package record

import "errors"

// Errors of this package, to be matched with errors.Is. The returned errors add details. The
// package comment says which of them mean damaged bytes, and which mean that an intact batch cannot
// be accepted.
var (
	ErrTruncated     = errors.New("record batch is cut short")
	ErrTrailing      = errors.New("bytes follow the record batch")
	ErrMagic         = errors.New("record batch is not of format 2")
	ErrChecksum      = errors.New("record batch checksum mismatch")
	ErrTooLarge      = errors.New("record batch is too large")
	ErrCount         = errors.New("record count is wrong")
	ErrOffset        = errors.New("record offsets are out of range")
	ErrRecord        = errors.New("malformed record")
	ErrControl       = errors.New("control batch")
	ErrTransactional = errors.New("transactional batch")
	ErrCodec         = errors.New("unknown compression codec")
	ErrDecompress    = errors.New("records cannot be decompressed")
	ErrTimestamp     = errors.New("timestamps are out of range")
	ErrLogAppendTime = errors.New("a client claims log-append time")
)
