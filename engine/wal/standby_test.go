package wal_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// cachingDisk counts the bytes that its files are told to drop from the cache.
type cachingDisk struct {
	env.Disk
	dropped int64
}

type cachedFile struct {
	env.File
	disk *cachingDisk
}

func (d *cachingDisk) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	d.Disk.Open(name, mode, func(f env.File, err error) { done(cachedFile{f, d}, err) })
}

func (f cachedFile) DropCache(n int64) { f.disk.dropped += n }

func TestOnlyAStandbyWithoutReadersDropsItsCache(t *testing.T) {
	builder := record.NewBuilder(0)
	builder.Add(0, nil, []byte("value"))
	b := builder.Build()
	for _, test := range []struct {
		standby, read bool
		want          int
	}{{true, false, len(b)}, {true, true, 0}, {false, false, 0}} {
		p := start(t, newPlatter(1), 0)
		disk, cfg := &cachingDisk{Disk: p.mount}, p.config(0)
		cfg.Standby = func() bool { return test.standby }
		p.log = wal.New(env.Env{Disk: disk, Clock: p.mount}, p.tasks, cfg, func(err error) { t.Error(err) })
		p.format()
		p.mustOpen()
		p.log.Apply(machine.Entry{Index: 1, Term: 1, Data: wal.AppendBatchCommand(nil, b)})
		if test.read {
			p.log.Read(0, 1, 1000, func([]byte, error) {})
		}
		saved := false
		p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) { saved = err == nil })
		p.until(func() bool { return saved })
		if disk.dropped != int64(test.want) {
			t.Errorf("%+v: %d bytes were dropped", test, disk.dropped)
		}
	}
}
