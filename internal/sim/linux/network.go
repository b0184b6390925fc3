//go:build linux && (amd64 || arm64)

package linux

type network struct{}

func (p *Process) connect() {}
