package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/input"
)

func userCommand() *cobra.Command {
	return group("user", "Add, list and remove the users who can log in",
		userAddCommand(), userPasswordCommand(), userListCommand(), userRemoveCommand())
}

// newPasswordHelp says where a command gets the new password of a user.
const newPasswordHelp = `The password is read from the file given with --new-password-file. Without this
flag, the command asks for it at the terminal, or reads it from standard input.
The cluster gets only salted keys, never the password.`

func userAddCommand() *cobra.Command {
	return passwordCommand("add NAME", "Add a user", `Add a user. The user may do nothing until an access rule allows it, or until
superUsers in the configuration of the nodes names it.

`+newPasswordHelp, func(name string, exists bool) error {
		if exists {
			return usage{fmt.Errorf(`user %s exists; "adapter user passwd %s" changes the password`, name, name)}
		}
		return nil
	}, "user %s was added")
}

func userPasswordCommand() *cobra.Command {
	return passwordCommand("passwd NAME", "Change the password of a user", `Change the password of a user. Clients that have logged in with the old
password are disconnected at their next request.

`+newPasswordHelp, noUserError, "user %s has a new password")
}

func noUserError(name string, exists bool) error {
	if !exists {
		return usage{fmt.Errorf(`there is no user %s; "adapter user list" shows the existing ones`, name)}
	}
	return nil
}

// passwordCommand returns a command that sets the password of a user. The function `check` returns
// an error if the command cannot be used for the user `name`. For example, the command that adds a
// user cannot be used if the user exists already.
func passwordCommand(use, short, long string, check func(name string, exists bool) error, done string) *cobra.Command {
	var file string
	var self *cobra.Command
	self = administer(use, short, long, cobra.ExactArgs(1), func(ctx context.Context, a *administration, args []string) error {
		s, err := a.Cluster(ctx)
		if err != nil {
			return err
		}
		name := s.Users().Named(args[0])
		if err := check(name, s.Users().Find(name) != nil); err != nil {
			return err
		}
		password, err := newPassword(self, file, name)
		if err != nil {
			return err
		}
		if _, err := a.Do(ctx, adapter.NewPassword(name, password)); err != nil {
			return err
		}
		return a.report(userInfo{Name: name, Mechanisms: mechanismNames()}, done, name)
	})
	self.Flags().StringVar(&file, "new-password-file", "", "`file` with the new password")
	return self
}

// newPassword reads the new password of a user.
func newPassword(cmd *cobra.Command, file, name string) (string, error) {
	switch {
	case file != "":
		return adapter.ReadSecret(file)
	case !isTerminal(cmd.InOrStdin()):
		b, err := input.Secret.ReadStream("standard input", cmd.InOrStdin())
		if err != nil {
			return "", usage{err}
		}
		return adapter.ParseSecret("standard input", b)
	}
	first, err := promptPassword(cmd, "new password of "+name)
	if err != nil {
		return "", err
	}
	again, err := promptPassword(cmd, "again")
	if err == nil && again != first {
		err = usage{errors.New("the two passwords differ")}
	}
	return first, err
}

// userInfo is a user in the JSON output.
type userInfo struct {
	Name       string   `json:"name"`
	Mechanisms []string `json:"mechanisms"`
}

func mechanismNames() (names []string) {
	for _, m := range access.Mechanisms() {
		names = append(names, m.String())
	}
	return names
}

func userListCommand() *cobra.Command {
	return administer("list", "List the users", "", cobra.NoArgs, func(ctx context.Context, a *administration, _ []string) error {
		s, err := a.Cluster(ctx)
		if err != nil {
			return err
		}
		all := []userInfo{}
		for _, u := range s.Users().All() {
			one := userInfo{Name: u.Name}
			for i := range u.Credentials {
				one.Mechanisms = append(one.Mechanisms, u.Credentials[i].Mechanism.String())
			}
			all = append(all, one)
		}
		return a.print(all, func(w io.Writer) {
			fmt.Fprintln(w, "USER\tMECHANISMS")
			for _, u := range all {
				fmt.Fprintf(w, "%s\t%s\n", printable(u.Name), strings.Join(u.Mechanisms, " "))
			}
		})
	})
}

func userRemoveCommand() *cobra.Command {
	return administer("remove NAME", "Remove a user", `Remove a user. Its access rules stay, and apply again if a user with the same
name is added.`, cobra.ExactArgs(1), func(ctx context.Context, a *administration, args []string) error {
		s, err := a.Cluster(ctx)
		if err != nil {
			return err
		}
		name := s.Users().Named(args[0])
		if err := noUserError(name, s.Users().Find(name) != nil); err != nil {
			return err
		}
		if _, err := a.Do(ctx, metadata.AlterUser{Name: name, Remove: access.Mechanisms()}); err != nil {
			return err
		}
		return a.report(userInfo{Name: name}, "user %s was removed", name)
	})
}
