package bench

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine/env"
)

// bare is the contender that uses a node's event loop and disk, but not the engine. For each batch,
// the event loop computes the checksum and copies the batch once. The disk writes the copy to a
// file that was filled with zeros in advance, like a journal file, and syncs this file. Batches
// that are in flight together share this write and this sync. Then the event loop appends each
// batch to the log of the next partition. It only syncs the logs from time to time, as a node does at
// checkpoints, and waits if the checkpoint before has not ended by then. An engine on the same event
// loop and disk does more work, so it cannot be faster.
type bare struct {
	loop    *osenv.Loop
	disk    *osenv.Disk
	file    env.File
	logs    []env.File
	kept    int64  // number of batches in the logs
	failed  error  // first error of a write or a sync of a log
	syncing int    // logs whose syncs have not ended
	resume  func() // what waits for these syncs
	batch   []byte
	buffer  []byte // room for all batches in flight; each takes whole sectors, because direct writes need that
	at      int64  // offset of the next write to file
}

const sectorBytes = 4096

func openBare(dir string, batch []byte, inFlight, partitions int) (_ *bare, err error) {
	dir = filepath.Join(dir, "bare")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, fmt.Errorf("no engine: %w", err)
	}
	p, err := openPlain(dir, batch) // openPlain creates the file that is opened below
	if err != nil {
		return nil, err
	}
	p.close()
	b := &bare{loop: osenv.NewLoop(0), batch: batch, logs: make([]env.File, partitions)}
	if b.disk, err = osenv.OpenDisk(b.loop, dir); err != nil {
		return nil, err
	}
	n := b.room() * inFlight
	b.buffer = slices.Grow(b.disk.MakeBuffer(), n)[:n]
	b.loop.Start()
	open := func(name string, mode env.OpenMode, to *env.File) error {
		return b.do(func(done func(error)) {
			b.disk.Open(name, mode, func(f env.File, err error) {
				if err != nil {
					done(err)
					return
				}
				*to = f
				// This sync makes direct writes (O_DIRECT) possible. The disk only uses them if the
				// file has no unsynced data, and it assumes that a newly opened file has some.
				f.Sync(done)
			})
		})
	}
	err = open("plain", env.OpenExisting, &b.file)
	for i := range b.logs {
		err = errors.Join(err, open(fmt.Sprint("log-", i), env.OpenNew, &b.logs[i]))
	}
	return b, err
}

// room returns the number of bytes that a batch takes in the buffer and in the file. This is the
// size of the batch, rounded up to whole sectors.
func (b *bare) room() int { return (len(b.batch) + sectorBytes - 1) / sectorBytes * sectorBytes }

func (b *bare) note(err error) { b.failed = cmp.Or(b.failed, err) }

// keep appends the batch to a log. It does not wait for the result: the method `forget` returns the
// first error.
func (b *bare) keep() {
	logs := int64(len(b.logs))
	b.logs[b.kept%logs].WriteAt(b.batch, b.kept/logs*int64(len(b.batch)), b.note)
	b.kept++
}

// checkpoint begins to sync all logs once their last syncs have ended, and then calls the function `then`.
func (b *bare) checkpoint(then func()) {
	if b.syncing > 0 {
		b.resume = func() { b.checkpoint(then) }
		return
	}
	b.syncing = len(b.logs)
	for _, log := range b.logs {
		log.Sync(func(err error) {
			b.note(err)
			if b.syncing--; b.syncing == 0 && b.resume != nil {
				resume := b.resume
				b.resume = nil
				resume()
			}
		})
	}
	then()
}

// stats returns the sum of the disk operations so far. It first waits for the writes to the logs,
// because the method `produce` does not wait for them.
func (b *bare) stats() osenv.DirStats {
	for _, log := range b.logs {
		// A file carries out its operations in order, so Size comes after all writes. Its result does not matter.
		_ = b.do(func(done func(error)) { log.Size(func(_ int64, err error) { done(err) }) })
	}
	return total(b.disk.Stats())
}

// forget deletes the contents of the logs. If a write or a sync of a log has failed, forget
// returns the first of these errors.
func (b *bare) forget() (err error) {
	b.kept = 0
	for _, log := range b.logs {
		err = cmp.Or(err, b.do(func(done func(error)) {
			log.Truncate(0, b.note)
			log.Sync(func(err error) { done(cmp.Or(b.failed, err)) })
		}))
	}
	return err
}

// do runs the function f on the event loop, and waits until f calls `done`.
func (b *bare) do(f func(done func(error))) error {
	result := make(chan error, 1)
	b.loop.Submit(func() { f(func(err error) { result <- err }) })
	return <-result
}

// produce implements contender. If inFlight is 0, it uses the number that openBare got.
func (b *bare) produce(n, inFlight int) error {
	inFlight = cmp.Or(inFlight, len(b.buffer)/b.room())
	return b.do(func(done func(error)) {
		sum := crc32.MakeTable(crc32.Castagnoli)
		var next func(error)
		next = func(err error) {
			if n == 0 || err != nil {
				done(err)
				return
			}
			together := min(n, inFlight)
			p := b.buffer[:together*b.room()]
			if b.at > 0 && b.at+int64(len(p)) > PlainBytes {
				b.at = 0
				b.checkpoint(func() { next(nil) })
				return
			}
			n -= together
			for at := 0; at < len(p); at += b.room() {
				copy(p[at:], b.batch)
				// The checksum is stored so that the compiler cannot omit it.
				p[at] = byte(crc32.Checksum(p[at:at+b.room()], sum))
			}
			var failed error
			b.file.WriteAt(p, b.at, func(err error) { failed = err })
			b.file.Sync(func(err error) {
				for range together {
					b.keep()
				}
				next(errors.Join(failed, err))
			})
			b.at += int64(len(p))
		}
		next(nil)
	})
}

func (b *bare) close() {
	b.loop.Stop()
	<-b.loop.Done()
	_ = b.disk.Close()
}
