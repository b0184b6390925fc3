package journal

// Inherited returns the furthest mark that a history has of the processes before the one that it belongs to. Its
// Position is 0 if there is none.
func Inherited(encodedHistory []byte) Mark {
	h := parseHistory(encodedHistory)
	if len(h.runs) < 2 {
		return Mark{}
	}
	last := h.runs[len(h.runs)-2]
	return Mark{Incarnation: last.incarnation, Era: uint64(h.era), Position: last.end - 1}
}
