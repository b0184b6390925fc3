package perfetto

import (
	"fmt"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// drawing assigns the parts of a story to processes and threads. It writes the name of a process or
// thread when something is drawn there for the first time.
type drawing struct {
	out       *output
	story     *story.Story
	processes map[string]uint64
	threads   map[threadKey]thread
	rows      map[threadKey]*rows
	numbers   uint64 // number of processes and threads so far; each gets the next number
	arrows    uint64 // number of arrows so far; each arrow gets the next number
}

type threadKey struct {
	pid  uint64
	name string
}

type thread struct{ pid, tid uint64 }

// The order of the threads of a process, from the top.
const (
	rankFirst = iota
	rankFaults
	rankProcess
	rankGroup
	rankMessages
	rankDisk
)

const (
	clusterName = "cluster"
	clientsName = "clients"
)

func newDrawing(out *output, s *story.Story) *drawing {
	d := &drawing{out: out, story: s, processes: map[string]uint64{}, threads: map[threadKey]thread{}, rows: map[threadKey]*rows{}}
	for _, n := range s.Nodes { // nodes get the lowest process numbers, usually their own ids
		d.node(n)
	}
	return d
}

// process returns the number of a process.
func (d *drawing) process(name string, rank uint64) uint64 {
	pid, known := d.processes[name]
	if !known {
		d.numbers++
		pid = d.numbers
		d.processes[name] = pid
		d.out.put(event{Phase: metadata, Name: "process_name", Pid: pid, Args: map[string]string{"name": name}})
		d.out.put(event{Phase: metadata, Name: "process_sort_index", Pid: pid, Args: map[string]uint64{"sort_index": rank}})
	}
	return pid
}

func (d *drawing) clusterPid() uint64 { return d.process(clusterName, 0) }
func (d *drawing) clientsPid() uint64 { return d.process(clientsName, 1) }

func (d *drawing) node(node uint64) uint64 {
	return d.process(d.name(netmodel.Addr(node)), node+1)
}

// name returns the name of a machine or a client.
func (d *drawing) name(a netmodel.Addr) string { return d.story.Names.Of(a) }

// requests reports whether an address belongs to a client whose requests are drawn. Programs that are clients are
// drawn like the others.
func (d *drawing) requests(a netmodel.Addr) bool {
	return a >= netmodel.ClientBase+netmodel.Addr(len(d.story.Names.Clients))
}

// thread returns a thread of a process. Threads with a smaller rank are shown further up.
func (d *drawing) thread(pid uint64, name string, rank int) thread {
	key := threadKey{pid, name}
	t, known := d.threads[key]
	if !known {
		d.numbers++
		t = thread{pid, d.numbers}
		d.threads[key] = t
		d.out.put(event{Phase: metadata, Name: "thread_name", Pid: pid, Tid: t.tid, Args: map[string]string{"name": name}})
		d.out.put(event{Phase: metadata, Name: "thread_sort_index", Pid: pid, Tid: t.tid, Args: map[string]int{"sort_index": rank}})
	}
	return t
}

// rows describes all threads for one name. Slices that overlap in time get different threads, such
// as "disk" and "disk (2)", because one thread can show them only if one lies within the other. The
// list `free` has the microsecond at which each thread's last slice ends.
type rows struct{ free []int64 }

// free returns a thread in which no other slice overlaps the given one. It uses a thread only if
// the last slice of the thread ends before the given one begins. So the calls for one name should
// be in the order in which the slices begin or end. Any other order may cost additional threads.
func (d *drawing) free(pid uint64, name string, rank int, fromNs, toNs int64) thread {
	key := threadKey{pid, name}
	r := d.rows[key]
	if r == nil {
		r = &rows{}
		d.rows[key] = r
	}
	from, to := micros(fromNs), micros(toNs)
	row := 0
	for row < len(r.free) && r.free[row] > from {
		row++
	}
	if row == len(r.free) {
		r.free = append(r.free, 0)
	}
	// A slice without a length still occupies its whole microsecond, so that an arrow to this
	// microsecond can only reach this slice.
	r.free[row] = max(to, from+1)
	if row > 0 {
		name = fmt.Sprintf("%s (%d)", name, row+1)
	}
	return d.thread(pid, name, rank)
}

// micros converts nanoseconds to microseconds, rounded down.
func micros(ns int64) int64 { return ns / 1000 }

// slice is a bar in a thread, from one time to another.
type slice struct {
	name     string
	category string
	fromNs   int64
	toNs     int64
	bad      bool // shown in red by chrome://tracing
	args     any
}

func (d *drawing) slice(t thread, s slice) {
	dur := micros(s.toNs) - micros(s.fromNs)
	e := event{Phase: complete, Name: s.name, Category: s.category, At: micros(s.fromNs), Dur: &dur, Pid: t.pid, Tid: t.tid, Args: s.args}
	if s.bad {
		e.Colour = "terrible"
	}
	d.out.put(e)
}

func (d *drawing) instant(t thread, name, category string, atNs int64, args any) {
	d.out.put(event{Phase: instant, Name: name, Category: category, At: micros(atNs), Pid: t.pid, Tid: t.tid, Scope: "t", Args: args})
}

// place is a time in a thread, in microseconds.
type place struct {
	thread
	at int64
}

const arrowName = "message"

// arrowFrom begins an arrow and returns its number. If several slices of a thread begin in the same
// microsecond, Perfetto connects an arrow with the last of them before the arrow in the file. In
// this case, call arrowFrom right after drawing the slice in which the arrow begins.
func (d *drawing) arrowFrom(p place) uint64 {
	d.arrows++
	d.out.put(event{Phase: flowStart, Name: arrowName, Category: arrowName, At: p.at, Pid: p.pid, Tid: p.tid, ID: d.arrows})
	return d.arrows
}

func (d *drawing) arrowTo(p place, id uint64) {
	d.out.put(event{Phase: flowFinish, Name: arrowName, Category: arrowName, At: p.at, Pid: p.pid, Tid: p.tid, ID: id, Bind: "e"})
}
