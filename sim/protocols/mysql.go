package protocols

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
)

const (
	mysqlFullPacket = 4 + 1<<24 - 1 // The next packet continues one of this size.
	// mysqlLastStatement is MariaDB's id for the statement that was prepared last.
	mysqlLastStatement = math.MaxUint32

	capabilityCompression = 1<<5 | 1<<26
	capabilitySSL         = 1 << 11
	capabilityAttributes  = 1 << 27

	comQuit           = 0x01
	comQuery          = 0x03
	comChangeUser     = 0x11
	comBinlogDump     = 0x12
	comPrepare        = 0x16
	comExecute        = 0x17
	comLongData       = 0x18
	comCloseStatement = 0x19
	comBinlogDumpGTID = 0x1e
	comSemiSyncAck    = 0xef
	comBulkExecute    = 0xfa

	replyOK        = 0x00
	replyLocalFile = 0xfb
	replyError     = 0xff
)

var mysqlCommands = map[byte]string{
	comQuit: "QUIT", 0x02: "USE", 0x09: "STATISTICS", 0x0e: "PING", comChangeUser: "login", comBinlogDump: "BINLOG DUMP",
	0x15: "REGISTER REPLICA", comLongData: "SEND LONG DATA", comCloseStatement: "DEALLOCATE", 0x1a: "RESET STATEMENT",
	0x1b: "SET OPTION", 0x1c: "FETCH", comBinlogDumpGTID: "BINLOG DUMP", 0x1f: "RESET CONNECTION", comSemiSyncAck: "binlog ack",
}

// mysql reads the protocol of MySQL and MariaDB. It does not follow result sets: an answer begins with the packet whose
// sequence number follows that of the request.
type mysql struct {
	greeted, negotiated, loggedIn bool
	capabilities                  uint32
	continued                     bool // The client's next packet continues its last one.
	uploading                     bool // for LOAD DATA LOCAL
	replicating                   bool
	statements                    map[uint32]string
	waiting                       queue[mysqlRequest]
}

type mysqlRequest struct {
	name     string
	prepares string
	sequence byte // of its last packet
}

func newMySQL() reader { return &mysql{statements: map[uint32]string{}} }

// opensMySQL recognizes a short packet with number 0, protocol 10 and the first digit of a version.
func opensMySQL(head []byte) verdict {
	match := min(yesIf(head[0] >= 32), beginsWith(head[1:], "\x00\x00\x00\x0a"))
	if len(head) < 6 {
		return min(match, maybe)
	}
	return min(match, yesIf(isDigit(head[5])))
}

// mysqlPacket returns the size of a packet, and up to bodyBytes of its body.
func mysqlPacket(head []byte, bodyBytes int) (body []byte, size int) {
	if len(head) < 4 {
		return nil, incomplete
	}
	size = 4 + int(binary.LittleEndian.Uint32(head)&0xffffff)
	end := min(size, 4+bodyBytes)
	if len(head) < end {
		return nil, incomplete
	}
	return head[4:end], size
}

func (m *mysql) encoded() bool {
	return (m.negotiated && m.capabilities&capabilitySSL != 0) || (m.loggedIn && m.capabilities&capabilityCompression != 0)
}

func (m *mysql) client(head []byte, out *output) int {
	if m.encoded() || m.waiting.full() {
		return unreadable
	}
	body, size := mysqlPacket(head, maxSQLBytes)
	switch {
	case size == incomplete:
		return incomplete
	case m.continued:
		if len(m.waiting) > 0 {
			m.waiting[len(m.waiting)-1].sequence = head[3]
		}
	case m.uploading:
		if len(body) == 0 {
			m.uploading = false
			m.request(mysqlRequest{name: "LOAD (end)", sequence: head[3]}, out)
		}
	case head[3] != 0:
		if !m.negotiated && len(body) >= 4 {
			m.negotiated = true
			m.capabilities &= binary.LittleEndian.Uint32(body)
		}
		m.request(mysqlRequest{name: "login", sequence: head[3]}, out)
	case len(body) == 0:
		return unreadable
	default:
		m.command(body[0], body[1:], out)
	}
	m.continued = size == mysqlFullPacket
	return size
}

func (m *mysql) command(code byte, body []byte, out *output) {
	request := mysqlRequest{name: cmp.Or(mysqlCommands[code], "command")}
	var statement uint32
	if len(body) >= 4 {
		statement = binary.LittleEndian.Uint32(body)
	}
	switch code {
	case comQuery:
		// The text follows the query's attributes. If there are none, their two bytes count as white space.
		request.name = "query"
		if m.capabilities&capabilityAttributes == 0 || bytes.HasPrefix(body, []byte{0}) {
			request.name = sqlName(body, true)
		}
	case comPrepare:
		request.prepares = sqlName(body, true)
		request.name = "PREPARE " + request.prepares
		m.statements[mysqlLastStatement] = request.prepares
	case comExecute, comBulkExecute:
		request.name = cmp.Or(m.statements[statement], "EXECUTE")
	case comBinlogDump, comBinlogDumpGTID:
		m.replicating = true
	case comCloseStatement:
		delete(m.statements, statement)
		fallthrough
	case comQuit, comLongData, comSemiSyncAck: // These get no answer.
		out.send(request.name)
		return
	}
	m.request(request, out)
}

func (m *mysql) request(request mysqlRequest, out *output) {
	m.waiting.push(request)
	out.send(request.name)
}

func (m *mysql) server(head []byte, out *output) int {
	if m.encoded() {
		return unreadable
	}
	if !m.greeted {
		return m.greeting(head, out)
	}
	body, size := mysqlPacket(head, 5)
	if len(body) == 0 {
		return size
	}
	switch {
	case len(m.waiting) > 0 && head[3] == m.waiting[0].sequence+1:
		request := m.waiting.pop()
		out.answer(request.name)
		m.uploading = body[0] == replyLocalFile
		if request.prepares != "" && body[0] == replyOK && len(body) == 5 {
			remember(m.statements, binary.LittleEndian.Uint32(body[1:]), request.prepares)
		}
	case body[0] == replyError:
		out.send("ERROR")
	case m.replicating:
		out.send("binlog event")
	}
	m.loggedIn = m.loggedIn || body[0] == replyOK
	return size
}

func (m *mysql) greeting(head []byte, out *output) int {
	body, size := mysqlPacket(head, maxSQLBytes)
	if size == incomplete {
		return incomplete
	}
	_, afterVersion, _ := bytes.Cut(body, []byte{0})
	if len(afterVersion) < 20 {
		return unreadable
	}
	m.greeted = true
	m.capabilities = uint32(binary.LittleEndian.Uint16(afterVersion[13:])) | uint32(binary.LittleEndian.Uint16(afterVersion[18:]))<<16
	out.send("greeting")
	return size
}
