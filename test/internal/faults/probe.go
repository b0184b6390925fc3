// Package faults has a program that says which faults it feels. The tests run it as each kind of guest.
package faults

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/files"
)

// Probe is the program of a machine. It prints nothing unless something is wrong.
type Probe struct {
	Disk   files.FS
	Listen func(network, address string) (net.Listener, error)
	Dial   func(network, address string) (net.Conn, error)
	// Lock locks and unlocks a mutex. Slow places spare this package, because they take it for a part of the simulator.
	Lock func()

	mu     sync.Mutex
	blocks int64 // in the log
}

const (
	pause      = 100 * time.Millisecond
	noticeable = 300 * time.Millisecond
	blockBytes = 512
)

type answer struct {
	WallNs      int64
	MonotonicNs int64 // what the wall clock would show if it went as the monotonic one does
	Blocks      int64
}

func failed(err error) bool {
	if err != nil {
		fmt.Println(err)
	}
	return err != nil
}

// Run acts as the machine with this name. The server s1 writes a log and answers, and the others ask it.
func (p *Probe) Run(name string, stop <-chan struct{}) {
	switch name {
	case "client":
		var others sync.WaitGroup
		others.Go(p.redial)
		others.Go(func() { p.rest(false) })
		p.ask()
		others.Wait()
		return
	case "s1":
		go p.write()
		go p.lock()
	case "s2":
		go p.ask()
	case "s3":
		go p.redial()
		go p.rest(false)
		go p.rest(true)
	}
	<-stop
	fmt.Println("stops cleanly")
}

func (p *Probe) lock() {
	for range time.Tick(pause / 2) {
		began := time.Now()
		p.Lock()
		if time.Since(began) > time.Millisecond {
			fmt.Println("a lock is slow")
		}
	}
}

// write appends blocks to the log. Only the newest one is unsynced.
func (p *Probe) write() {
	log, err := p.Disk.OpenFile("log", os.O_RDWR|os.O_CREATE, 0o600)
	if failed(err) {
		return
	}
	if dir, err := p.Disk.OpenFile(".", os.O_RDONLY, 0); !failed(err) {
		failed(errors.Join(dir.Sync(), dir.Close()))
	}
	old, err := io.ReadAll(log)
	if !failed(err) && bytes.Count(old, []byte("x")) != len(old) {
		fmt.Println("the log is damaged")
	}
	if len(old) > 0 {
		fmt.Println("finds", len(old)/blockBytes, "blocks")
	}
	p.add(int64(len(old) / blockBytes))
	go p.serve()
	for {
		began := time.Now()
		failed(log.Sync())
		if _, err := log.Write(bytes.Repeat([]byte("x"), blockBytes)); !failed(err) {
			p.add(1)
		}
		if time.Since(began) > noticeable {
			fmt.Println("the disk is slow")
		}
		if c, err := p.Dial("udp", "127.0.0.1:9"); !failed(err) {
			failed(c.Close())
		}
		time.Sleep(pause)
	}
}

func (p *Probe) add(blocks int64) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blocks += blocks
	return p.blocks
}

func (p *Probe) serve() {
	l, err := p.Listen("tcp", ":80")
	if failed(err) {
		return
	}
	began := time.Now()
	var once sync.Once
	for {
		c, err := l.Accept()
		if err != nil { // many servers try again without a pause
			once.Do(func() { failed(err) })
			continue
		}
		setKeepAlive(c, false)
		go func() {
			for err == nil {
				if _, err = c.Read(make([]byte, 1)); err == nil {
					a := answer{WallNs: time.Now().UnixNano(), MonotonicNs: began.Add(time.Since(began)).UnixNano(), Blocks: p.add(0)}
					err = binary.Write(c, binary.BigEndian, a)
				}
			}
		}()
	}
}

func (p *Probe) ask() {
	time.Sleep(5 * pause)
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(pause) {
		if c, err := p.Dial("tcp", "s1:80"); !failed(err) {
			for time.Now().Before(end) && !failed(p.askOnce(c)) {
				time.Sleep(pause)
			}
			failed(c.Close())
		}
	}
}

func (p *Probe) askOnce(c net.Conn) error {
	began := time.Now()
	var a answer
	_, err := c.Write([]byte("?"))
	if err := errors.Join(err, c.SetReadDeadline(began.Add(2*time.Second)), binary.Read(c, binary.BigEndian, &a)); err != nil {
		return err
	}
	if time.Since(began) > noticeable {
		fmt.Println("the answer is late")
	} else if max(time.Since(time.Unix(0, a.WallNs)).Abs(), time.Since(time.Unix(0, a.MonotonicNs)).Abs()) > noticeable {
		fmt.Println("the clocks differ")
	}
	if a.Blocks < p.blocks-1 {
		fmt.Println("synced blocks are gone")
	}
	p.blocks = a.Blocks
	return nil
}
