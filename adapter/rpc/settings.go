package rpc

import (
	"context"
	"slices"
)

// SuperUsersKey is the key of the Setting that names the super users.
const SuperUsersKey = "security.superUsers"

// settingsFor returns the settings that the sender of a request may see. The names of users need the right to describe
// the cluster. It must not be called on the event loop.
func (s *ClientService) settingsFor(ctx context.Context) []Setting {
	c := callerOf(ctx)
	allowed := c == nil || c.Super
	if !allowed {
		s.loop.Call(func() { allowed = mayDescribe(ctx, s.node) })
	}
	if allowed {
		return s.settings
	}
	return slices.DeleteFunc(slices.Clone(s.settings), func(one Setting) bool { return one.Key == SuperUsersKey })
}
