// Package flags makes the flags of a command accept the same spellings as package input: times such
// as 7d, sizes such as 8MiB, and paths that begin with ~, which a shell does not expand after a "=".
// It also writes the CPU profile for the flag --cpuprofile.
package flags

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockstep-log/lockstep/internal/input"
)

// Spell changes the flags of a command, and of all commands below it. Users can then write the
// values of these flags in all the ways that package input understands, such as 7d or 8MiB. The
// value of a number flag may have a unit such as MiB if the name of the flag ends with "bytes", or
// if the help text shows the value as BYTES. The value of a string flag is a path if the help text
// shows it as FILE, DIRECTORY or FOLDER.
func Spell(c *cobra.Command) {
	for _, set := range []*pflag.FlagSet{c.Flags(), c.PersistentFlags()} {
		set.VisitAll(func(f *pflag.Flag) {
			if read := reader(f); read != nil {
				f.Value = spelled{f.Value, read}
			}
		})
	}
	for _, below := range c.Commands() {
		Spell(below)
	}
}

// Explain shortens pflag's error about the value of a flag: it keeps only the name of the flag and
// the cause. It returns all other errors unchanged.
func Explain(err error) error {
	invalid, ok := err.(*pflag.InvalidValueError) //nolint:errorlint // cobra does not wrap this error
	if !ok {
		return err
	}
	cause := invalid.Unwrap()
	if n, ok := errors.AsType[*strconv.NumError](cause); ok { // a number in a list is invalid
		cause = fmt.Errorf("%q is no whole number that fits", n.Num)
	}
	return fmt.Errorf("--%s: %w", invalid.GetFlag().Name, cause)
}

// spelled is the value of a flag that accepts more spellings than pflag does. The field `read`
// converts a value to a spelling that pflag accepts.
type spelled struct {
	pflag.Value
	read func(text string) (string, error)
}

// Set implements pflag.Value.
func (s spelled) Set(text string) error {
	text, err := s.read(text)
	if err != nil {
		return err
	}
	return s.Value.Set(text)
}

// kinds has the types of flags that input.Value can read. The key is pflag's name of the type, and
// the value is the Go type that input.Value needs.
var kinds = map[string]reflect.Type{
	"bool": reflect.TypeFor[bool](),
	"int":  reflect.TypeFor[int](), "int32": reflect.TypeFor[int32](), "int64": reflect.TypeFor[int64](),
	"uint32": reflect.TypeFor[uint32](), "uint64": reflect.TypeFor[uint64](),
}

// reader returns a function that converts a value to a spelling that pflag accepts. It returns nil
// if the flag needs no conversion.
func reader(f *pflag.Flag) func(string) (string, error) {
	named, _ := pflag.UnquoteUsage(f)
	named = strings.ToLower(named)
	kind := f.Value.Type()
	switch t, known := kinds[kind]; {
	case known:
		field := f.Name
		if named == "bytes" {
			field = named
		}
		return func(text string) (string, error) {
			if _, err := strconv.ParseBool(text); err == nil && kind == "bool" {
				// input.Value would refuse some booleans that pflag accepts, such as 1 and T.
				return text, nil
			}
			return input.Value(field, t, text)
		}
	case kind == "duration":
		return func(text string) (string, error) {
			d, err := input.Duration(text)
			if d < 0 {
				err = fmt.Errorf("%s is negative", text)
			}
			return d.String(), err
		}
	case kind == "string" && slices.Contains([]string{"file", "directory", "folder"}, named):
		return path
	}
	return nil
}

// path replaces a ~ at the beginning of a path by the home directory. If a file or directory with
// the literal name exists, the ~ is kept: earlier versions created such directories.
func path(text string) (string, error) {
	if _, err := os.Lstat(text); err == nil {
		return text, nil
	}
	return input.Path(text)
}
