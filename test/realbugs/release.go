package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// copiesHome is as deep in the repository as home, so that the relative paths in a copy of go.mod stay right.
const copiesHome = "out/realbugs"

// release is a system whose programs have been built.
type release struct {
	*sweep.Registry
	name  string // such as "etcd v3.5.4"
	close func()

	settings map[string]string // replace those of a saved schedule
}

// open builds a release of a system. The version "" is the one that its cluster file describes.
func (b *bench) open(ctx context.Context, s *system, version string) (r *release, err error) {
	r = &release{name: strings.TrimSpace(s.name + " " + version)}
	_, r.settings = splitSide(version)
	file := s.path("cluster.yaml")
	if version != "" {
		if file, err = s.copyWith(ctx, version); err != nil {
			return nil, fmt.Errorf("%s: %w", version, err)
		}
	}
	if r.Registry, r.close, err = clusterfile.Open(ctx, file, b.log); err != nil {
		return nil, err
	}
	r.File = file
	return r, nil
}

// pool has one worker, for which some bugs are known failures. Its limit of real time is generous, because results must not depend on the load of the machine.
func (r *release) pool(bugs ...*bug) sweep.Pool {
	knowing := *r.Registry
	knowing.Known = patternsOf(bugs)
	return sweep.Pool{Command: knowing.SelfCommand, Workers: 1, Budget: sweep.Budget{Wall: 10 * time.Minute, MemoryBytes: sweep.DefaultBudget().MemoryBytes}}
}

var clientBuild = regexp.MustCompile(`(build:\s*["']?)\./client\b`)

// copyWith copies the folder of a system, exchanges its release, and returns the new cluster file. This
// builds the client in the original folder, so that it is the same program for all releases.
func (s *system) copyWith(ctx context.Context, version string) (string, error) {
	dir := filepath.Join(copiesHome, s.name+"-"+strings.ReplaceAll(version, " ", "-"))
	if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(s.path()))); err != nil {
		return "", err
	}
	file := filepath.Join(dir, "cluster.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	text = clientBuild.ReplaceAll(text, []byte("${1}../../../"+filepath.ToSlash(s.path("client"))))
	if s.Install != "" {
		if text, err = s.withInstalled(ctx, text, cmp.Or(s.Server, version)); err != nil {
			return "", err
		}
	}
	if s.Module == "" {
		return file, os.WriteFile(file, text, 0o644)
	}
	if named := regexp.MustCompile(`(?m)^([^#\n]*` + regexp.QuoteMeta(s.Module) + `(?:/[\w./-]+)?)@[\w.+-]+`); named.Match(text) {
		text = named.ReplaceAll(text, []byte("${1}@"+version))
	} else if err := s.require(ctx, dir, version); err != nil {
		return "", err
	}
	return file, os.WriteFile(file, text, 0o644)
}

// require changes the module in dir so that it has a release of the system.
func (s *system) require(ctx context.Context, dir, version string) error {
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil {
		return fmt.Errorf("cluster.yaml has no release of %s, so the system needs a go.mod that requires it: %w", s.Module, err)
	}
	if _, err := goCommand(ctx, dir, "get", s.Module+"@"+version); err != nil {
		return err
	}
	// With -mod=mod, this adds what only the older release imports. That might raise the release again.
	modules, err := goCommand(ctx, dir, "list", "-mod=mod", "-deps", "-f", "{{with .Module}}{{.}}{{end}}", "./...")
	if err == nil && !strings.Contains("\n"+modules, "\n"+s.Module+" "+version+"\n") {
		err = fmt.Errorf("no program in %s is built with %s %s; check module in bugs.yaml, and what go.mod requires and replaces", dir, s.Module, version)
	}
	return err
}

func goCommand(ctx context.Context, dir string, args ...string) (string, error) {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	c.Env = append(c.Environ(), "GOWORK=off", "CGO_ENABLED=0")
	return output(c)
}

// output returns what a command prints. An error has what it has printed as errors.
func output(c *exec.Cmd) (string, error) {
	out, err := c.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", c, err, bytes.TrimSpace(exit.Stderr))
	}
	return string(out), err
}

// copies is the command copy.
func (b *bench) copies(ctx context.Context, s *system) error {
	made := map[string]bool{"": true}
	for _, one := range s.Bugs {
		for _, version := range []string{one.Bad, one.Fixed} {
			if made[version] {
				continue
			}
			made[version] = true
			file, err := s.copyWith(ctx, version)
			if err != nil {
				return err
			}
			fmt.Fprintln(b.out, file)
		}
	}
	return nil
}
