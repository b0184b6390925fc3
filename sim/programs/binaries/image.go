//go:build linux && (amd64 || arm64)

package binaries

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// mount returns the files of the image as the lowest mount of a linux.Root.
func (c *Container) mount() (linux.Mount, error) {
	root, err := c.Files()
	if err != nil {
		return linux.Mount{}, err
	}
	return linux.Mount{Image: func(name string) *linux.ImageFile {
		f := root.Lookup(name)
		if f == nil {
			return nil
		}
		found := &linux.ImageFile{
			Mode: f.Mode, Owner: linux.User{UID: f.UID, GID: f.GID}, Size: f.Size, Time: f.Time,
			Link: f.Link, Names: slices.Sorted(maps.Keys(f.Children)), Links: f.Links,
		}
		if f.Mode.IsRegular() {
			found.Real = c.Content(f)
		}
		return found
	}}, nil
}

// stopSignal returns the signal that asks the program to end.
func (v *Program) stopSignal() syscall.Signal {
	if v.Image == nil {
		return syscall.SIGTERM
	}
	name := strings.TrimPrefix(strings.ToUpper(v.Image.Config.StopSignal), "SIG")
	if number, err := strconv.Atoi(name); err == nil {
		name = strings.TrimPrefix(unix.SignalName(syscall.Signal(number)), "SIG")
	}
	if signal := unix.SignalNum("SIG" + name); signal != 0 {
		return signal
	}
	return syscall.SIGTERM
}
