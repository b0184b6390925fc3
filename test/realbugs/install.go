package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
)

// installedHome has the releases that scripts have installed. Systems with the same script share them.
const installedHome = "out/installed"

var errNotInstalled = errors.New("it cannot be installed")

// splitSide splits a text such as "10.11 isolation=on" into its release and the values of its settings.
func splitSide(side string) (release string, settings map[string]string) {
	release, rest, _ := strings.Cut(side, " ")
	settings = map[string]string{}
	for word := range strings.FieldsSeq(rest) {
		name, value, _ := strings.Cut(word, "=")
		settings[name] = value
	}
	return release, settings
}

func (s *system) scriptPath() string { return filepath.Join(home, "install", s.Install+".sh") }

// releaseMount is how a cluster file names the folder of the release.
var releaseMount = regexp.MustCompile(`(:\s+["']?)\./release\b`)

// withInstalled installs a release, and returns the text of a cluster file that mounts it and has the given settings.
func (s *system) withInstalled(ctx context.Context, text []byte, side string) ([]byte, error) {
	if !releaseMount.Match(text) {
		return nil, errors.New("cluster.yaml must mount the release, as in mount: {/opt/db: ./release}")
	}
	release, settings := splitSide(side)
	text, err := withSettings(text, settings)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(installedHome, s.Install+"-"+release)
	return releaseMount.ReplaceAll(text, []byte("${1}../../../"+filepath.ToSlash(dir))), s.install(ctx, release, dir)
}

// install runs the script of the system, unless the same script has already filled dir.
func (s *system) install(ctx context.Context, release, dir string) error {
	script, err := os.ReadFile(s.scriptPath())
	if err != nil {
		return err
	}
	stamp := dir + ".done"
	before, _ := os.ReadFile(stamp) // without it, nothing is installed
	if _, err := os.Stat(dir); err == nil && bytes.Equal(before, script) {
		return nil
	}
	target, err := filepath.Abs(dir)
	if err = errors.Join(err, os.RemoveAll(stamp), os.RemoveAll(dir), os.MkdirAll(installedHome, 0o755)); err != nil {
		return err
	}
	c := exec.CommandContext(ctx, "sh", "-eu", filepath.Base(s.scriptPath()), release, target)
	c.Dir = filepath.Dir(s.scriptPath())
	if _, err := output(c); err != nil {
		return fmt.Errorf("%w: %w", errNotInstalled, err)
	}
	return os.WriteFile(stamp, script, 0o644)
}

// withSettings returns the text of a cluster file in which some settings have only one value.
func withSettings(text []byte, values map[string]string) ([]byte, error) {
	if len(values) == 0 {
		return text, nil
	}
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	for name, value := range values {
		list := child(child(file.Content[0], "settings"), name)
		if list.Kind != yaml.SequenceNode {
			return nil, fmt.Errorf("cluster.yaml has no list of values for the setting %s", name)
		}
		list.Content = []*yaml.Node{{Kind: yaml.ScalarNode, Tag: "!!str", Value: value}}
	}
	return yaml.Marshal(&file)
}

// child returns the value of a key, or an empty node.
func child(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return &yaml.Node{}
}
