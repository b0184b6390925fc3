package view

import (
	"fmt"
	"path"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// Place stands for the place in the engine from which a disk operation comes. A stack would say that exactly, but
// differs between builds.
type Place struct {
	own, before operation // `before` is the previous operation in the same directory, apart from writes
	recovers    bool
}

type operation struct {
	kind diskmodel.StepKind
	file string // see FileKind
}

// String describes the place, as in "sync segment after open index".
func (p Place) String() string {
	text := fmt.Sprint(p.own.kind, " ", p.own.file)
	if p.before.kind != 0 {
		text += fmt.Sprint(" after ", p.before.kind, " ", p.before.file)
	}
	if p.recovers {
		text += " in recovery"
	}
	return text
}

// kindsOfFiles has a part of the name of each kind of file. The first one that matches counts.
var kindsOfFiles = [...]struct{ part, kind string }{
	{"j-", "journal"},
	{"spare-", "spare"},
	{"witness", "witness"},
	{"peers", "marks"},
	{"stage.", "staged file"},
	{".index", "index"},
	{".log.", "later segment"},
	{".log", "segment"},
	{".state.b", "copy of state"},
	{".state", "state"},
	{".b", "copy of checkpoint"},
	{"checkpoint-", "checkpoint"},
	{"durable", "durable end"},
}

const directory = "directory"

// FileKind says on what kind of file an operation works, such as "segment" or "directory".
func FileKind(s *diskmodel.Step) string {
	if s.Kind == diskmodel.StepSyncDir || s.Kind == diskmodel.StepMkdir || s.Kind == diskmodel.StepList {
		return directory
	}
	base := path.Base(s.Name)
	for _, k := range kindsOfFiles {
		if strings.Contains(base, k.part) {
			return k.kind
		}
	}
	return "file"
}

// Places finds the places of a process's disk operations. The zero value is ready to use.
type Places struct{ last map[string]operation }

// Of must be called for each operation that changes the disk, and returns its place.
func (p *Places) Of(s *diskmodel.Step, recovers bool) Place {
	dir, at := path.Dir(s.Name), Place{own: operation{s.Kind, FileKind(s)}, recovers: recovers}
	if s.Kind == diskmodel.StepWrite {
		return at // new records are written between all other operations
	}
	if at.own.file == directory {
		dir = path.Clean(s.Name)
	}
	if p.last == nil {
		p.last = map[string]operation{}
	}
	at.before, p.last[dir] = p.last[dir], at.own
	return at
}
