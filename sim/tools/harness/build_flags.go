package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/linux/driver/overlay"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
)

// buildSettings returns the flags and the environment variables with which this test was built, as far as they matter
// for the second build.
func buildSettings() (flags, env []string) {
	tags := []string{bubble.Tag}
	gcflags := ""
	flags = flagsOfGo(parentArgs())
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch {
			case s.Key == "-tags":
				tags = append(tags, s.Value)
			case s.Key == "-gcflags":
				gcflags = s.Value
			case slices.Contains([]string{"-race", "-asan", "-msan", "-trimpath", "-ldflags", "-asmflags"}, s.Key):
				flags = append(flags, s.Key+"="+s.Value)
			case strings.HasPrefix(s.Key, "CGO_") && s.Value != "", s.Key == "GOEXPERIMENT":
				env = append(env, s.Key+"="+s.Value)
			}
		}
	}
	flags = append(flags, overlay.CompilerFlags(gcflags)...)
	return append(flags, "-tags="+strings.Join(tags, ",")), env
}

// parentArgs returns the command line of the process that has started this one. It is empty without /proc.
func parentArgs() []string {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", os.Getppid()))
	return strings.Split(string(b), "\x00")
}

// flagsOfGo returns those flags of a command line of go test that a binary does not record. With -trimpath, it does not
// record -ldflags.
func flagsOfGo(args []string) (flags []string) {
	if filepath.Base(args[0]) != "go" {
		return nil
	}
	for i, arg := range args {
		name, value, joined := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if !strings.HasPrefix(arg, "-") {
			continue
		}
		if name == "args" {
			break
		}
		if !joined && i+1 < len(args) {
			value = args[i+1]
		}
		if name == "ldflags" || name == "mod" {
			flags = append(flags, "-"+name+"="+value)
		}
	}
	return flags
}
