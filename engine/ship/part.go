package ship

import (
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// copyBytes is how many bytes are copied from a file of the state machine in one step.
const copyBytes = 256 << 10

// part is a staged file that is not complete.
type part struct {
	x      *transfer
	info   machine.FileInfo
	file   env.File
	have   int64  // number of bytes written
	sum    uint32 // CRC32C of the bytes written
	synced int64  // number of bytes that are durable according to the progress file
	reused int64  // number of bytes that did not have to be fetched; they count in transfer.resumed
	named  bool   // whether the part's name is durable
}

// openPart opens the staged, incomplete version (part) of a file. The part may have bytes from an
// earlier transfer; the method `resume` decides which of them stay. openPart returns nil, nil if
// the file is already complete.
func (x *transfer) openPart(t *env.Task, info machine.FileInfo) (*part, error) {
	there, grown, err := x.findWhole(t, info)
	if there || err != nil {
		return nil, err
	}
	p := &part{x: x, info: info}
	if p.file, err = t.Open(x.s.env.Disk, x.at.part(info.Name), env.OpenCreate); err != nil {
		return nil, err
	}
	if err := p.resume(t, grown); err != nil {
		p.close()
		return nil, err
	}
	if err := p.copyBeginning(t); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

// copyBeginning copies bytes from the state machine into the part, if the state machine has more
// bytes of the same file than the part. Without this, a follower under load would fetch its whole
// newest segment again for each snapshot. This would take so long that the follower would need the
// next snapshot right afterwards. If the copied bytes are wrong, the checksum of the complete file
// shows it, and the whole file is fetched.
func (p *part) copyBeginning(t *env.Task) error {
	beginner, begins := p.x.keep.(machine.Beginner)
	source, reads := p.x.keep.(machine.Source)
	if !begins || !reads {
		return nil
	}
	for end := min(beginner.Begins(p.info), p.info.Bytes); p.have < end; {
		if err := p.x.check(); err != nil {
			return err
		}
		n := int(min(end-p.have, copyBytes))
		data, err := env.AwaitResult(t, func(done func([]byte, error)) { source.ReadAt(p.info.Name, p.have, n, done) })
		if err != nil || len(data) != n {
			return nil //nolint:nilerr // the state machine reports its damage, and the node fetches these bytes
		}
		if err := p.append(t, data); err != nil {
			return err
		}
		p.reused += int64(n)
		p.x.resumed += int64(n)
	}
	return nil
}

// findWhole looks for a complete file that an earlier transfer has staged. The result `there` is
// true if the staged file is the wanted version. The result `grown` is true if the staged file is
// an older, shorter version. Files only grow, so the older version is the beginning of the wanted
// one. findWhole then renames the staged file to mark it as incomplete (a part), and the transfer
// appends the missing bytes.
func (x *transfer) findWhole(t *env.Task, info machine.FileInfo) (there, grown bool, err error) {
	path := x.at.whole(info.Name)
	if x.s.registry.has(path, info) {
		x.reused(info.Bytes)
		return true, false, nil
	}
	if x.absent[info.Name] {
		return false, false, nil
	}
	f, err := t.Open(x.s.env.Disk, path, env.OpenExisting)
	if errors.Is(err, env.ErrNotExist) {
		return false, false, nil
	}
	if err != nil {
		return false, false, err
	}
	defer f.Close()
	size, err := t.Size(f)
	if err != nil {
		return false, false, err
	}
	if size < info.Bytes {
		return false, true, x.s.registry.rename(t, path, x.at.part(info.Name))
	}
	if size == info.Bytes {
		sum, ok, err := x.sumOf(t, f, size)
		if err != nil {
			return false, false, err // the transfer was stopped, so the file is not verified
		}
		if ok && sum == info.Sum {
			x.reused(size)
			return true, false, x.nameAgain(t, info)
		}
	}
	return false, false, x.s.registry.remove(t, path)
}

// nameAgain gives a complete file of an earlier process its name once more. If that process failed to sync the
// directory, the name is visible, but no later sync would make it durable (see package checkpoints).
func (x *transfer) nameAgain(t *env.Task, info machine.FileInfo) error {
	if err := x.s.registry.rename(t, x.at.whole(info.Name), x.at.part(info.Name)); err != nil {
		return err
	}
	return x.complete(t, info)
}

// sumOf returns the checksum of a file's first n bytes. ok is false if the bytes cannot be read.
// The caller then fetches them again.
func (x *transfer) sumOf(t *env.Task, f env.File, n int64) (sum uint32, ok bool, err error) {
	buf := make([]byte, min(n, int64(x.s.cfg.ChunkBytes)))
	for off := int64(0); off < n; {
		if err := x.check(); err != nil {
			return 0, false, err
		}
		b := buf[:min(n-off, int64(len(buf)))]
		got, _ := t.ReadAt(f, b, off)
		if got < len(b) {
			return 0, false, nil
		}
		sum = crc32.Update(sum, castagnoli, b)
		off += int64(len(b))
		// Verified bytes count as progress. Otherwise the leader could give up the snapshot while a
		// large file is being read.
		x.verified += int64(len(b))
	}
	return sum, true, nil
}

// resume checks the bytes that an earlier transfer has staged. It keeps the usable ones and
// truncates the rest. If `grown` is true, the bytes are a complete file of an older snapshot, and
// all of them are usable. Otherwise, the progress file says how many bytes are durable. These are
// usable if their checksum is right.
func (p *part) resume(t *env.Task, grown bool) error {
	size, err := t.Size(p.file)
	if err != nil {
		return err
	}
	last := p.x.progress.last
	keep := int64(0)
	switch {
	case grown:
		keep = size
	case last.file == p.info.Name && last.synced <= min(size, p.info.Bytes):
		keep = last.synced
	}
	sum, ok, err := p.x.sumOf(t, p.file, keep)
	if err != nil {
		return err
	}
	if ok && (grown || sum == last.prefix) && keep > 0 {
		p.have, p.sum, p.synced, p.reused = keep, sum, keep, keep
		p.x.reused(keep)
	}
	if size == p.have {
		return nil
	}
	return t.Truncate(p.file, p.have)
}

// append writes the next bytes. After every Config.syncBytes bytes it makes the progress durable.
func (p *part) append(t *env.Task, data []byte) error {
	if err := t.WriteAt(p.file, data, p.have); err != nil {
		return err
	}
	p.have += int64(len(data))
	p.sum = crc32.Update(p.sum, castagnoli, data)
	p.x.gained(int64(len(data)))
	if p.have-p.synced < p.x.s.cfg.syncBytes() || p.have == p.info.Bytes {
		return nil
	}
	return p.save(t)
}

// save makes the bytes and the name of the part durable. Then it records in the progress file how
// much of the part is durable.
func (p *part) save(t *env.Task) error {
	if err := t.Sync(p.file); err != nil {
		return err
	}
	made, err := p.x.progress.open(t)
	if err != nil {
		return err
	}
	if made || !p.named {
		if err := t.SyncDir(p.x.s.env.Disk, p.x.at.dir); err != nil {
			return err
		}
		p.named = true
	}
	p.synced = p.have
	return p.x.progress.save(t, slot{file: p.info.Name, bytes: p.info.Bytes, sum: p.info.Sum, synced: p.have, prefix: p.sum})
}

// restart discards all bytes of the part.
func (p *part) restart(t *env.Task) error {
	p.x.gained(-p.have)
	p.x.resumed -= p.reused
	p.have, p.sum, p.synced, p.reused = 0, 0, 0, 0
	return t.Truncate(p.file, 0)
}

// finish syncs the file, and marks it as complete.
func (p *part) finish(t *env.Task) error {
	if p.have != p.info.Bytes || p.sum != p.info.Sum {
		panic(fmt.Sprintf("ship: %s is finished with %d bytes of sum %08x", p.info.Name, p.have, p.sum))
	}
	if err := t.Sync(p.file); err != nil {
		return err
	}
	return p.x.complete(t, p.info)
}

func (p *part) close() { p.file.Close() }
