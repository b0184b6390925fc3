package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"log"
	"sync"

	"github.com/hashicorp/raft"
	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/raft/api"
)

// load only serves to make the machine stop reading its commands for a while, which no client can do.
var load = expect.NewLoad(0, 0)

// machine is the replicated map. It implements raft.FSM.
type machine struct {
	mu    sync.Mutex
	state state
}

type state struct {
	Values   map[string]string
	Progress api.Progress
	Term     uint64 // of the last command
	Server   string // from which it came
}

// Apply executes an api.Command, and returns an api.Answer.
func (m *machine) Apply(entry *raft.Log) any {
	if expect.OneIn(10) { // otherwise most runs would have a server that hardly applies anything
		load.Stall()
	}
	var c api.Command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		panic(err) // only commands are ever appended
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if entry.Term == m.state.Term && c.Server != m.state.Server {
		log.Println("commands of term", entry.Term, "come from both", m.state.Server, "and", c.Server)
	}
	m.state.Term, m.state.Server = entry.Term, c.Server
	digest := crc32.Update(m.state.Progress.Digest, crc32.IEEETable, binary.BigEndian.AppendUint64(nil, entry.Index))
	m.state.Progress = api.Progress{Index: entry.Index, Digest: crc32.Update(digest, crc32.IEEETable, entry.Data)}
	if c.Swap && m.state.Values[c.Key] != c.Old {
		return api.Answer{Refused: "the key has another value", Progress: m.state.Progress}
	}
	if m.state.Values == nil {
		m.state.Values = map[string]string{}
	}
	m.state.Values[c.Key] = c.Value
	return api.Answer{Progress: m.state.Progress}
}

func (m *machine) read(key string) api.Answer {
	m.mu.Lock()
	defer m.mu.Unlock()
	return api.Answer{Value: m.state.Values[key], Progress: m.state.Progress}
}

// Snapshot encodes the state.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	encoded, err := json.Marshal(m.state)
	return snapshot(encoded), err
}

// Restore replaces the state by that of a snapshot.
func (m *machine) Restore(r io.ReadCloser) error {
	var restored state
	if err := json.NewDecoder(r).Decode(&restored); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = restored
	return nil
}

// snapshot is an encoded state. It implements raft.FSMSnapshot.
type snapshot []byte

// Persist writes the snapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release has nothing to release.
func (snapshot) Release() {}
