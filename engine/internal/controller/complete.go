package controller

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Complete returns a command as it must be proposed. It adds the choices that all nodes have to apply in the same way:
//
//   - the number of replicas and the settings of a new topic, where the command does not name them
//   - the version of the command
//   - the nodes of new partitions, if some nodes are offline
//
// On a node that is not the controller, it changes nothing.
func (c *Controller) Complete(cmd metadata.Command) metadata.Command {
	if !c.leading() {
		return cmd
	}
	cmd = c.versioned(c.withDefaults(cmd))
	if s := c.env.State(); anyActive(s, c.offline) {
		return s.Placed(cmd, c.offline)
	}
	return cmd
}

// WithFactor chooses the number of replicas of a new topic if the command does not name it.
func (c *Controller) WithFactor(create metadata.CreateTopic) metadata.CreateTopic {
	if create.Factor == 0 && len(create.Placement) == 0 {
		create.Factor = 1
		if !create.Unreplicated {
			create.Factor = int32(c.env.State().Capacity(c.cfg.FirstNodes).Factor())
		}
	}
	return create
}

// withDefaults gives a new topic its number of replicas and Config.NewTopics. It leaves other commands as they are.
func (c *Controller) withDefaults(cmd metadata.Command) metadata.Command {
	create, ok := cmd.(metadata.CreateTopic)
	if !ok {
		return cmd
	}
	create = c.WithFactor(create)
	for _, s := range c.cfg.NewTopics {
		if slices.ContainsFunc(create.Configs, func(own metadata.Setting) bool { return own.Key == s.Key }) {
			continue
		}
		switch s.Key {
		case metadata.LagMs:
			s.Value = max(s.Value, c.leastLagMs())
		case metadata.MaxMessageBytes:
			state := c.env.State()
			limit, _ := c.env.BatchLimit()
			s.Value = min(s.Value, int64(limit), state.MaxMessageBytes())
			if s.Value <= state.Default(s.Key).Value { // a node that is not raised yet must not lower it for good
				continue
			}
		default:
		}
		create.Configs = append(slices.Clip(create.Configs), s)
	}
	return create
}
