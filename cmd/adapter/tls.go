package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
)

// tlsVariable is the environment variable that has the same effect as --tls. The names of the variables
// for the other --tls flags begin with this name.
const tlsVariable = "LOCKSTEP_TLS"

// tlsFlags adds the flags with which a command connects to the cluster with TLS.
func tlsFlags(cmd *cobra.Command) {
	var on bool
	var files adapter.ClientTLS
	f := cmd.Flags()
	f.BoolVar(&on, "tls", false, "connect with TLS; the other --tls flags imply it (or "+tlsVariable+"=true); "+
		"--tls=false lets a password travel in the clear")
	f.StringVar(&files.Authority, "tls-ca", "", "PEM `file` with the certificates of the authorities to trust (or "+tlsVariable+"_CA; default: those that the system trusts)")
	f.StringVar(&files.Certificate, "tls-cert", "", "PEM `file` with the certificate of this client, if the cluster requires one (or "+tlsVariable+"_CERT)")
	f.StringVar(&files.Key, "tls-key", "", "PEM `file` with the private key of that certificate (or "+tlsVariable+"_KEY)")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if err := tlsVariables(cmd); err != nil {
			return err
		}
		if f.Changed("tls") && !on && files != (adapter.ClientTLS{}) {
			return usage{errors.New("--tls=false contradicts the other --tls flags")}
		}
		if !on && files == (adapter.ClientTLS{}) {
			return nil
		}
		ctx, err := adapter.WithTLS(cmd.Context(), files)
		if err == nil {
			cmd.SetContext(ctx)
		}
		return err
	}
}

// declinesTLS reports whether the user has explicitly switched TLS off, with the flag or with its variable.
func declinesTLS(cmd *cobra.Command) bool {
	value := os.Getenv(tlsVariable)
	if f := cmd.Flag("tls"); f.Changed {
		value = f.Value.String()
	}
	on, err := strconv.ParseBool(value)
	return err == nil && !on
}

// tlsVariables reads the environment variables that stand for the --tls flags. A flag on the command
// line has precedence over its variable. With --tls=false, all variables are ignored.
func tlsVariables(cmd *cobra.Command) error {
	if on, err := strconv.ParseBool(cmd.Flag("tls").Value.String()); cmd.Flag("tls").Changed && err == nil && !on {
		return nil
	}
	for _, one := range []struct{ flag, variable string }{
		{"tls", tlsVariable}, {"tls-ca", tlsVariable + "_CA"}, {"tls-cert", tlsVariable + "_CERT"}, {"tls-key", tlsVariable + "_KEY"},
	} {
		value, f := os.Getenv(one.variable), cmd.Flag(one.flag)
		if value == "" || f.Changed {
			continue
		}
		if err := f.Value.Set(value); err != nil {
			return usage{fmt.Errorf("%s: %w", one.variable, err)}
		}
	}
	return nil
}
