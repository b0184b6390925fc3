package main

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/lockstep-log/lockstep/test/realbugs/raft/api"
)

// enqueueTimeout limits how long a request waits until the library takes it.
const enqueueTimeout = time.Second

// Service has the methods that clients call.
type Service struct {
	raft      *raft.Raft
	machine   *machine
	addresses map[string]raft.ServerAddress
	exit      func()

	// caughtUpIn is a term in which this server has passed a barrier, so that it has applied all earlier terms.
	caughtUpIn atomic.Uint64

	shutDown atomic.Bool

	mu      sync.Mutex
	waiting []string
}

// Apply replicates a command.
func (s *Service) Apply(c api.Command, answer *api.Answer) error {
	c.Server = *id
	encoded, err := json.Marshal(c)
	if err != nil {
		return err
	}
	future := s.raft.Apply(encoded, enqueueTimeout)
	switch err := s.await("Apply", future); {
	case err == nil:
		*answer = future.Response().(api.Answer)
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		answer.Refused = err.Error()
	default:
		return err
	}
	return nil
}

// Read is linearizable. The first read of each term needs a barrier, even if VerifyLeader was asked for.
func (s *Service) Read(r api.Read, answer *api.Answer) error {
	term := s.term()
	var err error
	if r.Verify && s.caughtUpIn.Load() == term {
		err = s.await("VerifyLeader", s.raft.VerifyLeader())
	} else {
		err = s.await("Barrier", s.raft.Barrier(enqueueTimeout))
	}
	if err != nil {
		return err
	}
	if s.term() != term {
		return raft.ErrLeadershipLost
	}
	s.caughtUpIn.Store(term)
	*answer = s.machine.read(r.Key)
	return nil
}

// Snapshot takes a snapshot now.
func (s *Service) Snapshot(_ bool, _ *api.Answer) error {
	return s.await("Snapshot", s.raft.Snapshot())
}

// Reload changes TrailingLogs while the server runs.
func (s *Service) Reload(trailingLogs uint64, _ *api.Answer) error {
	c := s.raft.ReloadableConfig()
	c.TrailingLogs = trailingLogs
	return s.raft.ReloadConfig(c)
}

// Transfer hands the leadership to a server. If that is "", the library chooses one.
func (s *Service) Transfer(to string, _ *api.Answer) error {
	if to == "" {
		return s.await("LeadershipTransfer", s.raft.LeadershipTransfer())
	}
	return s.await("LeadershipTransferToServer", s.raft.LeadershipTransferToServer(raft.ServerID(to), s.addresses[to]))
}

// Change changes the membership of a server.
func (s *Service) Change(m api.Membership, _ *api.Answer) error {
	server, address := raft.ServerID(m.Server), s.addresses[m.Server]
	switch m.Change {
	case api.AddVoter:
		return s.await("AddVoter", s.raft.AddVoter(server, address, 0, enqueueTimeout))
	case api.AddNonvoter:
		return s.await("AddNonvoter", s.raft.AddNonvoter(server, address, 0, enqueueTimeout))
	case api.DemoteVoter:
		return s.await("DemoteVoter", s.raft.DemoteVoter(server, 0, enqueueTimeout))
	default:
		return s.await("RemoveServer", s.raft.RemoveServer(server, 0, enqueueTimeout))
	}
}

// Shutdown takes this server out of service until the process starts again.
func (s *Service) Shutdown(_ bool, _ *api.Answer) error {
	s.shutDown.Store(true)
	return s.await("Shutdown", s.raft.Shutdown())
}

// Exit ends the process.
func (s *Service) Exit(_ bool, _ *api.Answer) error { //nolint:unparam // net/rpc demands this signature
	s.exit()
	return nil
}

// Status describes this server without asking the others.
func (s *Service) Status(_ bool, status *api.Status) error {
	term := s.term()
	status.State = s.raft.State().String()
	if s.shutDown.Load() { // a change of state that races with Shutdown can overwrite this one
		status.State = raft.Shutdown.String()
	}
	if s.term() == term {
		status.Term = term
	}
	_, leader := s.raft.LeaderWithID()
	status.Leader = string(leader)
	future := s.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return err
	}
	for _, server := range future.Configuration().Servers {
		if server.Suffrage == raft.Voter {
			status.Voters = append(status.Voters, string(server.ID))
		}
	}
	status.Progress = s.machine.read("").Progress
	s.mu.Lock()
	defer s.mu.Unlock()
	status.Waiting = slices.Clone(s.waiting)
	return nil
}

// term uses Stats, because older releases have no other way to tell.
func (s *Service) term() uint64 {
	term, _ := strconv.ParseUint(s.raft.Stats()["term"], 10, 64) // it is always a number
	return term
}

// await waits for a future, and meanwhile lists it in the status.
func (s *Service) await(kind string, future raft.Future) error {
	s.mu.Lock()
	s.waiting = append(s.waiting, kind)
	s.mu.Unlock()
	err := future.Error()
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.waiting, kind)
	s.waiting = slices.Delete(s.waiting, i, i+1)
	return err
}
