package adapter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Admin changes a managed cluster. It finds the controller, which is the leader of the
// cluster's metadata, and retries until ctx ends. It supports one call at a time.
type Admin struct {
	servers     []string
	cluster     uint64
	nodes       []engine.NodeInfo
	unanswered  int        // number of successive attempts without an answer
	searched    time.Time  // when findNodes last looked for nodes
	first       []uint64   // ids of the nodes that the cluster started with, as last reported
	controller  env.NodeID // id of the controller; 0 if it is not known
	next        int
	statusLimit time.Duration // how long a node may take to return its status
	lastError   string        // error of the last attempt that failed before ctx ended
}

const (
	// adminAttempt is how long one attempt waits for the answer of a node.
	adminAttempt = 5 * time.Second
	// adminWait is how long the node may take to carry out the request. It is less than
	// adminAttempt, so that the node's answer still arrives in time.
	adminWait = adminAttempt * 3 / 4
	// adminPause is the pause after a failed attempt.
	adminPause = 50 * time.Millisecond
	// adminSearch is the minimum time between two searches for nodes.
	adminSearch = time.Second
	// adminFreeing limits how long CreateTopic waits for the name of a deleted topic to become
	// free.
	adminFreeing = 30 * time.Second
)

// NewAdmin returns an Admin for a cluster. It gets the list of nodes from the first of the servers
// (host:port) that answers. If no server answers, the error matches ErrInput.
func NewAdmin(ctx context.Context, servers []string) (*Admin, error) {
	s, elapsed, err := firstStatus(ctx, servers)
	if err != nil {
		return nil, err
	}
	if len(s.Metadata.Nodes) == 0 {
		return nil, inputf("the node at %s does not know any node of the cluster: it was removed or has not joined yet; name another one with --server", servers)
	}
	return &Admin{servers: slices.Clone(servers), cluster: s.Metadata.Cluster, nodes: s.Metadata.Nodes, controller: s.Metadata.Controller, statusLimit: statusLimit(elapsed)}, nil
}

// errStatic returns the error for a change to a static cluster.
func errStatic() error {
	return inputf("the cluster is static: its nodes and topics are fixed by its configuration; only a cluster with firstNodes in its configuration, such as one from \"adapter dev\", can be changed")
}

// Refusal is the error for a command that the state of the cluster does not allow. The text
// says what is wrong and what to do.
type Refusal struct {
	Code engine.Code
	Text string
}

// Error returns the text.
func (r *Refusal) Error() string { return r.Text }

// Is reports whether target is ErrInput.
func (*Refusal) Is(target error) bool { return target == ErrInput }

// Do executes a command. If the cluster's state does not allow it, the error is a *Refusal. If the
// answer to a request is lost, Do sends the request again, so the command may be executed twice.
// Commands for which this matters have their own methods.
func (a *Admin) Do(ctx context.Context, c metadata.Command) (metadata.Answer, error) {
	answer, _, err := a.command(ctx, c)
	return answer, err
}

// command executes a command (see Do). `doubt` reports whether an attempt without a definite answer
// may have executed the command.
func (a *Admin) command(ctx context.Context, c metadata.Command) (answer metadata.Answer, doubt bool, err error) {
	return a.try(ctx, func(ctx context.Context, address string) (engine.AdminResponse, error) {
		return rpc.Administer(ctx, address, c, adminWait)
	})
}

// try finds the controller and sends it a request. It repeats this until the controller has decided
// or ctx has ended. `doubt` reports whether an attempt without a definite answer may have executed
// the request.
func (a *Admin) try(ctx context.Context, ask func(ctx context.Context, address string) (engine.AdminResponse, error)) (answer metadata.Answer, doubt bool, err error) {
	full := "" // what the controller has said about full disks in the last attempt that had its time
	for redirected := false; ; {
		node := a.nextNode()
		limited, cancel := context.WithTimeout(ctx, adminAttempt)
		r, err := ask(limited, node.Address)
		cancel()
		a.heard(err)
		switch {
		case err == nil && r.Err == engine.None:
			a.controller = node.ID
			return r.Answer, doubt, nil
		case err == nil && r.Err != engine.NotController && !r.Err.Transient():
			return nil, doubt, refused(r)
		case r.Err == engine.KafkaStorageError:
			full = r.Text
		case ctx.Err() == nil:
			full = ""
		}
		doubt = doubt || r.Unknown || err != nil && !errors.Is(err, client.ErrNotSent)
		if a.follow(r.Leader, node.ID) && !redirected {
			// Only the first redirect is followed without a pause, because two nodes may each name
			// the other one as the controller.
			redirected = true
			continue
		}
		if err == nil {
			err = fmt.Errorf("node %d: %v", node.ID, r.Err)
		}
		if full != "" {
			a.controller = node.ID
		}
		if err := a.pause(ctx, err, doubt); err != nil {
			if full != "" && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				if doubt {
					full += "; the change may or may not take effect"
				}
				err = fmt.Errorf("%s (%v)", full, engine.KafkaStorageError)
			}
			return nil, doubt, err
		}
	}
}

func refused(r engine.AdminResponse) error {
	if r.Text == "" {
		return fmt.Errorf("the cluster refused the command: %v", r.Err)
	}
	return &Refusal{Code: r.Err, Text: r.Text}
}

// nextNode returns the node to send the next request to: the controller, or the next node in turn
// if the controller is not known.
func (a *Admin) nextNode() engine.NodeInfo {
	if i := slices.IndexFunc(a.nodes, func(n engine.NodeInfo) bool { return n.ID == a.controller }); i >= 0 {
		return a.nodes[i]
	}
	a.next++
	return a.nodes[a.next%len(a.nodes)]
}

// follow remembers the node that an answer names as the controller. It returns false if the answer
// names no controller, or names the node that sent the answer.
func (a *Admin) follow(leader, asked env.NodeID) bool {
	a.controller = leader
	if leader == asked {
		a.controller = 0
	}
	return a.controller != 0
}

// pause waits for adminPause. It returns false if ctx has ended.
func pause(ctx context.Context) bool {
	select {
	case <-time.After(adminPause):
		return true
	case <-ctx.Done():
		return false
	}
}

// pause waits after an attempt that failed with err. If ctx has ended, it returns an error that
// says why there is no answer. `doubt` means that one of the attempts may have changed the cluster.
func (a *Admin) pause(ctx context.Context, err error, doubt bool) error {
	if ctx.Err() == nil {
		if a.lastError = shortCause(err); errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
			a.lastError = "the last node did not answer"
		}
	}
	if pause(ctx); ctx.Err() == nil {
		a.findNodes(ctx)
		return nil
	}
	switch interrupted := errors.Is(ctx.Err(), context.Canceled); {
	case interrupted && !doubt:
		return ctx.Err()
	case interrupted:
		return errors.New("interrupted before a controller answered; the change may or may not take effect")
	}
	text := "no controller answers: more than half of the nodes that lead the cluster may be down; \"adapter status\" shows them"
	if doubt {
		text += "; the change may or may not take effect"
	}
	return fmt.Errorf("%s (%s)", text, cmp.Or(a.lastError, "no answer in time"))
}

// Cluster returns the current state of the cluster, even if the node that answers is not the
// controller. The result has zeros instead of the salts and keys of the users, because these are
// secret.
func (a *Admin) Cluster(ctx context.Context) (*metadata.State, error) {
	for {
		node := a.nextNode()
		limited, cancel := context.WithTimeout(ctx, adminAttempt)
		r, err := rpc.Cluster(limited, node.Address, true, adminWait)
		cancel()
		a.heard(err)
		switch {
		case err == nil && r.Err == engine.ClusterAuthorizationFailed:
			return nil, &Refusal{Code: r.Err, Text: "no access rule allows you to describe the cluster, which this command needs"}
		case errors.Is(err, rpc.ErrStatic):
			return nil, errStatic()
		case err == nil && r.Err == engine.None:
			a.updateNodes(r.State)
			a.first = r.FirstNodes
			return r.State, nil
		case err == nil:
			err = fmt.Errorf("node %d: %v", node.ID, r.Err)
		}
		a.controller = 0
		if err := a.pause(ctx, err, false); err != nil {
			return nil, err
		}
	}
}

// updateNodes replaces a.nodes with the nodes in the cluster's state. It keeps those nodes of a.nodes
// that have not registered with the cluster yet, because one of them may be the controller of a new
// cluster.
func (a *Admin) updateNodes(s *metadata.State) {
	nodes := slices.DeleteFunc(slices.Clone(a.nodes), func(n engine.NodeInfo) bool {
		known, ok := s.Node(n.ID)
		return ok && known.State != metadata.Joining
	})
	for n := range s.Nodes() {
		if n.State == metadata.Active || n.State == metadata.Draining {
			nodes = append(nodes, engine.NodeInfo{ID: n.ID, Address: n.Address, Rack: n.Rack})
		}
	}
	if len(nodes) > 0 {
		a.nodes = nodes
	}
}

// findNodes looks for nodes that have joined since a.nodes was last updated. It is called after
// each failed attempt, but only searches if an answer has named a controller that is not in
// a.nodes, or if none of the nodes in a.nodes answers. It also does nothing if the last search was
// too recent (see adminSearch).
func (a *Admin) findNodes(ctx context.Context) {
	missing := a.controller != 0 && !slices.ContainsFunc(a.nodes, func(n engine.NodeInfo) bool { return n.ID == a.controller })
	if !missing && a.unanswered < len(a.nodes) || time.Since(a.searched) < adminSearch {
		return
	}
	found := presentNodes(ctx, a.cluster, a.nodes, a.servers, a.statusLimit)
	a.nodes = append(found, slices.DeleteFunc(slices.Clone(a.nodes), func(n engine.NodeInfo) bool {
		return slices.ContainsFunc(found, func(f engine.NodeInfo) bool { return f.ID == n.ID })
	})...)
	a.searched, a.unanswered = time.Now(), 0
}

// heard counts the successive attempts without an answer. It must be called after each attempt.
// `err` is nil if the node has answered.
func (a *Admin) heard(err error) {
	if a.unanswered++; err == nil {
		a.unanswered = 0
	}
}

// Status requests the status of all nodes.
func (a *Admin) Status(ctx context.Context) Status {
	return combine(0, a.nodes, statusWithin(ctx, a.nodes, a.statusLimit, rpc.DetailedStatus))
}

// FirstNodes returns the ids of the nodes that the cluster started with. The method Cluster must be
// called first, because it requests these ids.
func (a *Admin) FirstNodes() []uint64 { return a.first }

// CreateTopic creates a topic exactly once. If the command has neither a replication factor nor a
// placement, the topic gets 3 replicas, or one per node if there are fewer nodes. Nodes that are
// starting or draining count as well. An unreplicated topic gets one replica. The method waits for
// a while if nodes are still starting, or if a topic with the same name is still being deleted.
func (a *Admin) CreateTopic(ctx context.Context, c metadata.CreateTopic) error {
	// The token lets the controller recognize a retry after a lost answer.
	c.Token = osenv.Entropy{}.Uint64() | 1
	if c.Factor == 0 && len(c.Placement) == 0 {
		s, err := a.Cluster(ctx)
		if err != nil {
			return err
		}
		c.Factor = 1
		if !c.Unreplicated {
			c.Factor = int32(s.Capacity(a.firstIDs()).Factor())
		}
	}
	for started := time.Now(); ; {
		err := a.whileNodesStart(ctx, c, func() error {
			_, err := a.Do(ctx, c)
			return err
		})
		if refusal, ok := errors.AsType[*Refusal](err); !ok || refusal.Code != engine.Code(metadata.TopicAlreadyExists) {
			return err
		}
		s, failed := a.Cluster(ctx)
		if failed != nil || s.Topic(c.Name) != nil || time.Since(started) > adminFreeing || !pause(ctx) {
			return err
		}
	}
}

// AddPartitions increases the number of partitions of a topic to c.Total. It waits for a while
// if nodes are still starting.
func (a *Admin) AddPartitions(ctx context.Context, c metadata.AddPartitions) error {
	s, err := a.Cluster(ctx)
	if err != nil {
		return err
	}
	c.Revised = s.NeedsRevised(c) // a controller with an older program refuses it, and does not get it wrong
	return a.whileNodesStart(ctx, c, func() error {
		_, doubt, err := a.command(ctx, c)
		if refusal, ok := errors.AsType[*Refusal](err); ok && doubt && refusal.Code == engine.Code(metadata.InvalidPartitions) {
			s, failed := a.Cluster(ctx)
			if failed == nil && s.Topic(c.Name) != nil && s.Topic(c.Name).Partitions() == int(c.Total) {
				return nil // an earlier attempt, whose answer was lost, has added the partitions
			}
		}
		return err
	})
}

// TransferLeader transfers the leadership of a partition to the node `to`, which must have an
// in-sync replica.
func (a *Admin) TransferLeader(ctx context.Context, topic string, partition int32, to env.NodeID) error {
	// This second Admin looks for the partition's leader instead of the controller. Its field
	// `controller` contains the id of that leader.
	leader := Admin{servers: a.servers, cluster: a.cluster, nodes: a.nodes, statusLimit: a.statusLimit}
	cause := "no answer"
	for redirected := false; ; {
		node := leader.nextNode()
		limited, cancel := context.WithTimeout(ctx, adminAttempt)
		code, led, err := rpc.TransferLeader(limited, node.Address, topic, partition, to)
		cancel()
		leader.heard(err)
		switch {
		case err == nil && code == engine.None:
			return nil
		case err == nil && code == engine.PreferredLeaderNotAvailable:
			return inputf("node %d is not an in-sync replica of %s/%d; \"adapter partition list %s\" shows the in-sync replicas", to, topic, partition, topic)
		case err == nil && !code.Transient() && (code != engine.UnknownTopicOrPartition || leader.controller != 0):
			return inputf("%s/%d: %v", topic, partition, code)
		case err == nil:
			cause = fmt.Sprintf("node %d: %v", node.ID, code)
		case ctx.Err() == nil:
			cause = shortCause(err)
		}
		if leader.follow(led, node.ID) && !redirected {
			redirected = true
			continue
		}
		if !pause(ctx) {
			return fmt.Errorf("%s/%d: node %d does not lead it yet: %s", topic, partition, to, cause)
		}
		leader.findNodes(ctx)
	}
}
