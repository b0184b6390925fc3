package controller

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// After these error codes of Kafka, a client tries again. All other refusals are final.
const (
	notController           int16 = 41
	throttlingQuotaExceeded int16 = 89
)

// leastLagTicks is the smallest lag limit that a topic may have, in ticks. The lag limit is how long a follower may lag
// behind before it leaves the in-sync set.
const leastLagTicks = 4

// Admit returns why a completed command, whose entry has the given size, must not be proposed. If it returns nil, the
// caller must propose the command.
func (c *Controller) Admit(cmd metadata.Command, bytes int) *metadata.Error {
	bad := c.check(cmd, bytes)
	if bad == nil {
		bad = c.checkRoomForMoves(cmd)
	}
	if bad == nil && c.mayGoWrong(cmd) && !metadata.IsRevised(cmd) {
		bad = notUpToDate()
	}
	if remove, ok := cmd.(metadata.RemoveNode); ok && bad == nil {
		bad = c.checkNoVote(remove)
	}
	if create, ok := cmd.(metadata.CreateTopic); ok && bad != nil && create.Token != 0 {
		bad = c.unlessCreated(create, bad)
	}
	if bad == nil {
		c.noteCreation(cmd)
	}
	return bad
}

// DryRun returns the metadata after a command and the answer to it, and changes nothing. It works on every node that
// has metadata. A refusal is a *metadata.Error.
func (c *Controller) DryRun(cmd metadata.Command) (*metadata.State, metadata.Answer, error) {
	data := metadata.AppendCommand(nil, c.Complete(c.versioned(c.withDefaults(cmd))))
	cmd, err := metadata.DecodeCommand(data) // refuses a command that other nodes could not decode
	if err != nil {
		return nil, nil, refusal(metadata.InvalidRequest, "%v", err)
	}
	s := c.env.State()
	if bad := c.check(cmd, len(data)); bad != nil {
		return nil, nil, bad
	}
	if bad := s.RoomForMoves(cmd); bad != nil {
		return nil, nil, bad
	}
	return s.Do(s.Version()+1, cmd)
}

// CheckSize refuses a command that is too large to be replicated.
func (c *Controller) CheckSize(bytes int) *metadata.Error {
	if most := c.cfg.MaxCommandBytes; bytes > most {
		return refusal(metadata.PolicyViolation,
			"the command has %d bytes, but the limit is %d: do it in several steps", bytes, most)
	}
	return nil
}

// check refuses commands that the metadata would accept, but the nodes cannot carry out.
func (c *Controller) check(cmd metadata.Command, bytes int) *metadata.Error {
	if bad := c.CheckSize(bytes); bad != nil {
		return bad
	}
	if bad := c.checkVerifiable(cmd); bad != nil {
		return bad
	}
	if bad := c.checkOwnTopics(cmd); bad != nil {
		return bad
	}
	if c.leading() {
		if bad := c.checkKnown(cmd); bad != nil {
			return bad
		}
		if bad := c.checkEnoughNodes(cmd); bad != nil {
			return bad
		}
	}
	switch cmd := cmd.(type) {
	case metadata.CreateTopic:
		return c.checkSettings(cmd.Configs)
	case metadata.AlterTopic:
		return c.checkSettings(cmd.Set)
	case metadata.DrainNode:
		return c.checkNotNeeded(cmd.Node, false)
	case metadata.RemoveNode:
		return c.checkNotNeeded(cmd.Node, cmd.Force)
	default:
		return nil
	}
}

// checkEnoughNodes refuses a command for which too few nodes are registered.
func (c *Controller) checkEnoughNodes(cmd metadata.Command) *metadata.Error {
	short := c.env.State().Shortage(cmd, c.cfg.FirstNodes)
	switch {
	case short == nil:
		return nil
	case !c.upToDate(): // the remaining entries may register more nodes
		return &metadata.Error{Code: throttlingQuotaExceeded, Text: short.Refusal().Text}
	default:
		return short.Refusal()
	}
}

// checkSettings refuses settings of a topic that do not fit those of the nodes.
func (c *Controller) checkSettings(settings []metadata.Setting) *metadata.Error {
	for _, s := range settings {
		if least := c.leastLagMs(); s.Key == metadata.LagMs && s.Value < least {
			return refusal(metadata.InvalidConfig, "%s is %d, but followers report their progress only every %v: "+
				"below %d, healthy ones would leave the in-sync set", s.Key, s.Value, c.cfg.Tick, least)
		}
		if limit, node := c.env.BatchLimit(); s.Key == metadata.MaxMessageBytes && s.Value > int64(limit) {
			return refusal(metadata.InvalidConfig, "%s is %d, but node %d accepts batches of at most %d bytes "+
				"(tuning.maxBatchBytes): lower it, or raise the limit of every node first", s.Key, s.Value, node, limit)
		}
	}
	return nil
}

func (c *Controller) leastLagMs() int64 { return (leastLagTicks * c.cfg.Tick).Milliseconds() }

// checkRoomForMoves refuses a command that would make it impossible to drain a node. Such a command gives a partition
// more replicas than there are active nodes, and places one of them on a draining node, which it could never leave.
func (c *Controller) checkRoomForMoves(cmd metadata.Command) *metadata.Error {
	s := c.env.State()
	switch {
	case s == nil || !c.leading() || !s.Grows(cmd):
		return nil
	case !c.upToDate():
		return notUpToDate() // an earlier command may be about to drain a node
	default:
		return s.RoomForMoves(cmd)
	}
}

// unlessCreated returns the refusal of a creation only if no earlier attempt with its token can succeed. The cluster
// may have changed since that attempt, but a repetition must get the same answer. Only the controller can tell. It has
// applied the entries of earlier terms, and knows what it has proposed itself. A controller that has been replaced
// and does not know it yet can still refuse wrongly.
func (c *Controller) unlessCreated(create metadata.CreateTopic, bad *metadata.Error) *metadata.Error {
	s := c.env.State()
	switch {
	case bad.Code == throttlingQuotaExceeded:
		return bad
	case !c.leading():
		return &metadata.Error{Code: notController}
	case s == nil:
		return notUpToDate()
	}
	if made := s.Topic(create.Name); made != nil && made.Token == create.Token {
		return nil
	}
	if slices.Contains(c.creations, create.Token) && !c.upToDate() {
		return notUpToDate()
	}
	return bad
}

// noteCreation keeps the token of a creation that is about to be proposed.
func (c *Controller) noteCreation(cmd metadata.Command) {
	if c.upToDate() {
		c.creations = nil
	}
	create, ok := cmd.(metadata.CreateTopic)
	if ok && create.Token != 0 && c.leading() && !slices.Contains(c.creations, create.Token) {
		c.creations = append(c.creations, create.Token)
	}
}

// notUpToDate is the answer to a command that the controller cannot judge yet.
func notUpToDate() *metadata.Error {
	return refusal(throttlingQuotaExceeded, "the controller has not applied all changes of the cluster yet")
}

func refusal(code int16, format string, args ...any) *metadata.Error {
	return &metadata.Error{Code: code, Text: fmt.Sprintf(format, args...)}
}
