package adapter

import (
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
)

const (
	// firstUserPause is the pause after a failed attempt to create the first user.
	firstUserPause = time.Second
	// firstUserTime is how long a node still creates the first user after it has seen the cluster without users.
	// Meanwhile, a client that needs no password may have added another one. Without a limit, a node that was cut off
	// could bring back a user who was removed on purpose.
	firstUserTime = 15 * time.Second
)

// createFirstUser creates the first of the configured super users if the cluster has no users, or had
// none a moment ago. After a failure, it tries again.
func (n *Node) createFirstUser(password string) {
	name := access.UserName(strings.TrimSpace(n.cfg.Security.SuperUsers[0]))
	command := NewPassword(name, password)
	ready := n.Ready()
	for last := ""; ; {
		// Ask the controller first. This node may not know yet that the user exists, and would then
		// replace the user's present password with the one from the configuration.
		code, err := n.askForUsers(n.ctx)
		if state := n.state(); err == nil && code == engine.None && state != nil {
			users, seen := state.Users(), n.withoutUsers.Load()
			if users.Find(users.Stored(name)) != nil {
				return
			}
			if len(users.All()) > 0 && (seen == nil || time.Since(*seen) > firstUserTime) {
				n.log.Info("security.firstPassword has no effect, because the cluster has other users", "user", name)
				return
			}
			r, failed := osenv.Ask(n.ctx, n.loop, func(done func(engine.AdminResponse)) { n.engine.AskController(command, usersTime, done) })
			if failed == nil && r.Err == engine.None {
				n.log.Info("the first user was created", "user", name)
				return
			}
			if r.Text != last {
				last = r.Text
				n.log.Warn("the first user could not be created yet", "user", name, "reason", r.Text)
			}
		}
		select {
		case <-ready: // clients come from now on
			ready = nil
		case <-time.After(firstUserPause):
		case <-n.ctx.Done():
			return
		}
	}
}
