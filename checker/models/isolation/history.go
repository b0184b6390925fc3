package isolation

import (
	"errors"
	"math"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// The errors for what cannot be judged. The step is not recorded.
var (
	ErrWrittenTwice = errors.New("this value was written to this key before; write a new one each time, also in a retry")
	ErrEmptyValue   = errors.New(`"" stands for a missing register, and cannot be put`)
	ErrMixedKey     = errors.New("a key is used both as a list and as a register")
	ErrStaleWrite   = errors.New("a stale transaction may only read")
)

// Role says what is promised to a transaction.
type Role uint8

// The roles.
const (
	Ordinary Role = iota
	Stale         // it reads a snapshot that may be old, and has no place in a session or in real time
	Final         // it must also see each write that was acknowledged before it began
)

// History has the transactions of one database, which starts empty. Record events in the order in which they happen.
type History struct {
	transactions []*Transaction // by id, which is the order of their beginnings
	acknowledged []*Transaction // in the order of their ends, without the stale ones
	hasStale     bool
	keys         []*key // by id
	values       int32  // how many there are
	nodes        int32
	readSteps    int

	byName   map[string]*key
	sessions map[string]*Transaction // the last one that was acknowledged
	written  map[use]*value          // the latest write of each open transaction to each key
	forks    map[fork]*node          // all nodes but the first of each value
}

type use struct {
	by *Transaction
	of *key
}

type fork struct {
	parent *node
	last   *value
}

// NewHistory returns an empty history.
func NewHistory() *History {
	return &History{byName: map[string]*key{}, sessions: map[string]*Transaction{}, written: map[use]*value{}, forks: map[fork]*node{}}
}

// Transaction is a transaction that has begun. Until it ends, its outcome is unknown.
type Transaction struct {
	span.Span
	history  *History
	steps    []step
	session  string
	previous *Transaction // in its session
	id       int32
	role     Role

	// The clock is the length of History.acknowledged. Unless a transaction is in that list, ended is the largest number.
	began, ended int32
}

// precedes reports whether t was acknowledged before u began.
func (t *Transaction) precedes(u *Transaction) bool { return t.ended <= u.began }

// step is a read or a write.
type step struct {
	key *key
	saw *node  // nil for a write
	own *value // the transaction's latest write to the key, up to and including this step
}

// key is a list or a register.
type key struct {
	name         string
	id           int32
	list         bool
	empty        *node // the initial state, whose value nobody has written
	values       map[string]*value
	acknowledged []*value // the last write of each transaction, in the order of their ends

	// Most of a list is as it was in the last read, so that is kept where it is fast to compare. The node for
	// texts[:i] is path[i].
	texts []string
	path  []*node
}

// value is something that was written to a key, or read from it.
type value struct {
	text           string
	writer         *Transaction // nil if there is none
	previous, next *value       // the writer's other writes to the key
	node           *node        // the first one that ends with this value
	id, step       int32        // step is an index of writer.steps
}

// node is a state of a key that was read. A list is its last value and the node for the rest, so that all reads share
// their memory. The parent of a register's state is the empty one.
type node struct {
	parent     *node
	last       *value
	id, length int32
}

// Begin begins a transaction. The session may be "".
func (h *History) Begin(role Role, session string, s span.Span) *Transaction {
	t := &Transaction{Span: s, history: h, id: int32(len(h.transactions)), role: role, began: int32(len(h.acknowledged)), ended: math.MaxInt32}
	if role == Stale {
		h.hasStale, t.began = true, 0
	} else {
		t.session, t.previous = session, h.sessions[session]
	}
	t.steps, h.transactions = make([]step, 0, 4), append(h.transactions, t)
	return t
}

// End records the outcome.
func (t *Transaction) End(outcome checker.Outcome, nowNs int64) {
	h := t.history
	t.Outcome, t.EndedNs = outcome, nowNs
	for _, s := range t.steps {
		if s.isLastWrite() {
			delete(h.written, use{t, s.key})
			if t.OK() {
				s.key.acknowledged = append(s.key.acknowledged, s.own)
			}
		}
	}
	if t.OK() && t.role != Stale {
		h.acknowledged = append(h.acknowledged, t)
		t.ended = int32(len(h.acknowledged))
		if t.session != "" {
			h.sessions[t.session] = t
		}
	}
}

func (s step) isLastWrite() bool { return s.saw == nil && s.own.next == nil }

// Append records that the transaction adds a value to the end of a list.
func (t *Transaction) Append(key, value string) error { return t.write(key, true, value) }

// Put records that the transaction sets a register.
func (t *Transaction) Put(key, value string) error {
	if value == "" {
		return ErrEmptyValue
	}
	return t.write(key, false, value)
}

// Read records that the transaction has read a whole list.
func (t *Transaction) Read(key string, values []string) error { return t.read(key, true, values) }

// Get records that the transaction has read a register, which is "" if it is missing.
func (t *Transaction) Get(key, value string) error {
	if value == "" {
		return t.read(key, false, nil)
	}
	return t.read(key, false, []string{value})
}

func (t *Transaction) write(name string, list bool, text string) error {
	if t.role == Stale {
		return ErrStaleWrite
	}
	h := t.history
	k, err := h.key(name, list)
	if err != nil {
		return err
	}
	v := h.value(k, text)
	if v.writer != nil {
		return ErrWrittenTwice
	}
	v.writer, v.step, v.previous = t, int32(len(t.steps)), h.written[use{t, k}]
	if v.previous != nil {
		v.previous.next = v
	}
	h.written[use{t, k}] = v
	t.steps = append(t.steps, step{key: k, own: v})
	return nil
}

func (t *Transaction) read(name string, list bool, texts []string) error {
	h := t.history
	k, err := h.key(name, list)
	if err != nil {
		return err
	}
	for i, text := range texts {
		if i >= len(k.texts) || k.texts[i] != text {
			v := h.value(k, text)
			k.texts, k.path = append(k.texts[:i], v.text), append(k.path[:i+1], h.node(k.path[i], v))
		}
	}
	h.readSteps++
	t.steps = append(t.steps, step{key: k, saw: k.path[len(texts)], own: h.written[use{t, k}]})
	return nil
}

// key returns the key with this name. What is kept of a text is copied, because it may be a part of a long line.
func (h *History) key(name string, list bool) (*key, error) {
	k := h.byName[name]
	if k == nil {
		k = &key{name: strings.Clone(name), id: int32(len(h.keys)), list: list, values: map[string]*value{}}
		k.empty = &node{last: &value{id: h.values}, id: h.nodes}
		k.path = []*node{k.empty}
		h.values++
		h.nodes++
		h.byName[k.name], h.keys = k, append(h.keys, k)
	}
	if k.list != list {
		return nil, ErrMixedKey
	}
	return k, nil
}

func (h *History) value(k *key, text string) *value {
	v := k.values[text]
	if v == nil {
		v = &value{text: strings.Clone(text), id: h.values}
		h.values++
		k.values[v.text] = v
	}
	return v
}

func (h *History) node(parent *node, last *value) *node {
	if last.node != nil && last.node.parent == parent {
		return last.node
	}
	n := h.forks[fork{parent, last}]
	if n != nil {
		return n
	}
	n = &node{parent: parent, last: last, id: h.nodes, length: parent.length + 1}
	h.nodes++
	if last.node == nil {
		last.node = n
	} else {
		h.forks[fork{parent, last}] = n
	}
	return n
}
