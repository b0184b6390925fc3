package adapter

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
)

// loginUsers wraps the function that the method `users` returns. As long as the cluster has no
// users, the wrapper returns login.ErrNoUsers. The first user may be created in a moment, and this
// error makes clients try again until then. After a refused login, clients would give up.
//
// If this node is about to create that user, the wrapper waits for it. Otherwise a client that needs
// no password could add another user first, and the configured one would never exist.
func (n *Node) loginUsers() login.Users {
	users := n.users()
	return func(ctx context.Context, newest bool) (access.Users, error) {
		all, err := users(ctx, newest)
		if err == nil && len(all.All()) == 0 && n.firstUser != nil {
			select {
			case <-n.firstUser:
				all, err = users(ctx, false)
			case <-time.After(usersTime):
				err = login.ErrUnavailable
			case <-ctx.Done():
				err = errors.Join(login.ErrUnavailable, ctx.Err())
			}
		}
		if err == nil && len(all.All()) == 0 {
			err = login.ErrNoUsers
		}
		return all, err
	}
}

// firstUserPause is the pause after a failed attempt to create the first user.
const firstUserPause = time.Second

// createFirstUser creates the first of the configured super users if the cluster has no users.
// After a failure, it tries again until the cluster has a user.
func (n *Node) createFirstUser(password string) {
	settle := sync.OnceFunc(func() { close(n.firstUser) })
	defer settle()
	name := access.UserName(strings.TrimSpace(n.cfg.Security.SuperUsers[0]))
	command := NewPassword(name, password)
	ready := n.Ready()
	for last := ""; ; {
		// Ask the controller first. This node may not know yet that the user exists, and would then
		// replace the user's present password with the one from the configuration.
		code, err := n.askForUsers(n.ctx)
		state := n.state()
		current := err == nil && code == engine.None && state != nil
		if current && len(state.Users().All()) > 0 {
			if users := state.Users(); users.Find(users.Stored(name)) == nil {
				n.log.Warn("the first user is not created, because the cluster has other users; create it with adapter user add, or remove security.firstPassword", "user", name)
			}
			return
		}
		if current {
			r, failed := osenv.Ask(n.ctx, n.loop, func(done func(engine.AdminResponse)) { n.engine.AskController(command, usersTime, done) })
			if failed == nil && r.Err == engine.None {
				n.log.Info("the first user was created", "user", name)
				return
			}
			if !r.Err.Transient() {
				settle() // a lasting refusal must not lock out everybody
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
