package protocols

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strings"
)

// These codes stand in place of the version in the first message.
const (
	postgresCancel = 80877102
	postgresSSL    = 80877103
	postgresGSS    = 80877104
)

// postgres reads version 3 of PostgreSQL's protocol. In the extended protocol, a request consists of the messages up to
// an Execute, or else up to a Sync or Flush.
type postgres struct {
	started     bool   // The startup message has passed, so messages have a type.
	negotiating string // the request for encryption that awaits its answer of one byte
	encrypted   bool
	replicating bool

	statements, portals map[string]string
	open                postgresRequest // the request that the client has begun
	latest              string          // the name of the request before it
	waiting             queue[postgresRequest]
}

type postgresRequest struct {
	name     string
	start    int
	replies  int // how many of its messages the server has yet to complete; with 0, it ends with ReadyForQuery
	answered bool
}

func newPostgres() reader {
	return &postgres{statements: map[string]string{}, portals: map[string]string{}}
}

func opensPostgres(head []byte) verdict {
	if len(head) >= 4 && binary.BigEndian.Uint32(head) < 8 {
		return no
	}
	if len(head) < 8 {
		return min(beginsWith(head, "\x00\x00"), maybe)
	}
	size := binary.BigEndian.Uint32(head)
	code := binary.BigEndian.Uint32(head[4:])
	switch {
	case size > 10000:
		return no
	case code>>16 != 3:
		return yesIf(code == postgresCancel || code == postgresSSL || code == postgresGSS)
	case len(head) < int(size):
		return maybe
	}
	return yesIf(bytes.Contains(head[8:size], []byte("user\x00")) && isWordByte(head[8])) // Kafka's Metadata also has a 3 there.
}

// postgresMessage returns the size of a message. If its type is among those wanted, it waits for the start of the body.
func postgresMessage(head []byte, wanted string, bodyBytes int) (body []byte, size int) {
	if !isWordByte(head[0]) {
		return nil, unreadable
	}
	if len(head) < 5 {
		return nil, incomplete
	}
	size = 1 + int(int32(binary.BigEndian.Uint32(head[1:])))
	end := min(size, 5+bodyBytes)
	switch {
	case size < 5:
		return nil, unreadable
	case strings.IndexByte(wanted, head[0]) < 0:
		return nil, size
	case len(head) < end:
		return nil, incomplete
	}
	return head[5:end], size
}

// cutName splits off the name of a statement or portal, of which the server uses 63 bytes.
func cutName(body []byte) (name, rest []byte) {
	name, rest, _ = bytes.Cut(body, []byte{0})
	return name[:min(len(name), 63)], rest
}

func (p *postgres) startup(head []byte, out *output) int {
	match := opensPostgres(head)
	if match == no || p.encrypted {
		return unreadable
	}
	if match == maybe {
		return incomplete
	}
	switch binary.BigEndian.Uint32(head[4:]) {
	case postgresCancel:
		out.send("CancelRequest")
	case postgresSSL:
		p.negotiating = "SSLRequest"
		out.send(p.negotiating)
	case postgresGSS:
		p.negotiating = "GSSENCRequest"
		out.send(p.negotiating)
	default:
		p.started = true
		p.request(postgresRequest{name: "login", start: out.unit}, out)
	}
	return int(binary.BigEndian.Uint32(head))
}

func (p *postgres) client(head []byte, out *output) int {
	if !p.started {
		return p.startup(head, out)
	}
	if p.waiting.full() {
		return unreadable
	}
	body, size := postgresMessage(head, "QPBEC", maxSQLBytes)
	if size <= 0 {
		return size
	}
	switch head[0] {
	case 'P', 'B', 'D', 'C', 'E':
		p.extended(head[0], body, out)
		return size
	}
	p.endRequest(out)
	switch head[0] {
	case 'Q':
		p.request(postgresRequest{name: sqlName(body, false), start: out.unit}, out)
	case 'F':
		p.request(postgresRequest{name: "FunctionCall", start: out.unit}, out)
	case 'p': // a further round of the login
		p.waiting = nil
		p.request(postgresRequest{name: "login", start: out.unit}, out)
	case 'S':
		p.waiting.push(postgresRequest{answered: true})
	case 'd':
		if p.replicating {
			out.send("standby status")
		} else if p.latest != "" && out.unit <= out.write {
			out.more(p.latest, false)
		}
	case 'c', 'f':
		p.endCopy(out)
	case 'X':
		out.send("Terminate")
	}
	return size
}

// extended adds a Parse, Bind, Describe, Close or Execute to the open request.
func (p *postgres) extended(kind byte, body []byte, out *output) {
	if p.open.replies == 0 {
		p.open.start = out.unit
	}
	p.open.replies++
	name, rest := cutName(body)
	switch kind {
	case 'P':
		text, _, _ := bytes.Cut(rest, []byte{0})
		statement := sqlName(text, false)
		remember(p.statements, string(name), statement)
		p.open.name = "PREPARE " + statement
	case 'B':
		statement, _ := cutName(rest)
		remember(p.portals, string(name), p.statements[string(statement)])
	case 'C':
		if statement, found := bytes.CutPrefix(name, []byte("S")); found {
			delete(p.statements, string(statement))
		}
		p.open.name = cmp.Or(p.open.name, "DEALLOCATE")
	case 'E':
		p.open.name = cmp.Or(p.portals[string(name)], "EXECUTE")
		p.endRequest(out)
	}
}

func (p *postgres) endRequest(out *output) {
	if p.open.replies > 0 {
		p.open.name = cmp.Or(p.open.name, "DESCRIBE")
		p.request(p.open, out)
		p.open = postgresRequest{}
	}
}

func (p *postgres) request(request postgresRequest, out *output) {
	p.latest = request.name
	p.waiting.push(request)
	out.add(request.name, false, request.start)
}

// endCopy reports the end of the client's data. The server ignores a Sync between a COPY and this end.
func (p *postgres) endCopy(out *output) {
	for len(p.waiting) > 1 && p.waiting[len(p.waiting)-1].name == "" {
		p.waiting = p.waiting[:len(p.waiting)-1]
	}
	out.send(p.latest + " (end)")
}

func (p *postgres) server(head []byte, out *output) int {
	if p.encrypted {
		return unreadable
	}
	if p.negotiating != "" {
		out.answer(p.negotiating)
		p.negotiating = ""
		p.encrypted = head[0] != 'N'
		return 1
	}
	body, size := postgresMessage(head, "Ed", len("SFATAL"))
	kind := head[0]
	switch {
	case size <= 0, kind == 'N', kind == 'S': // Notices and parameters come at any time, also before the work is done.
	case kind == 'A':
		out.send("notification")
	case kind == 'd' && p.replicating && bytes.HasPrefix(body, []byte("k")):
		out.send("keepalive")
	case kind == 'd' && p.replicating:
		out.send("WAL data")
	case len(p.waiting) > 0:
		p.reply(kind, out)
	case kind == 'E' && string(body) == "SERROR":
		out.send("ERROR")
	case kind == 'E':
		out.send("FATAL")
	}
	return size
}

// reply handles a message that belongs to the oldest request.
func (p *postgres) reply(kind byte, out *output) {
	first := &p.waiting[0]
	if !first.answered {
		first.answered = true
		out.answer(first.name)
	}
	switch kind {
	case '1', '2', '3', 'T', 'n', 'C', 'I', 's':
		if first.replies == 1 {
			p.waiting.pop()
		} else if first.replies > 1 {
			first.replies--
		}
	case 'Z':
		p.replicating = false
		for len(p.waiting) > 0 { // After an error, the server has skipped all requests up to the Sync.
			if p.waiting.pop().replies == 0 {
				break
			}
		}
	case 'G': // A COPY is answered twice: now, and after its data.
		first.name = p.latest + " (end)"
		first.answered = false
	case 'W':
		p.replicating = true
	}
}
