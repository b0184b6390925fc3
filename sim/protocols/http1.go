package protocols

import (
	"bytes"
	"strconv"
	"strings"
)

const maxMethodBytes = 16

// http1 reads HTTP/1.0 and 1.1 (RFC 9112) line by line. The parser of net/http does not fit, since it blocks for input.
type http1 struct {
	request, response httpMessage
	waiting           queue[string]
	upgraded          bool // to WebSocket, a tunnel or another protocol
}

// httpMessage is the request or response that is being read.
type httpMessage struct {
	name      string
	answer    bool
	part      httpPart
	bodyBytes int // negative if the body ends with the connection
	bodyless  bool
	chunked   bool
	streaming bool // the first part of the body has passed
}

type httpPart int

const (
	httpStart httpPart = iota
	httpHeaders
	httpChunks
	httpTrailers
	httpUntilClose
)

// opensHTTP1 waits for the end of a first word only if it may become a common method.
func opensHTTP1(head []byte) verdict {
	if consistsOf(head, isUpper) && !strings.Contains(" GET HEAD POST PUT PATCH DELETE OPTIONS CONNECT", " "+string(head)) {
		return no
	}
	return isRequestLine(head)
}

func isRequestLine(head []byte) verdict {
	method := span(head, isUpper)
	if method == 0 || method > maxMethodBytes || beginsWith(head[method:], " ") == no {
		return no
	}
	line, size := firstLine(head)
	if size != incomplete {
		return yesIf(bytes.HasSuffix(line, []byte(" HTTP/1.1")) || bytes.HasSuffix(line, []byte(" HTTP/1.0")))
	}
	// Other protocols also begin with a word in capitals, and may never end a line.
	for _, target := range []string{" /", " http", " * "} {
		if beginsWith(head[method:], target) != no {
			return maybe
		}
	}
	return min(beginsWith(head, "CONNECT "), maybe)
}

func (h *http1) client(head []byte, out *output) int {
	if h.upgraded {
		return unreadable
	}
	if h.request.part != httpStart {
		return h.request.read(head, out)
	}
	if head[0] == '\r' || head[0] == '\n' {
		return 1
	}
	if isRequestLine(head) == no || h.waiting.full() {
		return unreadable
	}
	line, size := firstLine(head)
	if size == incomplete {
		return incomplete
	}
	method, rest, _ := bytes.Cut(line, []byte(" "))
	target, _, _ := bytes.Cut(rest, []byte(" "))
	h.request = httpMessage{name: requestName(method, target), part: httpHeaders}
	h.waiting.push(h.request.name)
	out.send(h.request.name)
	return size
}

func (h *http1) server(head []byte, out *output) int {
	if h.response.part != httpStart {
		return h.response.read(head, out)
	}
	if h.upgraded || beginsWith(head, "HTTP/1.") == no {
		return unreadable
	}
	line, size := firstLine(head)
	if size == incomplete {
		return incomplete
	}
	if len(line) < len("HTTP/1.1 200") || !consistsOf(line[9:12], isDigit) {
		return unreadable
	}
	status := string(line[9:12])
	h.response = httpMessage{part: httpHeaders, bodyBytes: -1}
	if len(h.waiting) == 0 || (status[0] == '1' && status != "101") {
		// This is no answer, but 100 Continue before one, or 408 on an idle connection.
		h.response.name = "HTTP " + status
		h.response.bodyless = status[0] == '1'
		out.send(h.response.name)
		return size
	}
	name := h.waiting.pop()
	h.upgraded = status == "101" || (strings.HasPrefix(name, "CONNECT") && status[0] == '2')
	h.response.name = name
	h.response.answer = true
	h.response.bodyless = h.upgraded || status == "204" || status == "304" || strings.HasPrefix(name, "HEAD ")
	out.answer(name)
	return size
}

// read reads a unit after the first line.
func (m *httpMessage) read(head []byte, out *output) int {
	if m.part == httpUntilClose {
		m.stream(out)
		return len(head)
	}
	line, size := firstLine(head)
	switch {
	case size == incomplete:
	case m.part == httpChunks:
		digits, _, _ := bytes.Cut(line, []byte(";"))
		length, err := strconv.ParseUint(string(bytes.TrimSpace(digits)), 16, 40)
		if err != nil {
			return unreadable
		}
		if length > 0 {
			m.stream(out)
			return size + int(length) + len("\r\n")
		}
		m.part = httpTrailers
	case len(line) > 0:
		if !m.header(line) {
			return unreadable
		}
	case m.part == httpTrailers || m.bodyless:
		m.part = httpStart
	case m.chunked:
		m.part = httpChunks
	case m.bodyBytes < 0:
		m.part = httpUntilClose
	default:
		m.part = httpStart
		return size + m.bodyBytes
	}
	return size
}

// stream reports a part of a body of unknown length if it is flushed on its own, as the events of a watch are.
func (m *httpMessage) stream(out *output) {
	if m.streaming && out.unit <= out.write {
		out.more(m.name, m.answer)
	}
	m.streaming = true
}

// header notes what a header says about the length of the body, and reports whether it is valid.
func (m *httpMessage) header(line []byte) bool {
	key, value, _ := bytes.Cut(line, []byte(":"))
	switch {
	case equalFold(key, "content-length"):
		length, err := strconv.ParseUint(string(bytes.TrimSpace(value)), 10, 40)
		m.bodyBytes = int(length)
		return err == nil
	case equalFold(key, "transfer-encoding"):
		last := value[bytes.LastIndexByte(value, ',')+1:]
		m.chunked = equalFold(bytes.TrimSpace(last), "chunked")
	}
	return true
}
