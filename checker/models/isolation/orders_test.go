package isolation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// This file defines the levels by executions, without graphs, and searches all of them.

// script is a small history. Keys are numbers, and in an execution a register is a list whose last value is read.
type script struct {
	registers    bool
	transactions []scripted
}

type scripted struct {
	role       Role
	session    string
	begin, end int // no two events have the same time
	outcome    checker.Outcome
	steps      []action
}

// action is a write of a value, or else a read. Each value is one letter.
type action struct {
	key        int
	write, saw string
}

const keys = 3

func (t *scripted) before(u *scripted) bool { return t.outcome == checker.OK && t.end < u.begin }

func (t *scripted) writes(key int) (values string) {
	for _, s := range t.steps {
		if s.key == key {
			values += s.write
		}
	}
	return values
}

func (s script) history() *History {
	h := NewHistory()
	open := make([]*Transaction, len(s.transactions))
	for now := range slices.MaxFunc(s.transactions, func(t, u scripted) int { return t.end - u.end }).end + 1 {
		for i, t := range s.transactions {
			if t.begin == now {
				open[i] = h.Begin(t.role, t.session, span.Begin("client", int64(now)*1e6))
			}
			if t.end != now {
				continue
			}
			for _, a := range t.steps {
				record(open[i], s.registers, fmt.Sprint(a.key), a.write, strings.Split(a.saw, ""))
			}
			open[i].End(t.outcome, int64(now)*1e6)
		}
	}
	return h
}

// record records a write, or else a read.
func record(t *Transaction, register bool, key, write string, saw []string) {
	var err error
	switch {
	case write != "" && register:
		err = t.Put(key, write)
	case write != "":
		err = t.Append(key, write)
	case !register:
		err = t.Read(key, saw)
	case len(saw) == 0:
		err = t.Get(key, "")
	default:
		err = t.Get(key, saw[len(saw)-1])
	}
	if err != nil {
		panic(err)
	}
}

// valid reports whether a level allows the history.
func (s script) valid(level Level) bool {
	fresh := s
	fresh.transactions = slices.DeleteFunc(slices.Clone(s.transactions), func(t scripted) bool { return t.role == Stale })
	return fresh.completes(level.strength, level.order, execution{}, map[execution]bool{}) &&
		(len(fresh.transactions) == len(s.transactions) || s.completes(min(level.strength, snapshot), level.order, execution{}, map[execution]bool{}))
}

// execution is the state after some transactions have started, and some of them have committed.
type execution struct {
	running, done uint // sets of transactions
	lists         [keys]string
}

// completes reports whether an execution can go on until all acknowledged transactions have committed. Those of unknown
// outcome may be left out. With snapshot isolation, transactions may run at the same time if they write different keys.
func (s script) completes(level strength, order relation, e execution, tried map[execution]bool) bool {
	if tried[e] {
		return false
	}
	tried[e] = true
	complete := e.running == 0
	for i := range s.transactions {
		t, bit, next := &s.transactions[i], uint(1)<<i, e
		switch {
		case e.done&bit != 0 || t.outcome == checker.Failed:
			continue
		case e.running&bit != 0:
			next.running, next.done = e.running&^bit, e.done|bit
			for key := range keys {
				next.lists[key] += t.writes(key)
			}
		case s.mayStart(t, level, order, e) && s.readsMatch(t, level, e):
			next.running |= bit
		}
		if s.completes(level, order, next, tried) {
			return true
		}
		complete = complete && t.outcome != checker.OK
	}
	return complete
}

func (s script) mayStart(t *scripted, level strength, order relation, e execution) bool {
	for i := range s.transactions {
		u := &s.transactions[i]
		ordered := order == realtime || order == session && t.session != "" && t.session == u.session
		if ordered && u.before(t) && t.role != Stale && u.role != Stale && e.done&(1<<i) == 0 {
			return false
		}
		for key := range keys {
			if e.running&(1<<i) != 0 && (level != snapshot || t.writes(key) != "" && u.writes(key) != "") {
				return false
			}
		}
	}
	return true
}

// readsMatch reports whether a transaction that starts now can get what it has read. With read committed, each read
// may see any committed state so far.
func (s script) readsMatch(t *scripted, level strength, e execution) bool {
	var own [keys]string
	for _, a := range t.steps {
		own[a.key] += a.write
		list, matches := e.lists[a.key], a.write != ""
		for n := len(list); !matches && n >= 0 && (n == len(list) || level == committed); n-- {
			got := list[:n] + own[a.key]
			if s.registers {
				got = got[max(len(got)-1, 0):]
			}
			matches = got == a.saw && s.mayBeSeen(t, a.key, list[:n])
		}
		if !matches {
			return false
		}
	}
	return true
}

// mayBeSeen reports whether a list has all appends of each transaction or none, and all that a final reader must see.
func (s script) mayBeSeen(reader *scripted, key int, list string) bool {
	return !slices.ContainsFunc(s.transactions, func(u scripted) bool {
		values := u.writes(key)
		return !strings.Contains(list, values) && (strings.ContainsAny(list, values) || reader.role == Final && u.before(reader))
	})
}
