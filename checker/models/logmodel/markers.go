package logmodel

import (
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// WrongMarkers judges the batches that a Kafka client gets: they must be whole, and each marker must be as Kafka
// writes it, with a right checksum and without headers. It returns what is wrong, or "".
func WrongMarkers(batches []byte) string {
	for len(batches) > 0 {
		b, raw, rest, err := new(Reader).Next(batches)
		if err != nil {
			return err.Error()
		}
		if b.Control {
			var r kmsg.Record
			switch err := r.UnsafeReadFrom(raw.Records); {
			case crc32.Checksum(batches[sumFrom:b.Bytes], castagnoli) != b.Sum:
				return fmt.Sprintf("the marker at offset %d has a wrong checksum", b.Base)
			case err != nil || raw.NumRecords != 1 || len(r.Key) != 4 || len(r.Value) != 6:
				return fmt.Sprintf("the marker at offset %d is not one record with a type and an epoch", b.Base)
			case len(r.Headers) > 0:
				return fmt.Sprintf("the marker at offset %d has the header %q", b.Base, r.Headers[0].Key)
			}
		}
		batches = rest
	}
	return ""
}
