package pebblefs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

const (
	writers = 4 // that write to the database at the same time
	parts   = 3 // keys that each batch writes
)

// TestPowerLoss writes batches to Pebble while the power fails. After each restart, the database must have all that
// were acknowledged, and no part of a batch.
func TestPowerLoss(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Faults("power-loss", "power-loss", "crash", "slow-disk", "stall-disk")
		var acknowledged [writers]int
		w.Machine("database", func(m *programs.Machine) error {
			disk := &disk{FS: m.FS()}
			cache := pebble.NewCache(1 << 20)
			defer cache.Unref()
			db, err := pebble.Open("db", &pebble.Options{FS: New(disk), Cache: cache, MemTableSize: 64 << 10})
			if err != nil {
				return err
			}
			found, err := batches(db)
			if err != nil {
				w.Errorf("the database is damaged: %v", err)
			}
			for i := range writers {
				if found[i] < acknowledged[i] {
					w.Errorf("writer %d finds %d batches, although %d were acknowledged", i, found[i], acknowledged[i])
				}
			}
			write := func(i int) {
				if err := put(db, i, found[i]); err == nil {
					found[i]++
					acknowledged[i] = found[i]
				}
			}
			for m.Context().Err() == nil {
				var all sync.WaitGroup
				for i := range writers {
					all.Go(func() {
						for range 5 {
							write(i)
						}
					})
				}
				all.Wait()
				disk.forget.Store(os.Getenv(forget) != "")
				write(0)
				pause(m.Context(), 100*time.Millisecond)
			}
			return db.Close()
		})
	})
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func key(writer, batch, part int) []byte { return fmt.Appendf(nil, "%d/%06d/%d", writer, batch, part) }

func value(batch int) []byte { return bytes.Repeat([]byte{byte(batch)}, batch*batch%900) }

func put(db *pebble.DB, writer, batch int) error {
	b := db.NewBatch()
	for part := range parts {
		if err := b.Set(key(writer, batch, part), value(batch), nil); err != nil {
			return err
		}
	}
	return b.Commit(pebble.Sync)
}

// batches returns how many batches each writer has. There must be no gaps, and each batch must be whole.
func batches(db *pebble.DB) (found [writers]int, err error) {
	keys, err := db.NewIter(nil)
	if err != nil {
		return found, err
	}
	keys.First()
	for writer := range writers {
		for keys.Valid() && keys.Key()[0] == byte('0'+writer) {
			for part := range parts {
				if want := key(writer, found[writer], part); !keys.Valid() || !bytes.Equal(keys.Key(), want) || !bytes.Equal(keys.Value(), value(found[writer])) {
					return found, errors.Join(fmt.Errorf("%s is missing or wrong", want), keys.Close())
				}
				keys.Next()
			}
			found[writer]++
		}
	}
	return found, keys.Close()
}

// disk is a disk whose syncs take their time, so that the power often fails during one.
type disk struct {
	files.FS
	forget atomic.Bool // the next sync of Pebble's log
}

func (d *disk) OpenFile(name string, flag int, perm fs.FileMode) (files.File, error) {
	f, err := d.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return slow{f, d}, nil
}

type slow struct {
	files.File
	disk *disk
}

func (s slow) Sync() error {
	time.Sleep(5 * time.Millisecond)
	if strings.HasSuffix(s.Name(), ".log") && s.disk.forget.Swap(false) {
		return nil
	}
	return s.File.Sync()
}

// forget is an environment variable. If it is set, one of about twenty syncs is left out.
const forget = "FORGET_SYNC"

// TestForgottenSync checks that TestPowerLoss finds a missing sync.
func TestForgottenSync(t *testing.T) {
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestPowerLoss$")
	c.Env = append(os.Environ(), forget+"=1", "SIM_SEEDS=")
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "were acknowledged") {
		t.Errorf("the simulation does not find that a sync is missing: %v\n%s", err, out)
	}
	t.Logf("%s", out)
}
