package judge

import (
	"reflect"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// Leftovers is the oracle for work that a node has begun and never ends. A flag that stays set after a failure, or a
// counter that is not decreased, does harm only the next time that the node needs it, which may be days later. So the
// oracle looks for it in the memory of nodes that have nothing to do.
var Leftovers = checker.Declare(checker.Oracle{
	Name: "leftovers", About: "a node that has nothing to do waits for nothing, counts no bytes in its queues, and holds no lock",
	Meaning: "A node still believes that it works on something, so it will not begin such work again, or has less room for it.",
})

// inProgress lists the fields of the engine's structs that are zero or empty unless some work is in progress. Work that
// may rightly never end, such as the repair of a file that no replica has, is not listed, nor are structs that only maps refer to.
var inProgress = map[string]string{
	"admit.Queue":           "cost queued stuck waiting",
	"admit.Window":          "routes posted turns",
	"admit.load":            "stuck used",
	"checkpoints.Store":     "probing",
	"controller.planner":    "proposing",
	"direct.checkpoint":     "from running waiting",
	"direct.commit":         "bytes posted running waiting",
	"direct.firstTime":      "bytes held saving",
	"direct.note":           "armed running",
	"engine.Guide":          "waits",
	"engine.Node":           "stops transfers",
	"engine.agreement":      "proposing",
	"engine.compaction":     "proposing sealing",
	"engine.fetches":        "reading waiting",
	"engine.forwarder":      "unsent unsentBytes waiting",
	"engine.journalRelease": "groups running",
	"engine.leadReport":     "queued",
	"engine.managed": "askingForNewest barriers changed elections emptying leaderWaits leadsUnreported " +
		"leftover membersChanged questions unfinished unreported updating",
	"engine.partition":         "choosing early recovering scrubs tellingTime",
	"engine.peerOutbox":        "bytes",
	"engine.permits":           "byProducer questions waiting",
	"engine.placement":         "settling",
	"engine.retention":         "trimming",
	"engine.scrub":             "looking",
	"engine.searches":          "waiting",
	"engine.space":             "backlog out",
	"engine.turn":              "posted woken",
	"env.Lock":                 "held waiting",
	"groups.Coordinator":       "batch flying",
	"journal.cold":             "reading",
	"journal.file":             "readers",
	"journal.group":            "moving pendingResets",
	"journal.groupTable":       "changes",
	"journal.memory":           "pinned readBacks",
	"journal.phase":            "activity",
	"journal.queue":            "bytes",
	"journal.sealing":          "timer",
	"journal.space":            "expected refused",
	"journal.spares":           "filling inHand longBytes noSpace retired retry saveSpace urgent wanted yielding",
	"journal.writer":           "flushPosted lacksFile rollRequests waits",
	"memstate.Machine":         "busy",
	"peers.offline":            "nodes",
	"quiet.Groups":             "offers",
	"quiet.outgoing":           "changes",
	"transactions.Coordinator": "creating jobs",
	"reads.Queue":              "held running single waiting",
	"replica.Replica":          "flushAsked routes sendings",
	"replica.changes":          "handOver markDue reports",
	"replica.checkpoints":      "due retryAt task",
	"replica.comparison":       "taking",
	"replica.exchange":         "voters",
	"replica.finishing":        "to",
	"replica.install":          "files phase queue",
	"replica.insync":           "answered pending",
	"replica.leases":           "delayedVotes",
	"replica.lent":             "bytes",
	"replica.proposals":        "bytes queued",
	"replica.reads":            "confirmed inflight waiting",
	"replica.waiters":          "queue",
	"ship.Ship":                "downloads staged transfers",
	"ship.server":              "offers queue reading timer",
	"wal.Log":                  "backlog busy retryArmed running trimmed waitingSegments",
	"wal.Pool":                 "evicting waiting",
	"wal.handle":               "opening pending waiting",
	"wal.place":                "syncs",
	"wal.segment":              "retrying waiting",
}

// Work is a field in the memory of a node that shows work in progress.
type Work struct {
	Name  string // such as "journal.space.expected"
	field reflect.Value
}

// Ended reports whether the field is zero or empty now.
func (w Work) Ended() bool {
	if k := w.field.Kind(); k == reflect.Slice || k == reflect.Map {
		return w.field.Len() == 0
	}
	return w.field.IsZero()
}

// Same reports whether both are the same field of the same struct.
func (w Work) Same(o Work) bool {
	return w.Name == o.Name && w.field.UnsafeAddr() == o.field.UnsafeAddr()
}

// WorkFinder finds the work of nodes. It uses reflection, so that the engine needs no code for the simulator. The zero
// value is ready for use.
type WorkFinder struct {
	structs map[reflect.Type]*watched
	visited map[address]bool
	found   []Work
}

// watched says which fields of a struct are of interest, by their indexes.
type watched struct {
	names map[int]string // the fields that show work
	enter []int          // these fields, and those that may lead to other structs
}

type address struct {
	at uintptr
	of reflect.Type
}

// Find returns the work that a node has in progress, sorted by name.
func (f *WorkFinder) Find(n *view.Node) []Work {
	if f.structs == nil {
		f.structs = map[reflect.Type]*watched{}
	}
	f.visited, f.found = map[address]bool{}, nil
	f.visit(n.Memory())
	slices.SortFunc(f.found, func(a, b Work) int { return strings.Compare(a.Name, b.Name) })
	return f.found
}

func (f *WorkFinder) visit(v reflect.Value) {
	if !mayHaveWork(v.Type()) {
		return
	}
	switch v.Kind() { //nolint:exhaustive // other kinds have no fields
	case reflect.Pointer:
		if at := (address{v.Pointer(), v.Type()}); !v.IsNil() && !f.visited[at] {
			f.visited[at] = true
			f.visit(v.Elem())
		}
	case reflect.Interface:
		if !v.IsNil() {
			f.visit(v.Elem())
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			f.visit(v.Index(i))
		}
	case reflect.Struct:
		w := f.watch(v.Type())
		for _, i := range w.enter {
			work := Work{w.names[i], v.Field(i)}
			if work.Name != "" && work.field.CanAddr() && !work.Ended() {
				f.found = append(f.found, work)
			}
			f.visit(work.field)
		}
	}
}

func (f *WorkFinder) watch(t reflect.Type) *watched {
	if w := f.structs[t]; w != nil {
		return w
	}
	name, _, _ := strings.Cut(t.String(), "[") // without type arguments
	w, listed := &watched{names: map[int]string{}}, strings.Fields(inProgress[name])
	for i := range t.NumField() {
		field := t.Field(i)
		if slices.Contains(listed, field.Name) {
			w.names[i] = name + "." + field.Name
		}
		if w.names[i] != "" || mayHaveWork(field.Type) {
			w.enter = append(w.enter, i)
		}
	}
	f.structs[t] = w
	return w
}

var enginePath = reflect.TypeFor[engine.Node]().PkgPath()

// mayHaveWork reports whether a value of this type may be, or lead to, a struct of the engine. The search must not go
// on into the simulator, which implements the engine's ports, nor into maps, whose order is random.
func mayHaveWork(t reflect.Type) bool {
	switch t.Kind() { //nolint:exhaustive // other kinds have no fields
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return (t.Name() == "" || strings.HasPrefix(t.PkgPath(), enginePath)) && mayHaveWork(t.Elem())
	case reflect.Struct:
		return t.Name() == "" || strings.HasPrefix(t.PkgPath(), enginePath)
	}
	return t.Kind() == reflect.Interface
}
