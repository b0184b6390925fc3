//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ReadAndHandle is Handle for a driver that does not send the inputs of a call along. The kernel then reads them from the
// memory of the process.
func (t *Thread) ReadAndHandle(c *Call) {
	c.thread = t
	for i, input := range Inputs(c.Number) {
		if input != None && c.Args[i] != 0 && !c.readInput(i, input) {
			c.Fail(unix.EFAULT)
			return
		}
	}
	t.Handle(c)
}

func (c *Call) readInput(i int, input Input) (ok bool) {
	task, address, count := c.process().task, c.Args[i], c.Args[min(i+1, len(c.Args)-1)]
	switch input {
	case String:
		c.In[i], ok = readText(task, address, unix.PathMax)
	case Bytes:
		c.In[i], ok = readBytes(task, address, count)
	case Vectors:
		c.In[i], ok = readVectors(task, address, count)
	case Content:
		var vectors []byte
		if vectors, ok = readVectors(task, address, count); ok {
			c.In[i], ok = gather(task, buffersOf(vectors))
		}
	case Header, Message:
		if ok = c.readHeader(i); ok && input == Message {
			c.In[i+3], ok = gather(task, buffersOf(c.In[i+2]))
		}
	default:
		c.In[i], ok = readBytes(task, address, uint64(input))
	}
	return ok
}

func (c *Call) readHeader(i int) (ok bool) {
	const mostNameBytes = 128
	task := c.process().task
	if c.In[i], ok = readBytes(task, c.Args[i], unix.SizeofMsghdr); !ok {
		return false
	}
	h := ValueOf[messageHeader](c.In[i])
	if h.name != 0 {
		if c.In[i+1], ok = readBytes(task, h.name, uint64(min(h.nameBytes, mostNameBytes))); !ok {
			return false
		}
	}
	c.In[i+2], ok = readVectors(task, h.vectors, h.vectorCount)
	return ok
}

func readBytes(task Task, address, n uint64) ([]byte, bool) {
	if n >= pieceBytes && !task.Read(address+pieceBytes-1, []byte{0}) { // such a length is usually a mistake
		return nil, false
	}
	data := make([]byte, min(n, pieceBytes))
	return data, task.Read(address, data)
}

func readVectors(task Task, address, count uint64) ([]byte, bool) {
	return readBytes(task, address, min(count, mostIOVecs)*uint64(unsafe.Sizeof(buffer{})))
}

// gather returns the content of buffers.
func gather(task Task, from buffers) ([]byte, bool) {
	data := make([]byte, from.size())
	rest := data
	for _, b := range from {
		n := min(b.bytes, uint64(len(rest)))
		if !task.Read(b.address, rest[:n]) {
			return nil, false
		}
		rest = rest[n:]
	}
	return data, true
}

// readText returns a string without its zero. It is cut soon after the limit.
func readText(task Task, address uint64, limit int) (text []byte, ok bool) {
	for len(text) <= limit {
		part := make([]byte, min(256, pageBytes-address%pageBytes)) // the next page may not exist
		if !task.Read(address, part) {
			return nil, false
		}
		part, _, ends := bytes.Cut(part, []byte{0})
		if ends && text == nil && len(part) > 0 {
			return part, true
		}
		text = append(text, part...)
		if ends {
			break
		}
		address += uint64(len(part))
	}
	return text, true
}
