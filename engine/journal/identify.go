package journal

import (
	"io"
	"path"
	"strings"
)

// Identify returns the identity in a witness or in the head of a journal file, for tools that have only a data
// directory. The name says what kind of file it is, as for Inspect. The result is false if the file is damaged, or
// is of neither kind.
func Identify(r io.ReaderAt, size int64, name string) (Identity, bool) {
	s := scanner{reader: reader{readAt: r.ReadAt, size: size}}
	if strings.HasSuffix(name, ".witness") {
		w, err := newestSlot(s.at(0, witnessSlots*sectorBytes))
		return w.id, err == nil
	}
	var numbered bool
	if s.seq, numbered = parseName(path.Base(name), filePrefix); !numbered {
		return Identity{}, false
	}
	h, err := s.findHead()
	return h.id, err == nil
}
