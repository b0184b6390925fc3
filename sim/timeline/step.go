package timeline

import "github.com/lockstep-log/lockstep/netmodel"

// Step is something that programs do again and again, and that a fault can aim at: a kind of message between two groups
// of machines, or an operation on a kind of file at a call site. It holds no values, so it is the same in all runs.
type Step struct {
	From string `json:"from"`         // the group that sends the message, or whose disk it is
	To   string `json:"to,omitempty"` // the group that receives the message; empty for a disk
	// What is "connect", "close", a request such as "UPDATE orders", or an operation such as "sync *.log".
	What   string `json:"what"`
	Answer bool   `json:"answer,omitempty"` // the message answers the request What
	// Site is the call site of a disk operation, if it is known. Unlike the other fields, it changes with a rebuild.
	Site string `json:"site,omitempty"`
}

// OnDisk reports whether the step is an operation of a disk.
func (s Step) OnDisk() bool { return s.To == "" }

// Who returns the link or the group, such as "db → shop" or "db".
func (s Step) Who() string {
	if s.OnDisk() {
		return s.From
	}
	return s.From + " → " + s.To
}

// Action returns the name without the groups and the call site, such as "answer to COMMIT".
func (s Step) Action() string {
	if s.Answer {
		return "answer to " + s.What
	}
	return s.What
}

// String returns the full name, such as "db → shop: answer to COMMIT" or "db: sync *.log at wal/log.go:31".
func (s Step) String() string {
	name := s.Who() + ": " + s.Action()
	if s.Site != "" {
		name += " at " + s.Site
	}
	return name
}

// Message is one occurrence of a step of the network.
type Message struct {
	Step       *Step
	AtNs       int64 // when it was sent
	From, To   netmodel.Addr
	Connection int // the same number for both directions, counted from 1
	// Fate says what a fault that was aimed at this message has done, such as "is lost with its connection" or "is
	// followed by a crash of db". It is empty for all other messages, although other faults may have lost them.
	Fate string
}
