package transactions

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// Kind is what a step does.
type Kind int

// The kinds of steps. A key is either a list or a register.
const (
	Append Kind = iota // adds a value to the end of a list
	Put                // sets a register
	Read               // reads a whole list
	Get                // reads a register
)

// Step is a part of a transaction. Keys and values have only letters, digits and the characters - _ . and =.
type Step struct {
	Kind       Kind
	Key, Value string
}

// Writes reports whether the step is an Append or a Put.
func (s Step) Writes() bool { return s.Kind == Append || s.Kind == Put }

// reading returns the step that reads the key of s.
func (s Step) reading() Step {
	if s.Kind == Append || s.Kind == Read {
		return Step{Kind: Read, Key: s.Key}
	}
	return Step{Kind: Get, Key: s.Key}
}

// keyPeriod is how often a new key comes into use, and the oldest goes out of use. So lists stay short, and rows are
// inserted all the time. All clients meet at the same keys, because they start at the same time.
const keyPeriod = 100 * time.Millisecond

var start = time.Now()

// source draws the transactions of one machine.
type source struct {
	load *expect.Load
	host string

	values atomic.Int64 // how many were drawn

	mu      sync.Mutex
	written []Step // a read of each key that this machine has tried to write
	seen    map[string]bool
}

// keyNumber draws one of the keys that are in use.
func (s *source) keyNumber() int {
	return int(time.Since(start)/keyPeriod) + rand.N(s.load.Keys(5, 100))
}

// write draws a step that writes. Most keys are lists, because a list shows the order of all its writes.
func (s *source) write() Step {
	n := s.keyNumber()
	if n%4 == 0 {
		return Step{Kind: Put, Key: fmt.Sprint("register-", n)}
	}
	return Step{Kind: Append, Key: fmt.Sprint("list-", n)}
}

// read draws a step that reads, now and then from a key that is no longer in use.
func (s *source) read() Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.written) > 0 && expect.OneIn(10) {
		return expect.OneOf(s.written...)
	}
	return s.write().reading()
}

// transaction draws up to most steps, whose writes have no values yet.
func (s *source) transaction(most int, readOnly bool) (steps []Step) {
	for n := 1 + rand.N(most); len(steps) < n; {
		switch write := s.write(); {
		case readOnly || expect.OneIn(2):
			steps = append(steps, s.read())
		case n-len(steps) > 1 && expect.OneIn(3): // as an application does that computes the new value from the old
			steps = append(steps, write.reading(), write)
		default:
			steps = append(steps, write)
		}
	}
	return steps
}

// withValues returns a copy of the steps in which each write has a value that no other write has.
func (s *source) withValues(steps ...Step) []Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	steps = slices.Clone(steps)
	for i, step := range steps {
		if !step.Writes() {
			continue
		}
		steps[i].Value = s.newValue()
		if !s.seen[step.Key] {
			s.seen[step.Key] = true
			s.written = append(s.written, step.reading())
		}
	}
	return steps
}

func (s *source) newValue() string {
	return padded(fmt.Sprint(s.host, ".", s.values.Add(1)), s.load.Size(16, maxPadding))
}

const maxPadding = 4096

// padding gives values their size. It is hard to compress, and the same on all machines.
var padding = func() string {
	text := make([]byte, 2*maxPadding)
	random := rand.New(rand.NewPCG(0, 0))
	for i := range text {
		text[i] = 'a' + byte(random.IntN(26))
	}
	return string(text)
}()

// padded returns a value such as "client.7=3=xkq". Its name and size determine the rest, so any reader can verify it.
func padded(name string, size int) string {
	from := crc32.ChecksumIEEE([]byte(name)) % maxPadding
	return fmt.Sprintf("%s=%d=%s", name, size, padding[from:][:size])
}

// unpadded returns a value as it is recorded. A damaged value keeps its padding, so the checker sees one that nobody wrote.
func unpadded(value string) string {
	name, rest, _ := strings.Cut(value, "=")
	digits, _, _ := strings.Cut(rest, "=")
	size, err := strconv.Atoi(digits)
	if err != nil || size < 0 || size > maxPadding || value != padded(name, size) {
		return value + " (damaged)"
	}
	return name
}
