package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/lockstep-log/lockstep/adapter"
)

// These environment variables are used if the flags --user and --password-file are not given. The
// second variable contains the password itself, and not the name of a file.
const (
	userVariable     = "LOCKSTEP_USER"
	passwordVariable = "LOCKSTEP_PASSWORD"
)

// loginFlags adds the flags with which a command logs in to a cluster.
func loginFlags(cmd *cobra.Command) {
	cmd.Flags().String("user", "", "log in as this `name`, if the cluster demands it (or set "+userVariable+")")
	cmd.Flags().String("password-file", "", "`file` with the password of --user (or set "+passwordVariable+"; otherwise a terminal asks for it)")
}

// logIn adds the name and the password of the user to the context of a command. They come from
// flags, environment variables or the terminal.
func logIn(cmd *cobra.Command) error {
	flag := cmd.Flags().Lookup("user")
	if flag == nil {
		return nil
	}
	name, file := flag.Value.String(), cmd.Flags().Lookup("password-file").Value.String()
	if name == "" {
		name = os.Getenv(userVariable)
	}
	if name == "" {
		if file != "" {
			return usage{errors.New("--password-file needs --user, the name of the user with this password")}
		}
		return nil
	}
	var password string
	var err error
	switch given, set := os.LookupEnv(passwordVariable); {
	case file != "":
		password, err = adapter.ReadSecret(file)
	case set:
		password, err = adapter.ParseSecret(passwordVariable, []byte(given))
	case isTerminal(cmd.InOrStdin()):
		password, err = promptPassword(cmd, "password of "+name)
	default:
		err = fmt.Errorf("the password of user %s is missing: give a file with --password-file, or set %s", name, passwordVariable)
	}
	if err != nil {
		return usage{err}
	}
	l := adapter.Login{User: name, Password: password, Unencrypted: declinesTLS(cmd)}
	cmd.SetContext(adapter.WithLogin(cmd.Context(), l))
	return nil
}

func isTerminal(in io.Reader) bool {
	f, ok := in.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// promptPassword asks for a password at the terminal, which does not show what is typed.
func promptPassword(cmd *cobra.Command, what string) (string, error) {
	fmt.Fprintf(cmd.ErrOrStderr(), "%s: ", what)
	b, err := term.ReadPassword(int(cmd.InOrStdin().(*os.File).Fd()))
	fmt.Fprintln(cmd.ErrOrStderr())
	if err != nil {
		return "", err
	}
	return adapter.ParseSecret("the terminal", b)
}
