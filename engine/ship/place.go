package ship

import (
	"strings"

	"github.com/lockstep-log/lockstep/engine/wire"
)

// Prefix is the beginning of the names of all staged files. State machines must ignore files with
// such names.
const Prefix = "stage."

// FilePrefix is the beginning of the names of a staged snapshot's complete files.
const FilePrefix = Prefix + wholePrefix

const (
	manifestName  = Prefix + "manifest"
	temporaryName = Prefix + "manifest.tmp"
	progressName  = Prefix + "progress"
	repairPrefix  = Prefix + "repair."
	wholePrefix   = "file."
	partPrefix    = "part."
)

// place is where a transfer puts its files: a directory and the names in it.
type place struct {
	dir      string
	prefix   string // the names of all fetched files begin with it, whether they are complete or not
	progress string
	only     string // name of the file that a repair fetches; empty for a snapshot
	all      bool   // whether the place also includes the files of repairs, as it does for a cleanup
}

func stagePlace(dir string) place {
	return place{dir: dir, prefix: Prefix, progress: progressName}
}

func repairPlace(dir, file string) place {
	return place{dir: dir, prefix: repairPrefix, progress: repairPrefix + "progress." + file, only: file}
}

func (p place) path(name string) string  { return p.dir + "/" + name }
func (p place) part(file string) string  { return p.path(p.prefix + partPrefix + file) }
func (p place) whole(file string) string { return p.path(p.prefix + wholePrefix + file) }

// owns reports whether the file with this name is one of the transfer's staged files.
func (p place) owns(name string) bool {
	if p.only != "" {
		return name == p.progress || name == p.prefix+partPrefix+p.only || name == p.prefix+wholePrefix+p.only
	}
	return strings.HasPrefix(name, Prefix) && (p.all || !strings.HasPrefix(name, repairPrefix))
}

// ownsPath is like owns, but takes the name together with its directory.
func (p place) ownsPath(path string) bool {
	name, ok := strings.CutPrefix(path, p.dir+"/")
	return ok && p.owns(name)
}

// same reports whether two places have the same files. Only one transfer at a time may use these
// files.
func (p place) same(o place) bool { return p.dir == o.dir && p.only == o.only }

// validName reports whether a file name can be part of a staged file's name. The name may come
// from another node, so it must not lead out of the directory.
func validName(name string) bool {
	if name == "" || len(name) > wire.MaxFileBytes {
		return false
	}
	for _, c := range []byte(name) {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '_', c == '.':
		default:
			return false
		}
	}
	return true
}
