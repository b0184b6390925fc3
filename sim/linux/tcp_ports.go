//go:build linux && (amd64 || arm64)

package linux

// OpenPorts returns the TCP ports at which other machines can reach this one. A port may occur more than once.
func (m *Machine) OpenPorts() (ports []uint16) {
	for _, p := range m.Processes() {
		for _, fd := range p.descriptors {
			if fd == nil {
				continue
			}
			if s, is := fd.object.(*tcpSocket); is && s.listener != nil && !s.local.Addr().IsLoopback() {
				ports = append(ports, s.local.Port())
			}
		}
	}
	return ports
}
