package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"sync"
	"time"
)

// stalledAfter is how long a stream must have been quiet to count as waiting. A working one has a record in each pause.
const stalledAfter = 5 * pause

// stream is the progress of one producer or consumer.
type stream struct {
	name string

	mu      sync.Mutex
	offset  int64 // the highest so far
	last    time.Time
	longest time.Duration // of the gaps that have ended
}

// advance notes an acknowledged or consumed record. One that a consumer gets again is no progress.
func (s *stream) advance(offset int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if offset <= s.offset {
		return
	}
	if !s.last.IsZero() {
		gap := time.Since(s.last)
		s.longest = max(s.longest, gap)
		if gap > stalledAfter {
			log.Printf("%s goes on after %v", s.name, gap.Round(time.Millisecond))
		}
	}
	s.offset = offset
	s.last = time.Now()
}

func (s *stream) quiet() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.last)
}

// result returns the longest gap, and whether the stream is in a gap whose end is unknown.
func (s *stream) result() (longest time.Duration, open bool) {
	quiet := s.quiet()
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(s.longest, quiet), quiet > stalledAfter
}

type streams []*stream

func newStreams() streams {
	all := streams{{name: "feeder producer"}}
	for _, client := range clients {
		all = append(all, &stream{name: client + " producer"}, &stream{name: client + " consumer"})
	}
	return all
}

func (all streams) of(client, role string) *stream {
	for _, s := range all {
		if s.name == client+" "+role {
			return s
		}
	}
	panic("there is no " + role + " of " + client)
}

// serve waits for the clients, tells each its group, and follows their reports. The result lets them exit.
func (all streams) serve(listener net.Listener, groups map[string]string) (dismiss func()) {
	var connections []net.Conn
	var reading sync.WaitGroup
	for range clients {
		connection, err := listener.Accept()
		must(err)
		connections = append(connections, connection)
		reading.Go(func() { all.follow(connection, groups) })
	}
	return func() {
		for _, connection := range connections {
			fmt.Fprintln(connection, "exit")
		}
		reading.Wait()
	}
}

func (all streams) follow(connection net.Conn, groups map[string]string) {
	lines := bufio.NewScanner(connection)
	lines.Scan()
	client := lines.Text()
	fmt.Fprintln(connection, groups[client])
	for lines.Scan() {
		var role string
		var offset int64
		_, err := fmt.Sscan(lines.Text(), &role, &offset)
		must(err)
		all.of(client, role).advance(offset)
	}
}

// flow returns an error if a stream is waiting.
func (all streams) flow() error {
	for _, s := range all {
		if s.quiet() > stalledAfter {
			return fmt.Errorf("the %s makes no progress", s.name)
		}
	}
	return nil
}

// restart forgets the gaps that have ended.
func (all streams) restart() {
	for _, s := range all {
		s.mu.Lock()
		s.longest = 0
		s.mu.Unlock()
	}
}

func (all streams) print() {
	for _, s := range all {
		longest, open := s.result()
		state := "ended"
		if open {
			state = "open"
		}
		log.Printf("gap %s %v %s", s.name, longest.Round(time.Millisecond), state)
	}
}
