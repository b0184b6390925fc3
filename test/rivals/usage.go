package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"regexp"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/processes"
)

// cpu returns the processor time that the processes have used so far.
func (s *servers) cpu() (sum time.Duration) {
	for _, p := range s.running {
		used, _ := processes.Of(p.Pid)
		sum += used
	}
	return sum
}

var (
	writeBytes = regexp.MustCompile(`(?m)^write_bytes: (\d+)`)
	readBytes  = regexp.MustCompile(`(?m)^read_bytes: (\d+)`)
)

// ioCount returns one of the counters of a process's I/O, or 0 if the system is not Linux.
func ioCount(p *live.Process, counter *regexp.Regexp) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.Pid)) // without the file, nothing matches
	found := counter.FindSubmatch(text)
	if found == nil {
		return 0
	}
	n, _ := strconv.ParseFloat(string(found[1]), 64) // it has only digits
	return n
}

// written returns how many bytes the processes have written to files so far, or 0 if the system is not Linux.
// A page of the page cache counts when it is changed, and again if it is changed after it has reached the disk.
func (s *servers) written() float64 {
	sum := s.writtenEnded
	for _, p := range s.running {
		sum += ioCount(p, writeBytes)
	}
	return sum
}

// readFromDisk returns how many bytes the processes have read that were not in the page cache.
func (s *servers) readFromDisk() (sum float64) {
	for _, p := range s.running {
		sum += ioCount(p, readBytes)
	}
	return sum
}

// settle waits until the processes write hardly anything, so that their background work slows nobody down.
func (s *servers) settle(ctx context.Context) {
	const hardly = 256 << 10
	for before := -math.MaxFloat64; s.written()-before > hardly && ctx.Err() == nil; <-time.After(time.Second / 2) {
		before = s.written()
	}
}

// clientCPU returns the processor time of this process and of the Java clients that have ended.
func (c *contest) clientCPU() time.Duration { return processes.ProcessorTime() + c.javaCPU }

// speedTurn returns a turn that calls `move`, which produces or consumes records. It adds the speed that
// `move` returns, in MB/s, to the results, together with the processor time.
func (c *contest) speedTurn(name string, s *servers, records int, move func() (float64, error)) turn {
	return func() error {
		nodes, client := s.cpu(), c.clientCPU()
		speed, err := move()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		c.results.add(name+", MB/s", speed)
		perGiB := float64(1<<30) / float64(records*recordBytes)
		if len(s.running) > 0 {
			c.results.add(name+", processor time of the nodes, s/GiB", (s.cpu()-nodes).Seconds()*perGiB)
		}
		c.results.add(name+", processor time of the client, s/GiB", (c.clientCPU()-client).Seconds()*perGiB)
		return nil
	}
}
