//go:build linux && amd64

package ptrace

import (
	"encoding/binary"
	"slices"
	"time"

	"golang.org/x/arch/x86/x86asm"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
)

// Threads only switch at system calls, so nothing would come between two uses of a lock that nobody holds. Therefore
// pthread_mutex_lock begins with a jump to the stub, which stops the thread if its caller may be a slow place.

// slowPlaces is the state of the slow places of a machine.
type slowPlaces struct {
	linux.Slow

	used map[string]time.Duration // until when each place has used its share of the time
}

// A place may delay its machine's threads for one part in delayShare of the time, and use its share delayAhead in advance.
// Otherwise a lock in a hot loop would take the whole run.
const (
	delayShare = 16
	delayAhead = time.Second
)

// SetSlow implements linux.Delayer, for all processes of the machine.
func (p *process) SetSlow(slow linux.Slow) {
	p.slow = slowPlaces{Slow: slow, used: map[string]time.Duration{}}
}

func (s *slowPlaces) factor() uint64 { return sim.Mix(s.Salt, 1) | 1 }
func (s *slowPlaces) share() uint64  { return s.PPM << 32 / 1_000_000 }

// isDrawn reports whether a return address is among the share of all places. The stub makes the same test.
func (s *slowPlaces) isDrawn(address uint64) bool { return address*s.factor()>>32 < s.share() }

// filter returns what the stub needs to stop at all slow places. It cannot know those that are named.
func (s *slowPlaces) filter() (factor, below uint64) {
	switch {
	case s.Longest == 0:
		return 0, 0
	case len(s.Places) > 0:
		return 0, 1
	}
	return s.factor(), s.share()
}

const jumpBytes = 5

// jump returns the instruction that jumps from one address to another, or nil if that is too far.
func jump(from, to uint64) []byte {
	distance := int64(to - from - jumpBytes)
	if distance != int64(int32(distance)) {
		return nil
	}
	return binary.LittleEndian.AppendUint32([]byte{0xe9}, uint32(distance))
}

// watchLocks redirects pthread_mutex_lock, if the code has it and its first instructions work at another address.
func (t *thread) watchLocks(c code) {
	symbols := c.file.symbols()
	i := slices.IndexFunc(symbols, func(s symbol) bool { return s.name == "pthread_mutex_lock" })
	var taken [1]byte
	if i < 0 || !t.p.Read(resumeAddress, taken[:]) || taken[0] != 0 {
		return
	}
	address, mapped := c.addressOf(symbols[i].offset)
	text, moved := make([]byte, jumpBytes+longestInstruction), 0
	if !mapped || !t.p.Read(address, text) {
		return
	}
	for moved < jumpBytes {
		inst, err := x86asm.Decode(text[moved:], 64)
		if err != nil || inst.PCRel != 0 || inst.Op == 0 {
			return
		}
		moved += inst.Len
	}
	there, back := jump(address, stubFunction(stubLock)), jump(resumeAddress+uint64(moved), address+uint64(moved))
	if there != nil && back != nil {
		t.p.Write(resumeAddress, append(text[:moved], back...))
		t.patch(address, there)
	}
}

// atLock returns how long the thread is delayed before it takes a lock.
func (t *thread) atLock() time.Duration {
	p := t.p
	var caller uint64
	p.Read(t.regs.Rsp, linux.BytesOf(&caller))
	place := p.space.callerAt(caller)
	if place.name == "" || !p.slow.isDrawn(caller) && !slices.Contains(p.slow.Places, place.name) || p.random.IntN(4) != 0 {
		return 0
	}
	now := time.Duration(p.shared.now)
	used, before := p.slow.used[place.name]
	if used > now+delayAhead {
		return 0
	}
	if !before {
		p.delayed(place.name)
	}
	delay := 1 + time.Duration(p.random.Int64N(int64(p.slow.Longest)))>>p.random.IntN(6) // short ones are more frequent
	p.slow.used[place.name] = max(used, now) + delayShare*delay
	return delay
}
