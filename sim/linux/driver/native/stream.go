//go:build linux && (amd64 || arm64)

package native

import "github.com/lockstep-log/lockstep/sim/linux"

// stream implements linux.Stream in the shared memory.
type stream struct {
	*simStream

	process *process
	fd      int
}

// Stream implements linux.Streamer.
func (p *process) Stream(fd int) linux.Stream { return stream{&p.memory.streams[fd], p, fd} }

func (s stream) Reset(pollable bool) { *s.simStream = simStream{pollable: pollable} }

func (s stream) Buffered() []byte { return s.process.memory.buffers[s.fd][s.from:s.to] }

func (s stream) Discard(n int) { s.from += uint32(n) }

func (s stream) Space() []byte {
	if s.from == s.to {
		s.from, s.to = 0, 0
	}
	return s.process.memory.buffers[s.fd][s.to:]
}

func (s stream) Filled(n int) { s.to += uint32(n) }

func (s stream) SetAgain(again bool) { s.again = again }

func (s stream) SetRoom(bytes int) { s.room = uint32(bytes) }

func (s stream) Readable() { s.ready('r') }

func (s stream) Writable() { s.ready('w') }

func (s stream) ready(mode uint64) {
	s.process.send(simRecord{kind: simReadies, number: uint32(s.fd), args: [6]uint64{mode}}, nil)
}
