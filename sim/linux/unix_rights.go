//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"
)

// rights are descriptors on their way through a Unix socket. They keep their descriptions open.
type rights struct {
	offset, end int64 // of the bytes that were sent with them
	fds         []*descriptor
}

// drop closes the descriptors.
func (r rights) drop() {
	for _, fd := range r.fds {
		fd.close()
	}
}

// sendRights carries out sendmsg with control messages on a connected stream.
func sendRights(p *Process, c *Call, s *unixStream, h messageHeader) {
	const mostBytes = 4096
	control, readable := readBytes(p.task, h.control, min(h.controlBytes, mostBytes))
	messages, err := unix.ParseSocketControlMessage(control)
	if !readable || err != nil {
		c.Fail(unix.EINVAL)
		return
	}
	sent := rights{offset: s.other.end.arrived}
	for _, message := range messages {
		message.Data = message.Data[:len(message.Data)&^3] // Linux ignores a part of a descriptor
		numbers, _ := unix.ParseUnixRights(&message)       // credentials are dropped, as for a receiver that has not asked for them
		for _, number := range numbers {
			d := p.descriptors.get(number)
			if d == nil {
				sent.drop()
				c.Fail(unix.EBADF)
				return
			}
			fd := &descriptor{description: d}
			d.fds, sent.fds = append(d.fds, fd), append(sent.fds, fd)
		}
	}
	s.send(c.step(func(result int64) {
		if result > 0 {
			sent.end = s.other.end.arrived
			s.other.rights = append(s.other.rights, sent)
		} else {
			sent.drop()
		}
		c.Return(result)
	}), c.In[4], nil, c.Int(2))
}

// consumed returns how many bytes programs have read from the socket.
func (s *unixStream) consumed() int64 { return s.end.arrived - int64(s.available()) }

// untilRights returns how many bytes one call may read. As on Linux, it ends with the first that have descriptors.
func (s *unixStream) untilRights() int {
	for _, r := range s.rights {
		if r.end > s.consumed() {
			return int(r.end - s.consumed())
		}
	}
	return mostBytes
}

// receiveRights gives the process the descriptors that were sent with the bytes it has read. It returns their control
// message, which has at most so many bytes, and whether some did not fit.
func receiveRights(p *Process, s *unixStream, room uint64, flags int) (control []byte, cut bool) {
	var numbers []byte
	for len(s.rights) > 0 && s.rights[0].offset < s.consumed() {
		r := s.rights[0]
		s.rights = s.rights[1:]
		for _, fd := range r.fds {
			number := int64(-1)
			if uint64(unix.CmsgLen(len(numbers)+4)) <= room {
				number = p.duplicate(fd.description, 0, flags&unix.MSG_CMSG_CLOEXEC != 0)
			}
			if number < 0 {
				cut = true
				continue
			}
			numbers = binary.NativeEndian.AppendUint32(numbers, uint32(number))
		}
		r.drop()
	}
	if numbers == nil {
		return nil, cut
	}
	header := unix.Cmsghdr{Len: uint64(unix.CmsgLen(len(numbers))), Level: unix.SOL_SOCKET, Type: unix.SCM_RIGHTS}
	control = slices.Concat(BytesOf(&header), numbers, make([]byte, len(numbers)%8))
	return control[:min(uint64(len(control)), room)], cut
}
