package clusterfile

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const (
	usualDuration = 15 * time.Second
	usualSettle   = 2 * time.Minute
	longestTime   = 24 * time.Hour // the limit of schedules
)

// leastFile tells those who have no servers what to write.
const leastFile = "it needs at least a server, as in servers: {db: {build: ./cmd/db}}"

// file is a cluster file that has been read. Its exported fields are all that a worker needs.
type file struct {
	Trial            binaries.Trial
	Servers, Clients []*group  // their programs have the key of a build where the path of a binary belongs
	Duration, Damage *template // nil if the file lacks the key
	Keys             *keys     `json:",omitzero"` // nil if no setting draws one of them, because Trial then has their values

	RealFiles map[string]string `json:",omitempty"` // see digestsOfRealFiles
	Secrets   []string          `json:",omitempty"` // see environment.secrets

	builds   map[string]*build // by key
	warnings []string
	accepted []string // not exported, so that reports stay valid when it changes
}

// read reads and checks a cluster file.
func read(path string) (*file, error) {
	b, err := input.ClusterFile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: no such file; docs/simulate/cluster-file.md says how to write one", path)
	} else if err != nil {
		return nil, err
	}
	return parse(path, b)
}

// parse checks the text of the cluster file at path, and reads the files that it names.
func parse(path string, text []byte) (*file, error) {
	r := &reader{path: path, used: map[string]bool{}, searched: map[*yaml.Node]bool{}}
	top, err := r.document(text)
	if err != nil {
		return nil, err
	}
	keys := r.fields(top, "the file", "servers:", "servers", "clients", "settings", "faults", "warmup", "duration",
		"settle", "filesystem", "sectors", "damage", "rollback", "date", "dotenv", "accept")
	r.replaceEnvironment(top, keys)
	f := &file{builds: map[string]*build{}, accepted: r.accepted(keys["accept"])}
	f.Servers, f.Clients = r.groups(keys["servers"], "servers", f.builds), r.groups(keys["clients"], "clients", f.builds)
	if len(f.Servers) == 0 {
		r.fail(top, "the file has no servers; %s", leastFile)
	}
	settings := r.entries(keys["settings"], "settings", "cache-size: [1000, 10]")
	f.Trial.Settings, f.Trial.Apply = r.settings(settings), f.apply
	f.Duration, f.Damage, f.Keys = r.optional(keys["duration"], "duration"), r.optional(keys["damage"], "damage"), r.keys(keys, f.Servers)
	if mostServers := r.trySettings(f, settings); r.swaps != nil && mostServers < 2 {
		r.fail(r.swaps, "%s needs at least two servers; raise count, or remove this kind", schedule.SwapDisks)
	}
	if r.err != nil {
		return nil, r.err
	}
	f.keepFixedKeys()
	f.Secrets = r.real.secrets(text)
	f.warnings = r.warnings
	f.Trial.Warned = len(r.warnings) > 0
	return f, nil
}
