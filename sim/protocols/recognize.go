package protocols

// A verdict says whether the first bytes of a connection belong to a protocol.
type verdict int

const (
	no verdict = iota
	maybe
	yes
)

func yesIf(condition bool) verdict {
	if condition {
		return yes
	}
	return no
}

// openings lists the ways in which a connection can begin.
var openings = []struct {
	fromClient bool
	matches    func(head []byte) verdict
	reader     func() reader
}{
	{fromClient: true, matches: opensHTTP1, reader: func() reader { return new(http1) }},
	{fromClient: true, matches: opensHTTP2, reader: newHTTP2},
	{fromClient: false, matches: opensHTTP2Server, reader: newHTTP2},
	{fromClient: true, matches: opensPostgres, reader: newPostgres},
	{fromClient: false, matches: opensMySQL, reader: newMySQL},
	{fromClient: true, matches: opensRedis, reader: func() reader { return new(redis) }},
	{fromClient: true, matches: opensKafka, reader: func() reader { return new(kafka) }},
}

// recognize returns the reader for a connection that begins with head, or nil. It is undecided if it needs more bytes.
func recognize(fromClient bool, head []byte) (found reader, undecided bool) {
	for _, opening := range openings {
		if opening.fromClient != fromClient {
			continue
		}
		match := opening.matches(head)
		if match == yes {
			return opening.reader(), false
		}
		undecided = undecided || match == maybe
	}
	return nil, undecided
}

func beginsWith(head []byte, prefix string) verdict {
	if len(head) >= len(prefix) {
		return yesIf(string(head[:len(prefix)]) == prefix)
	}
	if string(head) == prefix[:len(head)] {
		return maybe
	}
	return no
}
