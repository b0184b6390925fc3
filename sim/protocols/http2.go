package protocols

import (
	"bytes"
	"encoding/binary"
	"strings"

	"golang.org/x/net/http2/hpack"
)

const (
	http2Preface     = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	frameHeaderBytes = 9
	fullFrameBytes   = 16 << 10 // Longer messages are cut into frames of at least this size.

	frameData         = 0
	frameHeaders      = 1
	frameReset        = 3
	frameGoAway       = 7
	frameContinuation = 9

	flagEndStream  = 0x01
	flagEndHeaders = 0x04
	flagPadded     = 0x08
	flagPriority   = 0x20
)

// http2 reads HTTP/2 without TLS (RFC 9113), and gRPC. Only the client's headers are decoded. Settings, pings and flow
// control are no messages.
type http2 struct {
	greeted bool
	decoder *hpack.Decoder
	block   headerBlock
	newest  uint32 // the highest stream id so far
	streams map[uint32]*http2Stream
}

// headerBlock has what is known of the headers that the client is sending.
type headerBlock struct {
	start        int
	method, path string
	grpc         bool
}

type http2Stream struct {
	name     string
	answered bool
	// moreRequests and moreAnswers are true if the next data begins a further message.
	moreRequests, moreAnswers bool
}

type frame struct {
	size        int // with the header
	kind, flags byte
	stream      uint32
}

func parseFrame(head []byte) frame {
	return frame{
		size:   frameHeaderBytes + int(binary.BigEndian.Uint32(head)>>8),
		kind:   head[3],
		flags:  head[4],
		stream: binary.BigEndian.Uint32(head[5:]) &^ (1 << 31),
	}
}

func opensHTTP2(head []byte) verdict { return beginsWith(head, http2Preface) }

// opensHTTP2Server recognizes the settings, which a server may send before the client's preface.
func opensHTTP2Server(head []byte) verdict {
	if len(head) < 3 {
		return min(beginsWith(head, "\x00\x00"), maybe)
	}
	return min(beginsWith(head, "\x00\x00"), yesIf(head[2]%6 == 0), beginsWith(head[3:], "\x04\x00\x00\x00\x00\x00"))
}

func newHTTP2() reader {
	h := &http2{streams: map[uint32]*http2Stream{}}
	h.decoder = hpack.NewDecoder(4096, func(field hpack.HeaderField) {
		switch field.Name {
		case ":method":
			h.block.method = field.Value
		case ":path":
			h.block.path = field.Value
		case "content-type":
			h.block.grpc = strings.HasPrefix(field.Value, "application/grpc")
		}
	})
	h.decoder.SetAllowedMaxDynamicTableSize(maxHeadBytes)
	h.decoder.SetMaxStringLength(maxHeadBytes)
	return h
}

func (h *http2) client(head []byte, out *output) int {
	if !h.greeted {
		if opensHTTP2(head) == no {
			return unreadable
		}
		if len(head) < len(http2Preface) {
			return incomplete
		}
		h.greeted = true
		return len(http2Preface)
	}
	if len(head) < frameHeaderBytes {
		return incomplete
	}
	f := parseFrame(head)
	stream := h.streams[f.stream]
	switch {
	case f.kind == frameHeaders || f.kind == frameContinuation:
		if len(head) < f.size {
			return incomplete
		}
		if !h.headers(f, head[frameHeaderBytes:f.size], out) {
			return unreadable
		}
	case f.kind == frameReset:
		delete(h.streams, f.stream)
	case f.kind == frameData && f.size > frameHeaderBytes && stream != nil:
		if stream.moreRequests {
			out.more(stream.name, false)
		}
		stream.moreRequests = f.size < fullFrameBytes
	}
	return f.size
}

// headers decodes a part of a block of headers, and reports whether it is valid.
func (h *http2) headers(f frame, payload []byte, out *output) bool {
	if f.kind == frameHeaders {
		h.block = headerBlock{start: out.unit}
		from := 0
		to := len(payload)
		if f.flags&flagPadded != 0 && to > 0 {
			from++
			to -= int(payload[0])
		}
		if f.flags&flagPriority != 0 {
			from += 5
		}
		if from > to {
			return false
		}
		payload = payload[from:to]
	}
	if _, err := h.decoder.Write(payload); err != nil || len(h.streams) >= maxEntries {
		return false
	}
	if f.flags&flagEndHeaders == 0 {
		return true
	}
	if f.stream > h.newest { // Otherwise these are trailers.
		if len(h.block.method) > maxMethodBytes || !consistsOf(h.block.method, isUpper) {
			return false
		}
		name := h.block.name()
		h.newest = f.stream
		h.streams[f.stream] = &http2Stream{name: name}
		out.add(name, false, h.block.start)
	}
	h.block = headerBlock{}
	return h.decoder.Close() == nil
}

// name returns "KV/Put" for the gRPC method /etcdserverpb.KV/Put, and names other requests as HTTP/1 does.
func (b headerBlock) name() string {
	path := []byte(b.path)
	short := bytes.TrimPrefix(path[bytes.LastIndexByte(path, '.')+1:], []byte("/"))
	service, method, _ := bytes.Cut(short, []byte("/"))
	if b.grpc && consistsOf(service, isWordByte) && consistsOf(method, isWordByte) {
		return string(short[:min(len(short), maxNameBytes)])
	}
	return requestName([]byte(b.method), path)
}

func (h *http2) server(head []byte, out *output) int {
	if len(head) < frameHeaderBytes {
		return incomplete
	}
	f := parseFrame(head)
	if f.kind == frameGoAway {
		out.send("GOAWAY")
	}
	stream := h.streams[f.stream]
	if stream == nil || (f.kind != frameHeaders && f.kind != frameData && f.kind != frameReset) {
		return f.size
	}
	if !stream.answered {
		stream.answered = true
		out.answer(stream.name)
	}
	if f.kind == frameData && f.size > frameHeaderBytes {
		if stream.moreAnswers {
			out.more(stream.name, true)
		}
		stream.moreAnswers = f.size < fullFrameBytes
	}
	if f.kind == frameReset || f.flags&flagEndStream != 0 {
		delete(h.streams, f.stream)
	}
	return f.size
}
