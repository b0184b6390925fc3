//go:build linux && (amd64 || arm64)

package linux

// Streamer is a Task whose program has a runtime with a poller, such as Go's, that waits for descriptors without a call.
type Streamer interface {
	// Stream returns the stream of a descriptor.
	Stream(fd int) Stream
}

// Stream saves a program most of its waiting for a descriptor: it reads from a buffer and writes within its room
// without a turn of the simulator. Only read, write and writev do so, and only if nothing else can happen. Otherwise
// they arrive as calls.
type Stream interface {
	// Reset empties the stream, and says whether the program's poller accepts the descriptor.
	Reset(pollable bool)

	// Buffered returns the bytes that the program has not read yet, and Discard removes the first n of them.
	Buffered() []byte
	Discard(n int)
	// Space returns the free end of the buffer, and Filled adds its first n bytes to the buffer.
	Space() []byte
	Filled(n int)

	// SetAgain says whether reading an empty buffer fails with EAGAIN, instead of arriving as a call.
	SetAgain(again bool)
	// SetRoom says how many bytes the program may write. These writes arrive as posted calls.
	SetRoom(bytes int)

	// Readable and Writable wake those who wait in the program's poller. That costs a turn.
	Readable()
	Writable()
}

// watchForStreams makes the pollers of programs one of those who wait for a description. They are edge-triggered, so
// they are only woken in a direction in which a program may have got EAGAIN.
func (d *description) watchForStreams() {
	d.streamed = true
	d.watch(&watch{notify: func(direction events) {
		if d.starved&direction == 0 {
			return
		}
		d.starved &^= direction
		for _, fd := range d.fds {
			switch {
			case fd.stream == nil:
			case direction == canRead:
				fd.stream.Readable()
			default:
				fd.stream.Writable()
			}
		}
	}})
}
