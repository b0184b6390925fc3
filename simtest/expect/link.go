package expect

import (
	"bufio"
	"context"
	"io"
	"strconv"
	"sync"
	"sync/atomic"
)

// link is the connection of one process with the simulator. docs/reference/lines.md describes the protocol.
type link struct {
	device io.ReadWriter
	lastID atomic.Uint64
	said   sync.Map // the arguments of sayOnce

	listenOnce sync.Once
	waiting    sync.Map // for the id of each open question, the function to call when it is answered

	faults, late phase
}

// phase is a part of the run, whose end the simulator announces.
type phase struct {
	once sync.Once
	ctx  context.Context
}

// get returns a context that ends when the simulator answers the question.
func (p *phase) get(l *link, question string) context.Context {
	p.once.Do(func() {
		ctx, end := context.WithCancel(context.Background())
		p.ctx = ctx
		l.ask(end, question)
		l.await("echo") // answers come in order, so the context has ended by now if the phase is over
	})
	return p.ctx
}

func (l *link) newID() string { return strconv.FormatUint(l.lastID.Add(1), 10) }

// say sends one line, in one write, so that the lines of several goroutines do not mix. The link may be nil.
func (l *link) say(verb string, words ...string) {
	if l == nil {
		return
	}
	line := []byte(verb)
	for _, word := range words {
		line = strconv.AppendQuote(append(line, ' '), word)
	}
	_, _ = l.device.Write(append(line, '\n')) // the simulator takes everything
}

// sayOnce sends a line unless it was sent before. The link may be nil.
func (l *link) sayOnce(verb, name string) {
	if l == nil {
		return
	}
	if _, said := l.said.LoadOrStore([2]string{verb, name}, true); !said {
		l.say(verb, name)
	}
}

// ask sends a question, and lets another goroutine call answered when the simulator answers.
func (l *link) ask(answered func(), verb string, words ...string) {
	id := l.newID()
	l.waiting.Store(id, answered)
	l.say(verb, append([]string{id}, words...)...)
	l.listenOnce.Do(func() { go l.listen() })
}

// await sends a question, and waits for the answer.
func (l *link) await(verb string, words ...string) {
	answered := make(chan struct{})
	l.ask(func() { close(answered) }, verb, words...)
	<-answered
}

func (l *link) listen() {
	for answers := bufio.NewScanner(l.device); answers.Scan(); {
		if answered, ok := l.waiting.LoadAndDelete(answers.Text()); ok {
			answered.(func())()
		}
	}
}
