//go:build linux && (amd64 || arm64)

package binaries

import (
	"cmp"
	"context"
	"debug/elf"
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
)

// preparation has all that the result of a command Prepare depends on, except the real files that it reads.
type preparation struct {
	Machine   Machine // with the command as its only program
	Seed      uint64
	Date      string
	Simulator string
}

// preparedDisk is the result of a preparation. It is valid while the real files that the command has seen stay the same.
type preparedDisk struct {
	Files       []linux.File
	Seen        []string
	Fingerprint string
}

// prepared has the files of the disks that this process has checked or made, by Cluster.Cache and their preparation.
var prepared sync.Map

// preparedFiles returns the result of a preparation from the cache, or else calls begins and runs it.
func (c *Cluster) preparedFiles(p *preparation, begins func(machine string)) ([]linux.File, error) {
	description, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}
	name := buildcache.Prepared + buildcache.Digest(description)
	key := filepath.Join(c.Cache, name)
	if known, is := prepared.Load(key); is {
		return known.([]linux.File), nil
	}
	folder, err := cmp.Or(c.Disks, buildcache.Cache(c.Cache)).Enter(context.Background(), name, buildcache.Shared, func() {})
	if err != nil {
		return nil, err
	}
	defer folder.Leave()
	path := filepath.Join(folder.Path, "disk")
	disk := p.load(path)
	if disk == nil {
		begins(p.Machine.Name)
		if disk, err = p.run(key); err != nil { // with this key it has a linux.Root of its own
			return nil, err
		}
		if err := disk.store(path); err != nil {
			return nil, err
		}
	}
	prepared.Store(key, disk.Files)
	return disk.Files, nil
}

// load returns the disk in a file, or nil if that is missing, damaged or stale.
func (p *preparation) load(path string) *preparedDisk {
	disk, err := readPrepared(path)
	if err != nil || disk.Fingerprint == "" {
		return nil
	}
	m := &p.Machine
	root, err := m.newRoot(&m.Versions[0], m.Mounts)
	if err != nil || root.Fingerprint(disk.Seen) != disk.Fingerprint {
		return nil
	}
	return disk
}

// simulatorID identifies the simulator's code, or is "". It prefers the checksum of a release to the build id, because the
// binary of a user's test changes with the application.
var simulatorID = sync.OnceValue(func() string {
	if info, has := debug.ReadBuildInfo(); has {
		for _, module := range info.Deps {
			if module.Sum != "" && module.Replace == nil && strings.HasPrefix(reflect.TypeFor[Cluster]().PkgPath(), module.Path+"/") {
				return module.Sum
			}
		}
	}
	binary, err := elf.Open("/proc/self/exe")
	if err != nil {
		return ""
	}
	defer func() { _ = binary.Close() }() // nothing was written
	var id []byte
	if note := binary.Section(".note.go.buildid"); note != nil {
		id, _ = note.Data() // empty after an error
	}
	return fmt.Sprintf("%x", id)
})
